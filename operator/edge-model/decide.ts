// Decides an EdgeModel's actions and status as a pure function of one observation. The hub admits the model file,
// stores versions and tracks agents; this module builds the plan sent to the hub and the status shown to users.
import type { EdgeModelStatus } from '#crds/edge-model.ts'
import { FINALIZER } from '#crds/names.ts'
import type { ModelPlan } from '#federation/wire/generated/tributary.ts'
import { selectedNodes } from '#operator/nodes.ts'
import type { EdgeModel, NodeView } from '#operator/objects.ts'
import { dataOf } from './data.ts'
import type { Decision, Observation } from './decision.ts'
import { isPublishingUnanswered, publishingPlan } from './published.ts'
import { isHubUnconfirmed, planHistory } from './recovery.ts'
import { retrainingOf } from './retraining.ts'
import { rolloutPlan } from './rollout-plan.ts'
import { mayFallSilent } from './rollout.ts'
import { isUnanswered } from './staged.ts'
import { statusOf } from './status.ts'

/** Phases that need no polling: only an external change can end them. */
const AT_REST = ['Ready', 'Refused', 'RolledBack']

/** Polling interval while work is pending; the hub's change stream usually triggers a reconcile sooner. */
const LOOK_AGAIN_MS = 15_000

export function decide(seen: Observation): Decision {
  const { model } = seen
  const held = model.finalizers.includes(FINALIZER)
  if (model.deleting) {
    return { actions: held ? [{ kind: 'deleteModel', uid: model.uid }, { kind: 'removeFinalizer' }] : [] }
  }
  const serving = servingNodes(model, seen.nodes)
  const retraining = retrainingOf(seen, serving.length)
  const status = statusOf(seen, serving, retraining)
  const isChanging = seen.hub.kind === 'known' && mayFallSilent(seen.hub.state, serving, seen)
  const isUnheard = [isUnanswered, isPublishingUnanswered, isHubUnconfirmed].some((isOpen) => isOpen(seen))
  const settled = !isChanging && !isUnheard && AT_REST.includes(status.phase ?? '')
  const againMs = Math.min(settled ? Infinity : LOOK_AGAIN_MS, retraining?.againMs ?? Infinity)
  return {
    actions: [
      ...(held ? [] : [{ kind: 'addFinalizer' as const }]),
      // Skip the plan if the hub was unreachable during observe: this call would fail too.
      ...(seen.hub.kind === 'known'
        ? [{ kind: 'applyModel' as const, plan: modelPlan(model, serving, status) }]
        : []),
      ...(retraining?.actions ?? []),
    ],
    status,
    ...(againMs < Infinity && { requeueAfterMs: againMs }),
  }
}

/** Returns the nodes that should serve the model, sorted by name; empty without spec.serving. */
function servingNodes({ spec }: EdgeModel, nodes: readonly NodeView[]): readonly NodeView[] {
  return spec.serving ? selectedNodes(spec.serving.nodeSelector, nodes) : []
}

function modelPlan(model: EdgeModel, serving: readonly NodeView[], status: EdgeModelStatus): ModelPlan {
  const rollout = rolloutPlan(model, serving)
  const publishing = publishingPlan(model, status)
  return {
    uid: model.uid,
    namespace: model.namespace,
    name: model.name,
    storageUri: model.spec.source.storageUri,
    digest: model.spec.source.digest ?? '',
    servingNodes: serving.map((node) => node.name),
    data: dataOf(model.spec),
    history: planHistory(model, status),
    ...(rollout && { rollout }),
    ...(publishing && { publishing }),
  }
}
