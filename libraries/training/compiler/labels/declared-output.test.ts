// outputs[0].holds replaces the guess of what a prediction holds, from admission to the metrics.
import { describe, expect, it } from 'vitest'

import { descriptionIn } from '../../data/data-description.ts'
import type { PlannedData } from '../../data/data.ts'
import type { OutputKind } from '../../data/output-kind.ts'
import { int, ints, type Node } from '../../graph/graph.ts'
import { getScoring } from '../../manifest.ts'
import { readModel } from '../../onnx/read.ts'
import { filled, modelBytes, node, someNumbers, weight, x } from '../../testdata/models.ts'
import { compileEvaluation } from '../evaluation/compile.ts'
import {
  admit,
  compile,
  evaluate,
  maxError,
  ROWS,
  serve,
  toSamples,
  trainAndPublish,
} from './testing/cases.ts'

const rows = { x: someNumbers(3 * ROWS), y: [0, 1, 1, 0, 1, 0] }

/** Each turns z into y. */
const ENDINGS = {
  none: [node('Identity', ['z'], 'y')],
  Sigmoid: [node('Sigmoid', ['z'], 'y')],
  Softmax: [node('Softmax', ['z'], 'y')],
  LogSoftmax: [node('LogSoftmax', ['z'], 'y')],
  'the logarithm of a Sigmoid': [node('Sigmoid', ['z'], 'p'), node('Log', ['p'], 'y')],
  // These are Sigmoid and Softmax, in forms that the compiler does not recognize.
  'a shifted Tanh': [
    node('Mul', ['z', 'half'], 'a'),
    node('Tanh', ['a'], 'b'),
    node('Mul', ['b', 'half'], 'c'),
    node('Add', ['c', 'half'], 'y'),
  ],
  'a quotient': [node('Exp', ['z'], 'a'), node('Add', ['a', 'half'], 'b'), node('Div', ['a', 'b'], 'y')],
  'a mean of Softmaxes': [
    node('Softmax', ['z'], 'a'),
    node('Softmax', ['z'], 'b'),
    node('Add', ['a', 'b'], 'c'),
    node('Mul', ['c', 'half'], 'y'),
  ],
} satisfies Record<string, Node[]>
type Ending = keyof typeof ENDINGS

/** With `ownLoss`, the model also outputs its squared error, which is lowest at the label whatever y holds. */
function build(ending: Ending, width: number, ownLoss = false): Uint8Array {
  const loss = [
    node('Sub', ['y', 'target'], 'd'),
    node('Mul', ['d', 'd'], 'squared'),
    node('ReduceMean', ['squared'], 'loss', { axes: ints([1]), keepdims: int(0) }),
  ]
  return modelBytes({
    inputs: [x('batch', 3), ...(ownLoss ? [{ ...x('batch', 1), name: 'target' }] : [])],
    nodes: [node('Gemm', ['x', 'w', 'bias'], 'z'), ...ENDINGS[ending], ...(ownLoss ? loss : [])],
    initializers: { w: weight(3, width), bias: weight(width), half: filled(0.5) },
    outputs: ownLoss ? ['y', 'loss'] : ['y'],
  })
}

