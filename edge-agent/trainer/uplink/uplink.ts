// Connects a training pod to its parent (the hub or an edge controller; see failover.ts) over gRPC and HTTP. When the
// parent changes, training continues. Transfers are aborted, and resume once the new parent assigns work.
import type { Logger } from 'pino'

import type { BackoffOptions } from '#util/backoff.ts'
import { createHubClient, getErrorReason } from '#federation/wire/channel.ts'
import { type HubEndpoint, controllerEndpoint } from '#federation/wire/endpoint.ts'
import {
  type Assignment,
  type ControllerReference,
  type Parent,
  ParticipationClient,
  type ParticipantHello,
  type ParticipantMessage,
} from '#federation/wire/generated/tributary.ts'
import type { HubHttp, HubRequest, Sender } from '#federation/wire/transfer/http.ts'
import { EPOCH_FENCED } from '#federation/wire/protocol.ts'
import { keepStreamOpen } from '#federation/wire/stream.ts'

import { Latch } from '#util/latch.ts'
import type { JsonFile } from '#util/json-file.ts'
import { retryLogger } from '../outbox/submit-update.ts'
import type { ParentRecord } from '../state-files.ts'
import {
  type FailoverEvent,
  type FailoverState,
  applyEvent,
  isSameParent,
  getFailedController,
  nextChangeMs,
  createInitialState,
} from './failover.ts'

export interface UplinkOptions {
  readonly hub: HubEndpoint
  readonly connect: (endpoint: HubEndpoint) => HubHttp
  readonly stateFile: JsonFile<ParentRecord>
  readonly log: Logger
  /** Uniform in [0, 1). */
  readonly random: () => number
  /** Monotonic time in milliseconds. */
  readonly now: () => number
  readonly backoff?: BackoffOptions
}

/** The clock is polled while a timeout is pending, because timers stop when the machine is suspended. */
const POLL_MS = 1_000

export interface UplinkListener {
  readonly hello: () => ParticipantHello
  /** Called with the send function of each newly opened stream. */
  readonly attachStream: (send: (message: ParticipantMessage) => void) => void
  /** Removes the parts of an assignment that the pod must not act on. */
  readonly admit?: (assignment: Assignment) => Assignment
  readonly receive: (assignment: Assignment) => void
  /** The hub has finalized all rounds up to and including this one. */
  readonly settled: (round: number) => void
  /** The hub requests these rounds' updates again, because it lost the edge controller that accepted them. */
  readonly wanted: (rounds: readonly number[]) => void
}

interface Connection {
  readonly endpoint: HubEndpoint
  readonly http: HubHttp
  readonly over: AbortController
}

export class Uplink implements Sender {
  readonly #options: UplinkOptions
  /** This latch opens once the current parent assigns work. Until then, the parent may not know the round. */
  readonly #ready = new Latch()
  #state: FailoverState
  #connection: Connection
  #timer: NodeJS.Timeout | undefined

  static async open(options: UplinkOptions): Promise<Uplink> {
    return new Uplink(options, createInitialState(await options.stateFile.read(), options.now()))
  }

  private constructor(options: UplinkOptions, state: FailoverState) {
    this.#options = options
    this.#state = state
    this.#connection = this.#connect()
  }

  /** Whether the pod ever had an edge controller. If so, an accepted update may be requested again. */
  get hasSeenController(): boolean {
    return Object.keys(this.#state.epochs).length > 0
  }

  /** The current parent, if it is an edge controller. */
  get controller(): ControllerReference | undefined {
    const { at, parent } = this.#state
    return at === 'controller' && parent ? { tier: parent.tier, epoch: parent.epoch } : undefined
  }

  /** Waits until the current parent has assigned a job, then sends the request to that parent. */
  async send(request: HubRequest): ReturnType<HubHttp['send']> {
    await this.#ready.wait(request.signal)
    const { http, over } = this.#connection
    return await http.send({ ...request, signal: AbortSignal.any([request.signal, over.signal]) })
  }

  /** Keeps a stream open to the current parent. Rejects only on abort, with the signal's reason. */
  async follow(listener: UplinkListener, signal: AbortSignal): Promise<never> {
    this.#scheduleTimer()
    try {
      for (;;) {
        const { over } = this.#connection
        await this.#runStream(listener, AbortSignal.any([signal, over.signal])).catch((error: unknown) => {
          signal.throwIfAborted()
          if (!over.signal.aborted) throw error
        })
      }
    } finally {
      clearTimeout(this.#timer)
      this.#connection.http.destroy()
    }
  }

