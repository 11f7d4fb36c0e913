// Diagnoses a DeviceProfile.
import { countOf } from '#util/text/count.ts'
import { findCondition } from '#crds/common/find-condition.ts'
import { listReports } from '#crds/device-profile/twins.ts'
import { critical, info } from '#crds/problems/advice.ts'
import { COLLECTOR_LOGS, DESCRIBE_PROFILE } from '#crds/problems/commands.ts'
import { groupNodes } from '#crds/problems/nodes/groups.ts'
import { listNodeReasons } from '#crds/problems/nodes/reasons.ts'
import type { Finding, NodeGroup } from '../finding.ts'
import type { Profile } from '../snapshot.ts'
import { type ConditionProblem, listProblems } from '#crds/problems/conditions.ts'
import { type Context, createScope, escalate, findRoot, toHubOrOwnSymptom, toNeighborKey } from './context.ts'
import { MODEL_BLOCKERS } from './model.ts'
import { type Problem, type Scope, type Symptom, toFinding, toSymptom } from './symptom.ts'

/** A large fleet always has some nodes offline. */
const TOLERATED_OFFLINE_SHARE = 0.1
/** These problems of a collector do not stop its predictions, so they do not explain a fail-safe. */
const HARMLESS_TO_ACTUATORS = [
  'CollectorsStarting',
  'ReadingsDropped',
  'DiskFull',
  'StoreFailed',
  'StoreReplaced',
]

export function diagnoseProfile(profile: Profile, context: Context): Symptom[] {
  const { metadata, status } = profile
  const models = [
    ...listActuatorModels(profile),
    ...listReportedModels(profile),
    ...listOfferedModels(profile),
  ]
  const scope = createScope('DeviceProfile', metadata, context, { model: models[0] })
  const problems = listProblems(status?.conditions, 'DeviceProfile', DESCRIBE_PROFILE).map((problem) => ({
    ...problem,
    nodes: listNodes(profile, [problem.reason]),
  }))
  const offline = checkOfflineNodes(profile)
  const symptoms = problems.map((problem) =>
    offline && isSilentOffline(profile, problem)
      ? toSymptom(scope, problem, escalate(toFinding(scope, offline), problem.advice.severity))
      : followToModel(scope, problem, models, context),
  )
  const collecting = symptoms[problems.findIndex(explainsFailSafe)]
  const failSafe = checkFailSafe(profile, scope, collecting?.root)
  if (offline) symptoms.push(toSymptom(scope, offline))
  if (!failSafe) return symptoms
  // The fail-safe finding already gives this profile's own cause.
  return [failSafe, ...symptoms.filter((each) => each !== collecting || each.root.object !== scope.object)]
}

function listNodes({ status }: Profile, reasons: string[]): NodeGroup[] {
  const issues = status?.problemNodes?.filter(({ reason }) => reasons.includes(reason))
  return groupNodes(
    issues?.map((each) => ({ ...each, message: [each.source ?? [], each.message].flat().join(': ') })),
  )
}

const explainsFailSafe = ({ type, reason }: ConditionProblem): boolean =>
  type === 'Collecting' && !HARMLESS_TO_ACTUATORS.includes(reason)

/** Those of actuators with a problem come first, because advice names the first model. */
function listActuatorModels({ spec, status }: Profile): string[] {
  const troubled = new Set(status?.problemNodes?.map(({ source }) => source))
  return (spec.actuators ?? [])
    .toSorted((a, b) => Number(troubled.has(b.name)) - Number(troubled.has(a.name)))
    .map(({ model }) => model)
}

/** Those of the data sets that the condition names come first. */
function listReportedModels({ spec, status }: Profile): string[] {
  const { details } = findCondition({ status }, 'Reporting') ?? {}
  const isNamed = (dataset: string) => Number(details?.datasets?.includes(dataset) ?? false)
  return listReports(spec)
    .toSorted((a, b) => isNamed(b.dataset) - isNamed(a.dataset))
    .map(({ model }) => model)
}

const listOfferedModels = ({ spec }: Profile): string[] =>
  (spec.microcontrollers?.models ?? []).map(({ name }) => name)

function followToModel(scope: Scope, problem: ConditionProblem, models: string[], context: Context): Symptom {
  if (!['AgentUnreachable', 'ModelNotServed'].includes(problem.reason))
    return toHubOrOwnSymptom(scope, problem, context)
  const reasons = [...MODEL_BLOCKERS.filter((reason) => reason !== 'SourceUnreachable'), 'AgentsFailing']
  const root = models
    .map((name) => findRoot(context, toNeighborKey(scope, 'EdgeModel', name), reasons))
    .find((found) => found?.object.kind === 'EdgeModel')
  return toSymptom(scope, problem, root && escalate(root, problem.advice.severity))
}

/** Whether the offline nodes account for all that send no twins. */
function isSilentOffline({ status = {} }: Profile, { reason }: Problem): boolean {
  const { matchedNodes = 0, readyNodes = matchedNodes, twins } = status
  return reason === 'NodesSilent' && (twins?.silentNodes ?? Infinity) <= matchedNodes - readyNodes
}

function checkOfflineNodes(profile: Profile): Problem | undefined {
  const { matchedNodes = 0, readyNodes = matchedNodes } = profile.status ?? {}
  const offline = matchedNodes - readyNodes
  if (offline <= 0) return undefined
  const advice = info(
    `${offline} of the ${countOf(matchedNodes, 'node')} of DeviceProfile {name} ${offline === 1 ? 'is' : 'are'} unreachable, not Ready or cordoned.`,
    'Check power, network and kubelet there, or uncordon them. Nodes rejoin by themselves.',
    'kubectl get nodes',
  )
  const isMany = offline > matchedNodes * TOLERATED_OFFLINE_SHARE
  const nodes = listNodes(profile, listNodeReasons('Offline'))
  return { reason: 'NodesNotReady', nodes, advice: isMany ? { ...advice, severity: 'Warning' } : advice }
}

/** Always a finding of its own, even if the cause is elsewhere: machines have stopped. */
function checkFailSafe(profile: Profile, scope: Scope, cause: Finding | undefined): Symptom | undefined {
  const count = profile.status?.failSafeDevices
  if (!count) return undefined
  const advice = critical(
    `Actuators have put ${countOf(count, 'device')} into fail-safe, because predictions stopped.`,
    'Check that the devices still send readings, and that their nodes serve EdgeModel {model}.',
    COLLECTOR_LOGS,
  )
  const problem = { reason: 'ActuatorInFailSafe', advice, nodes: listNodes(profile, ['FailSafe']) }
  // Actuators do not depend on the hub.
  if (!cause || cause.object.kind === 'Hub') return toSymptom(scope, problem)
  const own = toFinding(scope, problem)
  const { detail, next, command } = cause
  return toSymptom(scope, problem, {
    ...own,
    cause: `${own.cause} ${cause.cause}`,
    nodes: [...own.nodes, ...cause.nodes],
    detail,
    next,
    command,
  })
}
