import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { summarizeModel } from '#crds/problems/attention/attention.ts'
import { withAttention } from '../runtime/attention.ts'
import type { Reconciler } from '../runtime/reconcile.ts'
import { edgeModels } from '../runtime/custom-resources.ts'
import { act } from './act.ts'
import { decide } from './decide.ts'
import type { Action, Observation } from './types.ts'
import { observe } from './observe.ts'
import type { Sources } from './observe.ts'
import { deriveEvents } from './status.ts'

export function edgeModelReconciler(
  sources: Sources,
  context: { client: KubeClient; hub: HubClient },
): Reconciler<Observation, EdgeModelStatus, Action> {
  return {
    type: edgeModels,
    observe: (ref) => observe(sources, ref),
    subject: (observed) => observed.model,
    decide: (observed) =>
      withAttention(decide(observed), (status) => summarizeModel(observed.model.spec, status, observed.now)),
    transitions: deriveEvents,
    act: (action, observed) => act(context, action, observed),
  }
}
