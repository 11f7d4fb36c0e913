// Records Kubernetes Events without blocking or throwing; an Event that cannot be written is eventually dropped. An
// Event's name is a hash of its content, so a repeat increments the same series, even across restarts.

import { retryIf } from '#util/retry.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { Clock } from '#util/clock.ts'
import { createHash } from 'node:crypto'
import { truncateBytes } from '#util/text/shorten.ts'
import type { KubeClient } from './api.ts'
import { ApiError, isNamespaceTerminating } from './errors.ts'
import { formatMicroTime } from './lease-record.ts'
import type { KubeMetrics } from './metrics.ts'
import { events } from './resources.ts'
import type { Event } from './resources.ts'
import type { Logger, ObjectMeta } from './types.ts'

export interface EventSubject {
  apiVersion: string
  kind: string
  metadata: Pick<ObjectMeta, 'name' | 'namespace' | 'uid'>
}

export interface EventDraft {
  type: 'Normal' | 'Warning'
  /** CamelCase, from a documented list. */
  reason: string
  /** The attempted action, in CamelCase. Defaults to `reason`. */
  action?: string | undefined
  /** Truncated to 1024 bytes. */
  note: string
}

export interface EventRecorder {
  /** Returns immediately and never throws. */
  record(regarding: EventSubject, draft: EventDraft): void
  /** Resolves when all pending Events have been written or dropped. */
  flush(): Promise<void>
}

export interface EventRecorderOptions {
  client: KubeClient
  /** The reporting controller, such as `tributary.dev/operator`. `instance` is its pod name. */
  controller: string
  instance: string
  clock: Clock
  log: Logger
  metrics: KubeMetrics
  /** Minimum interval between writes of the same Event. Repeats in between only raise its count. Default 30 s. */
  seriesIntervalMs?: number | undefined
  /** Maximum number of distinct Events waiting to be written. Default 500. */
  maxPending?: number | undefined
}

const MAX_NOTE_BYTES = 1024
const MAX_REASON_LENGTH = 128
const MAX_ATTEMPTS = 3
const MAX_FAILURES = 10

interface Occurrence {
  event: Event
  /** Occurrences not yet written. */
  count: number
  lastAtMs: number
  failures: number
}

export function createEventRecorder(options: EventRecorderOptions): EventRecorder {
  return new Recorder(options)
}

class Recorder implements EventRecorder {
  readonly #options: EventRecorderOptions
  readonly #pending = new Map<string, Occurrence>()
  /** Cancel functions of the cooldown timers, by Event. A repeated Event is written only after its cooldown. */
  readonly #cooldowns = new Map<string, () => void>()
  readonly #maxPending: number
  readonly #writes = new SerialQueue()
  #flushing = false

  constructor(options: EventRecorderOptions) {
    this.#options = options
    this.#maxPending = options.maxPending ?? 500
  }

  record(regarding: EventSubject, draft: EventDraft): void {
    const options = this.#options
    const event = buildEvent(regarding, draft, options)
    const key = `${event.metadata.namespace ?? ''}/${event.metadata.name}`
    const waiting = this.#pending.get(key)
    if (waiting) {
      waiting.count += 1
      waiting.lastAtMs = options.clock.now()
      return
    }
    if (this.#pending.size >= this.#maxPending) {
      this.#drop(event, 'too many pending events')
      return
    }
    this.#pending.set(key, { event, count: 1, lastAtMs: options.clock.now(), failures: 0 })
    if (!this.#cooldowns.has(key)) this.#enqueue(key)
  }

