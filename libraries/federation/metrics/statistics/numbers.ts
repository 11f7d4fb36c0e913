// Sums of errors over all label values, and the moments of each output.
import type { ErrorSums, OutputMoments } from '../metric.ts'
import { type Collector, readDense, type StatisticKind, toDense } from './statistic.ts'

const MAX_OUTPUTS = 1024
const FIELDS = 4
const NO_MOMENTS: OutputMoments = { count: 0, mean: 0, deviations: 0, squaredError: 0 }

export const errors: StatisticKind<ErrorSums> = {
  marker: 'errors',
  collect() {
    let count = 0
    let absolute = 0
    let squared = 0
    return {
      add({ labels, predicted, weights }) {
        for (let at = 0; at < labels.length; at++) {
          const error = Math.abs((predicted[at] as number) - (labels[at] as number))
          if (Number.isNaN(error)) continue
          const weight = weights?.[at] ?? 1
          count += weight
          absolute += weight * error
          squared += weight * error * error
        }
      },
      finish: () => ({ errors: toDense([count, absolute, squared]) }),
    }
  },
  isValid(vectors, _target, isAmount) {
    const values = readDense(vectors['errors'])
    return values.length === 3 && isAmount(values[0] ?? NaN) && values.every((value) => value >= 0)
  },
  createPool() {
    const sums = { count: 0, absolute: 0, squared: 0 }
    return {
      add(vectors) {
        const [count = 0, absolute = 0, squared = 0] = readDense(vectors['errors'])
        sums.count += count
        sums.absolute += absolute
        sums.squared += squared
      },
      finish: () => ({ ...sums }),
    }
  },
}

export const outputs: StatisticKind<OutputMoments[]> = {
  marker: 'outputs',
  limit: `the model has more than ${MAX_OUTPUTS} outputs`,
  collect: ({ size }, minimum) => (size > MAX_OUTPUTS ? undefined : collectMoments(size, minimum)),
  isValid(vectors, { size }, isAmount) {
    const values = readDense(vectors['outputs'])
    const isValid = ({ count, deviations, squaredError }: OutputMoments): boolean =>
      isAmount(count) && deviations >= 0 && squaredError >= 0
    return size <= MAX_OUTPUTS && values.length === FIELDS * size && readMoments(values).every(isValid)
  },
  createPool() {
    let pooled: OutputMoments[] = []
    return {
      add(vectors) {
        const added = readMoments(readDense(vectors['outputs']))
        pooled = added.map((moments, at) => combine(pooled[at] ?? NO_MOMENTS, moments))
      },
      finish: () => pooled.filter(({ count }) => count > 0),
    }
  },
}

function collectMoments(size: number, minimum: number): Collector {
  const moments = Array.from({ length: size }, () => NO_MOMENTS)
  const heaviest = new Float64Array(size)
  return {
    add({ labels, predicted, weights }) {
      for (let at = 0; at < labels.length; at++) {
        const label = labels[at] as number
        if (Number.isNaN(label)) continue
        const weight = weights?.[at] ?? 1
        const squaredError = weight * ((predicted[at] as number) - label) ** 2
        heaviest[at % size] = Math.max(heaviest[at % size] as number, weight)
        const one = { count: weight, mean: label, deviations: 0, squaredError }
        moments[at % size] = combine(moments[at % size] as OutputMoments, one)
      }
    },
    finish() {
      // If most of an output's labels are ignored, its mean would reveal the remaining cells, or the heaviest one.
      const sent = moments.map((each, at) =>
        each.count < minimum * (heaviest[at] as number) ? NO_MOMENTS : each,
      )
      return {
        outputs: toDense(sent.flatMap((each) => [each.count, each.mean, each.deviations, each.squaredError])),
      }
    },
  }
}

function readMoments(values: readonly number[]): OutputMoments[] {
  return Array.from({ length: values.length / FIELDS }, (_, at) => {
    const [count = 0, mean = 0, deviations = 0, squaredError = 0] = values.slice(
      FIELDS * at,
      FIELDS * (at + 1),
    )
    return { count, mean, deviations, squaredError }
  })
}

/** The update of Chan et al. Unlike sums of squares, it stays precise for labels with a large offset. */
function combine(a: OutputMoments, b: OutputMoments): OutputMoments {
  if (b.count === 0) return a
  if (a.count === 0) return b
  const count = a.count + b.count
  const shift = b.mean - a.mean
  return {
    count,
    mean: a.mean + (shift * b.count) / count,
    deviations: a.deviations + b.deviations + (shift * shift * a.count * b.count) / count,
    squaredError: a.squaredError + b.squaredError,
  }
}
