/*
 * Compares compiled gradients with central finite differences. Uses float64 if ONNX Runtime supports it, and otherwise
 * a fourth-order float32 stencil. The gradients of all cases come from one graph. The differences need a graph for each
 * case, or every case would run as often as the largest one.
 */
import { InferenceSession, Tensor } from '../onnx/onnx-runtime.ts'

import type { Node, TensorValue, ValueInfo } from '../graph/graph.ts'
import { OPSETS } from '../onnx/read.ts'
import { someNumbers } from '../testdata/models.ts'
import { writeModel } from '../onnx/write.ts'
import { runGraph } from './graph-run.ts'
import type { Mismatch, NodeCase } from './node-case.ts'

type Precision = 'float64' | 'float32'

/** Step size, stencil weights, and tolerance relative to the largest gradient. */
const STENCILS = {
  float64: { step: 1e-4, weights: [[1, 1 / 2] as const], tolerance: 1e-4 },
  float32: { step: 8e-3, weights: [[1, 2 / 3] as const, [2, -1 / 12] as const], tolerance: 4e-3 },
}

export async function findGradientMismatches(cases: readonly NodeCase[]): Promise<Mismatch[]> {
  const gradients = await computeGradients(cases)
  const found: Mismatch[] = []
  for (const [index, given] of cases.entries()) {
    const precision = await choosePrecision(given)
    const differences = await computeDifferences(given, precision)
    found.push(...compareGradients(given, gradients(index), differences, STENCILS[precision].tolerance))
  }
  return found
}

/** Returns the gradient elements of one input. */
type Gradients = (input: number) => readonly number[]

function compareGradients(given: NodeCase, got: Gradients, want: Gradients, tolerance: number): Mismatch[] {
  const scale = Math.max(1, ...given.learning.flatMap((input) => want(input).map(Math.abs)))
  return given.learning.flatMap((input) => {
    return want(input).flatMap((difference, element) => {
      const gradient = got(input)[element] ?? NaN
      const isClose = Math.abs(gradient - difference) <= tolerance * scale
      return isClose ? [] : [{ case: given, input, element, gradient, difference }]
    })
  })
}

const inputName = (index: number, input: number): string => `case${index}.in${input}`
const outputName = (index: number, output: number): string => `case${index}.out${output}`
const listOutputs = (given: NodeCase, index: number): string[] =>
  Array.from({ length: given.outputs ?? 1 }, (_, output) => outputName(index, output))

function buildNode(given: NodeCase, index: number): Node {
  const inputs = given.inputs.map((value, input) => (value ? inputName(index, input) : ''))
  const outputs = listOutputs(given, index)
  // TopK's indices output is required.
  if (given.op === 'TopK') outputs.push(outputName(index, 1))
  return { op: given.op, name: `case${index}`, inputs, outputs, attributes: given.attributes ?? {} }
}

function collectInputs(cases: readonly NodeCase[], trainable: boolean): Record<string, TensorValue> {
  const entries = cases.flatMap((given, index) =>
    given.inputs.flatMap((value, input) => {
      return value && given.learning.includes(input) === trainable
        ? [[inputName(index, input), value] as const]
        : []
    }),
  )
  return Object.fromEntries(entries)
}

/** The upstream gradient, shared by the backward pass and the finite differences. */
const upstreamGradient = (count: number): number[] => someNumbers(count, 3)

async function computeGradients(cases: readonly NodeCase[]): Promise<(index: number) => Gradients> {
  const outputs = cases.flatMap(listOutputs).map((name) => ({ name, dy: upstreamGradient }))
  const run = await runGraph({
    nodes: cases.map(buildNode),
    opset: OPSETS.highest,
    parameters: collectInputs(cases, true),
    constants: collectInputs(cases, false),
    outputs,
  })
  return (index) => (input) => run.gradients.get(inputName(index, input)) ?? []
}

/** Cached precision per operator (and per approximation, for Gelu). */
const precisionCache = new Map<string, Precision>()

/**
 * Operators that must use float32, because float64 has these problems: LSTM, GRU and RNN fail to run.
 * GroupNormalization still computes its statistics in float32. Attention loads only in some configurations.
 */
