// Runs a random event sequence on a small fleet against the real rollout logic.
import { RolloutState } from '#federation/wire/generated/tributary.ts'
import { Random } from '#training/random.ts'
import { PromiseOracle } from './promise-oracle.ts'
import { StepOracle } from './step-oracle.ts'
import { TestHub } from './test-hub.ts'
import {
  Findings,
  isWindowOpen,
  WINDOW,
  type Quality,
  type SimulatedNode,
  type Spec,
  type World,
} from './world.ts'

const FAULTS: Quality[] = ['unloadable', 'erroring', 'idle', 'fatal', 'lethal', 'wearing']
const EVENTS = 32
const HEALING_PASSES = 14
const REQUESTS = 500
const WEAR_MS = 900_000
/** The hub may blame a version if a node goes offline within this time after switching to it. */
const SOON_MS = 600_000

export class RandomHistory implements World {
  readonly findings = new Findings()
  readonly qualities = new Map<number, Quality>()
  readonly nodes: SimulatedNode[]
  readonly uptime = { totalMs: 0, currentMs: 0 }
  spec: Spec
  calmMs = 0
  readonly #random: Random
  readonly #hub: TestHub
  readonly #steps = new StepOracle(this, this.findings)
  readonly #promises = new PromiseOracle(this, this.findings)
  /** A node that has just gone offline, and that the hub still takes for connected. */
  #unnoticed: SimulatedNode | undefined
  #state = RolloutState.fromPartial({ stable: 1 })

