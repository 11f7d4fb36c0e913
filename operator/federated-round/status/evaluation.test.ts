import { describe, expect, it } from 'vitest'
import { EvaluationStatus } from '#crds/federated-round/results.ts'
import { EvaluationSummary } from '#federation/wire/generated/tributary.ts'
import { toEvaluationStatus } from './evaluation.ts'

describe('toEvaluationStatus', () => {
  it('names the classes, rounds values and keeps counts exact', () => {
    const node = { node: 'a', value: 1 / 3 }
    const summary = EvaluationSummary.fromPartial({
      round: 2,
      evaluations: 3,
      metrics: { macroF1: 2 / 3 },
      details: {
        nodes: 2,
        samples: 1234576,
        withheld: { TooFewSamples: 1 },
        confusion: [1234567, 0, 9, 0],
        baseline: { type: 'MostFrequentClass', metrics: { macroF1: 0.5 } },
        classes: [
          { index: 0, support: 1234567, precision: 0.99999271, recall: 1 },
          { index: 1, support: 9, recall: 0 },
        ],
        spreads: [{ metric: 'loss', worst: node, median: node, best: node }],
      },
    })
    const rounded = { node: 'a', value: 0.333333 }
    expect(toEvaluationStatus(summary, ['honest', 'fraud'])).toStrictEqual({
      round: 2,
      evaluations: 3,
      metrics: { macroF1: 0.666667 },
      nodes: 2,
      samples: 1234576,
      withheld: { TooFewSamples: 1 },
      baseline: { type: 'MostFrequentClass', metrics: { macroF1: 0.5 } },
      classes: [
        { name: 'honest', support: 1234567, precision: 0.999993, recall: 1 },
        { name: 'fraud', support: 9, recall: 0 },
      ],
      confusion: [
        { label: 'honest', predicted: [1234567, 0] },
        { label: 'fraud', predicted: [9, 0] },
      ],
      spread: [{ metric: 'loss', worst: rounded, median: rounded, best: rounded }],
    })
  })

  it.each([
    [
      'that no evaluated sample has',
      2,
      [expect.stringContaining('no evaluated sample has class c1, c2, so')],
    ],
    ['only if a node sent statistics', 0, undefined],
  ])('notes declared classes %s', (_, length, notes) => {
    const classes = Array.from({ length }, (__, index) => ({ index, support: 1 - index }))
    const summary = EvaluationSummary.fromPartial({ details: { classes } })
    expect(toEvaluationStatus(summary, ['c0', 'c1', 'c2']).notes).toEqual(notes)
  })

  it('stays within the bounds of the schema', () => {
    const details = {
      classes: Array.from({ length: 200 }, (_, index) => ({ index, support: 1 })),
      confusion: Array<number>(33 * 33).fill(1),
      notes: Array<string>(40).fill('x'.repeat(600)),
    }
    const status = EvaluationStatus.parse(toEvaluationStatus(EvaluationSummary.fromPartial({ details })))
    expect(status.classes?.at(-1)?.name).toBe('99')
    expect(status.confusion).toBeUndefined()
  })
})
