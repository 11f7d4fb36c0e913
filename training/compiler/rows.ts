/*
 * The first dimension must be the batch, and its rows must not influence each other. In a file with fixed sizes it may
 * be time, and some models mix their rows. So this is tried: new rows in one half of a batch must not change the output
 * of the other half.
 */
import { discover, type Discovered } from './discover.ts'
import { emitForward } from './emit.ts'
import { ModelError } from '../errors.ts'
import { floatTensor, quoted, type TensorValue } from '../model/graph.ts'
import { elementCount, type TrainingManifest } from '../manifest.ts'
import * as ort from '../runtime/onnx-runtime.ts'
import type { Prepared } from './prepare.ts'
import { prune } from './prune.ts'
import { Random } from '../runtime/random.ts'
import { sessionOptions } from '../runtime/session-options.ts'
import { COMPILED_OPSET, writeModel } from '../model/write.ts'

/** Of the largest element. Rows that are apart give the same bits. */
const TOLERANCE = 1e-4

/** @param discovered at the batch size that is compiled */
export async function assertRowsApart(prepared: Prepared, discovered: Discovered): Promise<void> {
  const several = await withSeveralRows(prepared, discovered)
  if (!several || (await areApart(prepared, several))) return
  const names = prepared.inputs.map(({ name }) => quoted(name)).join(', ')
  throw new ModelError(
    `what the model gives for one row of ${names} depends on the other rows; the first dimension must be the batch, whose rows are ` +
      'apart: export the model with the batch first, and without operators that go over it',
  )
}

/** Undefined if the file allows only one row. */
async function withSeveralRows(prepared: Prepared, discovered: Discovered): Promise<Discovered | undefined> {
  if ((discovered.shapes.get(prepared.output)?.[0] ?? 0) > 1) return discovered
  return discover(prepared, 2).catch((error: unknown) => {
    if (error instanceof ModelError) return undefined
    throw error
  })
}

async function areApart(prepared: Prepared, discovered: Discovered): Promise<boolean> {
  const { builder, input, sampleWeight, batchSize } = emitForward(prepared, discovered, 'evaluation')
  const file = writeModel(prune(builder, [{ name: prepared.output }]), 'rows', COMPILED_OPSET)
  const session = await ort.InferenceSession.create(file, sessionOptions(1))
  const parameters = [...prepared.parameters, ...prepared.base].map(
    ({ name, value }) => [name, tensorOf(value)] as const,
  )
  const ones = floatTensor(new Float32Array(batchSize).fill(1), [batchSize])
  const given = { ...Object.fromEntries(parameters), [sampleWeight]: tensorOf(ones) }
  const outputs = async (samples: Float32Array): Promise<number[]> => {
    const feeds = { ...given, [input.name]: tensorOf(floatTensor(samples, input.shape)) }
    return Array.from((await session.run(feeds))[prepared.output]?.data ?? [], Number)
  }
  try {
    const random = new Random(1)
    const [samples, others] = [someSamples(input, random), someSamples(input, random)]
    const asTheyAre = await outputs(samples)
    const part = Math.floor(batchSize / 2) / batchSize
    return (
      (areClose(asTheyAre, await outputs(joined(samples, others, part)), [0, part]) &&
        areClose(asTheyAre, await outputs(joined(others, samples, part)), [part, 1])) ||
      // If the model draws random numbers, its outputs differ each time, and the test says nothing.
      !areClose(asTheyAre, await outputs(samples), [0, 1])
    )
  } catch (error) {
    // A model that took zeros may refuse other indices. Then the test says nothing.
    if (input.integers) return true
    throw error
  } finally {
    await session.release()
  }
}

function tensorOf({ data, shape }: TensorValue): ort.Tensor {
  return new ort.Tensor('float32', data as Float32Array, shape)
}

function someSamples({ shape, integers = [] }: TrainingManifest['input'], random: Random): Float32Array {
  const samples = new Float32Array(elementCount(shape))
  const perRow = elementCount(shape.slice(1))
  random.fillNormal(samples)
  for (const { first, count, maximum } of integers) {
    for (let index = 0; index < samples.length; index++) {
      const column = index % perRow
      if (column >= first && column < first + count) {
        // An index may reach its table in a roundabout way, so that the table's size is unknown. Nearly all have two
        // rows.
        samples[index] = random.below(Math.min(maximum, 1) + 1)
      }
    }
  }
  return samples
}

/** The part from the first array, the rest from the second. */
function joined(first: Float32Array, second: Float32Array, part: number): Float32Array {
  const result = second.slice()
  result.set(first.subarray(0, Math.round(part * first.length)))
  return result
}

/** Whether the elements of this part agree. Values that are no numbers say nothing. */
function areClose(one: readonly number[], other: readonly number[], [from, to]: [number, number]): boolean {
  const largest = one.reduce((most, value) => Math.max(most, Math.abs(value)), 0)
  const [first, end] = [from, to].map((part) => Math.round(part * one.length))
  return !one
    .slice(first, end)
    .some((value, index) => Math.abs(value - (other[(first ?? 0) + index] ?? NaN)) > TOLERANCE * largest)
}