  constructor(seed: number) {
    this.#random = new Random(seed)
    const names = Array.from({ length: 3 + this.#random.below(3) }, (_, index) => `n${index}`)
    const initial = { version: 1, sentVersion: 1, sinceMs: 0, isOnline: true, isConnected: true }
    this.nodes = names.map((name) => ({ name, ...initial, counts: new Map() }))
    this.spec = {
      steps: this.#drawSteps(),
      gates: this.#pick([[], [{ metric: 'errorRate', atMost: 0.05 }]]),
      progressDeadlineSeconds: this.#pick([600, 3000]),
      windows: this.#pick([undefined, undefined, undefined, [WINDOW]]),
      requireConfirmation: this.#random.below(6) === 0,
    }
    this.#hub = new TestHub(names, this.spec)
    this.#publish('good')
  }

  get nowMs(): number {
    return this.#hub.nowMs
  }

  async run(): Promise<void> {
    await this.#pass(0)
    for (let event = 0; event < EVENTS; event++) {
      this.#pick(this.#events)()
      // The hub reacts to an event and to the nodes' responses within seconds.
      for (const seconds of [1, 1, this.#pick([1, 30, 300, 1000])]) await this.#pass(seconds)
    }
    await this.#heal()
  }

  /** After any history, a good version must reach a healthy fleet. */
  async #heal(): Promise<void> {
    const last = this.#publish('good')
    const { candidate } = this.#state
    for (const node of this.nodes) node.isHeld = false
    const open = { version: undefined, retry: undefined, paused: false, windows: undefined }
    this.#edit({ ...open, requireConfirmation: false, abort: candidate ? { version: candidate } : undefined })
    const isEverywhere = (): boolean => this.nodes.every(({ version }) => version === last)
    for (let pass = 0; pass < HEALING_PASSES && !isEverywhere(); pass++) {
      for (const node of this.nodes) this.#revive(node)
      await this.#pass(4000)
    }
    this.findings.check('steps', 'a good version reaches a healthy fleet', isEverywhere())
  }

  readonly #events: (() => unknown)[] = [
    ...[1, 2, 3].map(() => () => this.#publish('good')),
    ...[1, 2, 3].map(() => () => this.#publish(this.#pick(FAULTS))),
    ...[1, 2, 3].map(() => () => this.#revive(this.#pick(this.nodes))),
    ...[1, 2, 3].map(() => () => this.#edit({ version: undefined })),
    ...[1, 2].map(() => () => this.#edit({ paused: false })),
    () => this.#edit({ paused: true }),
    () => this.#edit({ steps: this.#drawSteps() }),
    () => this.#edit({ steps: this.spec.steps.slice(this.spec.steps.length > 1 ? 1 : 0) }),
    () => (this.#pick(this.nodes).isOnline = false),
    () => (this.#pickCanary().isOnline = false),
    () => this.#publishUnnoticedByOne(),
    () => this.#restartAgent(this.#pick(this.nodes)),
    () => this.#restartHub(this.#pick([0, 5000])),
    () => this.#setHeld([this.#pickCanary()]),
    () => this.#setHeld([]),
    () => this.#confirm(),
    () => this.#pin(this.#pick(this.#hub.versions).version),
    () => this.#pin(this.#state.previous ?? 1),
    () => this.#edit({ abort: { version: this.#pick(this.#hub.versions).version }, retry: undefined }),
    () => this.#reject(this.#pick(this.#hub.versions).version),
    ...[1, 2].map(() => () => this.#undo()),
    () => this.#promote(this.#pick([undefined, this.#state.step])),
    () => this.#repairAndRetry(),
  ]

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)] as Item
  }

  #pickCanary(): SimulatedNode {
    const canaries = this.nodes.filter((node) => node.isOnline && node.sentVersion === this.#state.candidate)
    return this.#pick(canaries.length > 0 ? canaries : this.nodes)
  }

  #drawSteps(): Spec['steps'] {
    const sizes = [...this.#pick([[1], [1], [2], [1, 2], []]), this.nodes.length]
    return sizes.map((nodes) => ({ nodes, minReadySeconds: this.#pick([0, 0, 100, 600, 3000]) }))
  }

  #publish(quality: Quality): number {
    const version = this.#hub.publish()
    this.qualities.set(version, quality)
    return version
  }

  /** The node's link is already dead, but the hub finds that out only after it has sent the version. */
  #publishUnnoticedByOne(): void {
    this.#unnoticed = this.#pick(this.nodes)
    this.#unnoticed.isOnline = false
    this.#publish('good')
  }

  #edit(fields: Partial<Spec>): void {
    this.spec = { ...this.spec, ...fields }
    const held = this.nodes.filter(({ isHeld }) => isHeld).map(({ name }) => name)
    this.#hub.apply(this.spec, { held })
  }

  /** Stops blaming versions for the nodes that they took down, because the user has accepted those losses. */
  #acceptLosses(): void {
    for (const node of this.nodes) node.killedBy = undefined
  }

  #withoutRejection(version: number): Partial<Spec> {
    const versions = this.spec.reject?.versions.filter((each) => each !== version) ?? []
    return { abort: undefined, reject: versions.length > 0 ? { versions } : undefined }
  }

  #pin(version: number): void {
    this.#promises.pardon(version)
    this.#acceptLosses()
    this.#edit({ ...this.#withoutRejection(version), version })
  }

  #reject(version: number): void {
    if (version === this.spec.version) return
    const versions = [...new Set([...(this.spec.reject?.versions ?? []), version])]
    this.#edit({ reject: { versions }, retry: undefined, promote: undefined })
  }

  #undo(): void {
    const { candidate, stable, previous } = this.#state
    if (candidate > 0) this.#edit({ abort: { version: candidate }, retry: undefined, promote: undefined })
    else if (previous !== undefined) this.#reject(stable)
  }

  #promote(step: number | undefined): void {
    const { candidate: version } = this.#state
    if (version === 0) return
    this.#steps.promote(version, step)
    this.#acceptLosses()
    this.#edit({ promote: { version, step, id: this.nowMs } })
  }

  /** Simulates the repair of an external fault. The agents keep their prediction counts, as 0.2.0 agents do. */
  #repairAndRetry(): void {
    const { refused, stable, candidate } = this.#state
    const version = refused.at(-1) ?? 0
    if (version <= stable || candidate > 0 || this.spec.version !== undefined) return
    this.qualities.set(version, 'good')
    this.#promises.pardon(version)
    this.#acceptLosses()
    this.#edit({ ...this.#withoutRejection(version), retry: { version, id: this.nowMs } })
  }

