import { describe, expect, it } from 'vitest'

import { int, int64Tensor, ints, type Node } from '../../graph/graph.ts'
import { readModel } from '../../onnx/read.ts'
import { filled, modelBytes, node, someNumbers, weight } from '../../testdata/models.ts'
import { compileEvaluation } from '../evaluation/compile.ts'
import { compile, evaluate, maxError, ROWS, serve, toSamples } from '../labels/testing/cases.ts'

const X = someNumbers(3 * ROWS)
const LABELS = [0, 1, 1, 0, 1, 0]

/** The nodes compute `y` from the linear layer's `z`. */
function model(columns: number, nodes: Node[]): Uint8Array {
  return modelBytes({
    initializers: { w: weight(3, columns), one: filled(1), axes: int64Tensor([1]) },
    nodes: [node('MatMul', ['x', 'w'], 'z'), ...nodes],
  })
}

const logProbabilities = (output: string): Node[] => [
  node('ReduceLogSumExp', ['z'], 'total', { axes: ints([1]) }),
  node('Sub', ['z', 'total'], output),
]
const NORMALIZED = model(3, [...logProbabilities('log'), node('Exp', ['log'], 'y')])
const BOTH_CLASSES = model(1, [
  node('Sigmoid', ['z'], 'yes'),
  node('Sub', ['one', 'yes'], 'no'),
  node('Concat', ['no', 'yes'], 'y', { axis: int(1) }),
])
const SOFTMAX = 'SoftmaxCrossEntropy'
const SIGMOID = 'BinaryCrossEntropy'

type ToProbabilities = (row: number[]) => number[]
const normalize: ToProbabilities = (row) => row.map((value) => value / row.reduce((sum, each) => sum + each))
const softmax: ToProbabilities = (row) => normalize(row.map(Math.exp))

describe('a classifier without a final activation', () => {
  it.each<[string, Uint8Array, string, ToProbabilities, number]>([
    ['probabilities', NORMALIZED, SOFTMAX, normalize, 0],
    ['both probabilities of a Sigmoid', BOTH_CLASSES, SOFTMAX, normalize, 0],
    ['log-probabilities', model(3, logProbabilities('y')), SOFTMAX, softmax, 0],
    ['logits', model(3, [node('Tanh', ['z'], 'y')]), SOFTMAX, softmax, 0],
    ['one probability', model(1, [node('HardSigmoid', ['z'], 'y')]), SIGMOID, ([p = NaN]) => [1 - p, p], 1],
    ['one logit', model(1, [node('Abs', ['z'], 'y')]), SIGMOID, (row) => softmax([0, ...row]), 0],
  ])('is evaluated with the log loss of its %s', async (...[, file, type, toProbabilities, warned]) => {
    const compiled = await compileEvaluation(readModel(file), { loss: { type } })
    const { metrics, predictions } = await evaluate(
      compiled,
      toSamples({ x: X, y: LABELS }, compiled.manifest),
    )
    const { y = [] } = await serve(file, X)
    const width = y.length / ROWS
    const toRows = (values: number[]) => LABELS.map((_, row) => values.slice(row * width, (row + 1) * width))
    const expected = toRows(y).map(toProbabilities)
    const losses = LABELS.map((label, row) => -Math.log(expected[row]?.[label] ?? NaN))
    expect(metrics.loss).toBeCloseTo(losses.reduce((sum, loss) => sum + loss) / ROWS, 5)
    // Metrics such as auc read the predictions as logits.
    const scored = toRows(predictions).map((row) => softmax(width === 1 ? [0, ...row] : row))
    expect(maxError(scored.flat(), expected.flat())).toBeLessThan(1e-5)
    expect(compiled.warnings).toHaveLength(warned)
  })

  it('gets a warning if training would read its probabilities as logits', async () => {
    const { warnings } = await compile(NORMALIZED, { loss: { type: SOFTMAX } })
    expect(warnings).toEqual([expect.stringContaining('output "y" holds probabilities')])
  })
})
