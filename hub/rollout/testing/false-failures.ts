// Measures how often gates fail wrongly, using simulated fleets whose error rate equals the gate's limit.
import { Random } from '#training/random.ts'
import { evaluateGate } from '../gates/gates.ts'

export interface SimulationOptions {
  readonly fleets: number
  readonly looks: number
  readonly nodes: number
  /** Predictions per node between two evaluations. */
  readonly answers: number
  readonly limit: number
  /** If true, each node's error rate is drawn uniformly between 0 and twice the limit. */
  readonly isUneven: boolean
}

export interface FalseFailures {
  /** Number of fleets whose gate failed in any evaluation. */
  readonly gates: number
  /** Number of fleets in which any evaluation reported a failed node. */
  readonly nodes: number
}

export function countFalseFailures(setting: SimulationOptions): FalseFailures {
  const random = new Random(7)
  const outcomes = Array.from({ length: setting.fleets }, () => simulateFleet(setting, random))
  return {
    gates: outcomes.filter(({ gate }) => gate).length,
    nodes: outcomes.filter(({ node }) => node).length,
  }
}

function simulateFleet(setting: SimulationOptions, random: Random): { gate: boolean; node: boolean } {
  const { looks, nodes, answers, limit, isUneven } = setting
  const chance = (): number => random.uint32() / 2 ** 32
  const shares = Array.from({ length: nodes }, () => (isUneven ? 2 * limit * chance() : limit))
  const bad = shares.map(() => 0)
  const failed = { gate: false, node: false }
  for (let look = 1; look <= looks; look++) {
    shares.forEach((share, i) => {
      for (let answer = 0; answer < answers; answer++) if (chance() < share) bad[i] = (bad[i] ?? 0) + 1
    })
    const counted = bad.map((each, i) => ({
      node: `node-${i}`,
      candidate: { bad: each, total: look * answers },
      before: undefined,
    }))
    const { verdict, failedNodes } = evaluateGate({ metric: 'errorRate', atMost: limit }, counted, [])
    failed.gate ||= verdict === 'Failed'
    failed.node ||= failedNodes.length > 0
  }
  return failed
}
