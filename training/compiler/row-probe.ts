/*
 * Checks that batch rows are independent: replacing half of a batch must not change the other half's output. A model
 * that fails the check (say, because its first axis is time) still trains, but gets a warning.
 */
import { discover, type Discovered } from './frontend/discover.ts'
import { emitForward } from './step/forward.ts'
import { ModelError } from '../errors.ts'
import { allocateZeros, floatTensor, quote, type TensorValue, type ValueInfo } from '../graph/graph.ts'
import { elementCount, type TrainingManifest } from '../manifest.ts'
import * as ort from '../onnx/onnx-runtime.ts'
import type { PreparedModel } from './frontend/prepare.ts'
import { prune } from '../graph/prune.ts'
import { Random } from '../random.ts'
import { sessionOptions } from '../onnx/session-options.ts'
import { COMPILED_OPSET, writeModel } from '../onnx/write.ts'
import { formatOrtError } from '../onnx/load-session.ts'

/** Relative to the largest element. Independent rows give bit-identical results. */
const TOLERANCE = 1e-4

export interface RowProbe {
  /** False if the rows are independent or the probe was inconclusive. */
  readonly mixesRows: boolean
  /** The runtime's error, if the model does not run on a batch of zeros. */
  readonly failure?: string
}

export function mixedRowsWarning({ inputs }: PreparedModel): string {
  const names = inputs.map(({ name }) => quote(name)).join(', ')
  return (
    `the model's output for one row of ${names} depends on the other rows, so results vary with the batch; export the ` +
    'model with the batch first, and without operators that work across it'
  )
}

/** Used when the training batch size is 1, because inference requests may still have several rows. */
export async function mixesTwoRows(prepared: PreparedModel): Promise<boolean> {
  try {
    return (await probeRows(prepared, await discover(prepared, 2))).mixesRows
  } catch (error) {
    if (error instanceof ModelError) return false
    throw error
  }
}

/** Runs the forward pass at the discovered batch size. */
export async function probeRows(prepared: PreparedModel, discovered: Discovered): Promise<RowProbe> {
  const { builder, input, sampleWeight, batchSize } = emitForward(prepared, discovered, 'evaluation')
  const file = writeModel(prune(builder, [{ name: prepared.output }]), 'rows', COMPILED_OPSET)
  const session = await loadForward(file, prepared.model.opset)
  const parameters = [...prepared.parameters, ...prepared.base].map(
    ({ name, value }) => [name, toTensor(value)] as const,
  )
  const ones = floatTensor(new Float32Array(batchSize).fill(1), [batchSize])
  const known = { ...Object.fromEntries(parameters), [sampleWeight]: toTensor(ones) }
  // Labels and random numbers.
  const others = builder.inputs.filter(({ name }) => !Object.hasOwn(known, name))
  const given = { ...Object.fromEntries(others.map((info) => [info.name, zerosFor(info)])), ...known }
  const outputs: Forward = async (samples) => {
    const feeds = { ...given, [input.name]: toTensor(floatTensor(samples, input.shape)) }
    return Array.from((await session.run(feeds))[prepared.output]?.data ?? [], Number)
  }
  try {
    return { mixesRows: !(await areRowsIndependent(outputs, input, batchSize)) }
  } catch {
    // Random samples may be out of range, for example if they are used as indices. Zeros are rarely out of range.
    return await outputs(new Float32Array(elementCount(input.shape))).then(
      () => ({ mixesRows: false }),
      (error: unknown) => ({ mixesRows: false, failure: formatOrtError(error) }),
    )
  } finally {
    await session.release()
  }
}

/** Discovery has loaded the model at its own opset. A forward-only node may not exist in the compiled opset. */
async function loadForward(file: Uint8Array, opset: number): Promise<ort.InferenceSession> {
  try {
    return await ort.InferenceSession.create(file, sessionOptions(1))
  } catch (error) {
    if (opset <= COMPILED_OPSET)
      throw new ModelError(`ONNX Runtime does not accept the compiled model: ${formatOrtError(error)}`)
    throw new ModelError(
      `the model does not run in opset ${COMPILED_OPSET}, which training uses; export it with opset_version=` +
        `${COMPILED_OPSET} or lower. Cause: ${formatOrtError(error)}`,
    )
  }
}

type Forward = (samples: Float32Array) => Promise<number[]>

async function areRowsIndependent(
  outputs: Forward,
  input: TrainingManifest['input'],
  rows: number,
): Promise<boolean> {
  const random = new Random(1)
  const [samples, others] = [randomSamples(input, random), randomSamples(input, random)]
  const baseline = await outputs(samples)
  if (rows === 1) return true
  const part = Math.floor(rows / 2) / rows
  return (
    (areClose(baseline, await outputs(splice(samples, others, part)), [0, part]) &&
      areClose(baseline, await outputs(splice(others, samples, part)), [part, 1])) ||
    // If the model draws random numbers, its outputs differ on every run and the probe is inconclusive.
    !areClose(baseline, await outputs(samples), [0, 1])
  )
}

function zerosFor({ type, shape }: ValueInfo): ort.Tensor {
  const sizes = shape.map(Number)
  return new ort.Tensor(type, allocateZeros(type, elementCount(sizes)), sizes)
}

function toTensor({ data, shape }: TensorValue): ort.Tensor {
  return new ort.Tensor('float32', data as Float32Array, shape)
}

function randomSamples({ shape, integers = [] }: TrainingManifest['input'], random: Random): Float32Array {
  const samples = new Float32Array(elementCount(shape))
  const perRow = elementCount(shape.slice(1))
  random.fillNormal(samples)
  for (const { first, count, maximum } of integers) {
    for (let index = 0; index < samples.length; index++) {
      const column = index % perRow
      if (column >= first && column < first + count) {
        // The size of the indexed table may be unknown, so use 0 and 1, which are valid for nearly all tables.
        samples[index] = random.below(Math.min(maximum, 1) + 1)
      }
    }
  }
  return samples
}

/** Returns a copy of `second` whose beginning is taken from `first`. `part` is the fraction to take. */
function splice(first: Float32Array, second: Float32Array, part: number): Float32Array {
  const result = second.slice()
  result.set(first.subarray(0, Math.round(part * first.length)))
  return result
}

/** Whether the elements in the fractional range [from, to) agree. NaN values are ignored. */
function areClose(one: readonly number[], other: readonly number[], [from, to]: [number, number]): boolean {
  const largest = one.reduce((most, value) => Math.max(most, Math.abs(value)), 0)
  const [first, end] = [from, to].map((part) => Math.round(part * one.length))
  return !one
    .slice(first, end)
    .some((value, index) => Math.abs(value - (other[(first ?? 0) + index] ?? NaN)) > TOLERANCE * largest)
}
