import { describe, expect, it } from 'vitest'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { formatClasses } from './classes.ts'
import { formatResults } from './results.ts'
import { formatScores } from './scores.ts'

const format = (status: FederatedRoundStatus): string[] =>
  formatResults({ metadata: { name: 'fraud' }, spec: {} as never, status })

describe('formatResults', () => {
  it('prints nothing for a status without results, such as that of an older operator', () => {
    expect(format({ phase: 'Completed' })).toEqual([])
  })

  it("prints the evaluators' metrics, and what they have decided", () => {
    const scores = { nodes: 1, expected: 1, samples: 50, metrics: { loss: 0.5 }, base: { loss: 0.4 } }
    const status: FederatedRoundStatus = {
      phase: 'Completed',
      best: { round: 2, metricName: 'loss', metrics: {}, chosenBy: 'Evaluators' },
      evaluators: { ...scores, round: 2, metricName: 'loss', improved: false, choseRound: true },
    }
    const spec = { evaluators: { mustImprove: true } } as never
    expect(formatResults({ metadata: { name: 'fraud' }, spec, status }).slice(1)).toMatchInlineSnapshot(`
      [
        "  metric   evaluators   evaluators, base version",
        "  loss     0.500        0.400",
        "  best round 2 (by loss on the evaluators' data)",
        "  evaluators: round 2 on 50 samples of 1 evaluator",
        "  The evaluators' data chose the round.",
        "  The result was not published, because it does not beat the base version on the evaluators' data.",
      ]
    `)
  })

  it('does not say that the participants have evaluated if only the evaluators have', () => {
    const scores = { round: 2, nodes: 1, expected: 1, samples: 1, metrics: { loss: 0.5 }, metricName: 'loss' }
    const evaluation = { round: 2, evaluations: 3, nodes: 0, samples: 0, metrics: {} }
    const lines = format({ evaluation, evaluators: scores })
    expect([lines[0], lines.at(-1)]).toEqual([
      '\nResults of fraud, round 2:',
      '  evaluators: round 2 on 1 sample of 1 evaluator',
    ])
  })

  it('says which model the metrics of the last updates describe', () => {
    const counts = { updates: 1, wanted: 1, samples: 1, evaluations: 1, metrics: {}, completedAt: '' }
    const last = {
      ...counts,
      round: 2,
      trainingMetrics: { epsilon: 7.25 },
      receivedMetrics: { accuracy: 0.5 },
    }
    expect(format({ history: [last, { ...counts, round: 1 }] }).slice(1)).toEqual([
      '  training in round 2: epsilon 7.250',
      '  the model that nodes received for round 2, before they trained it: accuracy 0.500',
    ])
  })

  it('prints the metrics beside their reference values, the classes and the warnings', () => {
    const at = (node: string, value: number) => ({ node, value })
    const condition = { status: 'False', lastTransitionTime: '' } as const
    const lines = format({
      evaluation: {
        round: 3,
        evaluations: 3,
        nodes: 2,
        samples: 100,
        withheld: { TooFewSamples: 1 },
        metrics: { accuracy: 0.99, loss: 0.05 },
        baseline: { type: 'MostFrequentClass', metrics: { accuracy: 0.99 } },
        spread: [{ metric: 'loss', worst: at('a', 0.09), median: at('c', 0.05), best: at('b', 0.01) }],
        classes: [
          { name: 'ok', support: 99, precision: 0.99, recall: 1 },
          { name: 'fraud', support: 1, recall: 0 },
        ],
        confusion: [
          { label: 'ok', predicted: [99, 0] },
          { label: 'fraud', predicted: [1, 0] },
        ],
      },
      initial: { evaluations: 3, metrics: { accuracy: 0.5, loss: 0.7 } },
      best: { round: 2, metricName: 'loss', metrics: { loss: 0.04 } },
      outliers: [{ node: 'a', round: 3, message: 'its update is 90 times the median' }],
      rejections: [{ node: 'b', count: 2, round: 3, reason: 'UpdateRefused', message: 'it has 4 bytes' }],
      conditions: [
        { ...condition, type: 'Failed', reason: 'NotFailed', message: '' },
        { ...condition, type: 'BetterThanBaseline', reason: 'NoBetterThanBaseline', message: 'no better' },
      ],
    })
    expect(lines).toEqual([
      '\nResults of fraud, round 3 on the held-out samples of 3 nodes:',
      '  metric     model   most frequent class   before round 1   worst node   median node   best node',
      '  loss       0.050                         0.700            0.090 a      0.050 c       0.010 b',
      '  accuracy   0.990   0.990                 0.500',
      '  class   labels   precision   recall   as ok   as fraud',
      '  ok      99       0.990       1.000    99      0',
      '  fraud   1        -           0.000    1       0',
      '  best round 2 (loss 0.040)',
      '  note: 1 of 3 nodes sent no statistics for the detailed metrics: TooFewSamples 1',
      '  warning: the model finds no held-out sample of class fraud (0 of 1)',
      '  warning: a is an outlier in round 3: its update is 90 times the median',
      '  warning: b: 2 updates were rejected, the last in round 3: it has 4 bytes',
      '  warning: NoBetterThanBaseline: no better',
    ])
  })
})

it('lists only the classes with the lowest recall if there are many, and counts the others', () => {
  const classes = Array.from({ length: 20 }, (_, index) => ({
    name: `c${index}`,
    support: 1,
    recall: 1 - index / 20,
  }))
  const lines = formatClasses({ classes }, 'class')
  expect([lines.length, lines[1]?.split(' ')[0], lines.at(-1)]).toEqual([
    14,
    'c19',
    'and 8 classes with no lower recall',
  ])
})

it.each([
  [{ loss: 1, accuracy: 0.5, macroF1: 0.25 }, 'accuracy 50.0 %, macroF1 0.250'],
  [{ loss: 1, meanSquaredError: 4e12, rootMeanSquaredError: 2e6 }, 'rootMeanSquaredError 2000000'],
  [{ loss: 0.00002 }, 'loss 2.00e-5'],
  [{}, 'no metric is finite'],
])('formats the scores %j as %s', (metrics, text) => {
  expect(formatScores(metrics)).toBe(text)
})
