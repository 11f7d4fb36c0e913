// The label settings of an EdgeModel, from admission through training to the published version.
import { describe, expect, it } from 'vitest'

import { withAnomalyThreshold } from '../../data/anomaly-score.ts'
import { descriptionIn } from '../../data/data-description.ts'
import { type PlannedData, withLearnedScales } from '../../data/data.ts'
import { getDataNeedingSurvey } from '../../data/learned-scales.ts'
import { int, ints } from '../../graph/graph.ts'
import { MLP, modelBytes, node, someNumbers, weight, x } from '../../testdata/models.ts'
import {
  admit,
  compile,
  evaluate,
  getCase,
  maxError,
  ROWS,
  serve,
  toSamples,
  trainAndPublish,
} from './testing/cases.ts'

const mlp = modelBytes(MLP)
const inputs = someNumbers(3 * ROWS)
const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length

describe('label scale', () => {
  const labelScale = { center: 4e6, width: 1e6 }
  const toRaw = (value: number): number => value * labelScale.width + labelScale.center
  const scaled = someNumbers(2 * ROWS, 2)
  const raw = { x: inputs, y: scaled.map(toRaw) }

  const withOwnLoss = modelBytes({
    ...MLP,
    inputs: [x('batch', 3), { ...x('batch', 2), name: 'target' }],
    nodes: [
      ...MLP.nodes,
      node('Sub', ['y', 'target'], 'd'),
      node('Mul', ['d', 'd'], 'squared'),
      node('ReduceMean', ['squared'], 'loss', { axes: ints([1]), keepdims: int(0) }),
    ],
    outputs: ['y', 'loss'],
  })

  it.each([
    ['MeanSquaredError', mlp],
    ['Model', withOwnLoss],
  ] as const)(
    'trains with loss %s as on scaled labels, over two campaigns, and serves raw units',
    async (type, model) => {
      const plain = await compile(mlp)
      const want = await trainAndPublish(mlp, plain, toSamples({ x: inputs, y: scaled }, plain.manifest), {
        epochs: 6,
      })
      let file = admit(model, { labelScale, steps: 2 })
      const losses: number[] = []
      for (let campaign = 0; campaign < 2; campaign++) {
        const compiled = await compile(file, { loss: { type } })
        const result = await trainAndPublish(file, compiled, toSamples(raw, compiled.manifest))
        losses.push(...result.losses)
        file = result.published
      }
      expect(maxError(losses, want.losses)).toBeLessThan(1e-5)
      expect(
        maxError((await serve(file, inputs))['y'], (await serve(want.published, inputs))['y']?.map(toRaw)),
      ).toBeLessThan(1e-5)
      expect(descriptionIn(file)).toEqual({ steps: 2 })
    },
  )

  it('reports the loss in scaled units, and errors and predictions in raw units', async () => {
    const file = admit(mlp, { labelScale })
    const compiled = await compile(file, { batchSize: 4 })
    const { metrics, predictions } = await evaluate(compiled, toSamples(raw, compiled.manifest))
    expect(maxError(predictions, (await serve(file, inputs))['y'])).toBeLessThan(1e-6)
    const errors = predictions.map((value, index) => value - (raw.y[index] ?? NaN))
    const squared = mean(errors.map((error) => error ** 2))
    const got = [metrics.loss, metrics.meanSquaredError, metrics.meanAbsoluteError].map(Number)
    expect(maxError(got, [squared / 1e12, squared, mean(errors.map(Math.abs))])).toBeLessThan(1e-5)
  })

  it.each([
    [1e6, labelScale],
    [0, { ...labelScale, width: 1 }],
  ])('learns the scale from a survey with deviation %d', (deviation, want) => {
    const data = JSON.stringify({ labelScale: { learnt: true } })
    expect(getDataNeedingSurvey(data)).toBe(data)
    const file = admit(mlp, { labelScale: { learnt: true } })
    const learned = withLearnedScales(file, data, [], [{ count: 9, mean: 4e6, deviation, missing: 0 }])
    expect(Buffer.from(learned)).toEqual(Buffer.from(admit(mlp, { labelScale: want })))
    expect(() => withLearnedScales(file, data, [])).toThrow('the survey found no labels')
  })

  it('rejects a second scale, several outputs, a width of 0 and a loss for classes', async () => {
    const file = admit(mlp, { labelScale })
    expect(() => admit(file, { labelScale: { ...labelScale, center: 0 } })).toThrow('already scaled')
    expect(() => admit(modelBytes({ ...MLP, outputs: ['y', 'h'] }), { labelScale })).toThrow(
      '2 float32 outputs',
    )
    expect(() => admit(mlp, { labelScale: { width: 0 } })).toThrow('width 0')
    await expect(compile(file, { loss: { type: 'BinaryCrossEntropy' } })).rejects.toThrow('outputs[0].scale')
  })
})

