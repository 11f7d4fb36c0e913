// Computes the ATTENTION column of `kubectl get`, which shows an object's most urgent problem. It takes its texts from
// the same tables as the conditions and `tributary why`. Pure.
import { countOf } from '#util/text/count.ts'
import { findCondition } from '../../common/find-condition.ts'
import type { DeviceProfileStatus } from '../../device-profile/device-profile.ts'
import type { EdgeModelSpec, EdgeModelStatus } from '../../edge-model/edge-model.ts'
import type { FederatedRoundSpec, FederatedRoundStatus } from '../../federated-round/federated-round.ts'
import { nameNodes } from '../brief.ts'
import { IDLE_REASONS, isCausedByNodes, isRepeatingRound } from '../campaign/causes.ts'
import { listDoubts } from '../campaign/doubts.ts'
import { PROGRESS } from '../campaign/progress.ts'
import { type AdvisedProblem, listProblems } from '../conditions.ts'
import { listModelNotes } from '../model/notes.ts'
import { MAX_LISTED } from '../nodes/groups.ts'
import { AGENT_ADVICE, listNodeReasons, PARTICIPANT_ADVICE } from '../nodes/reasons.ts'
import { findMostUrgent, formatAttention, type Matter, toMatters, toNodeMatters } from './matters.ts'

const OFFLINE_REASONS = listNodeReasons('Offline')
/** After a rollout step begins, nodes that get requests normally report data for its gates within this time. */
const FIRST_COUNTS_MS = 40_000

/** Replaces a problem's text with that of its cause, which is the most urgent of the node problems in `causes`. */
function nameCause(matter: Matter, causes: readonly Matter[]): Matter {
  return { ...matter, text: findMostUrgent(causes)?.text ?? matter.text }
}

const isFailure = ({ severity }: Matter): boolean => severity !== 'Info'

export function summarizeCampaign(
  spec: FederatedRoundSpec,
  status: FederatedRoundStatus,
): string | undefined {
  const { conditions = [], phase } = status
  const facts = { model: spec.modelRef?.name, dataset: spec.dataset }
  const failed = conditions.filter(({ type }) => type === 'Failed')
  const repeating = { ...PROGRESS.RetryingRound.advice, brief: `repeats round ${status.round}` }
  const problems: AdvisedProblem[] = [
    ...listProblems([...failed, ...conditions], 'FederatedRound', ''),
    ...(isRepeatingRound(status) ? [{ reason: 'RetryingRound', advice: repeating }] : []),
    ...listDoubts(status),
  ]
  const progressing = findCondition({ status }, 'Progressing')?.reason ?? ''
  if (phase === 'Deleting' || IDLE_REASONS.includes(progressing)) {
    const own = problems.filter(({ reason }) => reason === progressing)
    return formatAttention([...listAwaited(status, []), ...toMatters('FederatedRound', own)])
  }
  const { participants = [] } = status
  const nodes = [
    ...toNodeMatters(participants, PARTICIPANT_ADVICE, { isCutOff: participants.length >= MAX_LISTED }),
    ...listAwaited(status, participants),
  ]
  const matters = problems.flatMap((problem) => {
    const own = toMatters('FederatedRound', [problem], facts)
    if (!isCausedByNodes(problem)) return own
    // A failed node is always a possible cause. An offline or late node may not even be in this round, so it counts
    // only if its reason matches that of the node named in the condition.
    const blamed = participants.find(({ node }) => node === problem.details?.node)
    const causes = nodes.filter((each) => isFailure(each) || each.reason === blamed?.reason)
    return own.map((matter) => nameCause(matter, causes))
  })
  // A completed campaign still lists its nodes' last problems. Of those, only failures are worth showing.
  return formatAttention([...matters, ...(phase === 'Completed' ? nodes.filter(isFailure) : nodes)])
}

/** Reports which disconnected nodes the campaign is waiting for. A node whose pod is still starting does not count. */
function listAwaited(
  status: FederatedRoundStatus,
  issues: FederatedRoundStatus['participants'] = [],
): Matter[] {
  const { nodes = [], count = 0 } = findCondition({ status }, 'Progressing')?.details?.disconnected ?? {}
  const reasons = new Map(issues.map(({ node, reason }) => [node, reason]))
  const lost = nodes.filter((node) => reasons.get(node) !== 'PodPending')
  if (lost.length === 0) return []
  const isOffline = status.phase === 'Deleting' || OFFLINE_REASONS.includes(reasons.get(lost[0] ?? '') ?? '')
  const state = isOffline ? 'offline' : 'not connected'
  const text = nameNodes(`waits for {node} (${state})`, lost[0], count - nodes.length + lost.length)
  return [{ reason: 'NodesDisconnected', severity: 'Warning', text, isOfNodes: true }]
}

