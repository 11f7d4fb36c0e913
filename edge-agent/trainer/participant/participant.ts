// Runs a node's assignments. A new assignment cancels the running job, and a repeated assignment gets the same reply
// again. A job that is waiting for the network has no timeout; only a new assignment stops it.
import type { Logger } from 'pino'

import { SerialQueue } from '#util/serial-queue.ts'
import type { Assignment, ParticipantMessage } from '#federation/wire/generated/tributary.ts'

import { type WorkOutcome, type Work, decideReaction } from './assignments.ts'
import { describeDataFreeError } from '#util/redact-errors.ts'
import { toTrainingFailure } from '#federation/wire/training-failures.ts'

/** Executes the work and returns the reply to send on the stream, if any. */
export type ExecuteWork = (
  work: Work,
  key: string,
  signal: AbortSignal,
) => Promise<ParticipantMessage | undefined>

interface Running {
  readonly key: string
  readonly work: Work
  readonly controller: AbortController
}

export class Participant {
  /** Resolves with the hub's reason once the campaign has finished. */
  readonly finished: Promise<string>
  readonly #finish: (reason: string) => void
  readonly #executeWork: ExecuteWork
  readonly #log: Logger
  #send: (message: ParticipantMessage) => void = () => {}
  #running: Running | undefined
  #lastOutcome: WorkOutcome | undefined
  /** A canceled job may take a moment to stop, so the next job is queued behind it. */
  readonly #queue = new SerialQueue()

  constructor(executeWork: ExecuteWork, log: Logger) {
    this.#executeWork = executeWork
    this.#log = log
    const { promise, resolve } = Promise.withResolvers<string>()
    this.finished = promise
    this.#finish = resolve
  }

  get trainingRound(): number | undefined {
    const work = this.#running?.work
    return work?.kind === 'train' ? work.value.round : undefined
  }

  /** A new parent may not know that the update was accepted. If it repeats the assignment, resend the update. */
  attachStream(send: (message: ParticipantMessage) => void): void {
    this.#send = send
    if (this.#lastOutcome && !this.#lastOutcome.message) this.#lastOutcome = undefined
  }

  /** Sends a best-effort message, such as progress. */
  notify(message: ParticipantMessage): void {
    this.#send(message)
  }

  receive(assignment: Assignment): void {
    const state = {
      ...(this.#running && { running: this.#running.key }),
      ...(this.#lastOutcome && { answered: this.#lastOutcome }),
    }
    const reaction = decideReaction(state, assignment)
    switch (reaction.kind) {
      case 'carryOn':
        return
      case 'repeatAnswer':
        this.#send(reaction.message)
        return
      case 'start':
        this.stop('a newer assignment arrived')
        this.#start(reaction.work, reaction.key)
        return
      case 'stop':
        this.stop(reaction.reason)
        this.#log.info({ reason: reaction.reason }, 'idle; waiting for an assignment')
        return
      case 'finish':
        this.stop(reaction.reason)
        this.#finish(reaction.reason)
    }
  }

  stop(reason: string): void {
    if (!this.#running) return
    this.#log.info({ reason }, 'work canceled')
    this.#running.controller.abort(new Error(reason))
    this.#running = undefined
  }

  /** Resolves once the canceled job has stopped and can no longer write to disk. */
  async idle(): Promise<void> {
    await this.#queue.idle()
  }

  #start(work: Work, key: string): void {
    const running = { key, work, controller: new AbortController() }
    this.#running = running
    const { round, deadlineUnixMs } = work.value
    this.#log.info(
      { round, kind: work.kind, deadline: new Date(deadlineUnixMs).toISOString() },
      'work started',
    )
    this.#queue.add(async () => {
      const message = await this.#execute(work, key, running.controller.signal)
      if (this.#running !== running) return
      this.#running = undefined
      this.#lastOutcome = { key, deadlineUnixMs, ...(message && { message }) }
      if (message) this.#send(message)
    })
  }

  /** Never rejects: an error becomes a failure reply. */
  async #execute(work: Work, key: string, signal: AbortSignal): Promise<ParticipantMessage | undefined> {
    const { round } = work.value
    try {
      signal.throwIfAborted()
      const message = await this.#executeWork(work, key, signal)
      this.#log.info({ round, kind: work.kind }, 'work done')
      return message
    } catch (error) {
      if (signal.aborted) return undefined
      // Only the training thread sees the data set, and it redacts its own errors.
      const { reason, message } = toTrainingFailure(error, describeDataFreeError)
      this.#log.error({ round, kind: work.kind, reason, detail: message }, 'work failed')
      return { kind: { $case: 'failure', value: { round, reason, message: message.slice(0, 1024) } } }
    }
  }
}
