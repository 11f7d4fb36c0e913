// A virtual device that acts like a training pod. Its speed and bandwidth determine how long a job takes.
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type WorkOutcome,
  decideReaction,
  type Work,
  usesModel,
} from '#edge-agent/trainer/participant/assignments.ts'
import { BaseComparison } from '#edge-agent/trainer/participant/base-comparison.ts'
import { ClientState } from '#edge-agent/trainer/outbox/client-state.ts'
import { discloseMessage } from '#edge-agent/trainer/privacy/disclosure.ts'
import type { WithCryptography } from '#federation/privacy/masking/cryptography.ts'
import {
  getMasking,
  getSampling,
  type Protection,
  serializeProtection,
} from '#federation/privacy/settings.ts'
import { countHeldOut } from '#data-readers/split.ts'
import { digestTraining } from '#federation/wire/training-digest.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import type { ParticipantHandler } from '#federation/coordinator/nodes/participant-handler.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type {
  Assignment,
  ParticipantHello,
  ParticipantMessage,
} from '#federation/wire/generated/tributary.ts'
import type { EventQueue } from './event-queue.ts'
import { submitUpdate, type Upload, type Destination } from './upload.ts'
import type { TrainerPool } from './trainer-pool.ts'
import { executeWork, getUpdateFileName, type WorkAnswer, type WorkContext } from './device-jobs.ts'
import type { NodeLedger } from '#hub/fleet/node-ledger.ts'
import { VirtualBattery, type BatteryParts } from '../fleet/battery.ts'
import { DeviceLink, type LinkParts, type Traffic } from './device-link.ts'
import { DeviceMasking } from './device-masking.ts'
import type { DeviceReports } from './device-reports.ts'

export interface DeviceContext
  extends Pick<WorkContext, 'protection' | 'secrets' | 'isEvaluator'>, WithCryptography {
  /** What a device announces and masks with: `protection`, or else the settings of masked histograms. */
  readonly announced: Protection | undefined
  readonly eventQueue: EventQueue
  readonly pool: TrainerPool
  readonly blobs: BlobStore
  readonly destination: () => Destination
  /** Contains one state directory per device. */
  readonly stateFolder: string
  /** Directory of finished updates that have not been sent yet. */
  readonly updateFolder: string
  readonly uid: string
  readonly batchSize: number
  readonly traffic: Traffic
  readonly ledger: NodeLedger
  readonly reports: DeviceReports
  /** Called after any change that the hub must process. */
  readonly onChange: (device: Device) => Promise<void>
}

export interface DeviceParts extends LinkParts {
  readonly rows: number
  readonly secondsPerStep: number
  readonly battery?: BatteryParts | undefined
}

interface Running {
  readonly key: string
  readonly work: Work
  readonly abort: AbortController
  cancel: () => void
}

export class Device {
  readonly name: string
  /** Set while the device is connected to the hub. */
  connection: ParticipantHandler | undefined
  readonly #parts: DeviceParts
  readonly #context: DeviceContext
  readonly #state: ClientState
  readonly #unsentEvaluation: WorkContext['unsent'] = {}
  readonly #comparison = new BaseComparison()
  readonly #link: DeviceLink
  readonly #battery: VirtualBattery | undefined
  readonly #masking: DeviceMasking | undefined
  #running: Running | undefined
  #answered: WorkOutcome | undefined
  /** A finished update that the hub has not acknowledged. It is resent if the hub repeats the assignment. */
  #unsent: (Upload & { readonly key: string }) | undefined
  /** Round of the most recent finished update. */
  #trainedRound = 0
  /** Serializes jobs, because a canceled job may take a moment to stop. */
  readonly #queue = new SerialQueue()

  constructor(parts: DeviceParts, context: DeviceContext) {
    this.name = parts.name
    this.#parts = parts
    this.#context = context
    this.#state = new ClientState(join(context.stateFolder, parts.name), context.uid)
    this.#link = new DeviceLink(parts, context)
    this.#battery = parts.battery && new VirtualBattery(parts.battery, context.eventQueue.now())
    this.#masking = this.#createMasking()
  }

