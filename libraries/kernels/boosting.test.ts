import { describe, expect, it } from 'vitest'
import { type BoostingKernels, type GradientJob, LOSS_KINDS, referenceBoosting } from './boosting.ts'
import { ensureAddon } from './native/build.ts'
import { loadBoostingKernels } from './native-kernels.ts'

await ensureAddon()
const native = loadBoostingKernels()

const ROWS = 300
/** Spreads the indices over -1…1 without a pattern. */
const noise = (index: number): number => Math.sin(index * 12.9898 + Math.cos(index) * 78.233)
const numbers = (length: number, toValue: (index: number) => number) =>
  Float32Array.from({ length }, (_, index) => toValue(index))

function createJob(kind: GradientJob['kind'], outputs: number): GradientJob {
  const toLabel = (index: number) => (kind === LOSS_KINDS.Squared ? 3 * noise(index + 1) : index % (kind + 1))
  return {
    kind,
    base: numbers(outputs, noise),
    scores: numbers(ROWS * outputs, (index) => 60 * noise(index) ** 5),
    labels: numbers(kind === LOSS_KINDS.Softmax ? ROWS : ROWS * outputs, (index) =>
      index % 29 ? toLabel(index) : NaN,
    ),
    weights: numbers(ROWS, (index) => 1.1 + noise(index + 2)),
    gradientScale: 127,
    hessianScale: 508,
    seed: 2 ** 32 - 7,
  }
}

/** Runs every kernel once, each on the results of the one before. */
function runAll(kernels: BoostingKernels, job: GradientJob) {
  const cells = new Uint16Array(ROWS * 3)
  const values = numbers(cells.length, (index) => (index % 13 ? Math.round(4 * noise(index)) / 4 : NaN))
  kernels.findBins(cells, values, Float32Array.of(-0.5, 0, 0.25, 0.6, 0.5), Int32Array.of(0, 4, 4, 5))
  const leaves = new Uint8Array(ROWS)
  kernels.findLeaves(leaves, cells, Int32Array.of(0, 1, 5, 2, -1, 1, 1, 0, -1), 2)
  const scores = job.scores.slice()
  kernels.addLeaves(scores, leaves, Float32Array.of(0.1, -0.2, 0.3, 0.7), job.base.length - 1)
  const gradients = new Int32Array(4 * scores.length)
  const bound = kernels.computeGradients(gradients, { ...job, scores })
  const histograms = new Int32Array(4 * 11 * 4)
  kernels.addHistograms(histograms, {
    cells,
    offsets: Int32Array.of(0, 6, 8, 11),
    gradients,
    leaves,
    skipped: 1,
  })
  return { cells, leaves, scores, gradients, bound, histograms }
}

it.each([
  ['Squared', 2],
  ['Logistic', 1],
  ['Softmax', 3],
] as const)('gives the same bits in C and in TypeScript for loss %s', (name, outputs) => {
  const job = createJob(LOSS_KINDS[name], outputs)
  const result = runAll(native, job)
  expect(native).not.toBe(referenceBoosting)
  expect(new Set(result.leaves).size).toBe(4)
  expect(result).toEqual(runAll(referenceBoosting, job))
})

describe.each([
  ['C', native],
  ['TypeScript', referenceBoosting],
])('in %s', (_name, kernels) => {
  const count = 20_000
  const job = {
    ...createJob(LOSS_KINDS.Logistic, 1),
    base: Float32Array.of(-2),
    scores: new Float32Array(count),
    labels: new Float32Array(count),
    weights: new Float32Array(count).fill(0.01),
  }

  it('rounds without a bias, even where a gradient is far below one unit', () => {
    const gradients = new Int32Array(4 * count)
    kernels.computeGradients(gradients, job)
    const total = gradients.reduce((all, word, at) => all + (at % 4 === 0 ? word : 0), 0)
    expect(total / count / 127 / 0.01).toBeCloseTo(1 / (1 + Math.exp(2)), 2)
  })

  it('reports a gradient that has no 32-bit integer', () => {
    const weights = job.weights.with(5, 1e30)
    expect(kernels.computeGradients(new Int32Array(4 * count), { ...job, weights })).toBe(Infinity)
  })
})

it('rejects trees and bins that point outside their arrays', () => {
  const leaves = Uint8Array.of(0)
  const cells = Uint16Array.of(0, 9)
  expect(() => native.findLeaves(leaves, cells, Int32Array.of(2, 0, 0), 1)).toThrow('names no feature')
  expect(() => native.findLeaves(leaves, cells, Int32Array.of(0, 0, 0), 2)).toThrow('fewer levels')
  const job = { cells, offsets: Int32Array.of(0, 2, 4), gradients: new Int32Array(4), leaves, skipped: -1 }
  expect(() => native.addHistograms(new Int32Array(16), job)).toThrow('outside the histograms')
})
