// Decides whether to reject a candidate, based on failed gates and failed nodes. Nodes that disconnect after receiving
// the candidate block the step but never cause a rejection. Pure.
import { describeGateValue } from '#crds/edge-model/gate-value.ts'
import { toGateRecord, type EvaluatedGate } from './gate-record.ts'
import { formatNodes, formatSome, type RolloutSpec } from './types.ts'
import type { Candidate, Rejection } from './progress.ts'
import type { Canaries } from './canaries.ts'
import { hasFailed, resolveCount, type FleetNode } from './step-nodes.ts'

export interface StepEvidence {
  readonly spec: RolloutSpec
  readonly candidate: Candidate
  readonly canaries: Canaries
  /** The number of nodes that the step asks for. `members` can be longer, because replaced canaries stay in it. */
  readonly places: number
  /** The step's nodes that are on hold. */
  readonly held: readonly FleetNode[]
  /** The step's nodes, except those on hold. */
  readonly members: readonly FleetNode[]
  readonly connected: readonly FleetNode[]
  readonly gates: readonly EvaluatedGate[]
}

const MAX_QUOTE_LENGTH = 200

/** Disconnected nodes count toward the step's size, so that a hub restart does not lower the budget. */
export function getFailureBudget({ spec, members, places }: StepEvidence): number {
  return resolveCount(spec.maxFailedNodes, Math.min(members.length, places), Math.floor)
}

/** Whether most of the step's nodes are still reconnecting. The first few to return are not representative. */
export function isReconnecting({ members, connected }: StepEvidence): boolean {
  return members.filter(({ isExpected }) => isExpected).length > connected.length
}

export function findRejection(evidence: StepEvidence): Omit<Rejection, 'version' | 'atMs'> | undefined {
  const { spec, candidate, connected, gates } = evidence
  const { version } = candidate
  const failed = gates.find(({ result: outcome }) => outcome.verdict === 'Failed')
  if (failed && !isReconnecting(evidence)) {
    const { metric, value = 0, total, limit = '' } = toGateRecord(failed)
    const { failedNodes } = failed.result
    const nodes = failedNodes.length > 0 ? formatSome(failedNodes.toSorted()) : formatNodes(connected)
    const figure = `measured ${describeGateValue(metric, value)} over ${total} answers, required ${limit}`
    const message = `version ${version} failed ${metric} on ${nodes}: ${figure}`
    return { reason: 'GateFailed', gate: metric, message }
  }
  const failures = describeFailures(evidence)
  if (failures.length <= getFailureBudget(evidence)) return undefined
  const nodes = `${failures.length} ${failures.length === 1 ? 'node' : 'nodes'} (${formatSome(failures)})`
  const message = `version ${version} failed on ${nodes}; maxFailedNodes is ${spec.maxFailedNodes}`
  return { reason: 'NodesFailed', message }
}

/** Describes each failed node. To keep the condition short, only the first description quotes the agent. */
function describeFailures({ candidate, members, gates }: StepEvidence): string[] {
  const causes = new Map<string, string>()
  const failed = members.filter((node) => hasFailed(node, candidate.version))
  for (const { name, problem } of failed) {
    const quote =
      causes.size === 0 && problem?.message ? `: ${problem.message.slice(0, MAX_QUOTE_LENGTH)}` : ''
    causes.set(name, `${problem?.reason ?? 'failed'}${quote}`)
  }
  for (const { gate, result: outcome } of gates)
    for (const name of outcome.failedNodes) if (!causes.has(name)) causes.set(name, `gate ${gate.metric}`)
  return [...causes].map(([name, cause]) => `${name}: ${cause}`)
}