  #createMasking(): DeviceMasking | undefined {
    const { announced: protection, onChange } = this.#context
    const masking = getMasking(protection)
    if (!protection || !masking) return undefined
    const report = async (message?: ParticipantMessage): Promise<void> => {
      if (message) await this.#sendMessage(message)
      await onChange(this)
    }
    const own = { node: this.name, link: this.#link, state: this.#state, report }
    return new DeviceMasking({ ...this.#context, ...own, protection, minMembers: masking.minMembers })
  }

  reportPower(): void {
    const { ledger, eventQueue } = this.#context
    ledger.setPower(this.name, this.#battery?.read(eventQueue.now()))
  }

  /** Call for each new connection. Returns what the device tells the hub about itself. */
  greet(): Pick<ParticipantHello, 'round' | 'protection' | 'isEvaluator'> {
    const { announced, isEvaluator } = this.#context
    const work = this.#running?.work
    this.#masking?.reconnect()
    const round = (work?.kind === 'train' ? work.value.round : undefined) ?? this.#trainedRound
    return { round, isEvaluator, protection: announced && serializeProtection(announced) }
  }

  async handleAssignment(assignment: Assignment): Promise<void> {
    this.#masking?.receive(assignment)
    const running = this.#running && { running: this.#running.key }
    const reaction = decideReaction(
      { ...running, ...(this.#answered && { answered: this.#answered }) },
      assignment,
    )
    switch (reaction.kind) {
      case 'carryOn':
        return
      case 'repeatAnswer':
        return this.#sendMessage(reaction.message)
      case 'start':
        this.#cancelWork()
        this.#start(reaction.key, reaction.work)
        return
      case 'stop':
      case 'finish':
        this.#cancelWork()
    }
  }

  #cancelWork(): void {
    if (!this.#running) return
    const { work, abort, cancel } = this.#running
    if (work.kind === 'train') this.#countDropped(work.value.round)
    // Other campaigns keep the figures of earlier releases, in which a download always completes.
    if (this.#context.destination().campaign?.plan.tracksNodes) this.#link.interrupt()
    abort.abort(new Error('assignment canceled by the hub'))
    cancel()
    this.#running = undefined
  }

  #countDropped(round: number): void {
    const { destination, traffic } = this.#context
    if (!destination().campaign?.rounds.get(round)?.isCutOff(this.name)) traffic.dropped += 1
  }

  #start(key: string, work: Work): void {
    const running: Running = { key, work, abort: new AbortController(), cancel: () => undefined }
    this.#running = running
    const ready = this.#link.download(work)
    if (this.#unsent?.key === key) {
      this.#scheduleUpload(running, this.#unsent)
      return
    }
    if (work.kind === 'train') this.#battery?.drainRound(this.#context.eventQueue.now())
    let answer: Promise<WorkAnswer> | undefined
    const prepare = () => (answer ??= this.#runWork(running))
    this.#schedule(running, {
      atMs: ready + this.#countSteps(work) * this.#parts.secondsPerStep * 1000,
      prepare: () => void prepare().catch(() => undefined),
      run: async () => this.#onWorkDone(running, await catchTrainingFailure(prepare())),
    })
  }

  #schedule(running: Running, event: { atMs: number; prepare?: () => void; run: () => Promise<void> }): void {
    running.cancel = this.#context.eventQueue.add({ ...event, name: this.name })
  }

  /** Returns how many batches the job processes. Evaluation and training batches are assumed equally slow. */
  #countSteps(work: Work): number {
    if (!usesModel(work)) return 0
    const { kind, value } = work
    const { rows } = this.#parts
    const { epochs = 1, holdoutFraction = 0 } = value.training ?? {}
    const heldOut = countHeldOut(rows, holdoutFraction)
    const batches = (samples: number): number => Math.ceil(samples / this.#context.batchSize)
    if (kind === 'evaluate') return batches(heldOut)
    const guarantee = this.#context.protection?.guarantee
    const ordinary = epochs * batches(rows - heldOut)
    if (guarantee?.type !== 'Rows') return (value.graphs?.personalManifest ? 2 : 1) * ordinary
    // The steps of a large node have more samples than a batch.
    return Math.max(getSampling(guarantee).stepsPerRound, ordinary)
  }

  async #onWorkDone(running: Running, outcome: Outcome): Promise<void> {
    const { work } = running
    const { round } = work.value
    this.#link.finishDownload()
    if ('failure' in outcome) return this.#finishWork(running, toFailureMessage(round, outcome.failure))
    if (!('digest' in outcome.answer)) return this.#finishWork(running, outcome.answer)
    const path = join(this.#context.updateFolder, getUpdateFileName(this.name, round))
    if (this.#unsent && this.#unsent.path !== path) await rm(this.#unsent.path, { force: true })
    const { gradientNorms = [], ...trained } = outcome.answer
    this.#context.reports.gradientNorms.push(...gradientNorms)
    const parameters = usesModel(work) ? work.value.parameters : undefined
    const update = { ...trained, node: this.name, round, parameters: parameters?.digest ?? '', path }
    this.#unsent = { ...update, key: running.key }
    this.#trainedRound = round
    this.#scheduleUpload(running, this.#unsent)
  }

  #scheduleUpload(running: Running, update: Upload & { readonly key: string }): void {
    if (this.#masking && running.work.kind === 'train') {
      // A simulated hub never changes a round's settings, so they are still those of the training.
      this.#masking.offer(update, digestTraining(running.work.value))
      this.#running = undefined
      this.#answered = { key: running.key, deadlineUnixMs: running.work.value.deadlineUnixMs }
      return
    }
    this.#schedule(running, {
      atMs: this.#link.startUpload(update.size),
      run: async () => {
        this.#link.finishUpload()
        await this.#finishWork(running, await this.#submit(update))
      },
    })
  }

