// Runs a model on samples. A sample that fails gets a reason, and does not keep the others from an answer.
import { getErrorMessage } from '#util/errors.ts'
import { InvalidTensorError } from '../json-tensors.ts'
import { findClassOutput } from '../outputs/class-names.ts'
import type { ModelInterface, TensorData, TensorValue } from '../tensors.ts'
import type { Samples } from './samples.ts'

export interface Scorer {
  readonly model: ModelInterface
  readonly run: (inputs: readonly TensorValue[]) => Promise<readonly TensorValue[]>
  /** Whether an error of `run` may be caused by one sample. Any other error ends the scoring. */
  readonly blamesSample?: (error: unknown) => boolean
}

interface Part {
  readonly outputs: readonly TensorValue[]
  /** The number of samples in `outputs`. */
  readonly size: number
  /** The places of those that have an answer. */
  readonly kept: readonly number[]
}

/** Returns the outputs for the samples of `batch` that have no reason afterward, in order. Empty if none is left. */
export async function scoreSamples(
  samples: Samples,
  batch: Uint32Array,
  scorer: Scorer,
): Promise<readonly TensorValue[]> {
  const usable = samples.reasons.size === 0 ? batch : batch.filter((sample) => !samples.reasons.has(sample))
  const size = getFixedSize(scorer.model) || usable.length
  const parts: Part[] = []
  for (let first = 0; first < usable.length; first += size)
    await addParts(samples, usable.subarray(first, first + size), scorer, parts)
  const [only, other] = parts
  if (!only || (!other && only.kept.length === only.size)) return only?.outputs ?? []
  return only.outputs.map((output, index) => joinParts(output, parts, index))
}

/** Returns 0 if the model takes batches of any size. */
export const getFixedSize = ({ inputs }: ModelInterface): number => Math.max(0, inputs[0]?.shape[0] ?? 0)

/** Halves a batch that fails, to find the samples at fault. */
async function addParts(samples: Samples, batch: Uint32Array, scorer: Scorer, parts: Part[]): Promise<void> {
  const { length } = batch
  const size = Math.max(length, getFixedSize(scorer.model))
  const filled = size === length ? batch : new Uint32Array(size).map((_, at) => batch[at % length] as number)
  let outputs
  try {
    outputs = await scorer.run(await samples.encode(filled))
  } catch (error) {
    if (scorer.blamesSample?.(error) === false) throw error
    if (length === 1) samples.reasons.set(batch[0] as number, getErrorMessage(error))
    else
      for (const half of [batch.subarray(0, length >> 1), batch.subarray(length >> 1)])
        await addParts(samples, half, scorer, parts)
    return
  }
  const broken = findBrokenSamples(outputs, size, scorer.model)
  const kept: number[] = []
  for (let at = 0; at < length; at++)
    if (broken.has(at)) samples.reasons.set(batch[at] as number, 'the output of the model is not finite')
    else kept.push(at)
  if (kept.length > 0) parts.push({ outputs, size, kept })
}

function findBrokenSamples(
  outputs: readonly TensorValue[],
  size: number,
  { data = {} }: ModelInterface,
): Set<number> {
  const broken = new Set<number>()
  const scores = findClassOutput(outputs, data)
  for (const { name, type, data: values } of scores ? [scores] : outputs) {
    const width = values.length / size
    if (!Number.isInteger(width))
      throw new InvalidTensorError(
        `the model's output ${name} has no row for each sample; send tensors to an agent`,
      )
    if (!type.startsWith('float')) continue
    for (let at = 0; at < values.length; at++)
      if (!Number.isFinite(values[at])) broken.add(Math.floor(at / width))
  }
  return broken
}

function joinParts(first: TensorValue, parts: readonly Part[], index: number): TensorValue {
  const values = parts.flatMap(({ outputs, size, kept }) => {
    const { data } = outputs[index] as TensorValue
    const width = data.length / size
    return kept.flatMap((at) => Array.from<unknown>(data.slice(at * width, (at + 1) * width)))
  })
  const count = parts.reduce((total, { kept }) => total + kept.length, 0)
  const data = (first.data.constructor as unknown as { from(values: unknown[]): TensorData }).from(values)
  return { ...first, shape: [count, ...first.shape.slice(1)], data }
}
