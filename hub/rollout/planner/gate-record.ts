// Converts a gate's value and limit from a failure rate back to the unit used in the EdgeModel spec. Pure.
import type { Gate, GateResult } from '../gates/gates.ts'
import type { GateRecord } from './progress.ts'

export interface EvaluatedGate {
  readonly gate: Gate
  readonly result: GateResult
}

/** Returns 1 - share, rounded to remove floating-point error. */
const complement = (share: number): number => Number((1 - share).toFixed(12))

/** Agents only count slow requests, so a latency gate's value is the fraction of requests within the limit. */
function toMetricUnit({ metric }: Gate, badShare: number): number {
  return metric === 'errorRate' ? badShare : complement(badShare)
}

function describeLimit(gate: Gate): string {
  const { metric, atMost, worseByAtMost = 0, limitSeconds } = gate
  if (atMost === undefined) return `at most ${worseByAtMost} worse than the stable version`
  const limit = `${metric === 'errorRate' ? 'at most' : 'at least'} ${toMetricUnit(gate, atMost)}`
  return limitSeconds === undefined ? limit : `${limit} within ${limitSeconds} s`
}

export function toGateRecord({ gate, result }: EvaluatedGate): GateRecord {
  const { verdict, share, bad, total } = result
  // Round to two significant digits, so that the status does not change with every request.
  const value = total > 0 && { value: toMetricUnit(gate, Number((bad / total).toPrecision(2))) }
  return { metric: gate.metric, verdict, ...share, total, ...value, limit: describeLimit(gate) }
}