export function summarizeModel(
  spec: EdgeModelSpec,
  status: EdgeModelStatus,
  nowMs: number,
): string | undefined {
  const all = [...listProblems(status.conditions, 'EdgeModel', ''), ...listModelNotes(spec, status)]
  // Once the source ConfigMap holds a new model file, hide that the hub rejected the previous file.
  const isCorrected = all.some(({ reason }) => reason === 'ConfigMapChanged')
  const problems = all.filter(
    ({ reason }) => !isCorrected || !['ModelRefused', 'SourceRejected'].includes(reason),
  )
  const { rollout, unlistedAgents } = status
  const facts = { rollout, unlistedAgents }
  const nodes = toNodeMatters(status.agents ?? [], AGENT_ADVICE, facts)
  const matters = toMatters('EdgeModel', problems, facts).map((matter) => {
    if (matter.reason === 'AgentsFailing') return nameCause(matter, nodes.filter(isFailure))
    if (matter.reason === 'RolledBack') return nameLeftBehind(matter, status)
    const absent = nodes.filter(({ reason }) => !OFFLINE_REASONS.includes(reason))
    return matter.reason === 'AgentsNotConnected' ? nameCause(matter, absent) : matter
  })
  return formatAttention([...matters, ...listStepWaits(status, nowMs), ...nodes])
}

/** Names the nodes that still have the rejected version. A rollback does not wait for offline or held nodes. */
function nameLeftBehind(matter: Matter, { agents = [], rollout }: EdgeModelStatus): Matter {
  const left = agents.filter(({ version }) => version === rollout?.rejection?.version)
  if (left.length === 0) return matter
  const text = `${matter.text}; {node} may still serve it`
  return { ...matter, text: nameNodes(text, left[0]?.node, left.length, agents.length >= MAX_LISTED) }
}

/** Lists what the current rollout step is waiting for, so that users see it long before the hub reports a stall. */
function listStepWaits(status: EdgeModelStatus, nowMs: number): Matter[] {
  const { candidateVersion, step, stepNodes = [], stepStartedAt = '', gates = [] } = status.rollout ?? {}
  const { reason = '' } = findCondition({ status }, 'RolledOut') ?? {}
  const offline = stepNodes.filter(({ state }) => state === 'Disconnected')
  const gate = gates.find(({ verdict, count }) => verdict !== 'Passed' && count === 0)
  const isOverdue =
    ['Soaking', 'Measuring'].includes(reason) && nowMs - Date.parse(stepStartedAt) > FIRST_COUNTS_MS
  const waits = [
    offline.length > 0 &&
      nameNodes('{node} is disconnected', offline[0]?.name, offline.length, stepNodes.length >= MAX_LISTED),
    gate && isOverdue && `the gate ${gate.metric} has no requests or labels`,
  ]
  return waits.flatMap((wait) =>
    wait ? { reason, severity: 'Info', text: `v${candidateVersion}, step ${step}: ${wait}` } : [],
  )
}

export function summarizeProfile(status: DeviceProfileStatus): string | undefined {
  const { problemNodes = [], failSafeDevices = 0, matchedNodes = 0, readyNodes = matchedNodes } = status
  const matters = toMatters('DeviceProfile', listProblems(status.conditions, 'DeviceProfile', '')).map(
    (matter) => locate(matter, problemNodes),
  )
  const offline = problemNodes.filter(({ reason }) => OFFLINE_REASONS.includes(reason))
  const nodes = toNodeMatters(offline, AGENT_ADVICE, { isCutOff: problemNodes.length >= MAX_LISTED })
  const notReady = matchedNodes - readyNodes
  if (notReady > 0) {
    const text = `${notReady} of ${matchedNodes} nodes cordoned or not Ready`
    nodes.push({ reason: 'NodesNotReady', severity: 'Info', text, isOfNodes: true })
  }
  const isExplained = ({ reason }: Matter): boolean =>
    reason === 'NodesSilent' && (status.twins?.silentNodes ?? Infinity) <= notReady
  const summary = formatAttention([...matters.filter((matter) => !isExplained(matter)), ...nodes])
  if (failSafeDevices === 0) return summary
  const text = `${countOf(failSafeDevices, 'device')} in fail-safe${summary ? `; ${summary}` : ''}`
  return formatAttention([{ reason: 'ActuatorInFailSafe', severity: 'Critical', text }])
}

/** Adds the problem's location to its text: the sensor or actuator, and the nodes that report the problem. */
function locate(matter: Matter, problemNodes: NonNullable<DeviceProfileStatus['problemNodes']>): Matter {
  const isOfPods = matter.reason === 'CollectorsFailing'
  const reports = problemNodes.filter(({ reason, source }) =>
    isOfPods ? source === undefined && !OFFLINE_REASONS.includes(reason) : reason === matter.reason,
  )
  const [first] = reports
  if (!first) return matter
  const text = isOfPods ? `collector on {node}: ${first.reason}` : `${first.source} on {node}: ${matter.text}`
  return { ...matter, text: nameNodes(text, first.node, reports.length, problemNodes.length >= MAX_LISTED) }
}
