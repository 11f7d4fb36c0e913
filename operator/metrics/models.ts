// The metrics of an EdgeModel, its rollout and its gates. Pure.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { listNodeReasons } from '#crds/problems/nodes/reasons.ts'
import type { Reason } from '#crds/problems/problems.ts'
import { sumBy } from '#util/sum.ts'
import type { EdgeModelResource } from '../runtime/custom-resources.ts'
import type { ObjectSample } from './gauges.ts'
import { findTopReasons, getReadyReason, type ReasonCount } from './labels.ts'
import type { Priority } from './select.ts'

const UNREACHABLE = listNodeReasons('Unreachable')
const BEHIND = listNodeReasons('Behind')

/** Waits that the user asked for. */
const INTENDED: readonly string[] = ['Paused', 'WaitingForWindow'] satisfies Reason[]
/** Offline nodes are normal at the edge, so they block only a rollout that has missed its deadline. */
const BLOCKING: readonly string[] = [
  ...(['AgentsFailing', 'ProgressDeadlineExceeded', 'CanariesLost', 'NoMatchingNodes'] as const),
  ...(['VersionNotFound', 'NoPredictions', 'AdoptionRequired', 'DiskFull', 'InternalError'] as const),
  ...(['AgentsNotConnected', 'HubOutdated'] as const),
] satisfies Reason[]

export function listModelSamples(model: EdgeModelResource): ObjectSample[] {
  const { status = {} } = model
  const { phase = 'Pending', latestVersion } = status
  const blocker = findBlocker(model)
  return [
    ['tributary_model_info', 1, { phase, reason: getReadyReason(model) }],
    [
      'tributary_model_version',
      latestVersion ? Number(latestVersion.slice(1)) : undefined,
      { role: 'target' },
    ],
    ['tributary_rollout_blocked', blocker === undefined ? undefined : 1, { reason: blocker ?? '' }],
    ...listAgentSamples(status),
    ...listRolloutSamples(model),
  ]
}

export function getModelPriority(model: EdgeModelResource): Priority {
  const reason = getReadyReason(model)
  // Without the hub, the status hides whether the model has a problem.
  if (findBlocker(model) !== undefined || ['HubDataLost', 'HubUnreachable'].includes(reason)) return 'problem'
  return ['Ready', 'Untrained'].includes(model.status?.phase ?? '') ? 'idle' : 'active'
}

function findBlocker(model: EdgeModelResource): string | undefined {
  const reason = getReadyReason(model)
  if (model.spec.rollout?.paused || INTENDED.includes(reason) || reason === 'HubUnreachable') return undefined
  if (BLOCKING.includes(reason)) return reason
  return listFailures(model.status ?? {}).length > 0 ? 'AgentsFailing' : undefined
}

function listAgentSamples(status: EdgeModelStatus): ObjectSample[] {
  if (status.updated === undefined) return []
  const [updated = 0, serving = 0] = status.updated.split('/').map(Number)
  const failures = listFailures(status)
  const failing = countNodes(failures)
  const unreachable = countNodes(listIssues(status).filter(([reason]) => UNREACHABLE.includes(reason)))
  const behind = Math.max(0, serving - updated - failing - unreachable)
  const states = Object.entries({ updated, behind, failing, unreachable })
  return [
    ...states.map(([state, count]): ObjectSample => ['tributary_model_agents', count, { state }]),
    ...findTopReasons(failures).map(([reason, count]): ObjectSample => [
      'tributary_model_failing_agents',
      count,
      { reason },
    ]),
  ]
}

function listIssues({ agents = [], unlistedAgents = {} }: EdgeModelStatus): ReasonCount[] {
  return [...agents.map(({ reason }): ReasonCount => [reason, 1]), ...Object.entries(unlistedAgents)]
}

function listFailures(status: EdgeModelStatus): ReasonCount[] {
  return listIssues(status).filter(([reason]) => !UNREACHABLE.includes(reason) && !BEHIND.includes(reason))
}

const countNodes = (counts: readonly ReasonCount[]): number => sumBy(counts, ([, count]) => count)

function listRolloutSamples({ spec, status }: EdgeModelResource): ObjectSample[] {
  if (!spec.rollout) return []
  const { stableVersion, candidateVersion, step: progress = '0/0', gates = [] } = status?.rollout ?? {}
  const [step, steps] = progress.split('/').map(Number)
  return [
    ['tributary_model_version', stableVersion, { role: 'stable' }],
    ['tributary_model_version', candidateVersion, { role: 'candidate' }],
    ['tributary_rollout_step', step],
    ['tributary_rollout_steps', steps],
    ['tributary_rollout_paused', spec.rollout.paused ? 1 : 0],
    ...gates.flatMap(({ metric: gate, verdict, value, count }): ObjectSample[] => [
      ['tributary_gate_info', 1, { gate, verdict }],
      ['tributary_gate_value', value, { gate }],
      ['tributary_gate_samples', count, { gate }],
    ]),
  ]
}
