import { describe, expect, it } from 'vitest'
import type { TrainingManifest } from '#training/manifest.ts'
import { OutputScorer, type ServedOutput } from './score.ts'

function scoreBatches(manifest: TrainingManifest, batches: [ServedOutput, Float32Array | Int32Array][]) {
  const scorer = new OutputScorer(manifest, { minimumSamples: 0 })
  for (const [output, y] of batches)
    scorer.add(output, { y, count: output.values.length / output.shape.reduce((a, b) => a * b) })
  return scorer.finish().metrics
}

function score(loss: string, label: object, shape: number[], [values, labels]: [number[], number[]]) {
  const manifest = { loss: { type: loss }, label } as TrainingManifest
  const y = 'classes' in label ? Int32Array.from(labels) : Float32Array.from(labels)
  return scoreBatches(manifest, [[{ shape, values: Float64Array.from(values) }, y]])
}

describe('OutputScorer', () => {
  it.each([
    { outputs: 'logits', values: [-2, 3, 0.3, -1] },
    { outputs: 'probabilities', values: [0.1, 0.9, 0.6, 0.3] },
  ])('scores $outputs of a sigmoid', ({ values }) => {
    const metrics = score('BinaryCrossEntropy', { shape: [1, 1] }, [1], [values, [0, 1, 0, 0]])
    expect(metrics['accuracy']).toBe(0.75)
    expect(metrics['balancedAccuracy']).toBeCloseTo(5 / 6)
  })

  it.each([
    { layout: 'first', shape: [2, 3], values: [9, 0, 0, 0, 9, 9] },
    { layout: 'last', shape: [3, 2], values: [9, 0, 0, 9, 0, 9] },
  ])('scores a mask with the class axis $layout, without ignored positions', ({ shape, values }) => {
    const label = { shape: [1, 3], classes: 2, ignores: true }
    expect(score('SoftmaxCrossEntropy', label, shape, [values, [0, 1, -1]])).toMatchObject({
      accuracy: 1,
      dice: 1,
    })
  })

  it.each([
    { holds: undefined, accuracy: 0.5 },
    { holds: 'Logits', accuracy: 1 },
  ] as const)('reads scores between 0 and 1 that hold $holds', ({ holds, accuracy }) => {
    const manifest = { loss: { type: 'BinaryCrossEntropy' }, label: { shape: [1, 1] } } as TrainingManifest
    const output = { shape: [1], values: Float64Array.of(0.2, 0.9), holds }
    expect(scoreBatches(manifest, [[output, Float32Array.of(1, 1)]])['accuracy']).toBe(accuracy)
  })

  it.each([
    { values: [0.2, 0.3, 4], accuracy: 1 },
    { values: [4, 0.2, 0.3], accuracy: 1 },
    { values: [0.2, 0.3, 0.9], accuracy: 1 / 3 },
  ])('tells logits from probabilities by all batches: $values', ({ values, accuracy }) => {
    const manifest = { loss: { type: 'BinaryCrossEntropy' }, label: { shape: [1, 1] } } as TrainingManifest
    const metrics = scoreBatches(
      manifest,
      values.map((value) => [{ shape: [1], values: Float64Array.of(value) }, Float32Array.of(1)]),
    )
    expect(metrics['accuracy']).toBe(accuracy)
  })

  it('scores numbers in raw units', () => {
    const metrics = score(
      'MeanSquaredError',
      { shape: [1, 1] },
      [1],
      [
        [1, 5],
        [4, 2],
      ],
    )
    expect(metrics).toMatchObject({ meanAbsoluteError: 3, rootMeanSquaredError: 3, r2: -8 })
  })

  it('does not guess the class axis', () => {
    const label = { shape: [1, 2], classes: 2 }
    expect(() =>
      score(
        'SoftmaxCrossEntropy',
        label,
        [2, 2],
        [
          [1, 2, 3, 4],
          [0, 1],
        ],
      ),
    ).toThrow('no single axis of 2 classes')
  })

  it('rejects predictions that are not finite', () => {
    expect(() => score('MeanSquaredError', { shape: [1, 1] }, [1], [[NaN], [1]])).toThrow('not finite')
  })
})
