// Checks the rollout's invariants against what happens on the simulated nodes. Shares no code with the planner.

/** An `idle` version receives no requests; a `lethal` version takes its node offline. */
export type Quality = 'good' | 'unloadable' | 'erroring' | 'idle' | 'lethal'

export interface SimulatedNode {
  readonly name: string
  readonly counts: Map<number, { bad: number; total: number }>
  version: number
  sinceMs: number
  isOnline: boolean
  isRestarting?: boolean
  failedVersion?: number | undefined
}

interface Step {
  readonly nodes: number
  readonly minReadySeconds: number
}

export interface Spec {
  readonly steps: readonly Step[]
  readonly gates: readonly object[]
  readonly version?: number | undefined
  readonly abort?: { version: number } | undefined
  readonly retry?: { version: number; id: number } | undefined
}

export class Oracle {
  readonly qualities = new Map<number, Quality>()
  readonly violations: string[] = []
  /** How often each checked situation occurred. Shows that the checks were exercised. */
  readonly seen = { heldBack: 0, rejections: 0, downgrades: 0, retries: 0 }
  readonly #nodes: readonly SimulatedNode[]
  readonly #passed = new Set<string>()
  /** How many nodes may receive each version. */
  readonly #allowed = new Map([[1, Infinity]])
  readonly #received = new Map<number, Set<string>>()
  readonly #aborted = new Set<number>()
  readonly #pinnedAway = new Set<number>()
  #rejected: readonly number[] = []

  constructor(nodes: readonly SimulatedNode[]) {
    this.#nodes = nodes
  }

  observe(spec: Spec, nowMs: number): void {
    if (spec.abort) this.#aborted.add(spec.abort.version)
    for (const version of this.qualities.keys()) {
      if (version > (spec.version ?? Infinity)) {
        this.#pinnedAway.add(version)
        this.#received.get(version)?.clear()
      }
      const open = spec.steps.find((step) => !this.#hasPassed(version, step, { spec, nowMs }))
      const allowed = version === spec.version ? Infinity : (open?.nodes ?? Infinity)
      this.#allowed.set(version, Math.max(allowed, this.#allowed.get(version) ?? 0))
    }
  }

  repair(version: number): void {
    this.seen.retries++
    this.qualities.set(version, 'good')
    this.#aborted.delete(version)
  }

  checkRejections(rejected: readonly number[]): void {
    for (const version of rejected) {
      const isBad = ['unloadable', 'erroring'].includes(this.qualities.get(version) ?? '')
      const wasTried = this.#received.has(version)
      if (!this.#aborted.has(version) && !(isBad && wasTried))
        this.violations.push(`good version ${version} was rejected`)
      if (!this.#rejected.includes(version)) this.seen.rejections++
    }
    for (const version of rejected) this.#received.get(version)?.clear()
    // Keep old rejections: a node may still be rolling back from a version that has since been retried.
    this.#rejected = [...new Set([...this.#rejected, ...rejected])]
  }

  checkDelivery(node: SimulatedNode, version: number): void {
    if (version === node.version) return
    if (version < node.version) {
      this.seen.downgrades++
      if (!this.#rejected.includes(node.version) && !this.#pinnedAway.has(node.version))
        this.violations.push(`${node.name} was downgraded from ${node.version} to ${version}`)
    }
    const received = (this.#received.get(version) ?? new Set<string>()).add(node.name)
    this.#received.set(version, received)
    const allowed = this.#allowed.get(version) ?? 0
    if (allowed < this.#nodes.length) this.seen.heldBack++
    if (received.size > allowed)
      this.violations.push(`version ${version} reached ${received.size} nodes, not ${allowed}`)
  }

  expectEverywhere(version: number): void {
    if (this.#nodes.some((node) => node.version !== version))
      this.violations.push(`version ${version} is stuck`)
  }

  #hasPassed(version: number, step: Step, { spec, nowMs }: { spec: Spec; nowMs: number }): boolean {
    const key = `${version}/${step.nodes}/${step.minReadySeconds}`
    if (this.#passed.has(key)) return true
    const quality = this.qualities.get(version)
    const serving = this.#nodes.filter((node) => node.isOnline && node.version === version)
    const offline = this.#nodes.filter((node) => !node.isOnline)
    const isFilled = serving.length > 0 && serving.length + offline.length >= step.nodes
    const isSoaked = serving.every(({ sinceMs }) => nowMs - sinceMs >= step.minReadySeconds * 1000)
    const meetsGates = spec.gates.length === 0 || (quality !== 'erroring' && quality !== 'idle')
    if (isFilled && isSoaked && meetsGates) this.#passed.add(key)
    return this.#passed.has(key)
  }
}
