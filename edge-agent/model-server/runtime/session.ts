// Wraps an ONNX Runtime session. Inference blocks the thread, so the HTTP thread uses it only for tiny models.
import { type DataDescription, descriptionIn } from '#training/data/data-description.ts'
import * as ort from '#training/onnx/onnx-runtime.ts'
import { readRecord } from '#training/tflite/quantized/record.ts'
import { tryCall } from '#util/attempt.ts'

import type { ModelDescription, SessionSettings } from './messages.ts'
import {
  ELEMENT_ARRAYS,
  type ElementType,
  listRowColumns,
  type TensorDescription,
  type TensorValue,
} from '#answers/tensors.ts'
import { acceptUnknownCategories } from './strict-encoders.ts'
import { hasFixedCost, isInstant } from './tiny-model.ts'
import { Profile } from './working-memory.ts'
import { listPlaceholders } from '#training/data/placeholders.ts'
import { withCodes } from '#answers/inputs/codes.ts'
import { findClassOutput, getClassNames } from '#answers/outputs/class-names.ts'
import { areProbabilities } from '#answers/outputs/probabilities.ts'

/** Limits the memory used to probe a fixed batch size. */
const MAX_FIXED_BATCH = 4096

export class Session {
  description: ModelDescription
  readonly #session: ort.InferenceSession

  private constructor(session: ort.InferenceSession, bytes: Uint8Array, whyNoGpu?: string) {
    const data = descriptionIn(bytes)
    // The entry only informs, so one from a newer release must not keep the model from serving.
    const quantization = tryCall(() => readRecord(bytes))
    const placeholders = (data && tryCall(() => listPlaceholders(bytes, data))) ?? []
    this.#session = session
    this.description = {
      inputs: withCodes(withColumns(session.inputMetadata.map(describeTensor), data), data),
      outputs: session.outputMetadata.map(describeTensor),
      data,
      ...(quantization && { quantization }),
      ...(placeholders.length > 0 && { placeholders }),
      ...(whyNoGpu !== undefined && { whyNoGpu }),
    }
  }

  /** Detaches the buffer of `bytes`. */
  static async load(bytes: Uint8Array, settings: SessionSettings = {}): Promise<Session> {
    const lenient = acceptUnknownCategories(bytes)
    if (!lenient) return await Session.#loadAndTest(bytes, settings)
    // The test's zeros and empty texts may be no categories, so it runs on a copy that accepts them.
    const tested = await Session.#loadAndTest(lenient, settings)
    await tested.release()
    const session = await Session.#create(bytes, settings, undefined)
    session.description = {
      ...tested.description,
      ...session.description,
      inputs: tested.description.inputs,
      data: tested.description.data,
    }
    return session
  }

  static async #loadAndTest(bytes: Uint8Array, settings: SessionSettings): Promise<Session> {
    const { gpu, profileFolder, mayBeTiny } = settings
    const isPredictable = mayBeTiny && hasFixedCost(bytes)
    const profile =
      gpu || profileFolder === undefined ? undefined : await Profile.create(bytes, profileFolder)
    try {
      const session = await Session.#create(bytes, settings, profile)
      const run = async (batchSize: number) =>
        await session.#runOnZeros(session.description.inputs, batchSize).catch(async (error: unknown) => {
          if (batchSize > 1 || !(await session.#fixBatchSize())) throw error
        })
      if (!profile) await run(1)
      const endProfiling = () => session.#session.endProfiling()
      const bytesPerSample = await profile?.measureBytesPerSample({ run, endProfiling })
      await session.#describeCost(bytesPerSample, isPredictable)
      return session
    } finally {
      await profile?.remove()
    }
  }

  static async #create(
    bytes: Uint8Array,
    { gpu, threads = 1 }: SessionSettings,
    profile: Profile | undefined,
  ): Promise<Session> {
    const onCpu = await ort.InferenceSession.create(bytes, {
      intraOpNumThreads: threads,
      // Idle threads sleep, because spinning would take a core from other workloads on the node.
      extra: { session: { intra_op: { allow_spinning: '0' } } },
      interOpNumThreads: 1,
      executionMode: 'sequential',
      // The arena would keep the memory of the largest batch forever.
      enableCpuMemArena: false,
      ...profile?.sessionOptions,
      // Turn off ONNX Runtime's log, which would quote request data. Errors are still thrown.
      logSeverityLevel: 4,
    })
    const probe = () => toFeeds(onCpu.inputMetadata.map(describeTensor).map(createProbeInput))
    // Imported lazily, so that agents without a GPU do not load it.
    const chosen = gpu
      ? await (await import('./gpu-session.ts')).preferGpu(bytes, onCpu, probe())
      : { session: onCpu }
    const session = new Session(chosen.session, bytes, chosen.whyNoGpu)
    release(bytes)
    return session
  }

  async #describeCost(bytesPerSample: number | undefined, isPredictable = false): Promise<void> {
    const { inputs } = this.description
    // A string's length is not part of its shape.
    const isTiny =
      isPredictable &&
      inputs.every(({ type }) => type !== 'string') &&
      (await isInstant(async () => await this.#runOnZeros(inputs)))
    if (bytesPerSample !== undefined) this.description = { ...this.description, bytesPerSample }
    if (isTiny) this.description = { ...this.description, isTiny }
  }

  async #runOnZeros(inputs: readonly TensorDescription[], batchSize = 1): Promise<void> {
    const tensors = inputs.map((input) => zeros(input, batchSize))
    const outputs = await this.run(tensors, [])
    this.description = { ...this.description, ...describeScores(outputs, this.description.data) }
  }

  /**
   * Some exporters declare a dynamic batch size but hard-code a size in the graph. If the model runs with the
   * hard-coded size, this method declares that size on the inputs and returns true. Any other size is then a client
   * error.
   */
  async #fixBatchSize(): Promise<boolean> {
    const { inputs: declared, outputs } = this.description
    if (!declared.some(({ shape }) => shape[0] === -1)) return false
    const size = outputs.map(({ shape }) => shape[0] ?? -1).find((first) => first > 1)
    if (size === undefined || size > MAX_FIXED_BATCH) return false
    const inputs = declared.map((input) =>
      input.shape[0] === -1 ? { ...input, shape: input.shape.with(0, size) } : input,
    )
    try {
      await this.#runOnZeros(inputs)
    } catch {
      return false
    }
    this.description = { ...this.description, inputs }
    return true
  }

  /** @param outputs names of the requested outputs; empty means all */
  async run(inputs: readonly TensorValue[], outputs: readonly string[]): Promise<TensorValue[]> {
    const feeds = toFeeds(inputs)
    const fetches = outputs.length > 0 ? outputs : this.#session.outputNames
    const results = await (outputs.length > 0
      ? this.#session.run(feeds, [...outputs])
      : this.#session.run(feeds))
    return fetches.map((name) => fromTensor(name, results[name]))
  }

  async release(): Promise<void> {
    await this.#session.release()
  }
}

