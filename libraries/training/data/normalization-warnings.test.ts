import { expect, it } from 'vitest'
import { compileTraining } from '../compiler/compile.ts'
import type { Node } from '../graph/graph.ts'
import { readModel } from '../onnx/read.ts'
import { filled, modelBytes, node, weight, x } from '../testdata/models.ts'
import { prepareForServing } from './data.ts'
import type { ImageSettings } from './media.ts'
import { warnAboutNormalization } from './normalization-warnings.ts'

const FRACTIONS = { mean: [0.485, 0.456, 0.406], std: [0.229, 0.224, 0.225] }
const BYTES = { mean: [123.7, 116.3, 103.5], std: [58.4, 57.1, 57.4] }
const PLAIN = [node('Identity', ['x'], 'p')]
const NORMALIZES = [
  node('Identity', ['half'], 'm'),
  node('Sub', ['x', 'm'], 's'),
  node('Div', ['s', 'half'], 'p'),
]
const RESCALES = [node('Mul', ['x', 'fraction'], 'p')]

function prepare(front: Node[], image: ImageSettings) {
  const bytes = modelBytes({
    inputs: [x('batch', 3, 2, 2)],
    nodes: [...front, node('Flatten', ['p'], 'f'), node('MatMul', ['f', 'w'], 'y')],
    initializers: { w: weight(12, 2), half: filled(0.5), fraction: filled(1 / 255) },
  })
  return readModel(prepareForServing(bytes, JSON.stringify({ image })))
}

it.each<[string, Node[], ImageSettings, string?]>([
  ['means in bytes', PLAIN, BYTES, 'set divideBy: 1'],
  ['fractions without a division', PLAIN, { ...FRACTIONS, divideBy: 1 }, 'remove divideBy'],
  ['a second normalization', NORMALIZES, FRACTIONS, 'normalized twice'],
  ['a second division', RESCALES, {}, 'scaled twice'],
  ["torchvision's settings", PLAIN, FRACTIONS],
  ['means in bytes without a division', PLAIN, { ...BYTES, divideBy: 1 }],
  ['a thermal camera', PLAIN, { bitDepth: 16, divideBy: 1, mean: [8000], std: [500] }],
  ["only the model's normalization", NORMALIZES, {}],
  ["only the model's division", RESCALES, { divideBy: 1 }],
  ['a subtraction after a layer', [node('Relu', ['x'], 'r'), node('Sub', ['r', 'half'], 'p')], FRACTIONS],
  ['a difference of two variables', [node('Relu', ['x'], 'r'), node('Sub', ['x', 'r'], 'p')], FRACTIONS],
])('judges %s', (_, front, image, warning) => {
  expect(warnAboutNormalization(prepare(front, image))).toEqual(
    warning ? [expect.stringContaining(warning)] : [],
  )
})

it("is among the compiler's warnings", async () => {
  const { warnings } = await compileTraining(prepare(PLAIN, BYTES), {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: 2,
  })
  expect(warnings).toContainEqual(
    expect.stringContaining('mean is 123.7, 116.3, 103.5, but pixels range from 0 to 1 '),
  )
})
