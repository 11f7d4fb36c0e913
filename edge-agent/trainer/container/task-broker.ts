// Hands one task at a time to the trainer and takes its result. Either side may restart at any time. A task's ID derives
// from its inputs, and a marker file records the ID that the trainer works on, so a restart of this process resumes the
// task. The marker lives as long as the pod, like the trainer.
import type { Logger } from 'pino'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import { raceAbort, sleepUnlessAborted } from '#util/sleep.ts'

import { InvalidResultError } from './failures.ts'
import type { SharedFolder } from './shared-folder.ts'

export const MAX_RESTARTS = 3
const MARKER = /^tributary-([0-9a-f]+)-([0-9])\.taken$/

export interface Offer<Result> {
  /** Hexadecimal digits that identify the task's inputs. */
  readonly key: string
  /** The time for the trainer to take the task. */
  readonly startTimeoutMs: number
  /** The time from then, or from its last progress, to its result. */
  readonly taskTimeoutMs: number
  /** Returns the task for an ID. */
  readonly describe: (id: string) => object
  /** Validates a result. `notes` are for the trainer. */
  readonly accept: (id: string, body: string) => Promise<{ result: Result; notes: readonly string[] }>
  readonly onProgress?: (body: string) => void
}

export type Reply =
  | { readonly status: 200; readonly body: { readonly notes: readonly string[] } }
  | { readonly status: 422; readonly body: { readonly message: string } }
  | { readonly status: 204 | 410 | 503 }

interface Taken {
  readonly key: string
  readonly restarts: number
}

interface OpenTask {
  readonly offer: Offer<unknown>
  readonly outcome: PromiseWithResolvers<unknown>
  /** Fires once the trainer has been silent for too long. */
  readonly watchdog: NodeJS.Timeout
  /** Set once the task has a result or has failed. A repeated result gets the same reply. */
  reply?: Promise<Reply>
}

const toId = ({ key, restarts }: Taken): string => `${key}-${restarts}`
const toMarker = (taken: Taken): string => `tributary-${toId(taken)}.taken`

export class TaskBroker {
  readonly #folder: SharedFolder
  readonly #log: Logger
  readonly #markers = new SerialQueue()
  #open: OpenTask | undefined
  /** The task that the trainer works on, as far as is known. It may be over. */
  #taken: Taken | undefined
  /** Until the first offer, a task that the trainer took from an earlier process may still be wanted. */
  #hasOffered = false
  #offered = Promise.withResolvers<undefined>()

  private constructor(folder: SharedFolder, log: Logger) {
    this.#folder = folder
    this.#log = log
  }

  static async open(folder: SharedFolder, log: Logger): Promise<TaskBroker> {
    const broker = new TaskBroker(folder, log)
    const [, key, restarts] = (await folder.list()).map((name) => MARKER.exec(name)).find(Boolean) ?? []
    if (key !== undefined) broker.#taken = { key, restarts: Number(restarts) }
    return broker
  }

  /** The ID of the task whose files the trainer may still be using. */
  get takenId(): string | undefined {
    return this.#taken && toId(this.#taken)
  }