  /** Submits the update. Returns a failure message for the hub, or undefined if there is nothing to report. */
  async #submit(update: Upload): Promise<ParticipantMessage | undefined> {
    this.#unsent = undefined
    const outcome = await catchTrainingFailure(submitUpdate(this.#context.destination(), update))
    if ('failure' in outcome) return toFailureMessage(update.round, outcome.failure)
    if (!outcome.answer) this.#countDropped(update.round)
    else if (update.state.length > 0) await this.#state.commit(update.digest, update.round, update.state)
    return undefined
  }

  async #finishWork({ key, work }: Running, message: ParticipantMessage | undefined): Promise<void> {
    this.#running = undefined
    this.#answered = { key, deadlineUnixMs: work.value.deadlineUnixMs, ...(message && { message }) }
    if (message) {
      // The status has the evaluators' reports on their data, apart from those of the participants.
      if (!this.#context.isEvaluator || message.kind?.$case === 'failure')
        this.#context.reports.add(this.name, message)
      await this.#sendMessage(message)
    }
    await this.#context.onChange(this)
  }

  /** Messages sent while disconnected are dropped; the hub repeats the assignment later. */
  async #sendMessage(message: ParticipantMessage): Promise<void> {
    const { protection } = this.#context
    // The user owns the simulated data, so a failure keeps its details.
    const isFiltered = protection && message.kind?.$case !== 'failure'
    const disclosed = isFiltered ? discloseMessage(message, protection) : message
    if (disclosed) await this.connection?.receive(disclosed)
  }

  #runWork({ work, abort }: Running): Promise<WorkAnswer> {
    const place = {
      ...this.#context,
      device: this.name,
      state: this.#state,
      unsent: this.#unsentEvaluation,
      comparison: this.#comparison,
    }
    return this.#queue.run(() => executeWork(work, place, abort.signal))
  }
}

type Outcome<Result = WorkAnswer> = { readonly answer: Result } | { readonly failure: TrainingFailure }

/** Catches a TrainingFailure, because a real node would report it. Rethrows other errors, which are bugs. */
async function catchTrainingFailure<Result>(work: Promise<Result>): Promise<Outcome<Result>> {
  try {
    return { answer: await work }
  } catch (error) {
    if (error instanceof TrainingFailure) return { failure: error }
    throw error
  }
}

function toFailureMessage(round: number, { reason, message }: TrainingFailure): ParticipantMessage {
  return { kind: { $case: 'failure', value: { round, reason, message: message.slice(0, 1024) } } }
}
