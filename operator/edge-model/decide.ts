// Decides the hub plan, the other actions and the status for an EdgeModel. A pure function of the observation.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { FINALIZER } from '#crds/common/names.ts'
import type { ModelPlan } from '#federation/wire/generated/tributary.ts'
import { needsFinalizer } from '../runtime/needs-finalizer.ts'
import { selectNodes } from '../runtime/nodes.ts'
import type { EdgeModel, NodeView } from '../runtime/types.ts'
import { NEW_FIELDS, planNeed } from '../runtime/new-fields.ts'
import { serializeDataSpec } from './data-spec.ts'
import type { Decision, Observation } from './types.ts'
import { buildDriftPlan } from './drift.ts'
import { isExportUnacknowledged, buildExportPlan } from './export.ts'
import { isHubUnconfirmed, serializeHistory } from './recovery.ts'
import { planRetraining } from './retraining.ts'
import { buildRolloutPlan } from './rollout-plan.ts'
import { hasAgentInGracePeriod } from './agent-summary.ts'
import { isRolloutUnreported } from './staged-rollout.ts'
import { isImportPending } from './source.ts'
import { buildStatus } from './status.ts'
import { planConversions } from './conversions.ts'

/** Phases that need no polling: only an external change can end them. */
const SETTLED_PHASES = ['Ready', 'Untrained', 'Refused', 'RolledBack']

/** Polling interval while work is pending; the hub's change stream usually triggers a reconcile sooner. */
const REQUEUE_MS = 15_000

export function decide(observed: Observation): Decision {
  const { model } = observed
  const hasFinalizer = model.finalizers.includes(FINALIZER)
  if (model.deleting) {
    return {
      actions: hasFinalizer ? [{ kind: 'deleteModel', uid: model.uid }, { kind: 'removeFinalizer' }] : [],
    }
  }
  const serving = selectServingNodes(model, observed.nodes)
  const retraining = planRetraining(observed, serving.length)
  const status = buildStatus(observed, serving, retraining)
  const isChanging =
    observed.hub.kind === 'known' && hasAgentInGracePeriod(observed.hub.state, serving, observed)
  const isSettled =
    !isChanging && !isAwaitingHub(observed, status) && SETTLED_PHASES.includes(status.phase ?? '')
  const requeueMs = Math.min(isSettled ? Infinity : REQUEUE_MS, retraining?.requeueMs ?? Infinity)
  return {
    actions: [
      ...(needsFinalizer(model) ? [{ kind: 'addFinalizer' as const }] : []),
      ...(observed.hub.kind === 'known'
        ? [{ kind: 'applyModel' as const, plan: buildModelPlan(observed, serving, status) }]
        : []),
      ...(retraining?.actions ?? []),
    ],
    status,
    ...(requeueMs < Infinity && { requeueAfterMs: requeueMs }),
  }
}

function isAwaitingHub(observed: Observation, status: EdgeModelStatus): boolean {
  const checks = [isRolloutUnreported, isExportUnacknowledged, isHubUnconfirmed]
  return checks.some((isPending) => isPending(observed)) || isImportPending(status)
}

/** Returns the nodes that should serve the model, sorted by name; empty without spec.serving. */
function selectServingNodes({ spec, namespace }: EdgeModel, nodes: readonly NodeView[]): readonly NodeView[] {
  return spec.serving ? selectNodes(spec.serving, namespace, nodes) : []
}

function buildSourcePlan({ source, promotion }: EdgeModel['spec']) {
  const { storageUri = '', digest = '', revision, force, scaling } = source ?? {}
  return {
    storageUri,
    digest,
    ...(revision !== undefined && { sourceRevision: revision }),
    ...(force && { sourceForce: force }),
    ...(scaling && { sourceScaling: scaling }),
    ...(promotion && { promotion }),
  }
}

function buildModelPlan(
  { model, oldAgents, profiles = [] }: Observation,
  serving: readonly NodeView[],
  status: EdgeModelStatus,
): ModelPlan {
  const rollout = buildRolloutPlan(model, serving)
  const publishing = buildExportPlan(model, status)
  const threads = model.spec.serving?.threads
  const { revisionHistoryLimit, quantization } = model.spec
  const servingNodes = serving.map((node) => node.name)
  const names = new Set(servingNodes)
  const old = [...(oldAgents ?? [])].filter(([node]) => names.has(node))
  return {
    uid: model.uid,
    namespace: model.namespace,
    name: model.name,
    ...(model.createdAt > 0 && { createdUnixMs: model.createdAt }),
    ...buildSourcePlan(model.spec),
    servingNodes,
    ...(old.length > 0 && { agentImages: { releases: Object.fromEntries(old) } }),
    ...planConversions(model, profiles, serving),
    data: serializeDataSpec(model.spec),
    history: serializeHistory(model, status),
    ...(rollout && { rollout }),
    ...(publishing && { publishing }),
    ...(threads !== undefined && { threads }),
    ...buildDriftPlan(model.spec),
    ...(revisionHistoryLimit !== undefined && { revisionHistoryLimit }),
    ...(quantization && { quantization }),
    ...planNeed(NEW_FIELDS.serving, model.spec),
  }
}