  async #runStream(listener: UplinkListener, signal: AbortSignal): Promise<never> {
    const { log, random, backoff } = this.#options
    const { endpoint } = this.#connection
    const logRetry = retryLogger(log, `stream to ${this.#describeParent()}`)
    return await keepStreamOpen<ParticipantMessage, Assignment>({
      open: () => {
        const client = createHubClient(ParticipationClient, endpoint)
        return { call: client.participate(), close: () => client.close() }
      },
      onOpen: (send) => {
        listener.attachStream(send)
        const left = getFailedController(this.#state)
        const hello = { ...listener.hello(), left: left && { tier: left.tier, epoch: left.epoch } }
        send({ kind: { $case: 'hello', value: hello } })
      },
      onMessage: (assignment) => {
        this.#receive(listener.admit?.(assignment) ?? assignment, listener)
      },
      onRetry: (error, waitMs) => {
        logRetry(error, waitMs)
        this.#dispatch({ kind: getErrorReason(error) === EPOCH_FENCED ? 'dismissed' : 'lost' })
      },
      signal,
      random,
      backoff,
    })
  }

  #receive(assignment: Assignment, listener: UplinkListener): void {
    const { kind, settledRound, wanted } = assignment
    if (settledRound !== undefined) listener.settled(settledRound)
    if (wanted && this.#state.at === 'hub') listener.wanted(wanted.rounds)
    if (kind?.$case === 'parent') {
      this.#introduce(kind.value)
      return
    }
    this.#dispatch({ kind: 'answered' })
    listener.receive(assignment)
    if (kind?.$case === 'train' || kind?.$case === 'evaluate' || assignment.masking) this.#ready.open()
  }

  #introduce(parent: Parent): void {
    const { log, hub } = this.#options
    try {
      controllerEndpoint(parent, hub.readToken)
    } catch (error) {
      log.error({ tier: parent.tier, error: String(error) }, 'ignoring invalid edge controller endpoint')
      return
    }
    // An introduction means that the hub has no direct work for this pod.
    if (this.#state.at === 'hub') this.#ready.close()
    this.#dispatch({ kind: 'introduced', parent })
  }

  #dispatch(event: FailoverEvent): void {
    const { now, random, stateFile } = this.#options
    const before = this.#state
    this.#state = applyEvent(before, event, { nowMs: now(), random: random() })
    const { parent, epochs } = this.#state
    stateFile.save({ ...(parent && { parent }), epochs })
    if (!isSameParent(before, this.#state)) this.#switchParent()
    this.#scheduleTimer()
  }

  #switchParent(): void {
    const before = this.#connection
    this.#ready.close()
    this.#connection = this.#connect()
    this.#options.log.info({ parent: this.#describeParent() }, 'switched upstream server')
    before.over.abort(new Error('the parent changed'))
    before.http.destroy()
  }

  #connect(): Connection {
    const { hub, connect } = this.#options
    const { at, parent } = this.#state
    const endpoint = at === 'controller' && parent ? controllerEndpoint(parent, hub.readToken) : hub
    return { endpoint, http: connect(endpoint), over: new AbortController() }
  }

  #describeParent(): string {
    const { at, parent } = this.#state
    return at === 'controller' && parent
      ? `the edge controller of ${parent.tier}, epoch ${parent.epoch}`
      : 'the hub'
  }

  #scheduleTimer(): void {
    clearTimeout(this.#timer)
    const dueMs = nextChangeMs(this.#state)
    if (dueMs === undefined) return
    const waitMs = Math.max(1, Math.min(POLL_MS, Math.ceil(dueMs - this.#options.now())))
    this.#timer = setTimeout(() => this.#dispatch({ kind: 'timePassed' }), waitMs)
  }
}
