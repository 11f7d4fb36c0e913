// Checks that a version spreads no further than its steps and gates allow. Shares no code with the planner.
import type { Findings, SimulatedNode, Step, Transition, World } from './world.ts'

export class StepOracle {
  readonly #world: World
  readonly #findings: Findings
  readonly #passed = new Set<string>()
  /** How many nodes may serve each version. */
  readonly #allowed = new Map([[1, Infinity]])
  /** The nodes that were sent each version. */
  readonly #tried = new Map<number, Set<SimulatedNode>>()
  /** Versions that the user has rejected, aborted or pinned away from. */
  readonly #unwanted = new Set<number>()
  readonly #everRejected = new Set<number>()

  constructor(world: World, findings: Findings) {
    this.#world = world
    this.#findings = findings
  }

  /** Call before the hub decides. */
  observe(): void {
    const { spec, qualities } = this.#world
    for (const version of [spec.abort?.version, ...(spec.reject?.versions ?? [])])
      if (version !== undefined) this.#unwanted.add(version)
    for (const version of qualities.keys()) {
      if (version !== (spec.version ?? version)) this.#unwanted.add(version)
      const open = spec.steps.find((step) => !this.#hasPassed(version, step))
      this.#allow(version, version === spec.version ? Infinity : (open?.nodes ?? Infinity))
    }
  }

  /** Marks the steps up to `step` as passed, or all steps if `step` is undefined. */
  promote(version: number, step?: number): void {
    const { steps } = this.#world.spec
    for (const each of steps.slice(0, step)) this.#passed.add(toKey(version, each))
  }

  checkDecision({ before, after }: Transition): void {
    for (const version of after.refused.filter((each) => !before.refused.includes(each))) {
      this.#everRejected.add(version)
      const isBad = ['unloadable', 'erroring'].includes(this.#world.qualities.get(version) ?? '')
      const isJustified = this.#unwanted.has(version) || (isBad && this.#tried.has(version))
      this.#findings.check('steps', 'only a bad or unwanted version is rejected', isJustified)
    }
  }

  /** Checks that the node may get this version. Call it when the hub assigns another version to a connected node. */
  checkSending(node: SimulatedNode, version: number): void {
    const { nodes, qualities } = this.#world
    const tried = this.#tried.get(version) ?? new Set()
    const isReturning = tried.has(node)
    this.#tried.set(version, tried.add(node))
    if (version < node.version) {
      const isWithdrawn = this.#everRejected.has(node.version) || this.#unwanted.has(node.version)
      this.#findings.check('steps', 'a node is downgraded only from a withdrawn version', isWithdrawn)
    }
    const allowed = this.#allowed.get(version) ?? 0
    if (allowed >= nodes.length || isReturning) return
    const live = nodes.filter((each) => each.isConnected && !each.isHeld && each.sentVersion === version)
    this.#findings.check('steps', 'a node gets a candidate only for an empty place', live.length < allowed)
    const killed = nodes.filter(({ killedBy }) => killedBy === version).length
    const limit = qualities.get(version) === 'wearing' ? 2 * allowed : allowed
    if (killed > 0) this.#findings.check('steps', 'a version that kills nodes is contained', killed < limit)
  }

  #allow(version: number, nodes: number): void {
    this.#allowed.set(version, Math.max(nodes, this.#allowed.get(version) ?? 0))
  }

  #hasPassed(version: number, step: Step): boolean {
    const { nodes, spec, nowMs, qualities } = this.#world
    if (this.#passed.has(toKey(version, step))) return true
    const present = nodes.filter((node) => node.isConnected && !node.isHeld)
    const soaked = present.filter(
      (node) => node.version === version && nowMs - node.sinceMs >= step.minReadySeconds * 1000,
    )
    const isFilled = soaked.length > 0 && soaked.length + nodes.length - present.length >= step.nodes
    const meetsGates = spec.gates.length === 0 || !['erroring', 'idle'].includes(qualities.get(version) ?? '')
    if (isFilled && meetsGates) this.#passed.add(toKey(version, step))
    return isFilled && meetsGates
  }
}

const toKey = (version: number, step: Step): string => `${version}/${step.nodes}/${step.minReadySeconds}`
