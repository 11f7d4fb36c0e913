import { describe, expect, it } from 'vitest'
import { validateEvaluation } from './validate-evaluation.ts'
import { summarizeEvaluations } from '#federation/metrics/summarize.ts'
import { MAX_METRIC } from '../updates/bounds.ts'

const good = { round: 1, parametersDigest: '', samples: 10, metrics: { loss: 0.5, accuracy: 1 } }

describe('validateEvaluation', () => {
  it.each([
    { name: 'classification metrics', change: {} },
    {
      name: 'regression metrics',
      change: { metrics: { meanAbsoluteError: 0, meanSquaredError: 1e12 } },
    },
    {
      name: 'the largest squared error of float32 values',
      change: { metrics: { loss: (2 * 3.41e38) ** 2 } },
    },
    { name: 'the maximum sample count', change: { samples: 1e9 } },
    { name: 'no held-out samples and no metrics', change: { samples: 0, metrics: {} } },
  ])('accepts $name', ({ change }) => {
    expect(validateEvaluation({ ...good, ...change })).toBeUndefined()
  })

  it.each([
    { said: 'metric "f1" is not known; expected loss, accuracy', change: { metrics: { f1: 1 } } },
    { said: 'metric "constructor" is not known', change: { metrics: { constructor: 1 } as never } },
    { said: 'metric loss is NaN', change: { metrics: { loss: Number.NaN } } },
    { said: 'metric loss is -Infinity', change: { metrics: { loss: -Infinity } } },
    { said: 'metric loss is 1e+308; expected a number of at most', change: { metrics: { loss: 1e308 } } },
    { said: 'metric accuracy is -1.1e+80', change: { metrics: { accuracy: -1.1e80 } } },
    {
      said: 'statistic',
      change: {
        statistics: { withheld: '', values: { sums: { length: 1, indices: [], values: [Number.NaN] } } },
      },
    },
    { said: 'samples are 0; expected an integer from 1', change: { samples: 0 } },
    { said: 'samples are 1000000001', change: { samples: 1_000_000_001 } },
  ])('rejects an invalid evaluation (error: $said)', ({ said, change }) => {
    expect(validateEvaluation({ ...good, ...change })).toContain(said)
  })
})

describe('the mean of accepted evaluations', () => {
  it('stays finite when a large fleet reports the largest allowed values', () => {
    const evaluations = Array.from({ length: 20_000 }, (_, i) => {
      return { participant: String(i), samples: 1e9, metrics: { loss: MAX_METRIC } }
    })
    expect((summarizeEvaluations(evaluations, undefined).metrics['loss'] ?? 0) / MAX_METRIC).toBeCloseTo(1, 9)
  })

  it('omits the mean when it overflows because of values that an older hub recorded', () => {
    const evaluations = ['a', 'b'].map((participant) => {
      return { participant, samples: 10, metrics: { loss: 1e308, accuracy: 1 } }
    })
    expect(summarizeEvaluations(evaluations, undefined).metrics).toEqual({ accuracy: 1 })
  })
})