  #setHeld(held: readonly SimulatedNode[]): void {
    for (const node of this.nodes) node.isHeld = held.includes(node)
    for (const node of held) node.killedBy = undefined
    this.#edit({})
  }

  #confirm(): void {
    for (const node of this.nodes) node.confirmedVersion = node.preparedVersion
  }

  #revive(node: SimulatedNode): void {
    Object.assign(node, { isOnline: true, killedBy: undefined })
  }

  #restartAgent(node: SimulatedNode): void {
    node.isRestarting = node.isOnline
    if (node.isOnline) node.counts.clear()
  }

  #restartHub(downSeconds: number): void {
    this.#hub.nowMs += downSeconds * 1000
    this.#hub.restart()
    // Clear the blame for losses that the hub has not noticed yet. The restarted hub may replace such a node.
    for (const node of this.nodes) if (node.isConnected) node.killedBy = undefined
    this.uptime.currentMs = 0
    this.calmMs = 0
  }

  async #pass(seconds: number): Promise<void> {
    this.#hub.nowMs += seconds * 1000
    this.uptime.totalMs += seconds * 1000
    this.uptime.currentMs += seconds * 1000
    this.calmMs += seconds * 1000
    for (const node of this.nodes) this.#serve(node)
    this.#unnoticed = undefined
    this.#steps.observe()
    const transition = { before: this.#state, after: await this.#hub.decide() }
    this.#state = transition.after
    this.#steps.checkDecision(transition)
    for (const node of this.nodes) this.#send(node)
    this.#promises.checkDecision(transition)
    for (const node of this.nodes) {
      if (node.isOnline) this.#install(node)
      node.isRestarting = false
    }
  }

  #serve(node: SimulatedNode): void {
    const quality = this.qualities.get(node.version)
    const { bad = 0, total = 0 } = node.counts.get(node.version) ?? {}
    if (quality !== 'idle' && !node.isRestarting)
      node.counts.set(node.version, {
        bad: bad + (quality === 'erroring' ? REQUESTS : 0),
        total: total + REQUESTS,
      })
    if (node === this.#unnoticed) return
    if (node.isConnected !== node.isOnline) this.calmMs = 0
    node.isConnected = node.isOnline
    if (!node.isOnline) this.#hub.disconnect(node.name)
    else if (!node.isRestarting) this.#report(node)
    else {
      const failure = { reason: 'AgentSilent', version: node.sentVersion }
      this.#hub.report(node.name, { version: 0, failure })
      node.sinceMs = this.nowMs
    }
  }

  #report({ name, version, failedVersion, preparedVersion = 0, counts }: SimulatedNode): void {
    const failure =
      failedVersion === undefined ? undefined : { reason: 'ModelUnusable', version: failedVersion }
    const reported = [...counts].map(([counted, count]) => ({
      version: counted,
      metric: 'errorRate',
      ...count,
    }))
    this.#hub.report(name, { version, failure, preparedVersion, counts: reported })
  }

  #send(node: SimulatedNode): void {
    const version = this.#hub.desired(node.name)
    const isNew = version !== node.sentVersion && version !== node.version
    if (isNew && node.isConnected) this.#steps.checkSending(node, version)
    node.sentVersion = version
  }

  #install(node: SimulatedNode): void {
    const { sentVersion: version } = node
    const isNew = version !== node.version
    const isStaged = node.preparedVersion === version && !isWindowOpen(this)
    const isSafe = isNew ? isStaged : this.nowMs - node.sinceMs > SOON_MS
    node.suspectVersion = isSafe && !node.isRestarting ? undefined : version
    this.#hub.receive(node.name)
    if (node.isRestarting) return
    if (isNew) this.#load(node, version)
    else {
      Object.assign(node, { failedVersion: undefined, preparedVersion: undefined })
      this.#report(node)
      if (this.qualities.get(version) === 'wearing' && this.nowMs - node.sinceMs > WEAR_MS) this.#kill(node)
    }
  }

  #load(node: SimulatedNode, version: number): void {
    const quality = this.qualities.get(version)
    if (quality === 'fatal') {
      this.#kill(node)
      return
    }
    node.failedVersion = quality === 'unloadable' ? version : undefined
    node.preparedVersion = quality === 'unloadable' ? undefined : version
    const switches = quality !== 'unloadable' && this.#maySwitch(node)
    if (switches) {
      this.#promises.checkSwitch(node, version, this.#state)
      Object.assign(node, { version, sinceMs: this.nowMs, preparedVersion: undefined })
    }
    this.#report(node)
    if (switches && quality === 'lethal') this.#kill(node)
  }

  /** An agent follows the rules that the hub sends with the version. */
  #maySwitch({ name, version, sentVersion, confirmedVersion }: SimulatedNode): boolean {
    const { switchTime, confirm } = this.#hub.decider.getTarget(name)?.handling ?? {}
    const isOpen = (switchTime?.opensMs ?? 0) <= this.nowMs
    return sentVersion < version || (isOpen && (!confirm || confirmedVersion === sentVersion))
  }

  #kill(node: SimulatedNode): void {
    Object.assign(node, { isOnline: false, killedBy: node.isHeld ? undefined : node.sentVersion })
  }
}