  async flush(): Promise<void> {
    this.#flushing = true
    for (const key of this.#pending.keys()) this.#enqueue(key)
    await this.#writes.idle()
    this.#flushing = false
    for (const cancel of this.#cooldowns.values()) cancel()
    this.#cooldowns.clear()
  }

  #enqueue(key: string): void {
    this.#writes.add(() => this.#write(key))
  }

  async #write(key: string): Promise<void> {
    const occurrence = this.#pending.get(key)
    if (!occurrence) return
    this.#pending.delete(key)
    this.#cooldowns.get(key)?.()
    this.#cooldowns.set(key, () => undefined)
    try {
      await writeOccurrence(this.#options.client, occurrence)
    } catch (error) {
      if (this.#shouldRetry(error, occurrence)) this.#requeue(key, occurrence)
      // The namespace's events are about to be deleted, so this one is not worth a warning.
      else if (isNamespaceTerminating(error)) this.#options.metrics.eventsDropped.inc()
      else this.#drop(occurrence.event, getErrorMessage(error))
    } finally {
      this.#startCooldown(key)
    }
  }

  #shouldRetry(error: unknown, { failures }: Occurrence): boolean {
    if (this.#flushing || failures >= MAX_FAILURES || this.#pending.size >= this.#maxPending) return false
    return error instanceof ApiError && isTransient(error)
  }

  #requeue(key: string, occurrence: Occurrence): void {
    const since = this.#pending.get(key)
    const { event, count, lastAtMs, failures } = occurrence
    this.#pending.set(key, {
      event,
      count: count + (since?.count ?? 0),
      lastAtMs: since?.lastAtMs ?? lastAtMs,
      failures: failures + 1,
    })
  }

  #startCooldown(key: string): void {
    const cancel = this.#options.clock.after(this.#options.seriesIntervalMs ?? 30_000, () => {
      this.#cooldowns.delete(key)
      if (this.#pending.has(key)) this.#enqueue(key)
    })
    this.#cooldowns.set(key, cancel)
  }

  #drop(event: Event, message: string): void {
    this.#options.metrics.eventsDropped.inc()
    const { reason, regarding, note } = event
    this.#options.log.warn({ reason, regarding, note, message }, 'failed to record event')
  }
}

function buildEvent(regarding: EventSubject, draft: EventDraft, options: EventRecorderOptions): Event {
  const { name, namespace, uid } = regarding.metadata
  const note = truncateBytes(draft.note, MAX_NOTE_BYTES)
  const reason = draft.reason.slice(0, MAX_REASON_LENGTH)
  const content = JSON.stringify([regarding.kind, uid, draft.type, reason, note, options.controller])
  const digest = createHash('sha256').update(content).digest('hex').slice(0, 16)
  return {
    apiVersion: events.apiVersion,
    kind: events.kind,
    // Events of cluster-scoped objects go to `default`, where `kubectl describe` looks for them.
    metadata: { name: `${name.slice(0, 200)}.${digest}`, namespace: namespace ?? 'default' },
    eventTime: formatMicroTime(options.clock.now()),
    reportingController: options.controller,
    reportingInstance: options.instance.slice(0, 128),
    action: draft.action ?? reason,
    reason,
    type: draft.type,
    note,
    regarding: { apiVersion: regarding.apiVersion, kind: regarding.kind, namespace, name, uid },
  }
}

/** Creates the Event or increments its series. Retries if the Event changes or expires between two API calls. */
async function writeOccurrence(client: KubeClient, occurrence: Occurrence): Promise<void> {
  const isRace = (error: unknown) => error instanceof ApiError && (error.isConflict || error.isNotFound)
  await retryIf(isRace, MAX_ATTEMPTS, () => createOrIncrement(client, occurrence))
}

async function createOrIncrement(client: KubeClient, { event, count, lastAtMs }: Occurrence): Promise<void> {
  const lastObservedTime = formatMicroTime(lastAtMs)
  const existing = await createOrGet(
    client,
    count > 1 ? { ...event, series: { count, lastObservedTime } } : event,
  )
  if (!existing) return
  const seen = existing.series?.count ?? 1
  // If time and instance match, our earlier write succeeded but its response was lost. Do not count it twice.
  const isOurs =
    existing.eventTime === event.eventTime && existing.reportingInstance === event.reportingInstance
  const series = { count: isOurs ? Math.max(seen, count) : seen + count, lastObservedTime }
  if (series.count === seen) return
  const { name, namespace, resourceVersion } = existing.metadata
  await client.mergePatch(events, { name, namespace }, { metadata: { resourceVersion }, series })
}

async function createOrGet(client: KubeClient, event: Event): Promise<Event | undefined> {
  try {
    await client.create(events, event)
    return undefined
  } catch (error) {
    if (!(error instanceof ApiError) || error.reason !== 'AlreadyExists') throw error
    const existing = await client.get(events, event.metadata)
    if (!existing) throw error
    return existing
  }
}

function isTransient({ status, reason }: ApiError): boolean {
  return (status === 0 && reason !== 'NotLeader' && reason !== 'Aborted') || status === 429 || status >= 500
}
