import { expect, it } from 'vitest'
import { toProbabilities } from '#answers/outputs/probabilities.ts'
import { Random } from '#training/random.ts'
import { sum, sumBy } from '#util/sum.ts'
import { StatisticsAccumulator } from './accumulator.ts'
import type { EvaluationSettings } from './settings.ts'
import { type NodeEvaluation, summarizeEvaluations } from './summarize.ts'
import { validateStatistics } from './validate.ts'

type Samples = ReturnType<typeof draw>

/** Draws samples, each with its label and the logits that a model would predict if it inflated the odds by `weights`. */
function draw(shares: readonly number[], weights: readonly number[], count: number) {
  const random = new Random(1)
  const uniform = (): number => random.below(2 ** 30) / 2 ** 30
  return Array.from({ length: count }, () => {
    const odds = shares.map((share) => share * Math.exp(3 * uniform()))
    const drawn = uniform() * sum(odds)
    const label = odds.findIndex((_, index) => drawn < sum(odds.slice(0, index + 1)))
    return { label, logits: odds.map((each, index) => Math.log(each * (weights[index] ?? 1))) }
  })
}

function evaluate(samples: Samples, settings: Partial<EvaluationSettings>, minCount = 0): NodeEvaluation {
  const target = {
    kind: 'Classes',
    size: samples[0]?.logits.length ?? 0,
    isMask: false,
    ignores: false,
  } as const
  const accumulator = new StatisticsAccumulator(
    target,
    { minimumSamples: 0, ...settings },
    { count: minCount },
  )
  accumulator.add({
    rows: samples.length,
    labels: Int32Array.from(samples, ({ label }) => label),
    predictions: Float64Array.from(samples.flatMap(({ logits }) => logits)),
  })
  return { participant: '', samples: samples.length, metrics: {}, statistics: accumulator.finish() }
}

const AUC = { metrics: ['auc'] }
const measuring = (classWeights: readonly number[]) => ({ classWeights, measuresClassWeights: true })
const summarize = (...nodes: NodeEvaluation[]) =>
  summarizeEvaluations(nodes, { ...AUC, minimumSamples: 0, storesClassWeights: true })
const measure = (...nodes: NodeEvaluation[]): number[] => summarize(...nodes).details.classWeights
const predict = ({ logits }: Samples[number], classWeights: readonly number[]): Float32Array =>
  toProbabilities(logits, logits.length, { holds: 'Logits', classWeights })

/** The largest share by which a class's corrected probabilities miss its count. */
function findError(samples: Samples, measured: readonly number[]): number {
  expect(measured).toHaveLength(samples[0]?.logits.length ?? NaN)
  const rows = samples.map((sample) => predict(sample, measured))
  const errors = measured.map(
    (_, index) =>
      sumBy(rows, (row) => row[index] ?? NaN) / samples.filter(({ label }) => label === index).length - 1,
  )
  return Math.max(...errors.map(Math.abs))
}

const MODELS = [
  { shares: [0.97, 0.03], weights: [0.5, 16], tolerance: 0.05 },
  { shares: [0.03, 0.97], weights: [3, 0.9], tolerance: 0.03 },
  { shares: [0.6, 0.37, 0.03], weights: [0.55, 0.9, 11], tolerance: 0.1 },
  { shares: [0.9, 0.05, 0.03, 0.02], weights: [0.28, 5, 8, 12], tolerance: 0.1 },
]
const MANY = { shares: [4, 1].flatMap((share) => new Array<number>(20).fill(share)), tolerance: 0.05 }

it.each(
  [...MODELS, { ...MANY, weights: MANY.shares.map((share) => 1 / share) }].flatMap((model) =>
    [0, 0.5, 1, 1.3].map((effect) => ({ ...model, effect })),
  ),
)(
  'measures $weights from sums, if they act to the power of $effect',
  ({ shares, weights, effect, tolerance }) => {
    const samples = draw(
      shares,
      weights.map((weight) => weight ** effect),
      3000,
    )
    const nodes = [samples.slice(0, 500), samples.slice(500)].map((own) => evaluate(own, measuring(weights)))
    for (const { statistics } of nodes) {
      expect(statistics && validateStatistics(statistics)).toBeUndefined()
      expect(statistics?.values).not.toHaveProperty(['positives.0'])
    }
    expect(findError(samples, measure(...nodes))).toBeLessThan(tolerance)
  },
)

it.each(MODELS)('measures $weights from the histograms of older nodes', ({ shares, weights, tolerance }) => {
  const samples = draw(shares, weights, 3000)
  expect(findError(samples, measure(evaluate(samples, AUC)))).toBeLessThan(tolerance)
  const mixed = [
    evaluate(samples.slice(0, 1500), AUC),
    evaluate(samples.slice(1500), { ...AUC, ...measuring(weights) }),
  ]
  expect(findError(samples, measure(...mixed))).toBeLessThan(tolerance)
})

it.each([AUC, measuring([1, 1, 9])])('leaves out a class with few samples under %j', (settings) => {
  const measured = measure(evaluate(draw([0.5, 0.49, 0.01], [1, 1, 9], 200), settings))
  expect(measured.map(Math.sign)).toEqual([1, 1, 0])
})

it("keeps the training's weights for a model that separates the classes", () => {
  const samples = draw([0.8, 0.2], [1, 1], 200).map(({ label }) => ({ label, logits: [0, label ? 30 : -30] }))
  const [first = NaN, second = NaN] = measure(evaluate(samples, measuring([0.6, 2.4])))
  expect(second / first).toBeCloseTo(4)
})

it.each([
  ['a minimum count', {}, 5],
  ['only the loss', { metrics: ['loss'] }, 0],
  ['the role of an evaluator', { measuresClassWeights: false }, 0],
])('sends no sums with %s, and measures nothing unless most nodes send them', (_, settings, minCount) => {
  const samples = draw([0.8, 0.2], [1, 4], 200)
  const silent = evaluate(samples, { ...measuring([1, 4]), ...settings }, minCount)
  const sender = evaluate(samples, measuring([1, 4]))
  expect(silent.statistics?.values).not.toHaveProperty('expectedCases')
  expect(measure(silent, sender)).toEqual([])
  expect(measure(silent, sender, sender)).toHaveLength(2)
})

it.each(MODELS)(
  'computes the auc of the probabilities that are corrected for $weights',
  ({ shares, weights }) => {
    const samples = draw(shares, weights, 600)
    const aucs = shares.map((_, index) => {
      const list = (isCase: boolean): number[] =>
        samples.flatMap((each) =>
          (each.label === index) === isCase ? (predict(each, weights)[index] ?? NaN) : [],
        )
      const cases = list(true)
      const others = list(false)
      return sumBy(cases, (p) => others.filter((other) => other < p).length) / cases.length / others.length
    })
    const { metrics } = summarize(evaluate(samples, { ...AUC, classWeights: weights }))
    expect(metrics['auc']).toBeCloseTo(sum(aucs) / aucs.length, 3)
  },
)
