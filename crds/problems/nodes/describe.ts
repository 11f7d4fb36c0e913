// Makes the message of a node's problem from its facts.
import { truncate } from '#util/text/shorten.ts'
import { TRAINER_CONTAINER } from '../../common/names.ts'
import { type Cause, type NodeProblem, OBSERVED, type Wording } from './observed.ts'

export const MAX_NODE_MESSAGE = 512

export function describeProblem(problem: NodeProblem, wording: Wording): Cause {
  const { reason, trainerPod, exit } = problem
  const message = describeFacts(problem, wording)
  if (!trainerPod) return { reason, message }
  const command = pointToTrainer(trainerPod, exit ?? problem)
  const pointer = exit ? `${describeFacts(exit, wording)}; ${command}` : command
  // Shorten the message rather than the pointer.
  const start = message && `${truncate(message, MAX_NODE_MESSAGE - pointer.length - 2)}; `
  return { reason, message: start + pointer }
}

function describeFacts(problem: NodeProblem, wording: Wording): string {
  if ('message' in problem) return problem.message
  if (!('agentPod' in problem)) return OBSERVED[problem.reason].message(problem as never, wording)
  const { name, message } = problem.agentPod
  // Agents serve all namespaces, so the API leaves out the pod's message.
  return wording === 'Api'
    ? `the agent's pod ${name} is not running`
    : `agent pod ${name} is not running: ${message}`
}

export function pointToTrainer(
  { namespace, name }: { namespace: string; name: string },
  { reason, isPrevious }: { reason?: string; isPrevious?: boolean },
): string {
  if (reason === 'TrainerNotStarted') return `see kubectl describe pod -n ${namespace} ${name}`
  return `see kubectl logs -n ${namespace} ${name} -c ${TRAINER_CONTAINER}${isPrevious ? ' --previous' : ''}`
}

/** Returns the reason and message of an entry of a status. */
export function toStatusCause(problem: NodeProblem): Cause {
  const { reason, message } = describeProblem(problem, 'Status')
  return { reason, message: truncate(message, MAX_NODE_MESSAGE) }
}

export function toApiCause<State extends string>(
  state: State,
  problem: NodeProblem,
): Cause & { state: State } {
  return { state, ...describeProblem(problem, 'Api') }
}
