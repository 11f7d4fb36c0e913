/* With a kernel that spans an axis, gradients must be correct and cost no more than a matrix product. */
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../../compiler/compile.ts'
import { type Attributes, ints } from '../../graph/graph.ts'
import { readModel } from '../../onnx/read.ts'
import { modelBytes, node, weight, x } from '../../testdata/models.ts'
import { findGradientMismatches } from '../../testing/finite-differences.ts'

const CASES: { name: string; x: number[]; w: number[]; attributes?: Attributes }[] = [
  { name: 'the last axis', x: [2, 1, 5, 4], w: [3, 1, 2, 4] },
  { name: 'the first axis', x: [2, 2, 3, 4], w: [2, 2, 3, 2], attributes: { strides: ints([1, 2]) } },
  { name: 'all axes', x: [2, 2, 3, 2], w: [3, 2, 3, 2] },
  { name: 'the only axis', x: [3, 2, 4], w: [2, 2, 4] },
  {
    name: 'one of three axes',
    x: [1, 2, 3, 2, 4],
    w: [2, 2, 2, 2, 3],
    attributes: { pads: ints([1, 0, 0, 0, 0, 1]) },
  },
]

describe('a convolution kernel that spans a whole axis', () => {
  it.each(CASES)('has correct gradients (spanned axis: $name)', async ({ x, w, attributes = {} }) => {
    const inputs = [weight(...x), weight(...w), weight(w[0] ?? 1)]
    expect(await findGradientMismatches([{ op: 'Conv', inputs, learning: [0, 1, 2], attributes }])).toEqual(
      [],
    )
  })

  it('does not need one Slice per kernel element when it spans a wide embedding', async () => {
    const { report } = await compileTraining(
      readModel(
        modelBytes({
          inputs: [x('batch', 1, 12, 300)],
          nodes: [
            node('Mul', ['x', 'scale'], 'scaled'),
            node('Conv', ['scaled', 'w'], 'c'),
            node('GlobalMaxPool', ['c'], 'p'),
            node('Flatten', ['p'], 'y'),
          ],
          initializers: { scale: weight(12, 300), w: weight(8, 1, 3, 300) },
        }),
      ),
      { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 2 },
    )
    expect(report.fusions.map(({ fusion }) => fusion)).toContain('ConvolutionAsProduct')
    expect(report.operators.find(({ operator }) => operator === 'Slice')?.trainingStep ?? 0).toBeLessThan(10)
  })
})
