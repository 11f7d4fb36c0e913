import { expect, it } from 'vitest'
import { toHistogram } from '#federation/metrics/score-histogram.ts'
import { Explanation } from '#insights/verdict/explanation.ts'
import { choosePositive, describeTwoClasses } from './two-classes.ts'

const toLogOdds = (probability: number): number => Math.log(probability / (1 - probability))
const toScores = (positives: number[], negatives: number[]) => ({
  positives: toHistogram(positives.map(toLogOdds)),
  negatives: toHistogram(negatives.map(toLogOdds)),
})
const repeat = (count: number, value: number): number[] => new Array<number>(count).fill(value)

it('gives the precision, the recall and the observed share at each probability', () => {
  const scores = toScores([...repeat(8, 0.9), ...repeat(2, 0.3)], [...repeat(2, 0.9), ...repeat(18, 0.3)])
  expect(describeTwoClasses(scores, 30)).toEqual({
    prevalence: 1 / 3,
    precisionRecall: [
      { threshold: expect.closeTo(0.9) as number, precision: 0.8, recall: 0.8 },
      { threshold: expect.closeTo(0.3) as number, precision: 1 / 3, recall: 1 },
    ],
    calibration: [
      { predicted: expect.closeTo(0.3) as number, observed: 0.1 },
      { predicted: expect.closeTo(0.9) as number, observed: 0.8 },
    ],
  })
})

it.each([23, 101, 5000])('stores %i distinct scores in steps of at least five samples', (count) => {
  const all = Array.from({ length: count }, (_, at) => (at + 0.5) / count)
  const curves = describeTwoClasses(
    toScores(
      all.filter((_, at) => at % 3 === 0),
      all.filter((_, at) => at % 3 > 0),
    ),
    count,
  )
  const { twoClasses } = Explanation.parse({ twoClasses: { positive: '', ...curves } })
  const above = [
    0,
    ...twoClasses!.precisionRecall.map(
      ({ threshold }) => all.filter((each) => each >= threshold - 1e-9).length,
    ),
  ]
  expect(Math.min(...above.slice(1).map((size, at) => size - above[at]!))).toBeGreaterThanOrEqual(5)
  expect(above.at(-1)).toBe(count)
})

it('has no curves for few samples or one class', () => {
  expect(describeTwoClasses(toScores(repeat(9, 0.9), repeat(9, 0.1)), 18)).toBeUndefined()
  expect(describeTwoClasses(toScores(repeat(50, 0.9), []), 50)).toBeUndefined()
})

it('describes the first class if it is a clear minority', () => {
  const { index, scores } = choosePositive(toScores([...repeat(30, 0.9), ...repeat(5, 0.2)], repeat(10, 0.2)))
  const [first] = describeTwoClasses(scores, 45)?.precisionRecall ?? []
  expect([index, first]).toEqual([
    0,
    { threshold: expect.closeTo(0.8) as number, precision: 10 / 15, recall: 1 },
  ])
})
