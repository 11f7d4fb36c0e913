/* An If with a statically known condition is replaced by its branch, both for training and when publishing. */
import { InferenceSession, Tensor } from '../onnx-runtime.ts'
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../../compiler/compile.ts'
import { foldShapeConditions } from './fold-conditions.ts'
import { type Graph, int, int64Tensor, type Node } from '../../graph/graph.ts'
import { decodeModel, readModel } from '../read.ts'
import { findProblems } from '../../compiler/frontend/prepare.ts'
import { publishModel } from '../publish.ts'
import { filled, modelBytes, type ModelParts, node, someNumbers, weight, x } from '../../testdata/models.ts'

function branch(nodes: Node[], initializers: Graph['initializers'] = new Map()): Graph {
  return { inputs: [], outputs: [{ name: nodes.at(-1)?.outputs[0] ?? '' }], initializers, nodes }
}

/**
 * Squeezes axis 1 of x [batch, 1, 3] if that axis has size 1. The model has two If nodes whose branches use the same
 * names.
 */
function buildSqueezeModel(condition: Node[], shape: (number | string)[] = ['batch', 1, 3]): ModelParts {
  const decide = (from: string, to: string, taken: Node[]): Node => ({
    ...node('If', ['isOne'], to),
    attributes: {
      then_branch: { kind: 'graph', value: branch(taken, new Map([['bias', weight(3)]])) },
      else_branch: { kind: 'graph', value: branch([node('Identity', [from], 'other')]) },
    },
  })
  return {
    inputs: [x(...shape)],
    nodes: [
      ...condition,
      decide('x', 'row', [node('Squeeze', ['x', 'one'], 'inner'), node('Add', ['inner', 'bias'], 'result')]),
      decide('row', 'again', [node('Mul', ['row', 'bias'], 'result')]),
      node('Gemm', ['again', 'w', 'b'], 'y'),
    ],
    initializers: { one: int64Tensor([1]), first: int64Tensor([1], []), w: weight(3, 2), b: filled(0, 2) },
  }
}

const BY_CONSTANT = [node('Equal', ['first', 'first'], 'isOne')]
const BY_SHAPE = [
  node('Shape', ['x'], 'shape'),
  node('Gather', ['shape', 'first'], 'size'),
  node('Equal', ['size', 'first'], 'isOne'),
]
const BY_DATA = [
  node('ReduceMax', ['x'], 'largest', { keepdims: int(0) }),
  node('Cast', ['largest'], 'isOne', { to: int(9) }),
]

async function runModel(bytes: Uint8Array): Promise<number[]> {
  const session = await InferenceSession.create(bytes, { intraOpNumThreads: 1, logSeverityLevel: 4 })
  const { y } = await session.run({ x: new Tensor('float32', Float32Array.from(someNumbers(6)), [2, 1, 3]) })
  await session.release()
  return Array.from(y?.data as Float32Array)
}

describe('If conditions', () => {
  it.each([
    { name: 'constants', condition: BY_CONSTANT },
    { name: 'shapes', condition: BY_SHAPE },
  ])('trains and publishes the taken branch (condition input: $name)', async ({ condition }) => {
    const bytes = modelBytes(buildSqueezeModel(condition))
    const known = await foldShapeConditions(bytes)
    expect(findProblems(readModel(known))).toEqual([])
    const { manifest, initialParameters } = await compileTraining(readModel(known), {
      loss: { type: 'MeanSquaredError' },
      optimizer: { type: 'SGD' },
      batchSize: 2,
    })
    expect(manifest.parameters.map(({ name }) => name).sort()).toEqual(['b', 'bias', 'bias.2', 'w'])
    const published = await publishModel(known, manifest, initialParameters)
    expect(decodeModel(published).graph?.node.map(({ opType }) => opType)).not.toContain('If')
    expect(await runModel(published)).toEqual(await runModel(bytes))
  })

  it.each([
    { name: 'the data', parts: buildSqueezeModel(BY_DATA) },
    { name: 'a dynamic dimension', parts: buildSqueezeModel(BY_SHAPE, ['batch', 'length', 3]) },
  ])('rejects a condition that depends on $name', async ({ parts }) => {
    const bytes = modelBytes(parts)
    const problems = findProblems(readModel(await foldShapeConditions(bytes)))
    expect(problems).toContainEqual(
      expect.stringMatching(/^If "row" .* and 1 more: .*the condition must not depend on the data/),
    )
  })
})
