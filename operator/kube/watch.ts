// A list-and-watch loop that recovers from every failure, as an explicit state machine with one `step`:
//
//   Empty ──▶ Listing(page) ──▶ Listed ──▶ Watching
//     ▲            │ ▲ next page    ▲ │        │
//     │            │ └── retry      │ └─ retry │  end of stream, reset, timeout, 5xx: resume from the last version
//     └────────────┴──── 410, permanent error, bad event ──────┘  full relist
//                        or a relist is due (relist-schedule.ts)
//
// After a failure it falls back a state and retries with jittered exponential backoff, honoring Retry-After.
// Resource versions are opaque: they are passed back to the server and never ordered.

import { Backoff } from '#util/backoff.ts'
import { getErrorMessage } from '#util/errors.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import type { Clock } from '#util/clock.ts'
import type { ListPage } from './api.ts'
import { ApiError } from './errors.ts'
import { RelistSchedule } from './relist-schedule.ts'
import type { RelistIntervals } from './relist-schedule.ts'
import type { KubeObject, Random } from './types.ts'
import type { WatchEvent, WatchStream } from './watch-stream.ts'

export interface WatchTiming extends RelistIntervals {
  pageSize: number
  /** The server sends a bookmark and closes the stream after this long. We then open a new stream. */
  serverTimeoutSeconds: number
  /** Must exceed serverTimeoutSeconds, or watches of idle resources would time out. */
  idleTimeoutMs: number
  backOffMinMs: number
  backOffMaxMs: number
  /** A stream that stays open this long counts as healthy and resets the backoff. */
  healthyAfterMs: number
}

export const WATCH_TIMING: WatchTiming = {
  pageSize: 500,
  serverTimeoutSeconds: 30,
  idleTimeoutMs: 35_000,
  backOffMinMs: 500,
  backOffMaxMs: 30_000,
  healthyAfterMs: 5_000,
  relistAfterMs: 3_600_000,
  relistAfterOutageMs: 300_000,
}

export type WatchState<T extends KubeObject> =
  | { phase: 'Empty'; pageSize: number }
  | { phase: 'Listing'; pageSize: number; continueToken?: string | undefined }
  | { phase: 'Listed'; pageSize: number; resourceVersion: string; serverErrors: number }
  | {
      phase: 'Watching'
      pageSize: number
      resourceVersion: string
      /** Consecutive 5xx responses to a watch from this resourceVersion. */
      serverErrors: number
      stream: WatchStream<T>
    }

/** Input for a cache. A list starts with `restarted` and ends with `listed`. */
export type WatchOutput<T extends KubeObject> =
  | { type: 'restarted' }
  | { type: 'page'; objects: T[] }
  | { type: 'listed' }
  | { type: 'applied'; object: T }
  | { type: 'deleted'; object: T }

export interface WatchSource<T extends KubeObject> {
  list(limit: number, continueToken: string | undefined): Promise<ListPage<T>>
  watch(resourceVersion: string): Promise<WatchStream<T>>
}

export interface Step<T extends KubeObject> {
  state: WatchState<T>
  output?: WatchOutput<T>
  /** Set if the step failed; the caller backs off before the next step. */
  failure?: ApiError
}

/** Performs one state transition. Never throws. */
export async function step<T extends KubeObject>(
  state: WatchState<T>,
  source: WatchSource<T>,
): Promise<Step<T>> {
  try {
    switch (state.phase) {
      case 'Empty':
        return { state: { phase: 'Listing', pageSize: state.pageSize }, output: { type: 'restarted' } }
      case 'Listing':
        return afterPage(state, await source.list(state.pageSize, state.continueToken))
      case 'Listed': {
        const stream = await source.watch(state.resourceVersion)
        return { state: { ...state, phase: 'Watching', stream } }
      }
      case 'Watching':
        return afterEvent(state, await state.stream.next())
    }
  } catch (error) {
    const failure = asApiError(error)
    return { state: fallBack(state, failure), failure }
  }
}

type In<T extends KubeObject, Phase extends WatchState<T>['phase']> = WatchState<T> & { phase: Phase }

function afterPage<T extends KubeObject>(state: In<T, 'Listing'>, page: ListPage<T>): Step<T> {
  const output: WatchOutput<T> = { type: 'page', objects: page.items }
  const { pageSize } = state
  if (page.continueToken) {
    return { state: { phase: 'Listing', pageSize, continueToken: page.continueToken }, output }
  }
  const { resourceVersion } = page
  return { state: { phase: 'Listed', pageSize, resourceVersion, serverErrors: 0 }, output }
}

function afterEvent<T extends KubeObject>(
  state: In<T, 'Watching'>,
  event: WatchEvent<T> | undefined,
): Step<T> {
  if (!event) return { state: toListedState(state) }
  const resourceVersion = event.object.metadata.resourceVersion ?? state.resourceVersion
  const next: WatchState<T> = { ...state, resourceVersion, serverErrors: 0 }
  if (event.type === 'BOOKMARK') return { state: next }
  const type = event.type === 'DELETED' ? 'deleted' : 'applied'
  return { state: next, output: { type, object: event.object } }
}

/** Returns the state to resume from after a failure. */
export function fallBack<T extends KubeObject>(state: WatchState<T>, failure: ApiError): WatchState<T> {
  switch (state.phase) {
    case 'Empty':
      return state
    case 'Listing':
      if (failure.reason === 'ResponseTooLarge')
        return toEmptyState(Math.max(1, Math.floor(state.pageSize / 4)))
      return failure.isExpired ? toEmptyState(state.pageSize) : state
    case 'Listed':
    case 'Watching':
      return mustRelist(failure, state.serverErrors)
        ? toEmptyState(state.pageSize)
        : toListedState(state, failure)
  }
}

