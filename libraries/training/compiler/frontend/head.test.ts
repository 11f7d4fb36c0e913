/*
 * A classifier may output logits, probabilities or log-probabilities. It may compute them with one operator or with a
 * formula, and the classes may be on any axis. In every case, the loss must equal the loss of the plain logits, or the
 * compiler must warn.
 */
import { describe, expect, it } from 'vitest'

import { compileTraining } from '../compile.ts'
import type { TrainingConfigurationInput } from '../../configuration.ts'
import { floatTensor, int, int64Tensor, ints, type Node, type TensorValue } from '../../graph/graph.ts'
import { readModel } from '../../onnx/read.ts'
import { Random } from '../../random.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { modelBytes, type ModelParts, node, someNumbers, weight, x } from '../../testdata/models.ts'

const ROWS = 4
const SETTINGS = { optimizer: { type: 'SGD' }, batchSize: ROWS } as const

/** Returns loss and accuracy on synthetic samples whose labels are equal at all positions. */
async function evaluate(parts: ModelParts, type: 'SoftmaxCrossEntropy' | 'BinaryCrossEntropy') {
  const configuration: TrainingConfigurationInput = { ...SETTINGS, loss: { type } }
  const compiled = await compileTraining(readModel(modelBytes(parts)), configuration)
  const { input, label } = compiled.manifest
  const count = (shape: readonly number[]): number => shape.reduce((product, size) => product * size, 1)
  const perSample = count(label.shape) / ROWS
  const labels = Array.from({ length: count(label.shape) }, (_, index) => {
    return Math.floor(index / perSample) % (label.classes ?? 2)
  })
  const trainer = await LocalTrainer.load(compiled)
  const { metrics } = await trainer.evaluate({
    parameters: new Float32Array(compiled.initialParameters.buffer),
    samples: {
      x: Float32Array.from(someNumbers(count(input.shape), 3)),
      y: label.type === 'int32' ? Int32Array.from(labels) : Float32Array.from(labels),
      count: ROWS,
    },
  })
  await trainer.close()
  return { ...metrics, warnings: compiled.warnings }
}

/** Builds the nodes of one classifier head, from logits `z` to output `y`. */
type HeadForm = (axis: number) => Node[]
const SOFTMAX: Record<string, HeadForm> = {
  logits: () => [node('Identity', ['z'], 'y')],
  Softmax: (axis) => [node('Softmax', ['z'], 'y', { axis: int(axis) })],
  LogSoftmax: (axis) => [node('LogSoftmax', ['z'], 'y', { axis: int(axis) })],
  'log of Softmax': (axis) => [node('Softmax', ['z'], 'p', { axis: int(axis) }), node('Log', ['p'], 'y')],
  'log of clipped Softmax': (axis) => [
    node('Softmax', ['z'], 'p', { axis: int(axis) }),
    node('Clip', ['p', 'small', 'one'], 'c'),
    node('Log', ['c'], 'y'),
  ],
  'exp of LogSoftmax': (axis) => [
    node('LogSoftmax', ['z'], 'l', { axis: int(axis) }),
    node('Exp', ['l'], 'y'),
  ],
  'quotient of exponentials': (axis) => [
    node('Exp', ['z'], 'e'),
    node('ReduceSum', ['e', `axis${axis}`], 's'),
    node('Div', ['e', 's'], 'y'),
  ],
  'product with a reciprocal': (axis) => [
    node('ReduceMax', ['z'], 'm', { axes: ints([axis]) }),
    node('Sub', ['z', 'm'], 'd'),
    node('Exp', ['d'], 'e'),
    node('ReduceSum', ['e', `axis${axis}`], 's'),
    node('Reciprocal', ['s'], 'r'),
    node('Mul', ['r', 'e'], 'y'),
  ],
}
const NUMBERS: Record<string, TensorValue> = {
  small: floatTensor([1e-7], []),
  one: floatTensor([1], []),
  half: floatTensor([0.5], []),
  hundred: floatTensor([100], []),
  minus: floatTensor([-1], []),
  ...Object.fromEntries([0, 1, 2, 3].map((axis) => [`axis${axis}`, int64Tensor([axis])])),
}

