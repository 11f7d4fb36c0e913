import { expect, it } from 'vitest'

import { floatTensor, int64Tensor, ints } from '#training/graph/graph.ts'
import { ML_DOMAIN } from '#training/onnx/proto/node-proto.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

import { scalingModel, slowModel } from '../../testing/published-models.ts'
import { InlineModel } from './inline-model.ts'
import { hasFixedCost, isInstant } from './tiny-model.ts'

const reshapeBy = (shape: string) =>
  modelBytes({
    nodes: [node('Shape', ['x'], 'own'), node('Reshape', ['x', shape], 'y')],
    initializers: { constant: int64Tensor([-1], [1]) },
    inputs: [x('batch', 3), { name: 'given', type: 'int64', shape: [2] }],
  })

/** Node 1 is a leaf. */
const tree = (falseChild: number) =>
  modelBytes({
    nodes: [
      node(`${ML_DOMAIN}.TreeEnsembleRegressor`, ['x'], 'y', {
        nodes_nodeids: ints([0, 1]),
        nodes_modes: { kind: 'strings', value: ['BRANCH_LT', 'LEAF'] },
        nodes_truenodeids: ints([1, 0]),
        nodes_falsenodeids: ints([falseChild, 0]),
      }),
    ],
  })

it.each([
  { name: 'a tree', model: tree(1), want: true },
  { name: 'a tree with a cycle', model: tree(0), want: false },
  { name: 'arithmetic', model: scalingModel(2), want: true },
  { name: 'a reshape by a constant', model: reshapeBy('constant'), want: true },
  { name: "a reshape by an input's shape", model: reshapeBy('own'), want: true },
  { name: "a reshape by an input's values", model: reshapeBy('given'), want: false },
  { name: 'an operator that can enlarge its input', model: slowModel(2), want: false },
])('decides whether the cost of $name is fixed', ({ model, want }) => {
  expect(hasFixedCost(model)).toBe(want)
})

it.each([
  { ms: 0.4, want: { instant: true, runs: 64 } },
  { ms: 40, want: { instant: false, runs: 1 } },
])('probes a run of $ms ms', async ({ ms, want }) => {
  let runs = 0
  const instant = await isInstant(
    async () => await Promise.resolve(runs++),
    () => runs * ms,
  )
  expect({ instant, runs }).toEqual(want)
})

it('copies only small models', () => {
  const large = modelBytes({
    nodes: [node('MatMul', ['x', 'w'], 'y')],
    initializers: { w: floatTensor(new Float32Array(300_000), [3, 100_000]) },
  })
  expect(InlineModel.copyIfSmall(large)).toBeUndefined()
  expect(InlineModel.copyIfSmall(scalingModel(2))).toEqual(new Uint8Array(scalingModel(2)))
})

it("computes single samples inline, and leaves batches to the model's thread", async () => {
  const inline = await InlineModel.load(scalingModel(2))
  const toInputs = (samples: number) => [
    { name: 'x', type: 'float32' as const, shape: [samples, 3], data: new Float32Array(3 * samples).fill(1) },
  ]
  expect(await inline.run(toInputs(1), [])).toMatchObject([{ data: Float32Array.of(2, 2, 2) }])
  await expect(inline.run(toInputs(1), ['none'])).rejects.toThrow('none')
  expect([inline.takes(toInputs(1)), inline.takes(toInputs(2))]).toEqual([true, false])
  await inline.release()
  expect(inline.takes(toInputs(1))).toBe(false)
})
