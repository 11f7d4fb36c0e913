// Runs one scenario with a scripted hub, a fake kubelet and an operator behind a fault proxy. Records the state at each
// checkpoint. If a fault-free (golden) run exists, the states must match that run.
import { setTimeout as sleep } from 'node:timers/promises'
import { nodes } from '#operator/kube/resources.ts'
import { startFaultProxy } from '#operator/kube/testing/fault-proxy.ts'
import type { FaultProxy, RecordedRequest } from '#operator/kube/testing/fault-proxy.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { ScriptedHub } from '#operator/testing/scripted-hub.ts'
import { installFault } from './fault-injector.ts'
import type { FaultInjector } from './fault-injector.ts'
import { fastClock } from './clock.ts'
import { History } from './history.ts'
import { FaultyHubClient } from './faulty-hub-client.ts'
import type { TestEnv, Lane } from './test-env.ts'
import { setReady } from './test-env.ts'
import type { Mask } from './mask.ts'
import { OperatorRunner } from './operator-runner.ts'
import type { Plan, Trace } from './plan.ts'
import { InvariantChecker } from './invariants.ts'
import { findFirstDifference, snapshotState } from './state.ts'
import type { State } from './state.ts'
import { confine, parsePath, Tracker } from './tracker.ts'
import { World } from './world.ts'

export interface FixtureOptions {
  laboratory: TestEnv
  lane: Lane
  /** Checkpoint states of the golden run; absent while that run is being recorded. */
  golden?: Readonly<Record<string, State>> | undefined
  plan?: Plan | undefined
  /** Timeout of each wait, sized for a busy machine. */
  patienceMs: number
  requestTimeoutMs: number
}

/** Speed-up of the operator's timers. */
const CLOCK_SPEED = 20
/** The operator is considered idle after this long without a write. */
const QUIET_MS = { learning: 1_000, judging: 150 }

/** Maximum number of forced reconciles at a checkpoint, and how long to wait after each. */
const MAX_FORCED_RECONCILES = 8
const RECONCILE_WAIT_MS = 120

export class Fixture {
  readonly hub = new ScriptedHub()
  readonly namespace: string
  readonly lane: Lane
  readonly world: World
  readonly invariants = new InvariantChecker(this.hub)
  readonly states: Record<string, State> = {}
  readonly #options: FixtureOptions
  readonly #tracker: Tracker
  readonly #opened = new Set<string>()
  #proxy!: FaultProxy
  #runner!: OperatorRunner
  #injector!: FaultInjector
  #forcedReconciles = 0

  private constructor(options: FixtureOptions, namespace: string) {
    this.#options = options
    this.namespace = namespace
    this.lane = options.lane
    this.world = new World(options.laboratory.direct, namespace, fastClock(CLOCK_SPEED))
    this.#tracker = new Tracker(options.lane)
  }

  static async open(options: FixtureOptions): Promise<Fixture> {
    const { direct } = options.laboratory
    for (const node of options.lane.nodes) await setReady(direct, node, 'True')
    const fixture = new Fixture(options, await options.laboratory.namespace())
    await fixture.world.ready()
    await fixture.#build()
    return fixture
  }

  async close(): Promise<void> {
    await this.#runner.stop()
    await this.#proxy.close()
    await this.world.stop()
  }

  get mask(): Mask {
    return { namespace: this.namespace, lane: this.lane.name }
  }

  /** Whether the plan's fault has fired. */
  get hit(): boolean {
    return this.#injector.hit
  }

  get errors(): readonly string[] {
    return this.#runner.errors
  }

  get trace(): Trace {
    const keys = (kind: string): string[] =>
      this.#tracker.seen.filter((each) => each.kind === kind).map(({ key }) => key)
    return { writes: keys('write'), reads: keys('read'), events: keys('event'), calls: keys('call') }
  }

  node(index: number): string {
    const name = this.lane.nodes[index]
    if (name === undefined) throw new RangeError(`a lane has no node ${index}`)
    return name
  }

  get direct(): TestEnv['direct'] {
    return this.#options.laboratory.direct
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    const end = performance.now() + this.#options.patienceMs
    while (!condition()) {
      if (performance.now() > end)
        throw new Error(`timed out after ${this.#options.patienceMs} ms waiting until ${what}`)
      await sleep(10)
    }
  }

