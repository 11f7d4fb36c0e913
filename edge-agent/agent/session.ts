// A model's ONNX Runtime session: made from bytes in memory, described in plain terms, tried once on zeros before it is
// called loaded. ONNX Runtime blocks the thread that it runs on, so this belongs into a thread of its own.
import { type DataDescription, descriptionIn } from '#training/data/data-description.ts'
import * as ort from '#training/runtime/onnx-runtime.ts'

import {
  ELEMENT_ARRAYS,
  type ElementType,
  type ModelDescription,
  type TensorDescription,
  type TensorValue,
} from './model-jobs.ts'
import { Profile } from './working-memory.ts'

/** Bounds the memory that trying a fixed batch size takes. */
const MAXIMUM_FIXED_BATCH = 4096

export class Session {
  description: ModelDescription
  readonly #session: ort.InferenceSession

  private constructor(session: ort.InferenceSession, data?: DataDescription, whyNoGpu?: string) {
    this.#session = session
    this.description = {
      inputs: withColumns(session.inputMetadata.map(describe), data),
      outputs: session.outputMetadata.map(describe),
      data,
      ...(whyNoGpu !== undefined && { whyNoGpu }),
    }
  }

  /**
   * The bytes are gone afterwards.
   * @param profileFolder where given, the model's working memory is measured
   */
  static async load(bytes: Uint8Array, gpu = false, profileFolder?: string): Promise<Session> {
    const profile =
      gpu || profileFolder === undefined ? undefined : await Profile.create(bytes, profileFolder)
    try {
      const session = await Session.#create(bytes, gpu, profile)
      const run = async (batchSize: number) =>
        await session.#runOnZeros(session.description.inputs, batchSize).catch(async (error: unknown) => {
          if (batchSize > 1 || !(await session.#fixBatchSize())) throw error
        })
      if (!profile) await run(1)
      const endProfiling = () => session.#session.endProfiling()
      const bytesPerSample = await profile?.measureBytesPerSample({ run, endProfiling })
      if (bytesPerSample !== undefined) session.description = { ...session.description, bytesPerSample }
      return session
    } finally {
      await profile?.remove()
    }
  }

  static async #create(bytes: Uint8Array, gpu: boolean, profile: Profile | undefined): Promise<Session> {
    const onCpu = await ort.InferenceSession.create(bytes, {
      intraOpNumThreads: 1,
      interOpNumThreads: 1,
      executionMode: 'sequential',
      // The arena would keep the memory of the largest batch for ever.
      enableCpuMemArena: false,
      ...profile?.sessionOptions,
      // Errors are thrown. In the log they would quote what was asked.
      logSeverityLevel: 4,
    })
    const probe = () => feedsOf(onCpu.inputMetadata.map(describe).map(someNumbers))
    // Agents without a GPU do not load that code.
    const chosen = gpu
      ? await (await import('./gpu-session.ts')).preferGpu(bytes, onCpu, probe())
      : { session: onCpu }
    const session = new Session(chosen.session, descriptionIn(bytes), chosen.whyNoGpu)
    release(bytes)
    return session
  }

  async #runOnZeros(inputs: readonly TensorDescription[], batchSize = 1): Promise<void> {
    const tensors = inputs.map((input) => zeros(input, batchSize))
    await this.run(tensors, [])
  }

  /**
   * Some exports declare a dynamic batch, but have one size as a constant in their graph, which shows in the outputs. The inputs
   * are then described with that size, so that a request with another one is the client's error and not the model's.
   * @returns whether the model runs with such a size
   */
  async #fixBatchSize(): Promise<boolean> {
    const { inputs: declared, outputs } = this.description
    if (!declared.some(({ shape }) => shape[0] === -1)) return false
    const size = outputs.map(({ shape }) => shape[0] ?? -1).find((first) => first > 1)
    if (size === undefined || size > MAXIMUM_FIXED_BATCH) return false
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

  /** @param outputs names of the outputs wanted; none means all */
  async run(inputs: readonly TensorValue[], outputs: readonly string[]): Promise<TensorValue[]> {
    const feeds = feedsOf(inputs)
    const fetches = outputs.length > 0 ? outputs : this.#session.outputNames
    const results = await this.#session.run(feeds, [...fetches])
    return fetches.map((name) => fromTensor(name, results[name]))
  }
}

/** ONNX Runtime has its own copy of the weights; JavaScript would keep this one for long. */
function release({ buffer, byteLength }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength) buffer.transfer(0)
}

function describe(metadata: ort.InferenceSession.ValueMetadata): TensorDescription {
  const { name } = metadata
  if (!metadata.isTensor) throw new Error(`${name} is not a tensor; only tensors are served`)
  const type = metadata.type
  if (type !== 'string' && !(type in ELEMENT_ARRAYS)) {
    throw new Error(
      `${name} has elements of type ${type}; served are ${Object.keys(ELEMENT_ARRAYS).join(', ')} and string`,
    )
  }
  const shape = metadata.shape.map((size) => (typeof size === 'number' ? size : -1))
  return { name, type: type as ElementType, shape }
}

/** Several inputs have theirs side by side. */
function withColumns(
  inputs: readonly TensorDescription[],
  { columns, window }: DataDescription = {},
): readonly TensorDescription[] {
  if (inputs.length === 1) return inputs.map((input) => ({ ...input, columns, window }))
  const widths = inputs.map(({ shape }) => shape.slice(1).reduce((product, size) => product * size, 1))
  const ends = widths.map((_, index) => widths.slice(0, index + 1).reduce((sum, width) => sum + width))
  if (columns?.length !== ends.at(-1)) return inputs
  return inputs.map((input, index) => ({
    ...input,
    columns: columns?.slice(ends[index - 1] ?? 0, ends[index]),
  }))
}

function zeros({ name, type, shape }: TensorDescription, batchSize = 1): TensorValue {
  const sizes = shape.map((size, axis) => (size >= 0 ? size : axis === 0 ? batchSize : 1))
  const length = sizes.reduce((product, size) => product * size, 1)
  const data = type === 'string' ? new Array<string>(length).fill('') : new ELEMENT_ARRAYS[type](length)
  return { name, type, shape: sizes, data }
}

/** Zeros would hide a wrong product. Integers stay 0, as they may be indices. */
function someNumbers(input: TensorDescription): TensorValue {
  const value = zeros(input)
  const { data } = value
  return data instanceof Float32Array ? { ...value, data: data.map((_, at) => Math.sin(at + 1) ** 2) } : value
}

function feedsOf(inputs: readonly TensorValue[]): Record<string, ort.Tensor> {
  return Object.fromEntries(
    inputs.map(({ name, type, data, shape }) => [name, new ort.Tensor(type, data, shape)]),
  )
}

function fromTensor(name: string, tensor: ort.OnnxValue | undefined): TensorValue {
  if (!tensor) throw new Error(`the session gave no output ${name}`)
  const { type, dims, data } = tensor
  return { name, type: type as ElementType, shape: dims, data: data }
}
