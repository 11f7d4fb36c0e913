/*
 * Checks every operator's float32 outputs and gradients with a range of attribute values. The expected values are
 * float64 results from PyTorch (testdata/make_operators.py).
 */
import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'
import { z } from 'zod'

import {
  type Attribute,
  float,
  floatTensor,
  int,
  int64Tensor,
  ints,
  type Node,
  type TensorValue,
} from '../../graph/graph.ts'
import { OPERATORS } from '../../operators/index.ts'
import { type GraphRun, runGraph } from '../../testing/graph-run.ts'
import { LACKS_GPU_PROVIDER, shareGpu } from '../../testing/gpu.ts'

const numbers = z.array(z.number())
const Values = z.object({ shape: numbers, data: numbers })
/** A plain number or list stands for a float32 tensor. null stands for an omitted input. */
const Constant = z.union([
  z.number(),
  z.null(),
  numbers,
  z.object({ int64: numbers }),
  z.object({ type: z.enum(['float32', 'int32', 'int64', 'bool']), shape: numbers, data: numbers }),
])
const GivenAttribute = z.union([z.number(), z.string(), numbers, z.object({ float: z.number() })])
const Case = z.object({
  name: z.string(),
  op: z.string(),
  attributes: z.record(z.string(), GivenAttribute),
  inputs: z.array(Values),
  constants: z.record(z.string(), Constant),
  /** null marks an unused output. */
  outputs: z.array(Values.extend({ dy: numbers.optional() }).nullable()),
  gradients: z.array(numbers.nullable()),
  opset: z.number().optional(),
  row_mask: numbers.optional(),
  uniform: numbers.optional(),
  state: z.array(numbers).optional(),
  newState: z.array(numbers).optional(),
})
type Case = z.infer<typeof Case>

const FILES = ['operators.jsonl', 'convolutions.jsonl', 'recurrent.jsonl']

const cases = FILES.flatMap((file) =>
  readFileSync(new URL(`../../testdata/${file}`, import.meta.url), 'utf8')
    .trim()
    .split('\n')
    .map((line) => Case.parse(JSON.parse(line))),
)

/**
 * Relative to the largest element, because small elements of a float32 sum have the same absolute error as large ones.
 */
const TOLERANCE = 2e-6

describe('operator gradients', () => {
  it.each(cases)('matches PyTorch for $name', async (given) => {
    expect(await measureError(given, 'CPU')).toBeLessThan(TOLERANCE)
  })
})

/** Cases that are lowered differently for the GPU or kept on the CPU. */
const GPU_SPECIFIC =
  /^(MaxPool (overlapping, |3-D over|1-D dilated|padded with)|GlobalMaxPool 2|LogSoftmax axis 1|Sum |Sign|BatchNormalization of rows|Slice backwards|Conv.*9 channels, |Conv 3-D dep|ConvTranspose 3-D)/

describe.skipIf(LACKS_GPU_PROVIDER)('operator gradients on a GPU', () => {
  shareGpu()

  it.each(cases.filter(({ name }) => GPU_SPECIFIC.test(name)))('matches PyTorch for $name', async (given) => {
    expect(await measureError(given, 'GPU')).toBeLessThan(10 * TOLERANCE)
  })
})

describe('golden files', () => {
  it('cover every supported operator', () => {
    const tested = new Set(cases.map(({ op }) => op))
    expect([...OPERATORS.keys()].filter((op) => !tested.has(op))).toEqual([])
  })
})

/** Returns the largest error across outputs, gradients and new state. */
async function measureError(given: Case, device: 'CPU' | 'GPU'): Promise<number> {
  const run = await runCase(given, device)
  const getValues = (index: number): number[] =>
    Array.from(run.outputs.get(outputName(index))?.data ?? [], Number)
  return Math.max(
    ...given.outputs.map((output, index) => (output ? distance(getValues(index), output.data) : 0)),
    ...given.gradients.map((want, index) =>
      want ? distance(run.gradients.get(`input${index}`) ?? [], want) : 0,
    ),
    ...(given.newState ?? []).map((want, index) => distance(run.newState[index] ?? [], want)),
  )
}

/** Runs the case as a single-node graph. All inputs are parameters, so that each input gets a gradient. */
function runCase(given: Case, device: 'CPU' | 'GPU'): Promise<GraphRun> {
  const inputs: string[] = []
  const constants: Record<string, TensorValue> = {}
  for (const [position, constant] of Object.entries(given.constants)) {
    const name = constant === null ? '' : `constant${position}`
    inputs[Number(position)] = name
    if (constant !== null) constants[name] = constantTensor(constant)
  }
  for (const index of given.inputs.keys()) inputs[firstFree(inputs)] = `input${index}`
  const state = (given.state ?? []).map((data, index) => {
    const name = `state${index}`
    inputs.push(name)
    return [name, floatTensor(data, [data.length])] as const
  })
  const attributes = Object.fromEntries(
    Object.entries(given.attributes).map(([name, value]) => [name, attribute(value)]),
  )
  const outputs = given.outputs.map((output, index) => (output ? outputName(index) : ''))
  const node: Node = { op: given.op, name: 'tested', inputs, outputs, attributes }
  return runGraph({
    device,
    nodes: [node],
    ...(given.opset !== undefined && { opset: given.opset }),
    parameters: Object.fromEntries(
      given.inputs.map(({ shape, data }, index) => [`input${index}`, floatTensor(data, shape)]),
    ),
    state: Object.fromEntries(state),
    constants,
    outputs: given.outputs.flatMap((output, index) => {
      return output ? [{ name: outputName(index), ...(output.dy && { dy: output.dy }) }] : []
    }),
    batchSize: given.inputs[0]?.shape[0] ?? 1,
    ...(given.row_mask && { rowMask: given.row_mask }),
    ...(given.uniform && { uniform: given.uniform }),
  })
}

/** Trainable inputs fill the positions not taken by constants. */
function firstFree(inputs: readonly string[]): number {
  const free = Array.from(inputs).indexOf(undefined as unknown as string)
  return free < 0 ? inputs.length : free
}

function outputName(index: number): string {
  return `y${index}`
}

function constantTensor(constant: NonNullable<z.infer<typeof Constant>>): TensorValue {
  if (typeof constant === 'number') return floatTensor([constant], [])
  if (Array.isArray(constant)) return floatTensor(constant, [constant.length])
  if ('int64' in constant) return int64Tensor(constant.int64)
  const { type, shape, data } = constant
  if (type === 'float32') return floatTensor(data, shape)
  if (type === 'int32') return { type, shape, data: Int32Array.from(data) }
  return { type, shape, data: type === 'bool' ? Uint8Array.from(data) : BigInt64Array.from(data, BigInt) }
}

function attribute(value: z.infer<typeof GivenAttribute>): Attribute {
  if (typeof value === 'number') return int(value)
  if (typeof value === 'string') return { kind: 'string', value }
  return Array.isArray(value) ? ints(value) : float(value.float)
}

function distance(got: readonly number[], want: readonly number[]): number {
  expect(got.length).toBe(want.length)
  const scale = Math.max(1, ...want.map(Math.abs))
  return Math.max(...want.map((value, index) => Math.abs((got[index] ?? NaN) - value)), 0) / scale
}
