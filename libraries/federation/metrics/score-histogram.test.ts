import { describe, expect, it } from 'vitest'

import { Random } from '#training/random.ts'

import { auc } from './definitions/auc.ts'
import { averagePrecision } from './definitions/average-precision.ts'
import { coarsen, countScores, HistogramSum, toHistogram } from './score-histogram.ts'
import { createRows, createTarget, evaluateNode, summarizeRows } from './testing/nodes.ts'

const BINARY = createTarget('Classes', 2)

function createNoise(): () => number {
  const random = new Random(1)
  return () => (random.below(2 ** 24) + random.below(2 ** 24) + random.below(2 ** 24)) / 2 ** 23 - 3
}

describe('coarse score histograms', () => {
  it.each([
    { name: 'balanced classes', every: 2, toScore: (z: number) => z },
    { name: 'rare positives', every: 1500, toScore: (z: number) => z },
    { name: 'saturated logits', every: 10, toScore: (z: number) => z ** 5 * 1e6 },
    { name: 'scores in a narrow range', every: 10, toScore: (z: number) => 0.3 + z * 1e-4 },
    { name: 'many ties', every: 10, toScore: (z: number) => Math.max(z, 0.5) },
  ])('keep AUC and average precision within 5e-4 for $name', ({ every, toScore }) => {
    const noise = createNoise()
    const labels = Array.from({ length: 30_000 }, (_, row) => Number(row % every === 0))
    const logits = labels.map((label) => Math.fround(toScore(1.5 * label + noise())))
    const select = (label: number) => toHistogram(logits.filter((_, row) => labels[row] === label))
    const exact = { target: BINARY, scores: [{ positives: select(1), negatives: select(0) }] }
    const { metrics } = summarizeRows(createRows(BINARY, labels, logits), (row) => Number(row % 7 === 0))
    expect(metrics['auc']).toBeCloseTo(auc.finalize(exact).value ?? NaN, 3)
    expect(metrics['averagePrecision']).toBeCloseTo(averagePrecision.finalize(exact).value ?? NaN, 3)
  })

  it('joins low scores at their median, and keeps high scores and large ties apart', () => {
    const histogram = toHistogram([9, 8, 7, 7, 7, 7, 7, 7, 3, 2, 1, 0])
    expect([...coarsen(histogram, 1)]).toEqual([9, 1, 8, 1, 7, 6, 2, 3, 0, 1])
  })

  it('sums many scores in bounded memory without losing any', () => {
    const sum = new HistogramSum()
    const noise = createNoise()
    for (let node = 0; node < 4; node++) sum.add(toHistogram(Array.from({ length: 70_000 }, noise)))
    expect(countScores(sum.finish())).toBe(280_000)
    expect(sum.finish().length).toBeLessThan(60_000)
  })

  it('fits the histograms of 32 classes into a valid message', () => {
    const labels = Array.from({ length: 3000 }, (_, row) => row % 32)
    const logits = Array.from({ length: 32 * labels.length }, createNoise())
    const { statistics } = evaluateNode('a', createRows(createTarget('Classes', 32), labels, logits))
    const sizes = Object.values(statistics.values).map(({ values }) => values.length)
    expect(sizes.reduce((a, b) => a + b)).toBeLessThan(162_000)
  })
})
