import { describe, expect, it } from 'vitest'

import { withClassThreshold } from '../../data/data.ts'
import { descriptionIn } from '../../data/data-description.ts'
import { withNamedLossDetached } from '../../onnx/transforms/detached-loss.ts'
import { floatTensor, int, ints } from '../../graph/graph.ts'
import { getScoring } from '../../manifest.ts'
import { readModel } from '../../onnx/read.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { selectSource, toSource } from '../../runtime/sample-source.ts'
import { MLP, modelBytes, node, weight, x } from '../../testdata/models.ts'
import {
  admit,
  compile,
  evaluate,
  getCase,
  maxError,
  ROWS,
  serve,
  type Settings,
  toSamples,
  trainAndPublish,
} from './testing/cases.ts'

const loss = { type: 'Model' } as const

/** y = x · w, with the weighted squared error against `target` as the output `error`. */
const REGRESSION = {
  inputs: [x('batch', 3), { ...x('batch', 2), name: 'target' }],
  initializers: { w: weight(3, 2), importance: floatTensor([1, 1], [2]) },
  nodes: [
    node('MatMul', ['x', 'w'], 'y'),
    node('Sub', ['y', 'target'], 'd'),
    node('Mul', ['d', 'd'], 'squared'),
    node('Mul', ['squared', 'importance'], 'weighted'),
    node('ReduceMean', ['weighted'], 'error', { axes: ints([1]), keepdims: int(0) }),
  ],
  outputs: ['y', 'error'],
}
const named = { type: 'Model', output: 'error' } as const

