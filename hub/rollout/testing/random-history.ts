// Runs a random event sequence on a small fleet against the real rollout logic. The oracle sees only the nodes.
import { Random } from '#training/random.ts'
import { Oracle, type Quality, type SimulatedNode, type Spec } from './oracle.ts'
import { TestHub } from './test-hub.ts'

const QUALITIES: Quality[] = ['good', 'good', 'good', 'unloadable', 'erroring', 'idle', 'lethal']
const EVENTS = 24
const HEALING_PASSES = 14
const REQUESTS = 500

export class RandomHistory {
  readonly oracle: Oracle
  readonly #random: Random
  readonly #nodes: SimulatedNode[]
  readonly #hub: TestHub
  #spec: Spec

  constructor(seed: number) {
    this.#random = new Random(seed)
    const names = Array.from({ length: 3 + this.#random.below(3) }, (_, index) => `n${index}`)
    this.#nodes = names.map((name) => ({ name, version: 1, sinceMs: 0, isOnline: true, counts: new Map() }))
    const gates = this.#random.below(2) === 0 ? [{ metric: 'errorRate', atMost: 0.05 }] : []
    this.#spec = { steps: this.#drawSteps(), gates }
    this.#hub = new TestHub(names, this.#spec)
    this.oracle = new Oracle(this.#nodes)
    this.#publish('good')
  }

  async run(): Promise<void> {
    await this.#pass(0)
    for (let event = 0; event < EVENTS; event++) {
      this.#pick(this.#events)()
      await this.#pass(this.#pick([1, 30, 120, 700]))
    }
    // Liveness check: after any history, a good version must reach a healthy fleet.
    const last = this.#publish('good')
    const stuck = this.#hub.decider.state?.candidate ?? 0
    this.#edit({ version: undefined, retry: undefined, abort: stuck > 0 ? { version: stuck } : undefined })
    for (let pass = 0; pass < HEALING_PASSES && this.#nodes.some(({ version }) => version !== last); pass++) {
      for (const node of this.#nodes) node.isOnline = true
      await this.#pass(4000)
    }
    this.oracle.expectEverywhere(last)
  }

  readonly #events: (() => unknown)[] = [
    ...[1, 2, 3].map(() => () => this.#publish(this.#pick(QUALITIES))),
    ...[1, 2, 3].map(() => () => (this.#pick(this.#nodes).isOnline = true)),
    ...[1, 2].map(() => () => this.#edit({ version: undefined })),
    ...[1, 2].map(() => () => this.#edit({ steps: this.#drawSteps() })),
    () => (this.#pick(this.#nodes).isOnline = false),
    () => this.#restartAgent(this.#pick(this.#nodes)),
    () => this.#hub.restart(),
    () => this.#edit({ steps: this.#spec.steps.slice(this.#spec.steps.length > 1 ? 1 : 0) }),
    () => this.#edit({ version: this.#pick(this.#hub.versions).version, abort: undefined }),
    () => this.#edit({ abort: { version: this.#pick(this.#hub.versions).version }, retry: undefined }),
    () => this.#repairAndRetry(),
  ]

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)] as Item
  }

  #drawSteps(): Spec['steps'] {
    const sizes = [...this.#pick([[1], [2], [1, 2], []]), this.#nodes.length]
    return sizes.map((nodes) => ({ nodes, minReadySeconds: this.#pick([0, 100, 600, 3000]) }))
  }

  #publish(quality: Quality): number {
    const version = this.#hub.publish()
    this.oracle.qualities.set(version, quality)
    return version
  }

  #edit(fields: Partial<Spec>): void {
    this.#spec = { ...this.#spec, ...fields }
    this.#hub.apply(this.#spec)
  }

  #restartAgent(node: SimulatedNode): void {
    node.isRestarting = true
    node.counts.clear()
  }

  /** Simulates the repair of an external fault. The agents keep their prediction counts, as 0.2.0 agents do. */
  #repairAndRetry(): void {
    const { refused = [], stable = 0, candidate = 0 } = this.#hub.decider.state ?? {}
    const version = refused.at(-1) ?? 0
    if (version <= stable || candidate > 0 || this.#spec.version !== undefined) return
    this.oracle.repair(version)
    this.#edit({ retry: { version, id: this.#hub.nowMs }, abort: undefined })
  }

  async #pass(seconds: number): Promise<void> {
    const hub = this.#hub
    hub.nowMs += seconds * 1000
    for (const node of this.#nodes) this.#serve(node)
    this.oracle.observe(this.#spec, hub.nowMs)
    this.oracle.checkRejections((await hub.decide()).refused)
    for (const node of this.#nodes) {
      if (node.isOnline && !node.isRestarting) this.#install(node, hub.desired(node.name))
      node.isRestarting = false
    }
  }

  #serve(node: SimulatedNode): void {
    const quality = this.oracle.qualities.get(node.version)
    const { bad = 0, total = 0 } = node.counts.get(node.version) ?? {}
    if (quality !== 'idle' && !node.isRestarting)
      node.counts.set(node.version, {
        bad: bad + (quality === 'erroring' ? REQUESTS : 0),
        total: total + REQUESTS,
      })
    if (!node.isOnline) this.#hub.disconnect(node.name)
    else if (!node.isRestarting) this.#report(node)
    else {
      const failure = { reason: 'AgentSilent', version: this.#hub.desired(node.name) }
      this.#hub.report(node.name, { version: 0, failure })
    }
  }

  #report({ name, version, failedVersion, counts }: SimulatedNode): void {
    const failure =
      failedVersion === undefined ? undefined : { reason: 'ModelUnusable', version: failedVersion }
    const reported = [...counts].map(([counted, count]) => ({
      version: counted,
      metric: 'errorRate',
      ...count,
    }))
    this.#hub.report(name, { version, failure, counts: reported })
  }

  #install(node: SimulatedNode, version: number): void {
    this.oracle.checkDelivery(node, version)
    const quality = this.oracle.qualities.get(version)
    const isNew = version !== node.version
    node.failedVersion = isNew && quality === 'unloadable' ? version : undefined
    if (isNew && quality !== 'unloadable') Object.assign(node, { version, sinceMs: this.#hub.nowMs })
    this.#report(node)
    if (isNew && quality === 'lethal') node.isOnline = false
  }
}