  /** Waits for the golden state, then checks that further reconciles cause no writes. */
  async checkpoint(name: string): Promise<void> {
    const expected = this.#options.golden?.[name]
    if (this.#options.golden && !expected) throw new Error(`the golden run has no checkpoint ${name}`)
    const wasHit = this.hit
    let late = await this.#waitForState(name, expected)
    // The fault may have fired only after the state was reached, so give the operator time to recover.
    if (late !== undefined && this.hit && !wasHit) late = await this.#waitForState(name, expected)
    if (late !== undefined) throw new Error(`${name}: state changed after settling: ${late}`)
    await this.#assertNoWrites(name)
    // Record the state last, because a slow response may have caused another write.
    this.states[name] = this.#state()
  }

  /** Waits until the operator is idle, and returns the first difference from the expected state, if any. */
  async #waitForState(name: string, expected: State | undefined): Promise<string | undefined> {
    let difference: string | undefined
    const isReached = (): boolean => {
      difference = expected && findFirstDifference(expected, this.#state())
      return difference === undefined
    }
    await this.until('', isReached).catch(() => undefined)
    if (difference !== undefined) throw new Error(`${name}: state differs from the golden run: ${difference}`)
    await this.#waitUntilIdle(expected ? QUIET_MS.judging : QUIET_MS.learning)
    return expected && findFirstDifference(expected, this.#state())
  }

  #state(): State {
    return snapshotState(this.world, this.hub, this.#opened, this.mask)
  }

  async #build(): Promise<void> {
    const history = new History()
    this.#proxy = await startFaultProxy(this.#options.laboratory.kubeConfig, Date.now(), {
      rewrite: confine(this.mask),
      onResponse: (request, answer) => {
        this.invariants.onResponse(request, answer)
        const { resource, name } = parsePath(request.path)
        if (request.method === 'GET' && name === '' && answer.status === 200)
          history.recordList(resource, answer.body)
      },
      onWatchEvent: (path, { type, object }) => {
        this.invariants.onObject(object)
        history.recordEvent(parsePath(path).resource, type, object as KubeObject)
      },
    })
    const crash = (): void => {
      this.#runner.crash()
    }
    this.#injector = installFault(this.#options.plan, {
      proxy: this.#proxy,
      tracker: this.#tracker,
      history,
      crash,
    })
    this.#runner = new OperatorRunner({
      kubeConfig: this.#proxy.kubeConfig,
      port: () => this.#createHubClient(crash),
      cut: () => {
        this.#proxy.resetAll()
      },
      clock: fastClock(CLOCK_SPEED),
      namespace: this.namespace,
      requestTimeoutMs: this.#options.requestTimeoutMs,
    })
    this.#runner.start()
  }

  #createHubClient(crash: () => void): FaultyHubClient {
    return new FaultyHubClient({
      hub: this.hub,
      crash,
      fate: (method, detail) => this.#injector.call(method, detail),
      planned: (uid, opens) => {
        this.invariants.onPlan(uid, opens)
      },
      onApplied: ({ uid, current }) => {
        if (current)
          this.#opened.add(
            `${uid} round ${current.round}.${current.attempt} of ${current.participants.join()}`,
          )
      },
    })
  }

  /** Excludes Events, because the operator sends repeated Events on a timer that may fire at any time. */
  get #writes(): RecordedRequest[] {
    return this.#proxy.requests.filter(
      ({ method, path }) => method !== 'GET' && parsePath(path).resource !== 'events',
    )
  }

  async #waitUntilIdle(quietMs: number): Promise<void> {
    let before = -1
    let since = performance.now()
    const isQuiet = (): boolean => {
      if (this.#writes.length !== before || this.#injector.isHolding) {
        before = this.#writes.length
        since = performance.now()
      }
      return performance.now() - since >= quietMs
    }
    await this.until('the operator stops writing', isQuiet)
  }

  /** Changes a node label to force reconciles. Allows a late write, but fails if each reconcile causes a write. */
  async #assertNoWrites(name: string): Promise<void> {
    let written: RecordedRequest[] = []
    for (let attempt = 0; attempt < MAX_FORCED_RECONCILES; attempt++) {
      this.#forcedReconciles += 1
      const before = this.#writes.length
      const labels = { poke: `${this.namespace}-${this.#forcedReconciles}` }
      await this.direct.mergePatch(nodes, { name: this.node(0) }, { metadata: { labels } })
      await sleep(RECONCILE_WAIT_MS)
      written = this.#writes.slice(before)
      if (written.length === 0) return
    }
    const lines = written.map(({ method, path }) => `${method} ${path}`)
    throw new Error(`${name}: operator keeps writing after settling: ${lines.join(', ')}`)
  }
}