describe('a declared output', () => {
  it.each([
    ['a shifted Tanh', 'Sigmoid', 1, 'BinaryCrossEntropy'],
    ['a mean of Softmaxes', 'Softmax', 2, 'SoftmaxCrossEntropy'],
  ] as const)('trains and scores the probabilities of %s like a %s', async (ending, plain, width, type) => {
    const run = async (file: Uint8Array) => {
      const compiled = await compile(file, { loss: { type } })
      const samples = toSamples(rows, compiled.manifest)
      const { losses, published } = await trainAndPublish(file, compiled, samples)
      const { predictions, metrics } = await evaluate(compiled, samples)
      const scores = width === 1 ? predictions : []
      const numbers = [
        ...losses,
        ...((await serve(published, rows.x))['y'] ?? []),
        ...scores,
        metrics.accuracy ?? NaN,
      ]
      return { numbers, warnings: compiled.warnings }
    }
    const want = await run(build(plain, width))
    const declared = await run(admit(build(ending, width), { holds: 'Probabilities' }))
    expect(maxError(declared.numbers, want.numbers)).toBeLessThan(1e-5)
    expect(declared.warnings).toEqual([])
    expect(maxError((await run(build(ending, width))).numbers, want.numbers)).toBeGreaterThan(0.01)
  })

  it.each([
    ['a quotient', 1, 'BinaryCrossEntropy'],
    ['a mean of Softmaxes', 2, 'SoftmaxCrossEntropy'],
  ] as const)('is suggested for the probabilities of %s', async (ending, width, type) => {
    const { warnings } = await compile(build(ending, width), { loss: { type } })
    expect(warnings).toEqual([expect.stringContaining('set holds: Probabilities')])
  })

  it.each<[Ending, number, OutputKind | undefined, string | undefined]>([
    ['Sigmoid', 1, undefined, 'BinaryCrossEntropy'],
    ['Sigmoid', 1, 'Values', 'MeanSquaredError'],
    ['none', 1, undefined, 'MeanSquaredError'],
    ['none', 1, 'Logits', 'BinaryCrossEntropy'],
    ['a shifted Tanh', 1, 'Probabilities', 'BinaryCrossEntropy'],
    ['none', 3, undefined, undefined],
    ['none', 3, 'Logits', 'SoftmaxCrossEntropy'],
  ])(
    'with an own loss: ending %s of width %i that holds %s is scored like %s',
    async (ending, width, holds, want) => {
      const { manifest } = await compile(admit(build(ending, width, true), { holds }), {
        loss: { type: 'Model' },
      })
      expect(getScoring(manifest)?.loss.type).toBe(want)
    },
  )

  it('gives metrics the logits of probabilities, with an own loss', async () => {
    const file = admit(build('a shifted Tanh', 1, true), { holds: 'Probabilities' })
    const compiled = await compile(file, { loss: { type: 'Model' } })
    const { predictions } = await evaluate(compiled, toSamples(rows, compiled.manifest))
    expect(maxError(predictions, (await serve(build('none', 1), rows.x))['y'])).toBeLessThan(1e-5)
  })

  it.each<[Ending, number, OutputKind, string]>([
    ['none', 1, 'Logits', 'BinaryCrossEntropy'],
    ['LogSoftmax', 3, 'Logits', 'SoftmaxCrossEntropy'],
    ['none', 3, 'Values', 'MeanSquaredError'],
    ['Sigmoid', 1, 'Values', 'MeanSquaredError'],
    ['a mean of Softmaxes', 3, 'Probabilities', 'SoftmaxCrossEntropy'],
  ])(
    'without a loss: ending %s of width %i that holds %s is evaluated with %s',
    async (ending, width, holds, want) => {
      const { manifest, warnings } = await compileEvaluation(
        readModel(admit(build(ending, width), { holds })),
        {},
      )
      expect([manifest.loss.type, warnings]).toEqual([want, []])
    },
  )

  it.each<[Ending, PlannedData, number | undefined]>([
    ['none', { classes: ['no', 'yes'] }, undefined],
    ['none', { classes: ['no', 'yes'], holds: 'Logits' }, 0],
    ['a shifted Tanh', { holds: 'Probabilities' }, 0.5],
    ['Sigmoid', { holds: 'Values' }, undefined],
  ])('gives agents a threshold: ending %s with %j has %s', (ending, data, threshold) => {
    const { threshold: found, holds } = descriptionIn(admit(build(ending, 1), data)) ?? {}
    expect([found, holds]).toEqual([threshold, data.holds])
  })

  it('has a threshold before the first round, with an own loss', () => {
    expect(descriptionIn(admit(build('none', 1, true), { holds: 'Logits' }))?.threshold).toBe(0)
  })

  it.each<[Ending, OutputKind, RegExp]>([
    [
      'Sigmoid',
      'Logits',
      /is Logits, but output "y" has the probabilities of Sigmoid.*declare Probabilities/,
    ],
    ['LogSoftmax', 'Probabilities', /has the log-probabilities of LogSoftmax.*declare Logits/],
    ['the logarithm of a Sigmoid', 'Logits', /has the log-probabilities of Sigmoid.*: export the model/],
  ])('is rejected at admission if ending %s contradicts %s', (ending, holds, message) => {
    expect(() => admit(build(ending, 2), { holds })).toThrow(message)
  })

  it.each([
    [
      'none',
      'Values',
      'SoftmaxCrossEntropy',
      /is Values, but loss SoftmaxCrossEntropy is for classes: use MeanSq/,
    ],
    [
      'none',
      'Logits',
      'MeanSquaredError',
      /is Logits, but loss MeanSquaredError is for numbers: use SoftmaxCr/,
    ],
    ['none', 'Probabilities', 'BinaryCrossEntropy', /"y" leaves the range from 0 to 1 on test values/],
    ['none', 'Probabilities', 'Model', /"y" leaves the range from 0 to 1 on test values/],
    ['a mean of Softmaxes', 'Logits', 'SoftmaxCrossEntropy', /is Logits, but output "y" sums to 1/],
  ] as const)(
    'is rejected with ending %s if it holds %s and the loss is %s',
    async (ending, holds, type, message) => {
      const file = admit(build(ending, 2, type === 'Model'), { holds })
      await expect(compile(file, { loss: { type } })).rejects.toThrow(message)
    },
  )
})
