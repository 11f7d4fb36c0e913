/* Runs a model's forward pass on invented values, so that the compiler can measure what the graph does not declare. */
import { ModelError } from '../errors.ts'
import { allocateZeros, type Graph, type ValueInfo } from '../graph/graph.ts'
import { prune } from '../graph/prune.ts'
import { elementCount, type Label, type TrainingManifest } from '../manifest.ts'
import { formatOrtError } from '../onnx/load-session.ts'
import * as ort from '../onnx/onnx-runtime.ts'
import { sessionOptions } from '../onnx/session-options.ts'
import { COMPILED_OPSET, writeModel } from '../onnx/write.ts'
import type { Random } from '../random.ts'
import type { Discovered } from './frontend/discover.ts'
import type { PreparedModel } from './frontend/prepare.ts'
import { emitForward } from './step/forward.ts'

/** Omitted values are zeros, and omitted sample weights are ones. */
export interface ProbeValues {
  readonly samples?: Float32Array
  readonly labels?: Float32Array
  readonly weights?: Float32Array
  /** Takes the place of the value that the probe replaces. */
  readonly replacement?: Float32Array
}

export interface Probe {
  readonly rows: number
  readonly input: TrainingManifest['input']
  /** Only the forward pass of a model with its own loss reads labels. For other models, this is [rows, 0]. */
  readonly labelShape: Label['shape']
  /** Returns the prepared model's output. Rejects if the model does not run on these values. */
  readonly run: (values: ProbeValues) => Promise<number[]>
}

/** @param replaced a float32 value of the graph that the caller supplies instead */
export async function withProbe<Result>(
  prepared: PreparedModel,
  discovered: Discovered,
  use: (probe: Probe) => Promise<Result>,
  replaced?: string,
): Promise<Result> {
  const { builder, input, sampleWeight, batchSize, labelInputs } = emitForward(
    prepared,
    discovered,
    'evaluation',
  )
  const whole = prune(builder, [{ name: prepared.output }])
  const graph =
    replaced === undefined
      ? whole
      : asInput(
          whole,
          { name: replaced, type: 'float32', shape: [...builder.shape(replaced)] },
          builder.fresh('unused'),
        )
  const session = await loadForward(writeModel(graph, 'probe', COMPILED_OPSET), prepared.model.opset)
  const parameters = [...prepared.parameters, ...prepared.base].map(
    ({ name, value }) => [name, value.data as Float32Array] as const,
  )
  const run: Probe['run'] = async ({ samples, labels, weights, replacement }) => {
    const given = new Map<string | undefined, Float32Array | undefined>([
      ...parameters,
      [input.name, samples],
      [labelInputs?.label.name, labels],
      [sampleWeight, weights ?? new Float32Array(batchSize).fill(1)],
      [replaced, replacement],
    ])
    const feeds = graph.inputs.map((info) => [info.name, toTensor(info, given.get(info.name))] as const)
    return Array.from((await session.run(Object.fromEntries(feeds)))[prepared.output]?.data ?? [], Number)
  }
  try {
    return await use({ rows: batchSize, input, labelShape: labelInputs?.label.shape ?? [batchSize, 0], run })
  } finally {
    await session.release()
  }
}

/** The value's producer stays, because it may have other outputs. */
function asInput(graph: Graph, value: ValueInfo, unused: string): Graph {
  const nodes = graph.nodes.map((node) => ({
    ...node,
    outputs: node.outputs.map((name) => (name === value.name ? unused : name)),
  }))
  return { ...graph, nodes, inputs: [...graph.inputs, value] }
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

function toTensor({ type, shape }: ValueInfo, values: Float32Array | undefined): ort.Tensor {
  const sizes = shape.map(Number)
  if (!values) return new ort.Tensor(type, allocateZeros(type, elementCount(sizes)), sizes)
  return type === 'int32'
    ? new ort.Tensor(type, Int32Array.from(values), sizes)
    : new ort.Tensor('float32', values, sizes)
}

/** @param deviation of the values that are not integers */
export function drawSamples(
  { shape, integers = [] }: Probe['input'],
  random: Random,
  deviation = 1,
): Float32Array {
  const normal = new Float32Array(elementCount(shape))
  const perRow = elementCount(shape.slice(1))
  random.fillNormal(normal)
  const samples = normal.map((value) => value * deviation)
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

/** A loss may compare only rows with certain labels, so small batches need several draws to contain such a pair. */
const MIN_DRAWN_ROWS = 16

/** Labels are 0 or 1, which nearly every loss accepts. The first set has only ones, since 0 often disables a term. */
export function drawLabelSets({ rows, labelShape }: Probe, random: Random): Float32Array[] {
  const ones = new Float32Array(elementCount(labelShape)).fill(1)
  const draws = ones.length === 0 ? 0 : Math.ceil(MIN_DRAWN_ROWS / rows)
  return [ones, ...Array.from({ length: draws }, () => ones.map(() => random.below(2)))]
}