interface Case {
  way: string
  classesLast: boolean
  moves: string[]
  /** True if a Reshape merges the class axis with a position axis. */
  joins: boolean
  parts: ModelParts
}

/** 3 classes at 3 × 3 positions, so that the class axis cannot be identified by its size. */
const POSITIONS: ModelParts = {
  inputs: [x('batch', 2, 3, 3)],
  nodes: [node('Conv', ['x', 'w'], 'z')],
  initializers: { w: weight(3, 2, 1, 1), ...NUMBERS },
}

function randomCase(random: Random): Case {
  const ways = Object.keys(SOFTMAX)
  const way = ways[random.below(ways.length)] ?? ''
  const classesLast = random.below(2) === 1
  const transposed = node('Transpose', ['h'], 'z', { perm: ints([0, 2, 3, 1]) })
  const nodes = [node('Conv', ['x', 'w'], classesLast ? 'h' : 'z'), ...(classesLast ? [transposed] : [])]
  nodes.push(...(SOFTMAX[way]?.(classesLast ? 3 : 1) ?? []))
  const initializers = { ...POSITIONS.initializers }
  const moves: string[] = []
  let output = 'y'
  const move = ([op, attributes]: [string, Node['attributes']], shape?: number[]): void => {
    const name = `y${moves.length}`
    if (shape) initializers[`${name}.shape`] = int64Tensor(shape)
    nodes.push(node(op, shape ? [output, `${name}.shape`] : [output], name, attributes))
    moves.push(`${op} ${JSON.stringify(shape ?? attributes)}`)
    output = name
  }
  let axis = classesLast ? 3 : 1
  for (let left = random.below(3); left > 0; left--) {
    const perm = ORDERS[random.below(ORDERS.length)] ?? []
    if (random.below(2) === 0) move(['Cast', { to: int(1) }])
    else {
      move(['Transpose', { perm: ints(perm) }])
      axis = perm.indexOf(axis)
    }
  }
  const shapes = [
    [0, 3, 3, 3],
    [0, 3, 9],
    [0, 9, 3],
  ]
  const joining = random.below(4)
  const shape = shapes[joining]
  if (shape) move(['Reshape', {}], shape)
  const joins = (joining === 1 && axis > 1) || (joining === 2 && axis < 3)
  return { way, classesLast, moves, joins, parts: { ...POSITIONS, nodes, initializers, output } }
}

const ORDERS = [
  [0, 1, 3, 2],
  [0, 2, 3, 1],
  [0, 3, 1, 2],
  [0, 3, 2, 1],
]

describe('SoftmaxCrossEntropy', () => {
  it('computes the same loss for every form of classifier head and any class axis', async () => {
    const want = await evaluate({ ...POSITIONS, output: 'z' }, 'SoftmaxCrossEntropy')
    const random = new Random(1, 0)
    for (let index = 0; index < 60; index++) {
      const { parts, joins, ...how } = randomCase(random)
      const { loss, warnings } = await evaluate(parts, 'SoftmaxCrossEntropy')
      expect({ ...how, warns: warnings.length > 0 }).toEqual({ ...how, warns: joins })
      if (!joins) expect({ ...how, loss: loss?.toFixed(5) }).toEqual({ ...how, loss: want.loss?.toFixed(5) })
    }
  })

  it('accepts classes on the last axis', async () => {
    const parts = {
      ...POSITIONS,
      nodes: [...POSITIONS.nodes, node('Transpose', ['z'], 'y', { perm: ints([0, 2, 3, 1]) })],
    }
    const { manifest } = await compileTraining(readModel(modelBytes(parts)), {
      ...SETTINGS,
      loss: { type: 'SoftmaxCrossEntropy' },
    })
    expect(manifest.label).toMatchObject({ shape: [ROWS, 3, 3], classes: 3 })
  })

  it.each(['hundred', 'half'])(
    'warns if the probabilities are post-processed (multiplied by %s)',
    async (factor) => {
      const nodes = [
        ...POSITIONS.nodes,
        node('Softmax', ['z'], 'p', { axis: int(1) }),
        node('Mul', ['p', factor], 'y'),
      ]
      expect((await evaluate({ ...POSITIONS, nodes }, 'SoftmaxCrossEntropy')).warnings.join()).toMatch(
        /output "y" is computed from the probabilities of Softmax "p".*let the model end in Softmax/,
      )
    },
  )
})

