import { describe, expect, it } from 'vitest'

import type { PlannedData } from '../../data/data.ts'
import { int64Tensor } from '../../graph/graph.ts'
import { readManifest } from '../../manifest.ts'
import { readModel } from '../../onnx/read.ts'
import { MLP, modelBytes, node, someNumbers, weight, x } from '../../testdata/models.ts'
import {
  admit,
  CASES,
  compile,
  evaluate,
  getCase,
  maxError,
  ROWS,
  serve,
  toSamples,
  trainAndPublish,
} from '../labels/testing/cases.ts'
import { compileEvaluation } from './compile.ts'

describe('evaluation graph', () => {
  /** Computes log(x), which is not finite for a row of zeros. */
  const logarithmic = modelBytes({
    nodes: [node('Log', ['x'], 'log'), node('MatMul', ['log', 'w'], 'y')],
    initializers: { w: weight(3, 1) },
  })
  const positive = { x: someNumbers(3 * ROWS).map((value) => value + 2), y: someNumbers(ROWS) }

  it('pads the last batch with real rows, and passes only the samples to onBatch', async () => {
    const whole = await compile(logarithmic)
    const padded = await compile(logarithmic, { batchSize: 4 })
    const samples = toSamples(positive, whole.manifest)
    const { metrics, predictions, labels } = await evaluate(padded, samples)
    expect(metrics.loss).toBeCloseTo((await evaluate(whole, samples)).metrics.loss ?? NaN, 6)
    expect(maxError(predictions, (await serve(logarithmic, positive.x))['y'])).toBeLessThan(1e-6)
    expect(labels).toEqual([...samples.y])
  })

  it('pads the shards of a training batch with real rows too', async () => {
    const compiled = await compile(logarithmic, { batchSize: 8, threads: 2, update: 'Host' })
    const { losses } = await trainAndPublish(logarithmic, compiled, toSamples(positive, compiled.manifest))
    expect([compiled.manifest.shards, losses.every(Number.isFinite)]).toEqual([2, true])
  })

  it('puts the class axis last', async () => {
    const each = getCase('SoftmaxCrossEntropy')
    const compiled = await compile(admit(each.model, each.data), each.settings)
    const { predictions } = await evaluate(compiled, toSamples(each, compiled.manifest))
    const { z = [] } = await serve(each.model, each.x)
    expect(
      maxError(
        predictions.slice(0, 4),
        [0, 4, 8, 1].map((index) => z[index] ?? NaN),
      ),
    ).toBeLessThan(1e-6)
  })

  it('adds no key to the descriptor of a model without new features', async () => {
    const { manifest } = await compile(logarithmic)
    expect(Object.keys(manifest.evaluation)).toEqual(['loss', 'weight', 'absoluteError', 'squaredError'])
    expect(Object.keys(manifest.label)).toEqual(['name', 'shape', 'type'])
    expect(Object.keys(manifest)).not.toContain('scoring')
  })
})

describe('compileEvaluation', () => {
  it.each(CASES.filter(({ name }) => !['VAE', 'class weights'].includes(name)))(
    "computes PyTorch's loss: $name",
    async (each) => {
      const compiled = await compileEvaluation(readModel(admit(each.model, each.data)), each.settings)
      const manifest = readManifest(JSON.parse(JSON.stringify(compiled.manifest)))
      const { metrics } = await evaluate({ ...compiled, manifest }, toSamples(each, manifest))
      expect(metrics.loss).toBeCloseTo(each.losses[0] ?? NaN, 4)
    },
  )

  const endingIn = (op: string): Uint8Array =>
    modelBytes({ ...MLP, nodes: [...MLP.nodes, node(op, ['y'], 'p')], output: 'p' })
  const square = (columns: number): Uint8Array =>
    modelBytes({ nodes: [node('MatMul', ['x', 'w'], 'y')], initializers: { w: weight(3, columns) } })
  const classes = ['a', 'b']

  it.each<[string, Uint8Array, PlannedData, string, number]>([
    ['a final Softmax', endingIn('Softmax'), {}, 'SoftmaxCrossEntropy', 0],
    ['a final Sigmoid', endingIn('Sigmoid'), {}, 'BinaryCrossEntropy', 0],
    ['a logit per class', square(2), { classes }, 'SoftmaxCrossEntropy', 0],
    ['one logit for two classes', square(1), { classes }, 'BinaryCrossEntropy', 0],
    ['a scaled label', endingIn('Sigmoid'), { labelScale: { width: 2 } }, 'MeanSquaredError', 0],
    ['reconstruct', square(3), { reconstruct: true }, 'MeanSquaredError', 0],
    ['a stored loss', getCase('Dice').model, {}, 'Model', 0],
    ['steps', square(2), { steps: 2 }, 'MeanSquaredError', 0],
    ['several numbers, with a warning', square(2), {}, 'SoftmaxCrossEntropy', 1],
    ['one number, with a warning', square(1), {}, 'MeanSquaredError', 1],
  ])('infers the loss from %s', async (...[, model, data, type, warned]) => {
    const { manifest, warnings } = await compileEvaluation(readModel(admit(model, data)), {})
    expect([manifest.loss.type, warnings.length]).toEqual([type, warned])
  })

  it('rejects classes that do not fit the output', async () => {
    const model = readModel(admit(square(4), { classes: ['a', 'b', 'c'] }))
    await expect(compileEvaluation(model, {})).rejects.toThrow(
      'declares 3 classes, but output "y" is [batch, 4]',
    )
  })

  it('evaluates a model that has no weights and runs with only one batch size', async () => {
    const file = modelBytes({
      inputs: [x('batch', 3)],
      nodes: [node('Floor', ['x'], 'floor'), node('Reshape', ['floor', 'shape'], 'y')],
      initializers: { shape: int64Tensor([1, 3]) },
    })
    const compiled = await compileEvaluation(readModel(file), { loss: { type: 'Huber' } })
    const samples = toSamples({ x: [1.5, 2.5, 3.5, 0, 0, 0], y: [1, 2, 3, 2, 2, 2] }, compiled.manifest, 2)
    expect((await evaluate(compiled, samples)).metrics).toMatchObject({ meanAbsoluteError: 1 })
  })
})
