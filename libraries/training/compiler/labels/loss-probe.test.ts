import { describe, expect, it } from 'vitest'

import { int, int64Tensor, type Node } from '../../graph/graph.ts'
import { BINARY_LABEL } from '../../manifest.ts'
import { filled, modelBytes, node, weight, x } from '../../testdata/models.ts'
import { admit, compile, getCase } from './testing/cases.ts'

const loss = { type: 'Model' } as const

/** The nodes compute `loss` from the linear layer's `z` and the label `y`. */
function model(nodes: Node[], output = 'z'): Uint8Array {
  const initializers = {
    w: weight(3, 4),
    one: filled(1),
    two: filled(2),
    white: filled(255),
    spread: filled(0.6),
    floor: filled(0.2),
    axes: int64Tensor([1]),
  }
  return modelBytes({
    inputs: [x('batch', 3), { ...x('batch', 4), name: 'y' }],
    initializers,
    nodes: [node('MatMul', ['x', 'w'], 'z'), ...nodes],
    outputs: [output, 'loss'],
  })
}

const entropy = (label = 'y', output = 'loss'): Node[] => [
  node('Softplus', ['z'], 'soft'),
  node('Mul', ['z', label], 'linear'),
  node('Sub', ['soft', 'linear'], output),
]
const squared = (prediction: string): Node[] => [
  node('Sub', [prediction, 'y'], 'd'),
  node('Mul', ['d', 'd'], 'loss'),
]
const SIGMOID = node('Sigmoid', ['z'], 'p')
const POISSON = model([
  node('Exp', ['z'], 'rate'),
  node('Mul', ['z', 'y'], 'linear'),
  node('Sub', ['rate', 'linear'], 'loss'),
])
const CLAMPED_RATE = model([
  node('Max', ['z', 'floor'], 'rate'),
  node('Log', ['rate'], 'log'),
  node('Mul', ['log', 'y'], 'linear'),
  node('Sub', ['z', 'linear'], 'loss'),
])
const SKIPS_WHITE = model([
  ...entropy('y', 'all'),
  node('Less', ['y', 'white'], 'counts'),
  node('Cast', ['counts'], 'factor', { to: int(1) }),
  node('Mul', ['all', 'factor'], 'loss'),
])
const hinge = (sign: string): Node[] => [
  node('Mul', [sign, 'z'], 'margin'),
  node('Sub', ['one', 'margin'], 'gap'),
  node('Relu', ['gap'], 'loss'),
]
const HINGE = model([
  node('Mul', ['y', 'two'], 'double'),
  node('Sub', ['double', 'one'], 'sign'),
  ...hinge('sign'),
])
const SMOOTHED = model([
  node('Mul', ['y', 'spread'], 'part'),
  node('Add', ['part', 'floor'], 's'),
  ...entropy('s'),
])
const SOFT_LABELS = model([
  node('LogSoftmax', ['z'], 'log'),
  node('Mul', ['log', 'y'], 'picked'),
  node('ReduceSum', ['picked', 'axes'], 'sum'),
  node('Neg', ['sum'], 'loss'),
])
const BINARY = 'BinaryCrossEntropy'
const NUMBERS = 'MeanSquaredError'

describe('the probe of an own loss', () => {
  it.each<[string, Uint8Array, string | undefined, boolean]>([
    ['cross-entropy on logits', model(entropy()), BINARY, true],
    [
      'logits that are reshaped for the output',
      model([...entropy(), node('Flatten', ['z'], 'f')], 'f'),
      BINARY,
      true,
    ],
    ['logits that are served as probabilities', model([...entropy(), SIGMOID], 'p'), BINARY, true],
    ['the Brier score on logits', model([SIGMOID, ...squared('p')]), BINARY, true],
    ['the Dice loss', getCase('Dice').model, BINARY, true],
    ['the hinge loss', HINGE, BINARY, false],
    ['a loss that skips 255', SKIPS_WHITE, BINARY, false],
    [
      'a loss that divides by 255',
      model([node('Div', ['y', 'white'], 's'), ...entropy('s'), SIGMOID], 'p'),
      BINARY,
      false,
    ],
    ['a squared error', model(squared('z')), NUMBERS, false],
    [
      'a loss that does not read the prediction',
      model([node('Exp', ['z'], 'e'), ...entropy()], 'e'),
      NUMBERS,
      false,
    ],
    ['a Poisson loss on a rate that it clamps', CLAMPED_RATE, NUMBERS, false],
    ['a log rate', POISSON, undefined, false],
    ['the hinge loss for labels -1 and 1', model(hinge('y')), undefined, false],
    ['logits with strongly smoothed labels', SMOOTHED, undefined, false],
    ['a Softmax with soft labels', SOFT_LABELS, undefined, false],
  ])('finds the scoring and the labels of %s', async (...[, file, scoring, needsBinaryLabels]) => {
    const { manifest, warnings } = await compile(file, { loss })
    expect([manifest.scoring?.loss.type, manifest.label.name === BINARY_LABEL]).toEqual([
      scoring,
      needsBinaryLabels,
    ])
    expect(warnings.join().includes('only the loss is reported')).toBe(scoring === undefined)
  })

  it('scores a named prediction that does not estimate its label, and warns', async () => {
    const { manifest, warnings } = await compile(POISSON, { loss, output: 'z' })
    expect(manifest.scoring?.loss.type).toBe(NUMBERS)
    expect(warnings.join()).toContain('not lowest where output "z" equals label "y"')
  })

  it.each([
    ['counts', model(entropy()), true],
    ['masks', SKIPS_WHITE, false],
  ])('tells whether the loss %s ignored labels', async (_, file, isWarned) => {
    const { warnings } = await compile(admit(file, { ignore: ['255'] }), { loss })
    expect(warnings.join().includes('ignored labels reach input "y" as 255')).toBe(isWarned)
  })
})