const MAX_SERVER_ERRORS = 3
const RELIST_STATUSES = new Set([400, 404, 410, 422])

/** Retrying cannot fix a bad resourceVersion or event. A restored server may answer 504 forever. */
function mustRelist(failure: ApiError, serverErrors: number): boolean {
  if (RELIST_STATUSES.has(failure.status)) return true
  if (failure.reason === 'ResponseTooLarge' || failure.reason === 'MalformedResponse') return true
  return failure.status >= 500 && serverErrors + 1 >= MAX_SERVER_ERRORS
}

function toListedState<T extends KubeObject>(
  state: In<T, 'Listed' | 'Watching'>,
  failure?: ApiError,
): WatchState<T> {
  const isServerError = failure !== undefined && failure.status >= 500
  const { pageSize, resourceVersion, serverErrors } = state
  return {
    phase: 'Listed',
    pageSize,
    resourceVersion,
    serverErrors: isServerError ? serverErrors + 1 : serverErrors,
  }
}

function toEmptyState(pageSize: number): { phase: 'Empty'; pageSize: number } {
  return { phase: 'Empty', pageSize }
}

function asApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error
  return new ApiError({
    status: 0,
    reason: 'ConnectionFailed',
    message: getErrorMessage(error),
    cause: error,
  })
}

export interface WatchInterruption {
  reason: string
  message: string
  delayMs: number
}

export interface RunWatchOptions<T extends KubeObject> {
  source: WatchSource<T>
  sink: (output: WatchOutput<T>) => void
  /** Called for every failure, and for streams that closed immediately. */
  onInterruption: (interruption: WatchInterruption) => void
  timing: WatchTiming
  clock: Clock
  random: Random
  signal: AbortSignal
}

/** Runs the state machine until the signal aborts. */
export async function runWatch<T extends KubeObject>(options: RunWatchOptions<T>): Promise<void> {
  const { source, sink, timing, clock, signal } = options
  const backoff = new WatchBackoff(timing, options.random)
  const schedule = new RelistSchedule(timing, clock, options.random)
  let state: WatchState<T> = { phase: 'Empty', pageSize: timing.pageSize }
  let streamOpenedAt = clock.monotonic()
  while (!signal.aborted) {
    const before: WatchState<T> = resetIfRelistDue(state, schedule)
    const result: Step<T> = await step(before, source)
    state = result.state
    if (isAborted(signal)) break
    if (result.output) sink(result.output)
    if (isListComplete(before, state)) sink({ type: 'listed' })
    updateSchedule(schedule, before, result)
    if (state.phase === 'Watching' && before.phase === 'Listed') streamOpenedAt = clock.monotonic()
    const interruption = backoff.recordStep(before, result, clock.monotonic() - streamOpenedAt)
    if (!interruption) continue
    options.onInterruption(interruption)
    await sleepUnlessAborted(interruption.delayMs, signal, clock)
  }
  if (state.phase === 'Watching') state.stream.close()
}

function resetIfRelistDue<T extends KubeObject>(
  state: WatchState<T>,
  schedule: RelistSchedule,
): WatchState<T> {
  return state.phase === 'Listed' && schedule.isDue ? toEmptyState(state.pageSize) : state
}

function isListComplete<T extends KubeObject>(before: WatchState<T>, after: WatchState<T>): boolean {
  return before.phase === 'Listing' && after.phase === 'Listed'
}

function updateSchedule<T extends KubeObject>(
  schedule: RelistSchedule,
  before: WatchState<T>,
  { state, failure }: Step<T>,
): void {
  if (isListComplete(before, state)) schedule.recordList()
  if (before.phase === 'Listed' && failure?.reason === 'ConnectionFailed') schedule.recordOutage()
}

/** A function call stops TypeScript from narrowing `aborted` across an await. */
function isAborted(signal: AbortSignal): boolean {
  return signal.aborted
}

/** Only a healthy watch resets this backoff, because lists may succeed while watches keep failing. */
class WatchBackoff {
  readonly #timing: WatchTiming
  readonly #backoff: Backoff

  constructor(timing: WatchTiming, random: Random) {
    this.#timing = timing
    this.#backoff = new Backoff(random, { initialMs: timing.backOffMinMs, maximumMs: timing.backOffMaxMs })
  }

  recordStep<T extends KubeObject>(
    before: WatchState<T>,
    after: Step<T>,
    streamAgeMs: number,
  ): WatchInterruption | undefined {
    const watched = before.phase === 'Watching'
    const gotEvent = watched && after.state.phase === 'Watching'
    const wasHealthy = watched && streamAgeMs >= this.#timing.healthyAfterMs
    if (gotEvent || wasHealthy) this.#backoff.reset()
    const closedImmediately = watched && !gotEvent && !wasHealthy
    if (!after.failure && !closedImmediately) return undefined
    return this.#nextInterruption(after.failure)
  }

  #nextInterruption(failure: ApiError | undefined): WatchInterruption {
    const delayMs = this.#backoff.next()
    if (!failure) return { reason: 'EndedAtOnce', message: 'watch: the stream closed immediately', delayMs }
    const reason = failure.status > 0 ? `Http${String(failure.status)}` : failure.reason
    return { reason, message: failure.message, delayMs: Math.max(delayMs, failure.retryAfterMs ?? 0) }
  }
}
