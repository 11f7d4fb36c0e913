// A virtual device. It executes the hub's assignments like a training pod; its speed and bandwidth determine the
// virtual time taken.
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Answer, react, type Work } from '#edge-agent/train/assignments.ts'
import { ClientState } from '#edge-agent/train/client-state.ts'
import { heldOutRows } from '#edge-agent/train/split.ts'
import { TrainingFailure } from '#edge-agent/train/failures.ts'
import { SerialQueue } from '#federation/serial-queue.ts'
import type { Attendance } from '#federation/coordinator/nodes/attendance.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { Assignment, ParticipantMessage } from '#federation/wire/generated/tributary.ts'
import type { Agenda } from './agenda.ts'
import { bring, type Brought, type Destination } from './bringing.ts'
import type { Crew } from './crew.ts'
import { carryOut, updateName, type WorkAnswer } from './device-work.ts'
import { doneAt, type Absences, type DeviceSpeed } from './devices.ts'
import { fetchFor } from './transfers.ts'

export interface Surroundings {
  readonly agenda: Agenda
  readonly crew: Crew
  readonly blobs: BlobStore
  readonly destination: () => Destination
  /** Contains one state directory per device. */
  readonly stateFolder: string
  /** Holds finished updates until they are sent. */
  readonly updateFolder: string
  readonly uid: string
  readonly batchSize: number
  readonly traffic: Traffic
  /** Called after any change that the hub must process. */
  readonly changed: (device: Device) => Promise<void>
}

export interface Traffic {
  sentBytes: number
  fetchedBytes: number
  /** Training jobs that were canceled or finished too late to count. */
  dropped: number
}

export interface DeviceParts extends DeviceSpeed {
  readonly name: string
  readonly rows: number
  readonly absences: Absences
}

interface Running {
  readonly key: string
  readonly work: Work
  readonly over: AbortController
  cancel: () => void
}

export class Device {
  readonly name: string
  /** Set while the device is connected to the hub. */
  attendance: Attendance | undefined
  readonly #parts: DeviceParts
  readonly #around: Surroundings
  readonly #state: ClientState
  #held: ReadonlySet<string> = new Set()
  #running: Running | undefined
  #answered: Answer | undefined
  /**
   * A finished update that the hub has not acknowledged. If the assignment is repeated, it is resent instead of
   * retrained.
   */
  #unsent: (Brought & { readonly key: string }) | undefined
  /** Round of the most recent finished update. */
  #trainedRound = 0
  /** Serializes jobs, because a canceled job may take a moment to stop. */
  readonly #queue = new SerialQueue()

  constructor(parts: DeviceParts, around: Surroundings) {
    this.name = parts.name
    this.#parts = parts
    this.#around = around
    this.#state = new ClientState(join(around.stateFolder, parts.name), around.uid)
  }

  /** The round that the device reports when it connects to the hub. */
  get round(): number {
    const work = this.#running?.work
    return (work?.kind === 'train' ? work.value.round : undefined) ?? this.#trainedRound
  }

  async hear(assignment: Assignment): Promise<void> {
    const running = this.#running && { running: this.#running.key }
    const reaction = react({ ...running, ...(this.#answered && { answered: this.#answered }) }, assignment)
    switch (reaction.kind) {
      case 'carryOn':
        return
      case 'repeatAnswer':
        return this.#say(reaction.message)
      case 'start':
        this.#giveUp()
        this.#start(reaction.key, reaction.work)
        return
      case 'stop':
      case 'finish':
        this.#giveUp()
    }
  }

  #giveUp(): void {
    if (this.#running?.work.kind === 'train') this.#around.traffic.dropped += 1
    this.#running?.over.abort(new Error('assignment canceled by the hub'))
    this.#running?.cancel()
    this.#running = undefined
  }

  #start(key: string, work: Work): void {
    const { agenda, traffic } = this.#around
    const running: Running = { key, work, over: new AbortController(), cancel: () => undefined }
    this.#running = running
    const { bytes, held } = fetchFor(work, this.#held)
    this.#held = held
    traffic.fetchedBytes += bytes
    const ready = this.#transferred(agenda.now(), bytes)
    if (this.#unsent?.key === key) {
      this.#send(running, this.#unsent)
      return
    }
    const prepare = once(() => this.#work(running))
    this.#later(running, {
      atMs: ready + this.#steps(work) * this.#parts.secondsPerStep * 1000,
      prepare: () => void prepare().catch(() => undefined),
      happen: async () => this.#ended(running, await outcomeOf(prepare())),
    })
  }

  #later(running: Running, event: { atMs: number; prepare?: () => void; happen: () => Promise<void> }): void {
    running.cancel = this.#around.agenda.add({ ...event, name: this.name })
  }

  #transferred(startMs: number, bytes: number): number {
    const { bytesPerSecond, absences } = this.#parts
    return doneAt(startMs, (bytes / bytesPerSecond) * 1000, absences)
  }