const IN_FLOAT32: ReadonlySet<string> = new Set(['LSTM', 'GRU', 'RNN', 'GroupNormalization', 'Attention'])

async function choosePrecision(given: NodeCase): Promise<Precision> {
  const form = given.attributes?.['approximate']
  const kind = form?.kind === 'string' ? `${given.op} ${form.value}` : given.op
  const found = precisionCache.get(kind)
  if (found) return found
  let precision: Precision = IN_FLOAT32.has(given.op) ? 'float32' : 'float64'
  try {
    const session = await createSession(given, 'float64')
    await session.release()
  } catch {
    precision = 'float32'
  }
  precisionCache.set(kind, precision)
  return precision
}

function createSession(given: NodeCase, precision: Precision): Promise<InferenceSession> {
  const inputs: ValueInfo[] = []
  const initializers = new Map<string, TensorValue>()
  for (const [input, value] of given.inputs.entries()) {
    if (!value) continue
    const cast = inPrecision(value, precision)
    const name = inputName(0, input)
    if (given.learning.includes(input)) inputs.push({ name, type: cast.type, shape: [...cast.shape] })
    else initializers.set(name, cast)
  }
  const nodes = [buildNode(given, 0)]
  const outputs = listOutputs(given, 0).map((name) => ({ name }))
  const bytes = writeModel({ inputs, outputs, initializers, nodes }, 'differences', OPSETS.highest)
  return InferenceSession.create(bytes, {
    intraOpNumThreads: 1,
    logSeverityLevel: 4,
    graphOptimizationLevel: 'disabled',
  })
}

function inPrecision(value: TensorValue, precision: Precision): TensorValue {
  if (value.type !== 'float32') return value
  const numbers = Array.from(value.data, Number)
  const data = precision === 'float64' ? Float64Array.from(numbers) : Float32Array.from(numbers)
  return { type: precision, shape: value.shape, data }
}

async function computeDifferences(given: NodeCase, precision: Precision): Promise<Gradients> {
  const session = await createSession(given, precision)
  const feeds = createFeeds(given, precision)
  const outputs = listOutputs(given, 0)
  const upstream: number[][] = []
  const computeLoss = async (): Promise<number> => {
    const values = await session.run(feeds)
    return outputs.reduce((loss, name, output) => {
      const data = (values[name]?.data ?? []) as ArrayLike<number>
      return loss + dot(data, (upstream[output] ??= upstreamGradient(data.length)))
    }, 0)
  }
  const results = new Map<string, number[]>()
  for (const [name, { data }] of Object.entries(feeds))
    results.set(name, await differentiate(data as Floats, computeLoss, precision))
  await session.release()
  return (input) => results.get(inputName(0, input)) ?? []
}

type Floats = Float64Array | Float32Array

/** Returns a copy of each trainable input. */
function createFeeds(given: NodeCase, precision: Precision): Record<string, Tensor> {
  const entries = given.learning.flatMap((input) => {
    const value = given.inputs[input]
    if (!value) return []
    const { type, shape, data } = inPrecision(value, precision)
    if (!(data instanceof Float64Array || data instanceof Float32Array)) return []
    return [[inputName(0, input), new Tensor(type, data, shape)] as const]
  })
  return Object.fromEntries(entries)
}

/** Perturbs each element of `data` in place, and restores it. */
async function differentiate(
  data: Floats,
  computeLoss: () => Promise<number>,
  precision: Precision,
): Promise<number[]> {
  const points = stencilPoints(precision)
  const differences: number[] = []
  for (const [element, value] of data.entries()) {
    let difference = 0
    for (const { by, weight } of points) {
      data[element] = value + by
      difference += weight * (await computeLoss())
    }
    data[element] = value
    differences.push(difference)
  }
  return differences
}

function stencilPoints(precision: Precision): { by: number; weight: number }[] {
  const { step, weights } = STENCILS[precision]
  return weights.flatMap(([steps, weight]) => [
    { by: steps * step, weight: weight / step },
    { by: -steps * step, weight: -weight / step },
  ])
}

function dot(values: ArrayLike<number>, weights: readonly number[]): number {
  let sum = 0
  for (let index = 0; index < values.length; index++) sum += (values[index] ?? 0) * (weights[index] ?? 0)
  return sum
}