describe('loss Model', () => {
  it('keeps the labels and the loss in version 1 unless the data settings need a single input', () => {
    const { model } = getCase('several heads')
    expect(readModel(admit(model, { classes: ['a', 'b', 'c'] })).inputs).toEqual(readModel(model).inputs)
  })

  it('gives a published version that ends in a probability its class threshold', async () => {
    const nodes = [...REGRESSION.nodes, node('Sigmoid', ['y'], 'probability')]
    const file = admit(modelBytes({ ...REGRESSION, nodes, outputs: ['probability', 'error'] }), {
      classes: ['no', 'yes'],
    })
    const detached = withNamedLossDetached(file, named)
    expect(descriptionIn(withClassThreshold(file))?.threshold).toBeUndefined()
    expect(descriptionIn(withClassThreshold(detached))?.threshold).toBe(0.5)
  })

  it('serves a scaled version 1 and published versions without labels or loss', async () => {
    const each = getCase('several heads')
    const file = admit(each.model, { ...each.data, columns: [{ name: 'x', center: 0, width: 1 }] })
    const compiled = await compile(file, each.settings)
    const { published } = await trainAndPublish(file, compiled, toSamples(each, compiled.manifest))
    for (const version of [file, published]) {
      expect(Object.keys(await serve(version, each.x))).toEqual(['logits', 'estimate'])
      expect(readModel(version).initializers.has('variance.weight')).toBe(false)
    }
  })

  it.each(['several heads', 'k-means', 'tagger'].map(getCase))(
    'continues from a published version: $name',
    async (each) => {
      let file = admit(each.model, each.data)
      const losses: number[] = []
      while (losses.length < each.losses.length) {
        const compiled = await compile(file, each.settings)
        const result = await trainAndPublish(file, compiled, toSamples(each, compiled.manifest), {
          epochs: 1,
        })
        losses.push(...result.losses)
        file = result.published
      }
      expect(maxError(losses, each.losses)).toBeLessThan(2e-5)
    },
  )

  it('drops a loss with another name when it publishes, and remembers the name', async () => {
    const file = modelBytes(REGRESSION)
    const compiled = await compile(file, { loss: named })
    const samples = toSamples({ x: [1, 2, 3], y: [1, 0] }, compiled.manifest, 1)
    const { published } = await trainAndPublish(file, compiled, samples)
    expect(Object.keys(await serve(published, [1, 2, 3]))).toEqual(['y'])
    expect((await compile(published, { loss })).manifest.loss).toEqual({ ...named, labels: ['target'] })
  })

  it('warns about a parameter that is used only with labels, unless it is frozen', async () => {
    const file = modelBytes(REGRESSION)
    expect((await compile(file, { loss: named })).warnings.join()).toMatch(
      /changes "importance", which .* only with labels/,
    )
    expect((await compile(file, { loss: named, frozen: ['importance'] })).warnings).toEqual([])
  })

  it('samples from the seed in training, and reproducibly in evaluation', async () => {
    const each = getCase('VAE')
    const compiled = await compile(each.model, { loss, batchSize: 512 })
    const copies = 1000
    const many = toSamples(
      { x: Array<number[]>(copies).fill(each.x).flat(), y: [] },
      compiled.manifest,
      copies * ROWS,
    )
    const first = await evaluate(compiled, many)
    const second = await evaluate(compiled, many)
    expect(first.metrics).toEqual(second.metrics)
    expect(maxError([first.metrics.loss ?? NaN], each.losses)).toBeLessThan(0.02)
    const train = async (seed: number) =>
      trainAndPublish(each.model, compiled, many, { seed, learningRate: 0.01 })
    const { losses, published } = await train(1)
    expect((await train(1)).losses).toEqual(losses)
    expect((await train(2)).losses).not.toEqual(losses)
    expect(losses[2]).toBeLessThan(0.8 * (each.losses[0] ?? NaN))
    expect(readModel(published).nodes.map(({ op }) => op)).not.toContain('RandomNormalLike')
  })

  it('gives a sample under DP-SGD the same random numbers, whichever samples come before it', async () => {
    const each = getCase('VAE')
    const compiled = await compile(each.model, { loss, privacy: { clippingNorm: 1, noiseMultiplier: 1 } })
    const trainer = await LocalTrainer.load(compiled)
    const listLosses = async (...rows: number[]): Promise<unknown[]> => {
      const losses: unknown[] = []
      await trainer.evaluate({
        parameters: new Float32Array(compiled.initialParameters.buffer),
        samples: selectSource(toSource(toSamples(each, compiled.manifest)), Uint32Array.from(rows)),
        onMetrics: (metrics) => losses.push(metrics.loss),
      })
      return losses
    }
    const all = await listLosses(0, 1, 2)
    expect(await listLosses(1, 2)).toEqual([all[1], all[2]])
    await trainer.close()
  })

  it.each([
    ['Dice', 'BinaryCrossEntropy', { shape: [4, 1, 4], type: 'float32' }],
    ['focal loss', 'SoftmaxCrossEntropy', { shape: [4], type: 'int32', classes: 3 }],
    ['tagger', 'SoftmaxCrossEntropy', { shape: [4, 4], type: 'int32', classes: 3 }],
    ['several heads', 'SoftmaxCrossEntropy', { shape: [4], type: 'int32', classes: 3 }],
  ])('scores the prediction of %s as %s does', async (name, type, label) => {
    const each = getCase(name)
    const compiled = await compile(admit(each.model, each.data), { ...each.settings, evaluationBatchSize: 4 })
    expect(getScoring(compiled.manifest)).toMatchObject({ loss: { type }, label })
    const { predictions, labels, metrics } = await evaluate(compiled, toSamples(each, compiled.manifest))
    const width = predictions.length / labels.length
    const hits = labels.flatMap((value, index) => {
      const logits =
        width === 1 ? [0, predictions[index] ?? NaN] : predictions.slice(index * width, (index + 1) * width)
      return value === -1 ? [] : [Number(logits.indexOf(Math.max(...logits)) === value)]
    })
    expect(metrics.accuracy).toBeCloseTo(hits.reduce((sum, hit) => sum + hit, 0) / hits.length, 6)
  })

  it('measures only the loss if there is nothing to score', async () => {
    const { manifest } = await compile(getCase('k-means').model, { loss })
    expect([manifest.metrics, getScoring(manifest), manifest.label.shape]).toEqual([
      ['loss'],
      undefined,
      [ROWS, 0],
    ])
  })

  it('rejects a label that is not a valid integer for its input', async () => {
    const each = getCase('several heads')
    const compiled = await compile(each.model, each.settings)
    const samples = toSamples({ ...each, y: each.y.with(3, 1.5) }, compiled.manifest)
    await expect(evaluate(compiled, samples)).rejects.toThrow(
      'samples.y[3] is 1.5, expected an integer from 0 to 2',
    )
  })

  const regression = modelBytes(REGRESSION)
  it.each<[string, Uint8Array, Settings, RegExp]>([
    ['no loss output', regression, { loss }, /needs an output named "loss".*"y", "error"/],
    ['an unknown loss output', regression, { loss: { ...loss, output: 'e' } }, /loss.model.output is "e"/],
    [
      'an unknown label',
      regression,
      { loss: { ...named, labels: ['t'] } },
      /loss.model.labels has "t"; the model's inputs/,
    ],
    ['a label twice', regression, { loss: { ...named, labels: ['target', 'target'] } }, /twice/],
    ['only labels', regression, { loss: { ...named, labels: ['target', 'x'] } }, /every input/],
    ['the loss as prediction', regression, { loss: named, output: 'error' }, /it names the prediction/],
    ['class weights', regression, { loss: named, classWeights: [1, 2] }, /classWeights do not apply/],
    [
      'nothing to serve',
      modelBytes({ ...REGRESSION, outputs: ['error'] }),
      { loss: { ...loss, labels: ['target'] } },
      /nothing could be served/,
    ],
    ['a prediction without labels', getCase('k-means').model, { loss, output: 'cluster' }, /takes no labels/],
    [
      'a prediction that does not fit',
      getCase('several heads').model,
      { loss: { ...loss, labels: ['size', 'kind'] }, output: 'logits' },
      /float32 \[batch, 3\].*"size", is float32 \[batch, 2\]/,
    ],
    [
      'one loss for the batch',
      modelBytes({
        ...MLP,
        nodes: [...MLP.nodes, node('ReduceMean', ['y'], 'loss', { keepdims: int(0) })],
        output: 'loss',
      }),
      { loss },
      /a result for each sample/,
    ],
  ])('rejects %s', async (_, file, settings, message) => {
    await expect(compile(file, settings)).rejects.toThrow(message)
  })
})