/** A single row of logits can look like probabilities by chance, so the test's outputs decide for all requests. */
function describeScores(
  outputs: readonly TensorValue[],
  data: DataDescription = {},
): Partial<ModelDescription> {
  const scores = getClassNames(data) && findClassOutput(outputs, data)
  if (!scores) return {}
  const values = scores.data as Float32Array
  const width = scores.shape[1] ?? 1
  const areLogits = width > 1 && values.every(Number.isFinite) && !areProbabilities(values, width, data.holds)
  return { classOutput: scores.name, ...(areLogits && { data: { holds: 'Logits', ...data } }) }
}

/** Frees the buffer now instead of waiting for garbage collection. ONNX Runtime has its own copy of the weights. */
function release({ buffer, byteLength }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength) buffer.transfer(0)
}

function describeTensor(metadata: ort.InferenceSession.ValueMetadata): TensorDescription {
  const { name } = metadata
  if (!metadata.isTensor)
    throw new Error(`${name} is not a tensor; only tensors are served: export a classifier with zipmap=False`)
  const type = metadata.type
  if (type !== 'string' && !(type in ELEMENT_ARRAYS)) {
    throw new Error(
      `${name} has elements of type ${type}; supported types are ${Object.keys(ELEMENT_ARRAYS).join(', ')} and string`,
    )
  }
  const shape = metadata.shape.map((size) => (typeof size === 'number' ? size : -1))
  return { name, type: type as ElementType, shape }
}

/** Attaches column metadata to the inputs. Without named entries, each input takes the next range of columns. */
function withColumns(
  inputs: readonly TensorDescription[],
  { columns, window, inputs: entries }: DataDescription = {},
): readonly TensorDescription[] {
  if (entries)
    return inputs.map((input) => {
      const entry = entries.find(({ name }) => name === input.name)
      return { ...input, columns: entry?.columns, window: entry?.window }
    })
  if (inputs.length === 1) return inputs.map((input) => ({ ...input, columns, window }))
  const widths = inputs.map(({ shape }) => shape.slice(1).reduce((product, size) => product * size, 1))
  const ends = widths.map((_, index) => widths.slice(0, index + 1).reduce((sum, width) => sum + width))
  if (!columns) return inputs
  const row = listRowColumns(columns)
  const isAligned = row.length === ends.at(-1) && ends.every((end) => row[end - 1] !== row[end])
  if (isAligned)
    return inputs.map((input, index) => ({
      ...input,
      columns: [...new Set(row.slice(ends[index - 1] ?? 0, ends[index]))],
    }))
  // Arrays of unknown size: each is one input.
  const isOnePerInput = columns.length === inputs.length && columns.every(({ size }) => size === undefined)
  return isOnePerInput
    ? inputs.map((input, index) => ({ ...input, columns: columns.slice(index, index + 1) }))
    : inputs
}

function zeros({ name, type, shape }: TensorDescription, batchSize = 1): TensorValue {
  const sizes = shape.map((size, axis) => (size >= 0 ? size : axis === 0 ? batchSize : 1))
  const length = sizes.reduce((product, size) => product * size, 1)
  const data = type === 'string' ? new Array<string>(length).fill('') : new ELEMENT_ARRAYS[type](length)
  return { name, type, shape: sizes, data }
}

/** Builds a nonzero input, because zeros would hide multiplication errors. Integers may be indices and stay 0. */
function createProbeInput(input: TensorDescription): TensorValue {
  const value = zeros(input)
  const { data } = value
  return data instanceof Float32Array ? { ...value, data: data.map((_, at) => Math.sin(at + 1) ** 2) } : value
}

function toFeeds(inputs: readonly TensorValue[]): Record<string, ort.Tensor> {
  const feeds: Record<string, ort.Tensor> = {}
  for (const { name, type, data, shape } of inputs) feeds[name] = new ort.Tensor(type, data, shape)
  return feeds
}

function fromTensor(name: string, tensor: ort.OnnxValue | undefined): TensorValue {
  if (!tensor) throw new Error(`the session returned no output ${name}`)
  const { type, dims, data } = tensor
  return { name, type: type as ElementType, shape: dims, data }
}
