// Workers that reconcile queued keys and retry errors with backoff. Report lasting problems as conditions.

import { sleepUnlessAborted } from '#util/sleep.ts'
import type { Clock } from '#util/clock.ts'
import { ApiError, isConflict } from './errors.ts'
import type { KubeMetrics } from './metrics.ts'
import type { WorkQueue } from './queue.ts'
import type { Key, Logger } from './types.ts'

export interface ReconcileResult {
  /** Reconcile again after this delay, even if nothing changes. */
  requeueAfterMs?: number | undefined
}

export interface ControllerOptions {
  name: string
  queue: WorkQueue
  /** The signal aborts when the reconcile times out, or when the grace period of `stop` expires. */
  reconcile: (key: Key, signal: AbortSignal) => Promise<ReconcileResult | undefined>
  /** Number of keys reconciled concurrently. Default 1. */
  concurrency?: number | undefined
  /** Timeout per reconcile, after which its signal aborts. Default 2 minutes. */
  timeoutMs?: number | undefined
  clock: Clock
  log: Logger
  metrics: KubeMetrics
}

export interface Controller {
  /** Stops taking keys, waits up to `graceMs` (default 10 s) for running reconciles, then aborts them. */
  stop(graceMs?: number): Promise<void>
}

/** Prevents a busy loop if a reconciler always requests an immediate requeue. */
const MIN_REQUEUE_MS = 100

export function runController(options: ControllerOptions): Controller {
  const stopping = new AbortController()
  const { name, queue, clock, metrics } = options
  metrics.trackQueue(name, () => queue.depth)
  const worker = async (): Promise<void> => {
    for (let key = await queue.take(); key !== undefined; key = await queue.take()) {
      await reconcileOne(options, key, stopping.signal)
    }
  }
  const workers = Promise.all(Array.from({ length: options.concurrency ?? 1 }, worker))
  return {
    stop: async (graceMs = 10_000) => {
      queue.stop()
      const done = new AbortController()
      const finished = workers.then(() => {
        done.abort()
      })
      await Promise.race([finished, sleepUnlessAborted(graceMs, done.signal, clock)])
      stopping.abort(new Error(`controller ${name} stopped`))
      metrics.untrackQueue(name)
    },
  }
}

type ResultLabel = 'done' | 'requeue' | 'conflict' | 'error'

async function reconcileOne(options: ControllerOptions, key: Key, stopping: AbortSignal): Promise<void> {
  const { name, clock, metrics } = options
  const startedAt = clock.monotonic()
  const limit = createTimeoutSignal(options, key, stopping)
  let outcome: ResultLabel
  try {
    const result = await options.reconcile(key, limit.signal)
    outcome = handleSuccess(options.queue, key, result?.requeueAfterMs)
  } catch (error) {
    outcome = handleError(options, key, error)
  } finally {
    limit.end()
  }
  metrics.reconciles.inc({ controller: name, result: outcome })
  if (outcome === 'error') metrics.reconcileErrors.inc({ controller: name })
  metrics.reconcileSeconds.observe({ controller: name }, (clock.monotonic() - startedAt) / 1000)
}

function handleSuccess(queue: WorkQueue, key: Key, requeueAfterMs: number | undefined): ResultLabel {
  if (requeueAfterMs !== undefined && Number.isNaN(requeueAfterMs)) {
    throw new TypeError('requeueAfterMs: NaN, expected a number of milliseconds')
  }
  queue.done(key)
  if (requeueAfterMs === undefined) return 'done'
  queue.addAfter(key, Math.max(MIN_REQUEUE_MS, requeueAfterMs))
  return 'requeue'
}

function handleError({ name, queue, log }: ControllerOptions, key: Key, error: unknown): ResultLabel {
  const atLeastMs = error instanceof ApiError ? error.retryAfterMs : undefined
  const retryInMs = Math.round(queue.fail(key, atLeastMs))
  const fields = { controller: name, key, retryInMs, err: error }
  if (isConflict(error)) {
    log.debug(fields, 'reconcile hit a conflict; retrying')
    return 'conflict'
  }
  log.error(fields, 'reconcile failed')
  return 'error'
}

function createTimeoutSignal(
  { clock, log, name, timeoutMs = 120_000 }: ControllerOptions,
  key: Key,
  stopping: AbortSignal,
): { signal: AbortSignal; end: () => void } {
  const aborter = new AbortController()
  const onStop = (): void => {
    aborter.abort(stopping.reason)
  }
  stopping.addEventListener('abort', onStop, { once: true })
  const cancel = clock.after(timeoutMs, () => {
    log.error({ controller: name, key, timeoutMs }, 'reconcile timed out')
    aborter.abort(new Error(`reconcile of ${key} timed out after ${String(timeoutMs)} ms`))
  })
  return {
    signal: aborter.signal,
    end: () => {
      cancel()
      stopping.removeEventListener('abort', onStop)
    },
  }
}