  /** Returns the number of batches in the work. An evaluation batch is assumed to take as long as a training batch. */
  #steps({ kind, value }: Work): number {
    if (kind === 'survey') return 0
    const { rows } = this.#parts
    const { epochs = 1, holdoutFraction = 0 } = value.training ?? {}
    const heldOut = heldOutRows(rows, holdoutFraction)
    const batches = (samples: number): number => Math.ceil(samples / this.#around.batchSize)
    if (kind === 'evaluate') return batches(heldOut)
    const models = value.graphs?.personalManifest ? 2 : 1
    return models * epochs * batches(rows - heldOut)
  }

  async #ended(running: Running, outcome: Outcome): Promise<void> {
    const { work } = running
    const { round } = work.value
    if ('failure' in outcome) return this.#answer(running, failureOf(round, outcome.failure))
    if ('summary' in outcome.answer)
      return this.#answer(running, {
        kind: { $case: 'summary', value: { round, ...outcome.answer.summary } },
      })
    const parameters = work.kind === 'survey' ? undefined : work.value.parameters
    if ('digest' in outcome.answer) {
      const path = join(this.#around.updateFolder, updateName(this.name, round))
      if (this.#unsent && this.#unsent.path !== path) await rm(this.#unsent.path, { force: true })
      const update = { ...outcome.answer, node: this.name, round, parameters: parameters?.digest ?? '', path }
      this.#unsent = { ...update, key: running.key }
      this.#trainedRound = round
      this.#send(running, update)
      return
    }
    const value = { round, parametersDigest: parameters?.digest ?? '', ...outcome.answer }
    return this.#answer(running, { kind: { $case: 'evaluation', value } })
  }

  #send(running: Running, update: Brought): void {
    this.#later(running, {
      atMs: this.#transferred(this.#around.agenda.now(), update.size),
      happen: async () => {
        this.#around.traffic.sentBytes += update.size
        await this.#answer(running, await this.#bring(update))
      },
    })
  }

  /** Submits the update. Returns a failure message for the hub, or undefined if there is nothing to report. */
  async #bring(update: Brought): Promise<ParticipantMessage | undefined> {
    this.#unsent = undefined
    const outcome = await outcomeOf(bring(this.#around.destination(), update))
    if ('failure' in outcome) return failureOf(update.round, outcome.failure)
    if (!outcome.answer) this.#around.traffic.dropped += 1
    else if (update.state.length > 0) await this.#state.commit(update.digest, update.round, update.state)
    return undefined
  }

  async #answer({ key, work }: Running, message: ParticipantMessage | undefined): Promise<void> {
    this.#running = undefined
    this.#answered = { key, deadlineUnixMs: work.value.deadlineUnixMs, ...(message && { message }) }
    if (message) await this.#say(message)
    await this.#around.changed(this)
  }

  /** Messages sent while disconnected are dropped; the hub repeats the assignment later. */
  async #say(message: ParticipantMessage): Promise<void> {
    await this.attendance?.receive(message)
  }

  #work({ work, over }: Running): Promise<WorkAnswer> {
    const place = { ...this.#around, device: this.name, state: this.#state }
    return this.#queue.run(() => carryOut(work, place, over.signal))
  }
}

type Outcome<Result = WorkAnswer> = { readonly answer: Result } | { readonly failure: TrainingFailure }

/**
 * Captures a TrainingFailure, which a node would report. Any other error is a bug in the simulation and is rethrown.
 */
async function outcomeOf<Result>(work: Promise<Result>): Promise<Outcome<Result>> {
  try {
    return { answer: await work }
  } catch (error) {
    if (error instanceof TrainingFailure) return { failure: error }
    throw error
  }
}

function failureOf(round: number, { reason, message }: TrainingFailure): ParticipantMessage {
  return { kind: { $case: 'failure', value: { round, reason, message: message.slice(0, 1024) } } }
}

function once<Result>(work: () => Result): () => Result {
  let result: { readonly value: Result } | undefined
  return () => (result ??= { value: work() }).value
}