describe('reconstruct', () => {
  const autoencoder = (shape: number[], opset = 17): Uint8Array => {
    const size = shape.reduce((product, each) => product * each, 1)
    return modelBytes({
      inputs: [x('batch', ...shape)],
      nodes: [
        node('Flatten', ['x'], 'flat'),
        node('MatMul', ['flat', 'down'], 'code'),
        node('MatMul', ['code', 'up'], 'y'),
      ],
      initializers: { down: weight(size, 2), up: weight(2, size) },
      opset,
    })
  }
  const a = { name: 'a', center: 10, width: 2, optional: true, substitute: 12 }

  it.each<{
    name: string
    shape: number[]
    opset?: number
    data: PlannedData
    given: number[]
    target: number[]
  }>([
    { name: 'plain rows', shape: [3], opset: 18, data: {}, given: [1, 0, 0.5], target: [1, 0, 0.5] },
    { name: 'an array', shape: [3], data: { columns: [a] }, given: [8, 10, 11], target: [-1, 0, 0.5] },
    {
      name: 'a window with a missing value',
      shape: [2, 2],
      data: { columns: [a, { name: 'b' }], window: { rows: 2, order: 'RowsFirst' } },
      given: [8, 0.5, NaN, -1],
      target: [-1, 0.5, 1, -1],
    },
    {
      name: 'categories',
      shape: [4],
      opset: 11,
      data: { columns: [a, { name: 'b', categories: ['p', 'q', 'r'] }] },
      given: [8, 2],
      target: [-1, 0, 0, 1],
    },
  ])('trains on and scores the preprocessed input: $name', async ({ shape, opset, data, given, target }) => {
    const model = autoencoder(shape, opset)
    const plain = await compile(model)
    const want = await trainAndPublish(model, plain, toSamples({ x: target, y: target }, plain.manifest, 1))
    const file = admit(model, { ...data, reconstruct: true })
    const compiled = await compile(file)
    const samples = toSamples({ x: given, y: [] }, compiled.manifest, 1)
    const { losses, published } = await trainAndPublish(file, compiled, samples)
    expect(maxError(losses, want.losses)).toBeLessThan(1e-6)
    const { y = [], anomaly_score: served } = await serve(published, given)
    expect(
      maxError(served, [mean(y.map((value, index) => (value - (target[index] ?? NaN)) ** 2))]),
    ).toBeLessThan(1e-6)
    const { scores } = await evaluate(await compile(published, { loss: { type: 'Huber' } }), samples)
    expect(maxError(scores, served)).toBeLessThan(1e-6)
  })

  it('scores a model with its own loss', async () => {
    const each = getCase('VAE')
    const file = admit(each.model, { columns: [a], reconstruct: true })
    const first = await compile(file, each.settings)
    const samples = toSamples(each, first.manifest)
    const { published } = await trainAndPublish(file, first, samples, { learningRate: 1e-4 })
    const served = await serve(published, each.x)
    expect(Object.keys(served)).toEqual(['decoded', 'anomaly_score'])
    const { scores } = await evaluate(await compile(published, each.settings), samples)
    expect(maxError(scores, served['anomaly_score'])).toBeLessThan(1e-5)
  })

  it('replaces or removes the threshold, and leaves other models alone', () => {
    const file = withAnomalyThreshold(admit(autoencoder([3]), { reconstruct: true }), 0.25)
    expect(descriptionIn(file)).toEqual({ anomaly: { threshold: 0.25 } })
    expect(descriptionIn(admit(file, { reconstruct: true }))).toEqual({ anomaly: { threshold: 0.25 } })
    for (const threshold of [undefined, NaN])
      expect(descriptionIn(withAnomalyThreshold(file, threshold))).toEqual({ anomaly: {} })
    expect(withAnomalyThreshold(mlp, 1)).toBe(mlp)
  })

  it.each([
    ['another size', mlp, '[batch, 3]; output "y" is [batch, 2]'],
    [
      'transposed axes',
      modelBytes({
        inputs: [x('batch', 2, 3)],
        initializers: { w: weight(2, 2) },
        nodes: [node('Transpose', ['x'], 't', { perm: ints([0, 2, 1]) }), node('MatMul', ['t', 'w'], 'y')],
      }),
      '[batch, 2, 3]; output "y" is [batch, 3, 2]',
    ],
  ])('rejects an output with %s', async (_, model, message) => {
    await expect(compile(admit(model, { reconstruct: true }))).rejects.toThrow(message)
  })

  it('rejects category indices, and a loss for classes', async () => {
    const columns = [{ name: 'a' }, { name: 'b', categories: ['p', 'q', 'r'] }]
    expect(() => admit(autoencoder([2]), { columns, reconstruct: true })).toThrow('the model takes an index')
    const file = admit(autoencoder([3]), { reconstruct: true })
    await expect(compile(file, { loss: { type: 'BinaryCrossEntropy' } })).rejects.toThrow(
      'outputs[0].reconstruct',
    )
  })
})

describe('ignore', () => {
  const each = getCase('SoftmaxCrossEntropy')
  const file = admit(each.model, each.data)

  it('takes no step for a sample in which nothing counts', async () => {
    const compiled = await compile(file, { ...each.settings, batchSize: 1 })
    const { losses } = await trainAndPublish(file, compiled, toSamples(each, compiled.manifest))
    expect(losses.every(Number.isFinite)).toBe(true)
  })

  it('rejects samples in which no label counts at all', async () => {
    const compiled = await compile(file, each.settings)
    const samples = toSamples({ ...each, y: each.y.map(() => null) }, compiled.manifest)
    await expect(trainAndPublish(file, compiled, samples)).rejects.toThrow(
      'all labels of the 6 samples are ignored',
    )
    await expect(evaluate(compiled, samples)).rejects.toThrow('all labels of the 6 samples are ignored')
  })

  it('rejects the marker of an ignored label unless the model declares ignore', async () => {
    const compiled = await compile(each.model, each.settings)
    await expect(evaluate(compiled, toSamples(each, compiled.manifest))).rejects.toThrow(
      'is -1, expected a class',
    )
  })
})