  /** Resolves with the accepted result. Rejects with a TrainingFailure, or on abort. */
  async run<Result>(offer: Offer<Result>, signal: AbortSignal): Promise<Result> {
    signal.throwIfAborted()
    const watchdog = setTimeout(() => this.#failIfHung(task), offer.taskTimeoutMs)
    const task: OpenTask = { offer, outcome: Promise.withResolvers(), watchdog }
    this.#open = task
    this.#hasOffered = true
    this.#offered.resolve(undefined)
    this.#offered = Promise.withResolvers()
    const timer = setTimeout(() => this.#failUnlessTaken(task), offer.startTimeoutMs)
    try {
      return (await raceAbort(task.outcome.promise, signal)) as Result
    } finally {
      clearTimeout(timer)
      clearTimeout(watchdog)
      this.#open = undefined
      // The next job must not delete files that are still being read.
      await task.reply
    }
  }

  /** Returns the next task, or undefined after `waitMs` or if the trainer disconnects. */
  async take(waitMs: number, signal: AbortSignal): Promise<object | undefined> {
    const restarted = this.#findOpen(this.takenId)
    if (restarted && !restarted.reply) {
      const restarts = (this.#taken?.restarts ?? 0) + 1
      this.#log.warn({ restarts }, 'the trainer restarted during its task')
      if (restarts < MAX_RESTARTS) return await this.#handOut(restarted, restarts)
      const message = `the trainer restarted ${restarts} times during one task`
      this.#fail(restarted, new TrainingFailure('TrainerCrashed', message))
    }
    await this.#setTaken(undefined)
    const stop = new AbortController()
    const expired = sleepUnlessAborted(waitMs, AbortSignal.any([signal, stop.signal])).then(() => true)
    try {
      do {
        const task = this.#open
        if (task && !task.reply && !this.#taken && !signal.aborted) return await this.#handOut(task, 0)
      } while (!(await Promise.race([expired, this.#offered.promise])))
      return undefined
    } finally {
      stop.abort()
    }
  }

  async submit(id: string, body: string): Promise<Reply> {
    const task = this.#findOpen(id)
    if (task) return await (task.reply ??= this.#accept(task, id, body))
    if (id !== this.takenId) return { status: 410 }
    if (!this.#hasOffered) return { status: 503 }
    await this.#setTaken(undefined)
    return { status: 410 }
  }

  report(id: string, body: string): Reply {
    const task = this.#findOpen(id)
    task?.watchdog.refresh()
    task?.offer.onProgress?.(body)
    return { status: task || (id === this.takenId && !this.#hasOffered) ? 204 : 410 }
  }

  #findOpen(id: string | undefined): OpenTask | undefined {
    return id === this.takenId && this.#open?.offer.key === this.#taken?.key ? this.#open : undefined
  }

  async #handOut({ offer, watchdog }: OpenTask, restarts: number): Promise<object> {
    watchdog.refresh()
    const taken = { key: offer.key, restarts }
    await this.#setTaken(taken)
    return offer.describe(toId(taken))
  }

  async #accept({ offer, outcome }: OpenTask, id: string, body: string): Promise<Reply> {
    try {
      const { result, notes } = await offer
        .accept(id, body)
        .finally(async () => await this.#setTaken(undefined))
      outcome.resolve(result)
      return { status: 200, body: { notes } }
    } catch (error) {
      outcome.reject(error)
      if (!(error instanceof TrainingFailure)) return { status: 410 }
      if (error.reason === 'TrainerFailed') return { status: 200, body: { notes: [] } }
      return {
        status: 422,
        body: { message: error instanceof InvalidResultError ? error.detail : error.message },
      }
    }
  }

  #failUnlessTaken(task: OpenTask): void {
    if (task.reply || this.#taken?.key === task.offer.key) return
    const waited = `${Math.round(task.offer.startTimeoutMs / 1000)} s`
    const failure = this.#taken
      ? new TrainingFailure(
          'TrainerHung',
          `the trainer has not returned from an earlier task after another ${waited}: it hangs, or needs more than completion.deadlineSeconds`,
        )
      : new TrainingFailure(
          'TrainerUnresponsive',
          `the trainer did not ask for its task within ${waited}: if it loads slowly, raise trainer.container.startTimeoutSeconds and the deadline`,
        )
    this.#fail(task, failure)
  }

  /** A retried round assigns the same task again, so no later task would reveal the hang. */
  #failIfHung(task: OpenTask): void {
    if (task.reply || this.#taken?.key !== task.offer.key) return
    const message = `the trainer has sent neither progress nor a result for ${Math.round(task.offer.taskTimeoutMs / 1000)} s: if it is only slow, raise completion.deadlineSeconds or trainer.container.taskTimeoutSeconds`
    this.#fail(task, new TrainingFailure('TrainerHung', message))
  }

  #fail(task: OpenTask, failure: TrainingFailure): void {
    Object.assign(task, { reply: Promise.resolve({ status: 410 }) })
    task.outcome.reject(failure)
  }

  /** Without the marker, a restart of this process only repeats the task, so a failure to write it is not fatal. */
  async #setTaken(taken: Taken | undefined): Promise<void> {
    const before = this.#taken
    this.#taken = taken
    await this.#markers
      .run(async () => {
        if (before) await this.#folder.remove(toMarker(before))
        if (taken) await this.#folder.write(toMarker(taken), async () => await Promise.resolve())
      })
      .catch((error: unknown) => this.#log.warn({ error: String(error) }, 'failed to record the open task'))
  }
}
