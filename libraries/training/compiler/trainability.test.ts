/* `inspect` and the compiler must agree on whether a model is trainable, even for unusual graphs. */
import { expect, it } from 'vitest'

import { compileTraining } from './compile.ts'
import { ModelError } from '../errors.ts'
import { checkTrainability } from './trainability.ts'
import { int, int64Tensor, ints, type Node } from '../graph/graph.ts'
import { readModel } from '../onnx/read.ts'
import { Random } from '../random.ts'
import { MLP, modelBytes, node, weight } from '../testdata/models.ts'

/** A mix of nodes: differentiable, non-differentiable, row-mixing, and valid only for some shapes. */
const STEPS: readonly ((from: string, to: string) => Node)[] = [
  (from, to) => node('Relu', [from], to),
  (from, to) => node('MatMul', [from, 'square'], to),
  (from, to) => node('Add', [from, 'bias'], to),
  (from, to) => node('Round', [from], to),
  (from, to) => node('Det', [from], to),
  (from, to) => node('Softmax', [from], to, { axis: int(0) }),
  (from, to) => node('ReduceMean', [from], to, { axes: ints([0]) }),
  (from, to) => node('Transpose', [from], to),
  (from, to) => node('Reshape', [from, 'shape'], to),
  (from, to) => node('Concat', [from, from], to, { axis: int(1) }),
]

function randomModel(random: Random): Uint8Array {
  const nodes = [node('MatMul', ['x', 'square'], 'h0')]
  for (let index = 1; index <= 4; index++) {
    const step = STEPS[random.below(2) === 0 ? random.below(3) : random.below(STEPS.length)]
    if (step) nodes.push(step(`h${index - 1}`, `h${index}`))
  }
  const initializers = { square: weight(3, 3), bias: weight(3), shape: int64Tensor([-1, 3]) }
  return modelBytes({ ...MLP, nodes, initializers, output: 'h4' })
}

it('inspection and compilation agree on whether a random model is trainable', async () => {
  const random = new Random(1)
  const answers = { yes: 0, no: 0 }
  for (let index = 0; index < 60; index++) {
    const model = readModel(randomModel(random))
    const settings = {
      loss: { type: 'MeanSquaredError' },
      optimizer: { type: 'Adam' },
    } as const
    const { problems, warnings } = await checkTrainability(model)
    const batchSize = Number(/set batchSize to (\d+)/.exec(warnings.join())?.[1] ?? 4)
    const rejection = await compileTraining(model, { ...settings, batchSize }).then(
      () => undefined,
      (error: unknown) => {
        if (error instanceof ModelError) return error.message
        throw error
      },
    )
    const what = model.nodes.map(({ op }) => op).join(' ')
    expect({ what, trains: problems.length === 0 }).toEqual({ what, trains: rejection === undefined })
    answers[rejection === undefined ? 'yes' : 'no'] += 1
  }
  expect(Math.min(answers.yes, answers.no)).toBeGreaterThan(10)
})

it.each([
  { ending: node('ArgMax', ['z'], 'y', { axis: int(1) }), want: /no gradient reaches a weight, as ArgMax/ },
  {
    ending: node('ReduceMean', ['z'], 'y', { keepdims: int(0) }),
    want: /a single number for the whole batch/,
  },
])('explains why a model that ends in $ending.op cannot be trained', async ({ ending, want }) => {
  const parts = { nodes: [node('MatMul', ['x', 'w'], 'z'), ending], initializers: { w: weight(3, 2) } }
  expect((await checkTrainability(readModel(modelBytes(parts)))).problems).toEqual([
    expect.stringMatching(want),
  ])
})

it.each([
  {
    name: 'only its exported batch size',
    first: [node('Reshape', ['x', 'flat'], 'v'), node('Reshape', ['v', 'rows'], 'h')],
    isWarned: true,
  },
  { name: 'any batch size', first: [node('Relu', ['x'], 'h')], isWarned: false },
])('warns only where needed about a model that runs with $name', async ({ first, isWarned }) => {
  const nodes = [...first, node('MatMul', ['h', 'square'], 'y')]
  const initializers = { square: weight(3, 3), flat: int64Tensor([3]), rows: int64Tensor([-1, 3]) }
  const model = readModel(modelBytes({ ...MLP, nodes, initializers, output: 'y' }))
  const inputs = model.inputs.map((input) => ({ ...input, shape: [1, 3] }))
  const { problems, warnings } = await checkTrainability({ ...model, inputs })
  expect([problems, warnings.join().includes('set batchSize to 1')]).toEqual([[], isWarned])
})
