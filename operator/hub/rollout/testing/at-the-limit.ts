// Fleets whose version is exactly as bad as a gate allows, looked at again and again: whoever fails one of them is wrong.
import { Random } from '#training/runtime/random.ts'
import { judge } from '../gates.ts'

export interface AtTheLimit {
  readonly fleets: number
  readonly looks: number
  readonly nodes: number
  /** Of each node, from one look to the next. */
  readonly answers: number
  readonly limit: number
  /** Whether a node may be up to twice as bad as the limit, and another better for it. */
  readonly isUneven: boolean
}

export interface WronglyFailed {
  /** Fleets whose gate failed at any look. */
  readonly gates: number
  /** Fleets of which any node was taken for a failed one at any look. */
  readonly nodes: number
}

export function failAtTheLimit(setting: AtTheLimit): WronglyFailed {
  const random = new Random(7)
  const outcomes = Array.from({ length: setting.fleets }, () => watchFleet(setting, random))
  return {
    gates: outcomes.filter(({ gate }) => gate).length,
    nodes: outcomes.filter(({ node }) => node).length,
  }
}

function watchFleet(setting: AtTheLimit, random: Random): { gate: boolean; node: boolean } {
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
    const { verdict, failedNodes } = judge({ metric: 'errorRate', atMost: limit }, counted, [])
    failed.gate ||= verdict === 'Failed'
    failed.node ||= failedNodes.length > 0
  }
  return failed
}
