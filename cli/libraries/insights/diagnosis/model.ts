// Diagnoses an EdgeModel.
import { parseConfigMapUri } from '#crds/edge-model/edge-model.ts'
import { type Advice, findRow, info } from '#crds/problems/advice.ts'
import { DESCRIBE_MODEL, SHOW_ROLLOUT, DESCRIBE_SITE } from '#crds/problems/commands.ts'
import { listModelNotes } from '#crds/problems/model/notes.ts'
import { AGENT_ADVICE, atSite } from '#crds/problems/nodes/reasons.ts'
import { DESCRIBE_AGENT } from '#crds/problems/nodes/row.ts'
import type { Model } from '../snapshot.ts'
import { type ConditionProblem, listProblems } from '#crds/problems/conditions.ts'
import { type Context, createScope, toHubOrOwnSymptom } from './context.ts'
import { listNodeProblems } from './node-groups.ts'
import type { Problem, Symptom } from './symptom.ts'

/** The reasons for which a model cannot be trained or served at all. */
export const MODEL_BLOCKERS = [
  'HubUnreachable',
  'HubDataLost',
  'AdoptionRequired',
  'HubOutdated',
  'ModelRefused',
  'SourceUnreachable',
  'AwaitingPush',
  'Admitting',
]

const CHECK_CONFIG_MAP = {
  next: 'Check that ConfigMap {configmap} exists and has the key {key}. To create it, run `kubectl create configmap -n {namespace} {configmap} --from-file={key}=MODEL_FILE`.',
  command: 'kubectl describe configmap -n {namespace} {configmap}',
}

export function diagnoseModel(model: Model, context: Context): Symptom[] {
  const { name: configmap, key } = parseConfigMapUri(model.spec.source?.storageUri ?? '') ?? {}
  const scope = createScope('EdgeModel', model.metadata, context, { configmap, key })
  const problems = listProblems(model.status?.conditions, 'EdgeModel', DESCRIBE_MODEL).map((problem) =>
    configmap !== undefined && problem.reason === 'SourceUnreachable'
      ? { ...problem, advice: { ...problem.advice, ...CHECK_CONFIG_MAP } }
      : problem,
  )
  const isAdmitted = !problems.some(({ type }) => type === 'Admitted')
  // Until admission, what the status says of rollouts and agents is a consequence, or stale.
  const shown = isAdmitted
    ? [...combineRollout(model, problems), ...listModelNotes(model.spec, model.status)]
    : problems.filter(({ type }) => !['RolledOut', 'Ready', 'Published', 'GatesPassed'].includes(type))
  return shown.map((problem) => toHubOrOwnSymptom(scope, problem, context))
}

/** The rollout's state and its gates describe one event, and so become one problem. */
function combineRollout(model: Model, problems: ConditionProblem[]): Problem[] {
  const rolledOut = problems.find(({ type }) => type === 'RolledOut')
  const gates = rolledOut && problems.find(({ type }) => type === 'GatesPassed')
  const refined = problems
    .filter((problem) => problem !== gates)
    .map((problem) =>
      problem === rolledOut
        ? { ...withOwnTime(problem), advice: refineRollout(model, problem, gates) }
        : problem,
    )
  // Ready has a reason of its own only if it is about agents.
  const ofAgents =
    refined.find(({ type }) => type === 'Ready') ?? refined.find(({ type }) => type === 'RolledOut')
  return [...combineAgents(model, ofAgents), ...refined.filter((problem) => problem !== ofAgents)]
}

/** The condition has been False since the rollout began, which is not the time of a rollback. */
function withOwnTime(problem: ConditionProblem): ConditionProblem {
  return ['RollingBack', 'RolledBack'].includes(problem.reason) ? { ...problem, since: undefined } : problem
}

function combineAgents({ status }: Model, rollout: Problem | undefined): Problem[] {
  const agents = listNodeProblems(status?.agents, AGENT_ADVICE, DESCRIBE_AGENT)
  const failing = agents.find(({ advice }) => advice.severity !== 'Info')
  const likely = failing ?? agents[0]
  if (!likely) return rollout ? [rollout] : []
  const nodes = [...new Set([likely, ...agents].flatMap((problem) => problem.nodes))]
  if (!rollout) return [{ ...likely, nodes }]
  if (failing && rollout.reason === 'AgentsFailing')
    return [
      { ...rollout, ...failing, advice: { ...failing.advice, severity: rollout.advice.severity }, nodes },
    ]
  // A wait or an earlier rollback must not hide a failing agent.
  const isExplained =
    failing?.reason === 'NotConnected' && ['AgentsNotConnected', 'CanariesLost'].includes(rollout.reason)
  return failing && !isExplained
    ? [{ ...failing, nodes }, rollout]
    : [{ ...rollout, advice: adviseOn(rollout, likely), nodes }]
}

function adviseOn({ reason, advice }: Problem, agent: Problem): Advice {
  return reason === 'AgentsNotConnected' && agent.advice.command === DESCRIBE_SITE ? atSite(advice) : advice
}

const NO_CONNECTED_NODES = info(
  'No node of the step is connected.',
  "Check these nodes. After four minutes, other nodes that match the step's selector replace them. If the step is blocked instead, undo the rollout, or hold a lost node if you know that the version did not take it down.",
  SHOW_ROLLOUT,
)

function refineRollout(model: Model, rollout: Problem, gates: Problem | undefined): Advice {
  const { reason, advice } = rollout
  if (reason === 'RolledBack' || reason === 'RollingBack') return explainRollback(model, rollout)
  const { stepNodes = [] } = model.status?.rollout ?? {}
  const isUnstaffed = stepNodes.length > 0 && stepNodes.every(({ state }) => state === 'Disconnected')
  if (reason === 'RollingOut' && isUnstaffed) return NO_CONNECTED_NODES
  if (!gates || !['ProgressDeadlineExceeded', 'Measuring'].includes(reason)) return advice
  return { ...advice, cause: `${advice.cause} ${gates.advice.cause}`, next: gates.advice.next }
}

const REQUESTS: Partial<Record<string, string>> = { Aborted: 'aborted', Rejected: 'rejected' }

function explainRollback({ spec, status }: Model, { reason, advice }: Problem): Advice {
  const { version, reason: cause = '', gate } = status?.rollout?.rejection ?? {}
  const stable = status?.rollout?.stableVersion
  const target = stable === undefined ? '' : ` to version ${stable}`
  const progress = reason === 'RolledBack' ? 'Its connected nodes have rolled' : 'Its nodes are rolling'
  const outcome = `${progress} back${target}.`
  const request = findRow(REQUESTS, cause)
  if (request)
    return info(
      `Version ${version} was ${request} on request. ${outcome}`,
      'Publish the next version, or use rollout retry for this one.',
      SHOW_ROLLOUT,
    )
  if (gate === undefined && cause !== 'NodesFailed') return explainSkip({ spec, status }, outcome) ?? advice
  const what = gate === undefined ? 'on more nodes than maxFailedNodes allows' : `the gate ${gate}`
  return { ...advice, cause: `Version ${version} failed ${what}. ${outcome}` }
}

function explainSkip({ spec, status }: Pick<Model, 'spec' | 'status'>, outcome: string): Advice | undefined {
  const newest = status?.rollout?.refusedVersions?.at(-1)
  if (newest === undefined || !spec.recovery?.skipVersions?.includes(newest)) return undefined
  const cause = `Version ${newest} was lost, and skipped on request. ${outcome}`
  return info(cause, 'Publish the next version.', SHOW_ROLLOUT)
}
