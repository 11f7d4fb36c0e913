// How many cases of each class a model expects, under several corrections of its scores. The hub measures the effect of
// class weights from these sums. Unlike score histograms, they pair no sample's score with its class.
import { toProbabilities } from '#answers/outputs/probabilities.ts'
import { sum } from '#util/sum.ts'
import type { ExpectedCases, Target } from '../metric.ts'
import { type Collector, readDense, type StatisticKind, toDense } from './statistic.ts'

/** Each sum lowers a class's log-odds by one of these, after the correction for the training's weights. */
export const SHIFTS = [-10, -6, -3, -1.5, 0, 1.5, 3, 6, 10]
/** Means are rounded to this step of log-odds, so that no search over possible rows can reproduce a sum. */
export const PRECISION = 0.01
const MAX_CLASSES = 256
/** A class has its weight, its cases, and a sum for each shift. */
const WIDTH = 2 + SHIFTS.length

export const expectedCases: StatisticKind<ExpectedCases[]> = {
  marker: 'expectedCases',
  collect: (target, _minimum, classWeights) =>
    classWeights?.length === target.size && fits(target) ? collectCases(classWeights) : undefined,
  isValid(vectors, target) {
    const values = readDense(vectors['expectedCases'])
    return fits(target) && values.length === WIDTH * target.size && values.every((value) => value >= 0)
  },
  createPool({ size }) {
    let sums = new Array<number>(WIDTH * size).fill(0)
    return {
      add(vectors) {
        const values = readDense(vectors['expectedCases'])
        sums = sums.map((total, at) => total + (values[at] ?? 0))
      },
      finish: () =>
        Array.from({ length: size }, (_, index) => {
          const [weight = 0, cases = 0, ...expected] = sums.slice(index * WIDTH, (index + 1) * WIDTH)
          return { weight, cases, expected }
        }),
    }
  },
}

const fits = ({ kind, size }: Target): boolean => kind === 'Classes' && size <= MAX_CLASSES

export const toLogOdds = (part: number, whole: number): number => Math.log(part / Math.max(0, whole - part))

function collectCases(classWeights: readonly number[]): Collector {
  const factors = SHIFTS.map(Math.exp)
  const classes = classWeights.map((weight) => ({ weight, cases: 0, sums: new Float64Array(SHIFTS.length) }))
  return {
    add({ labels, logits, weights }) {
      const meaning = { holds: 'Logits', classWeights } as const
      const all = toProbabilities(Float64Array.from(logits), logits.length / labels.length, meaning)
      labels.forEach((label, at) => {
        if (Number.isNaN(label)) return
        const weight = weights?.[at] ?? 1
        classes.forEach((each, index) => {
          const p = all[at * classes.length + index] as number
          if (label === index) each.cases += weight
          for (let step = 0; step < factors.length; step++)
            (each.sums[step] as number) += (weight * p) / (p + (1 - p) * (factors[step] as number))
        })
      })
    },
    finish() {
      const total = sum(classes.map(({ cases }) => cases))
      const round = (expected: number): number =>
        total / (1 + Math.exp(-PRECISION * Math.round(toLogOdds(expected, total) / PRECISION)))
      const values = classes.flatMap(({ weight, cases, sums }) => [weight, cases, ...sums.map(round)])
      // An infinite logit has no probability.
      return values.every(Number.isFinite) ? { expectedCases: toDense(values) } : {}
    },
  }
}
