// Turns one sensor's rows into samples and asks the agent for one model's predictions. A sample is inferred once,
// however many consumers want it. Times are monotonic milliseconds.
import { LruMap } from '#util/lru-map.ts'

import type { Sensor } from '../configuration.ts'
import { MAX_DEVICES } from '../intake/row-builder.ts'
import type { Problem } from '../problems.ts'
import { type Row, getRowEndMs } from '../row.ts'
import type { AgentClient } from './agent-client.ts'
import { CoalescingQueue } from './coalescing-queue.ts'
import type { Prediction } from './prediction.ts'
import { type Sample, type SampleBuilder, type SampleRow, createSampleBuilder } from './sample-buffer.ts'
import type { ModelUse } from './settings.ts'

export type Arrival =
  /** Queued rows have no trustworthy time, and a backlog is older than the device's newest row. */
  | { readonly kind: 'queued' | 'backlog' }
  /** `sample` is absent while the device's window is incomplete. */
  | { readonly kind: 'newest'; readonly overMs: number; readonly sample: Sample | undefined }

export interface Consumer {
  /** Timeout of an inference. The shortest among a sample's consumers applies. */
  readonly patienceMs: number
  readonly wantsSummary?: boolean
  /** After a restart, it needs the devices that were seen within this time. */
  readonly memoryMs: number
  /** Called for the rows from before a restart, oldest first. */
  restore(device: string, ageMs: number, sample: Sample | undefined): void
  /** Returns whether it wants a prediction for the row's sample now. */
  take(device: string, arrival: Arrival): boolean
  /** The source confirms the device's newest row. Returns whether it wants a new prediction. */
  confirm(device: string): boolean
  /** Called when a sample's turn has come. */
  stillWants?(sample: Sample): boolean
  /** A newer sample has replaced this one in the queue. */
  skip?(sample: Sample): void
  receive(device: string, sample: Sample, outcome: Prediction | Problem): void
}

export interface PredictorOptions {
  readonly use: ModelUse
  readonly sensor: Sensor
  readonly agent: Pick<AgentClient, 'predict'>
  readonly clock: () => number
  /** By model: what its survey must have learned. */
  readonly learned?: ReadonlyMap<string, readonly string[]> | undefined
}

/** All its samples have the same rows. They differ if one is a confirmation. */
type Job = Map<Consumer, Sample>

/** The agent queues at most 64 requests per model, and has other clients too. */
const MAX_CONCURRENT_REQUESTS = 16
/** Image models are slow. Frames wait here, where newer ones replace them, instead of in the agent's queue. */
const MAX_CONCURRENT_FRAMES = 2
export const MAX_PATIENCE_MS = 10_000

export class Predictor {
  readonly options: PredictorOptions
  readonly #consumers: Consumer[] = []
  readonly #samples: SampleBuilder | undefined
  readonly #missingColumn: string | undefined
  readonly #queue: CoalescingQueue<Job>
  /** The sample that ends with each device's newest row, if the sample is complete. */
  readonly #newest = new LruMap<readonly SampleRow[] | undefined>(MAX_DEVICES)

  constructor(options: PredictorOptions) {
    this.options = options
    const { samples, missingColumn } = createSampleBuilder(options.use, options.sensor)
    this.#samples = samples
    this.#missingColumn = missingColumn
    this.#queue = new CoalescingQueue(
      async (device, job) => await this.#predict(device, job),
      options.sensor.frames ? MAX_CONCURRENT_FRAMES : MAX_CONCURRENT_REQUESTS,
    )
  }

  get memoryMs(): number {
    return Math.max(0, ...this.#consumers.map(({ memoryMs }) => memoryMs))
  }

  /** Why some or all devices get no samples. */
  get problem(): Problem | undefined {
    if (this.#missingColumn !== undefined) {
      const message = `sensor ${this.options.sensor.name} has no property ${this.#missingColumn}, which the model requires`
      return { reason: 'ModelMismatch', message }
    }
    const maxDevices = this.#samples?.exceededLimit
    if (maxDevices === undefined) return undefined
    const message = `windows of this size fit for ${maxDevices} devices; further devices get no predictions: use fewer rows or columns, or more nodes`
    return { reason: 'MessagesRefused', message }
  }

  subscribe(consumer: Consumer): void {
    this.#consumers.push(consumer)
  }

  /** Restores a row stored before the restart. Call with the oldest row first. */
  restoreRow(row: Row, ageMs: number): void {
    const rows = this.#samples?.add(row)
    const overMs = this.options.clock() - Math.max(0, ageMs)
    for (const consumer of this.#consumers)
      consumer.restore(row.device, ageMs, rows && { rows, overMs, heardMs: overMs })
  }

  /** @param unixMs the node's wall clock */
  take(row: Row, unixMs: number): void {
    const arrival = this.#buffer(row, unixMs)
    const wanting = this.#consumers.filter((consumer) => consumer.take(row.device, arrival))
    if (arrival.kind === 'newest' && arrival.sample) this.request(row.device, arrival.sample, wanting)
  }

  /** Marks the device's newest row as still valid. */
  confirm(device: string): void {
    const wanting = this.#consumers.filter((consumer) => consumer.confirm(device))
    const rows = this.#newest.peek(device)
    const nowMs = this.options.clock()
    if (rows) this.request(device, { rows, overMs: nowMs, heardMs: nowMs, isConfirmation: true }, wanting)
  }

  isIdle(device: string): boolean {
    return this.#queue.isIdle(device)
  }

  request(device: string, sample: Sample, consumers: readonly Consumer[]): void {
    if (consumers.length === 0) return
    const job: Job = new Map(consumers.map((consumer) => [consumer, sample]))
    for (const [consumer, waiting] of this.#queue.peek(device) ?? []) {
      if (waiting.rows === sample.rows && !job.has(consumer)) job.set(consumer, waiting)
      else consumer.skip?.(waiting)
    }
    this.#queue.add(device, job)
  }

  #buffer(row: Row, unixMs: number): Arrival {
    if (row.isQueued) return { kind: 'queued' }
    const { clock, sensor } = this.options
    const rows = this.#samples?.add(row, unixMs)
    if (row.timeMs < (this.#samples?.getNewestTime(row.device) ?? -Infinity)) return { kind: 'backlog' }
    if (!row.frame) this.#newest.set(row.device, rows)
    const nowMs = clock()
    const overMs = nowMs - Math.max(0, unixMs - getRowEndMs(row, sensor))
    const heardMs = nowMs - (unixMs - (row.heardMs ?? unixMs))
    return { kind: 'newest', overMs, sample: rows && { rows, overMs, heardMs } }
  }

  async #predict(device: string, job: Job): Promise<void> {
    const { model, input, output } = this.options.use
    const wanting = [...job].filter(([consumer, sample]) => consumer.stillWants?.(sample) ?? true)
    const [first] = wanting
    if (!first) return
    const outcome = await this.options.agent.predict({
      model,
      ...(output && { output }),
      ...(wanting.some(([{ wantsSummary }]) => wantsSummary) && { wantsSummary: true }),
      learned: this.options.learned?.get(model),
      columns: input?.columns ?? [],
      sample: first[1].rows,
      patienceMs: Math.min(...wanting.map(([{ patienceMs }]) => patienceMs)),
    })
    for (const [consumer, sample] of wanting) consumer.receive(device, sample, outcome)
  }
}