describe('an activation that does not match the loss', () => {
  const nodes = [...POSITIONS.nodes, node('Sigmoid', ['z'], 'p')]

  it('causes an error if the activation is the last node', async () => {
    await expect(evaluate({ ...POSITIONS, nodes, output: 'p' }, 'SoftmaxCrossEntropy')).rejects.toThrow(
      /use BinaryCrossEntropy/,
    )
  })

  it('causes a warning if other operators follow the activation', async () => {
    const flat = { ...POSITIONS, nodes: [...nodes, node('Flatten', ['p'], 'y')] }
    expect((await evaluate(flat, 'SoftmaxCrossEntropy')).warnings.join()).toMatch(/use BinaryCrossEntropy/)
  })
})

describe('scikit-learn multiclass linear models', () => {
  it('warns about one-vs-rest probabilities that are normalized by their sum', async () => {
    const nodes = [
      ...POSITIONS.nodes,
      node('Sigmoid', ['z'], 'p'),
      node('ReduceSum', ['p', 'axis1'], 's'),
      node('Cast', ['s'], 'any', { to: int(9) }),
      node('Not', ['any'], 'none'),
      node('Cast', ['none'], 'n', { to: int(1) }),
      node('Add', ['s', 'n'], 't'),
      node('Div', ['p', 't'], 'y'),
    ]
    expect((await evaluate({ ...POSITIONS, nodes }, 'SoftmaxCrossEntropy')).warnings.join()).toMatch(
      /output "y" is computed from the probabilities of Sigmoid "p"/,
    )
  })
})

describe('BinaryCrossEntropy', () => {
  const SIGMOID: Record<string, Node[]> = {
    logits: [node('Identity', ['z'], 'y')],
    Sigmoid: [node('Sigmoid', ['z'], 'y')],
    'clipped Sigmoid': [node('Sigmoid', ['z'], 'p'), node('Clip', ['p', 'small', 'one'], 'y')],
    'Sigmoid as a formula': [
      node('Neg', ['z'], 'n'),
      node('Exp', ['n'], 'e'),
      node('Add', ['e', 'one'], 's'),
      node('Div', ['one', 's'], 'y'),
    ],
    'Sigmoid with a reciprocal': [
      node('Neg', ['z'], 'n'),
      node('Exp', ['n'], 'e'),
      node('Add', ['one', 'e'], 's'),
      node('Reciprocal', ['s'], 'y'),
    ],
    'Sigmoid with a product': [
      node('Mul', ['z', 'minus'], 'n'),
      node('Exp', ['n'], 'e'),
      node('Add', ['e', 'one'], 's'),
      node('Reciprocal', ['s'], 'y'),
    ],
  }

  it.each(Object.keys(SIGMOID))('computes the same loss and accuracy for %s', async (way) => {
    const want = await evaluate({ ...POSITIONS, output: 'z' }, 'BinaryCrossEntropy')
    const nodes = [...POSITIONS.nodes, ...(SIGMOID[way] ?? [])]
    const got = await evaluate({ ...POSITIONS, nodes }, 'BinaryCrossEntropy')
    expect(got.loss).toBeCloseTo(want.loss ?? NaN, 6)
    expect(got.accuracy).toBe(want.accuracy)
  })
})
