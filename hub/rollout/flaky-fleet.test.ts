// Simulates 200 agents with unreliable connections, slow loads and late reports, in virtual time.
import { describe, expect, it } from 'vitest'
import { Random } from '#training/random.ts'
import { buildDecision, type Decision } from './decision.ts'
import { evaluateGate, type Gate } from './gates/gates.ts'
import { planRollout } from './planner/planner.ts'
import type { Progress } from './planner/progress.ts'
import { parseRules } from './rules.ts'
import type { FleetNode } from './planner/step-nodes.ts'

const ROLLOUT = {
  steps: [
    { nodes: 2, minReadySeconds: 30 },
    { nodes: '10%', minReadySeconds: 3 },
    { nodes: '100%', minReadySeconds: 0 },
  ],
  gates: [
    { metric: 'errorRate', atMost: 0.05 },
    { metric: 'latencyP95Seconds', atMost: 0.05 },
    { metric: 'accuracy', atLeast: 0.9 },
  ],
}
const RULES = parseRules({ rollout: JSON.stringify(ROLLOUT), steps: [], heldNodes: [] })
const SECONDS = 240
const SEEDS = Array.from({ length: 20 }, (_, seed) => seed)

type Kind = 'good' | 'crashes' | 'slow' | 'wrong' | 'silent'
const BAD_BY: Partial<Record<Kind, string>> = { slow: 'latencyP95Seconds', wrong: 'accuracy' }

class Agent {
  /** The hub's view of this agent. */
  known: FleetNode
  version = 1
  predictions = 0
  #desired = 1
  #loadedInSeconds = 0

  constructor(name: string) {
    const unheld = { isExpected: false, wasNotified: false, isHeld: false }
    this.known = {
      name,
      isConnected: true,
      ...unheld,
      version: 1,
      sinceMs: 0,
      lastReportMs: 0,
      failedVersion: 0,
    }
  }

  /** Advances one second. The agent finishes loading a version even while disconnected. */
  tick(desired: number, kind: Kind, { random, nowMs }: { random: Random; nowMs: number }): void {
    const isConnected = random.below(100) < (this.known.isConnected ? 10 : 30) !== this.known.isConnected
    if (isConnected && desired !== this.#desired)
      [this.#desired, this.#loadedInSeconds] = [desired, 1 + random.below(5)]
    if (--this.#loadedInSeconds === 0) [this.version, this.predictions] = [this.#desired, 0]
    if (kind !== 'silent') this.predictions += 5
    this.known = {
      ...this.known,
      isConnected,
      isExpected: !isConnected,
      ...(isConnected && { lastReportMs: nowMs, receivedVersion: desired, ...this.#report(kind, nowMs) }),
    }
  }

  #report(kind: Kind, nowMs: number): Partial<FleetNode> {
    if (kind === 'crashes' && this.version === 2) return { failedVersion: 2 }
    return this.version === this.known.version ? {} : { version: this.version, sinceMs: nowMs }
  }
}

function decide(
  agents: ReadonlyMap<string, Agent>,
  kind: Kind,
  { progress, nowMs }: { progress: Progress; nowMs: number },
): Decision {
  const nodes = [...agents.values()].map(({ known }) => known)
  const getCounts = ({ metric }: Gate, { name, version }: FleetNode) => {
    const total = version === 2 ? (agents.get(name)?.predictions ?? 0) : 0
    return {
      node: name,
      before: undefined,
      candidate: { total, bad: BAD_BY[kind] === metric ? Math.floor(total * 0.6) : 0 },
    }
  }
  const plan = planRollout({
    spec: RULES.spec,
    versions: [1, 2],
    progress,
    nodes,
    nowMs,
    evaluateGate: (gate, _version, measured) =>
      evaluateGate(
        gate,
        measured.map((node) => getCounts(gate, node)),
        [],
      ),
  })
  const decision = buildDecision(RULES, plan!, {
    nodes,
    nowMs,
    versions: [1, 2],
  })
  const notified = new Set(decision.everNotified)
  for (const [name, agent] of agents) agent.known = { ...agent.known, wasNotified: notified.has(name) }
  return decision
}

function rollOut(kind: Kind, seed: number) {
  const random = new Random(seed)
  const agents = new Map(Array.from({ length: 200 }, (_, i) => [`node-${i}`, new Agent(`node-${i}`)]))
  let progress: Progress = { stable: 1, refused: [] }
  const everLoaded = new Set<string>()
  /** Seconds that each node spent online with a rejected version. */
  const lingered = new Map<string, number>()
  for (let nowMs = 0; nowMs < SECONDS * 1000 && progress.stable === 1; nowMs += 1000) {
    const { plan, notified } = decide(agents, kind, { progress, nowMs })
    progress = plan.progress
    for (const [name, agent] of agents) {
      agent.tick(notified.has(name) ? 2 : progress.stable, kind, { random, nowMs })
      if (agent.version !== 2) continue
      everLoaded.add(name)
      if (progress.refused.length > 0 && agent.known.isConnected)
        lingered.set(name, (lingered.get(name) ?? 0) + 1)
    }
  }
  const { stable, refused } = progress
  return {
    stable,
    refused: refused.length,
    reached: everLoaded.size,
    secondsBack: Math.max(0, ...lingered.values()),
  }
}

describe('rollout to 200 flaky agents (20 seeds)', () => {
  it('completes for a good version', () => {
    expect(SEEDS.map((seed) => rollOut('good', seed).stable)).toEqual(SEEDS.map(() => 2))
  })

  it.each<[Kind, number]>([
    ['crashes', 1],
    ['slow', 1],
    ['wrong', 1],
    ['silent', 0],
  ])('confines a bad version (%s) to the two nodes of the first step', (kind, refused) => {
    for (const seed of SEEDS) {
      const outcome = rollOut(kind, seed)
      expect(outcome, `seed ${seed}`).toMatchObject({ stable: 1, refused })
      expect([1, 2], `seed ${seed}`).toContain(outcome.reached)
      expect(outcome.secondsBack, `seed ${seed}`).toBeLessThanOrEqual(40)
    }
  })
})
