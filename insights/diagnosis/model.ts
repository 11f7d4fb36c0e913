// Diagnoses an EdgeModel.
import type { Model } from '../snapshot.ts'
import { type Advice, info } from './advice/advice.ts'
import { DESCRIBE_MODEL, MODEL_ADVICE } from './advice/models.ts'
import { AGENT_ADVICE, AGENT_LOG } from './advice/nodes.ts'
import { type ConditionProblem, listProblems } from './conditions.ts'
import { type Context, createScope, toHubOrOwnSymptom } from './context.ts'
import { listNodeProblems } from './node-groups.ts'
import type { Problem, Symptom } from './symptom.ts'

/** The reasons for which a model cannot be trained or served at all. */
export const MODEL_BLOCKERS = [
  ...['HubUnreachable', 'HubDataLost', 'AdoptionRequired', 'HubOutdated', 'ModelRefused'],
  ...['SourceUnreachable', 'AwaitingPush', 'Admitting'],
]

export function diagnoseModel(model: Model, context: Context): Symptom[] {
  const scope = createScope('EdgeModel', model.metadata, context, {})
  const problems = listProblems(model.status?.conditions, MODEL_ADVICE, DESCRIBE_MODEL)
  const isAdmitted = !problems.some(({ type }) => type === 'Admitted')
  // Until admission, what the status says of rollouts and agents is a consequence, or stale.
  const shown = isAdmitted
    ? combineRollout(model, problems)
    : problems.filter(({ type }) => !['RolledOut', 'Ready', 'Published', 'GatesPassed'].includes(type))
  return shown.map((problem) => toHubOrOwnSymptom(scope, problem, context))
}

/** The rollout's state, its gates and its agents describe one event, and so become one problem. */
function combineRollout(model: Model, problems: ConditionProblem[]): Problem[] {
  const rollout =
    problems.find(({ type, reason }) => type === 'Ready' && reason === 'AgentsFailing') ??
    problems.find(({ type }) => type === 'RolledOut') ??
    problems.find(({ type }) => type === 'Ready')
  const gates = rollout && problems.find(({ type }) => type === 'GatesPassed')
  const others = problems.filter((problem) => problem !== rollout && problem !== gates)
  const agents = listNodeProblems(model.status?.agents, AGENT_ADVICE, AGENT_LOG)
  const nodes = agents.flatMap((problem) => problem.nodes)
  const [likely] = agents
  if (!rollout) return likely ? [{ ...likely, nodes }, ...others] : others
  const failing = agents.find(({ advice }) => advice.severity !== 'Info')
  if (failing && ['AgentsFailing', 'RollingOut'].includes(rollout.reason)) {
    const { severity } = rollout.reason === 'AgentsFailing' ? rollout.advice : failing.advice
    const ordered = [...new Set([...failing.nodes, ...nodes])]
    return [{ ...rollout, ...failing, advice: { ...failing.advice, severity }, nodes: ordered }, ...others]
  }
  return [{ ...rollout, advice: refineRollout(model, rollout, gates), nodes }, ...others]
}

function refineRollout(model: Model, rollout: Problem, gates: Problem | undefined): Advice {
  const { reason, advice } = rollout
  if (reason === 'RolledBack' || reason === 'RollingBack') return explainRollback(model, rollout)
  if (!gates || !['ProgressDeadlineExceeded', 'Measuring'].includes(reason)) return advice
  return { ...advice, cause: `${advice.cause} ${gates.advice.cause}`, next: gates.advice.next }
}

/** The status keeps the gates of the last measured version, so only the message tells what ended this one. */
function explainRollback({ status }: Model, { reason, advice, message = '' }: Problem): Advice {
  const [, version, event = ''] = /^version (\d+) (was aborted|was rejected|failed \w+)/.exec(message) ?? []
  if (version === undefined) return advice
  const stable = status?.rollout?.stableVersion
  const target = stable === undefined ? '' : ` to version ${stable}`
  const outcome = `Its nodes ${reason === 'RolledBack' ? 'have rolled' : 'are rolling'} back${target}.`
  if (event.startsWith('was'))
    return info(
      `Version ${version} ${event} on request. ${outcome}`,
      'Publish the next version, or retry this one.',
      MODEL_ADVICE.RolledBack?.command,
    )
  const what =
    event === 'failed on' ? 'on more nodes than maxFailedNodes allows' : `the gate ${event.slice(7)}`
  return { ...advice, cause: `Version ${version} failed ${what}. ${outcome}` }
}
