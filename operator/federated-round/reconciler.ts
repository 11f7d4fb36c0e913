import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { toKey } from '#operator/kube/types.ts'
import { summarizeCampaign } from '#crds/problems/attention/attention.ts'
import { withAttention } from '../runtime/attention.ts'
import type { Reconciler } from '../runtime/reconcile.ts'
import { federatedRounds } from '../runtime/custom-resources.ts'
import { act } from './act.ts'
import type { ActContext } from './act.ts'
import { decide } from './decide.ts'
import type { Action, Observation } from './types.ts'
import { observe } from './observe.ts'
import type { Sources } from './observe.ts'
import { Rejections } from './rejections.ts'
import { getCreatedPodName } from './training-pod/rejected-pods.ts'
import { deriveEvents } from './status/events.ts'
import { awaitFirstStatus } from './settings.ts'

export function federatedRoundReconciler(
  sources: Sources,
  context: ActContext,
): Reconciler<Observation, FederatedRoundStatus, Action> {
  const pods = new Rejections()
  const accounts = new Rejections()
  return {
    type: federatedRounds,
    observe: async (ref) => {
      const observed = await observe(sources, ref)
      const isOver = !observed || ['Completed', 'Failed'].includes(observed.campaign.status?.phase ?? '')
      const key = toKey(ref)
      if (isOver) for (const rejections of [pods, accounts]) rejections.forget(key)
      return observed && { ...observed, rejectedPods: pods.get(key), rejectedAccounts: accounts.get(key) }
    },
    subject: (observed) => observed.campaign,
    decide: (observed) =>
      withAttention(awaitFirstStatus(observed, decide(observed)), (status) =>
        summarizeCampaign(observed.campaign.spec, status),
      ),
    transitions: deriveEvents,
    act: async (action, observed) => {
      if (action.kind === 'deleteCampaign' || action.kind === 'removeFinalizer')
        await context.beforeDeletion?.(observed.campaign, observed.hub.kind === 'known')
      const acting = act(context, action, observed)
      const attempt = { campaign: toKey(observed.campaign), now: observed.now }
      if (action.kind === 'writeAccount')
        return accounts.track({ ...attempt, name: action.budget.name }, acting)
      const name = getCreatedPodName(action)
      return name === undefined ? acting : pods.track({ ...attempt, name }, acting)
    },
    // If the API server rejects one node's pod (quota, Pod Security), the other nodes still train.
    isIndependent: ({ kind }) => ['createPod', 'createEdgeController', 'deletePod'].includes(kind),
    // A finished campaign's pods must be deleted even if notifying the hub fails.
    isOptional: (action) =>
      action.kind === 'rememberDeletion' || (action.kind === 'applyCampaign' && action.plan.finished),
  }
}
