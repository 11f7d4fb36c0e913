import { expect, it } from 'vitest'

import { prepareForServing } from '../../data/data.ts'
import { int, type Node, type TensorValue } from '../../graph/graph.ts'
import { FLATTENED_INPUT } from '../../flattened-name.ts'
import { decodeModel, readModel } from '../../onnx/read.ts'
import { filled, modelBytes, node, weight, x } from '../../testdata/models.ts'
import { compileTraining } from '../compile.ts'
import { compileEvaluation } from '../evaluation/compile.ts'

const integers = (...values: number[]): TensorValue => ({
  type: 'int64',
  shape: [values.length],
  data: BigInt64Array.from(values, BigInt),
})
const INITIALIZERS = {
  w: weight(12, 2),
  kernel: weight(3, 3, 1, 1),
  last: weight(2, 2),
  scalar: filled(255),
  channels: weight(3, 1, 1),
  elements: weight(3, 2, 2),
  zero: integers(0),
  rest: integers(-1),
  image: integers(-1, 3, 2, 2),
}
const SETTINGS = {
  ...({ loss: { type: 'SoftmaxCrossEntropy' }, optimizer: { type: 'SGD' } } as const),
  batchSize: 2,
  evaluationBatchSize: 12,
}
const flatten = (from: string): Node => node('Flatten', [from], 'flat')
const after = (op: string, operand: string): Node[] => [node(op, ['x', operand], 'h'), flatten('h')]

function build(nodes: Node[], input = x('batch', 3, 2, 2)): Uint8Array {
  const all = [...nodes, node('MatMul', ['flat', 'w'], 'y')]
  const used = Object.entries(INITIALIZERS).filter(([name]) =>
    all.some(({ inputs }) => inputs.includes(name)),
  )
  return modelBytes({ nodes: all, inputs: [input], initializers: Object.fromEntries(used) })
}

const VIEW = [
  node('Shape', ['x'], 'shape'),
  node('Gather', ['shape', 'zero'], 'rows'),
  node('Concat', ['rows', 'rest'], 'target', { axis: int(0) }),
  node('Reshape', ['x', 'target'], 'flat'),
]
const CAST = [node('Cast', ['x'], 'h', { to: int(1) }), flatten('h')]
const BACK = [node('Flatten', ['x'], 'row'), node('Reshape', ['row', 'image'], 'again')]
const SCALED = JSON.stringify({ columns: [{ name: 'x', size: 12, center: 1, width: 2 }] })

it.each([
  ['Flatten', true, build([flatten('x')])],
  ['view(x.size(0), -1)', true, build(VIEW)],
  ['a scalar divisor', true, build(after('Div', 'scalar'))],
  ['a weight per element', true, build(after('Mul', 'elements'))],
  ['bytes', true, build(CAST, { ...x('batch', 3, 2, 2), type: 'uint8' })],
  ["the EdgeModel's scale", true, prepareForServing(build([flatten('x')]), SCALED)],
  ['a mean per channel', false, build(after('Sub', 'channels'))],
  ['a convolution', false, build(after('Conv', 'kernel'))],
  ['a dense layer on the last axis', false, build(after('MatMul', 'last'))],
  ['a restored image', false, build([...BACK, node('Conv', ['again', 'kernel'], 'h'), flatten('h')])],
  ['a flat input', false, build([flatten('x')], x('batch', 12))],
])('a model with %s only flattens its input: %s', async (_, isFlattened, file) => {
  const { manifest, trainingStep, evaluation } = await compileTraining(readModel(file), SETTINGS)
  expect(manifest.input.name.startsWith(FLATTENED_INPUT)).toBe(isFlattened)
  for (const graph of [trainingStep, evaluation])
    expect(decodeModel(graph).graph?.input.map(({ name }) => name)).toContain(manifest.input.name)
})

it('marks the input for an Evaluation task too', async () => {
  const { manifest } = await compileEvaluation(readModel(build([flatten('x')])), {})
  expect(manifest.input.name).toBe(FLATTENED_INPUT)
})
