// Follows a trainer's result from the node, over the wire, into the hub's summary.
import { describe, expect, it } from 'vitest'

import { validateEvaluation } from '../coordinator/nodes/validate-evaluation.ts'
import type { EvaluationSettings } from '../metrics/settings.ts'
import { summarizeEvaluations } from '../metrics/summarize.ts'
import { createRows, createTarget, summarizeRows } from '../metrics/testing/nodes.ts'
import { EvaluationResult } from '../wire/generated/tributary.ts'
import { findTrainerLoss, MetricsReport, toTrainerEvaluation, toUpdateMetrics } from './metrics.ts'
import { TrainerSettings } from './settings.ts'

const TRAINER = declare(
  { name: 'eval_loss', as: 'loss' },
  { name: 'train_loss', as: 'loss' },
  { name: 'acc', as: 'accuracy', scale: 0.01 },
  { name: 'bleu', as: 'bleu', better: 'Higher' },
)
const LOSS_ONLY = declare({ name: 'loss', as: 'loss' })
const MEANS = { minimumSamples: 1 }
const asking = (...metrics: string[]): EvaluationSettings => ({ metrics, minimumSamples: 1 })

function declare(...metrics: object[]): TrainerSettings {
  return TrainerSettings.parse({ version: 1, metrics })
}

function convert(report: object, trainer = TRAINER, settings: EvaluationSettings = MEANS) {
  return toTrainerEvaluation(MetricsReport.parse({ samples: 10, ...report }), trainer, settings)
}

function summarize(reports: object[], trainer = TRAINER, settings: EvaluationSettings = MEANS) {
  const nodes = reports.map((report, index) => {
    const { samples } = { samples: 10, ...report }
    const sent = { round: 1, parametersDigest: '', samples, ...convert(report, trainer, settings) }
    const received = EvaluationResult.decode(EvaluationResult.encode(sent).finish())
    expect(validateEvaluation(received, trainer)).toBeUndefined()
    return { participant: `node-${index}`, ...received }
  })
  return summarizeEvaluations(nodes, settings, trainer.metrics)
}

describe('metrics on the node', () => {
  it('renames and scales declared metrics, and prefers the entry that is declared first', () => {
    expect(convert({ metrics: { train_loss: 2, eval_loss: 1, acc: 50 } })).toEqual({
      metrics: { loss: 1, accuracy: 0.5 },
      notes: [],
      trainerNotes: [expect.stringContaining('train_loss is ignored')],
    })
    expect(convert({ metrics: { train_loss: 2 } }).metrics).toEqual({ loss: 2 })
  })

  it('counts undeclared names, and quotes them only to the trainer', () => {
    const { trainerNotes, ...forwarded } = convert({
      metrics: { bleu: 1, 'patient-7': 3, loss: 1 },
      statistics: { 'patient-8': [1] },
    })
    expect(forwarded).toEqual({
      metrics: { bleu: 1 },
      notes: [
        'metrics that trainer.container.metrics does not declare stay on the node: 2',
        'statistics other than confusion and errors stay on the node: 1',
      ],
    })
    expect(trainerNotes.join()).toMatch(/"patient-7", "loss".*"patient-8"/)
  })

  it('bounds the names that it quotes', () => {
    const metrics = Object.fromEntries(Array.from({ length: 1000 }, (_, at) => [`${at}`.repeat(500), 1]))
    expect(convert({ metrics }).trainerNotes.join().length).toBeLessThan(2000)
  })

  it.each(
    [null, 'secret', true, [1], 1e81, { sum: 1 }, { sum: 1, count: -1 }, { sum: null, count: 2 }].map(
      (value) => ({ value }),
    ),
  )('drops the value $value with a note that does not quote it', ({ value }) => {
    expect(convert({ metrics: { eval_loss: 1, bleu: value } })).toMatchObject({
      metrics: { loss: 1 },
      notes: [
        "the trainer's metric bleu is dropped: expected a finite number, or a sum with a count of at least 0",
      ],
    })
  })

  it.each([null, Number.NaN, Infinity, -1e81, { sum: null, count: 2 }])(
    'takes the loss %j for divergence',
    (loss) => {
      const report = { samples: 1, metrics: { eval_loss: loss } }
      const diverged = expect.objectContaining({ reason: 'TrainingDiverged' }) as Error
      expect(() => convert(report)).toThrow(diverged)
      expect(() => findTrainerLoss(report, TRAINER)).toThrow(diverged)
    },
  )

  it.each([
    { metrics: { train_loss: 0.5, bleu: null }, loss: 0.5 },
    { metrics: { train_loss: { sum: 3, count: 4 } }, loss: 0.75 },
    { metrics: { loss: 0.5 }, loss: undefined },
    { metrics: null, loss: undefined },
  ])('finds the training loss $loss in $metrics', ({ metrics, loss }) => {
    expect(findTrainerLoss({ samples: 1, metrics }, TRAINER)).toBe(loss)
  })

  it.each([{ bleu: null }, { bleu: { sum: null, count: 2 } }, { loss: null, bleu: 1 }])(
    'takes %j for divergence, although it has no declared loss',
    (metrics) => {
      expect(() => convert({ metrics })).toThrow(
        expect.objectContaining({ reason: 'TrainingDiverged' }) as Error,
      )
    },
  )

  it('blames the learning rate for a NaN loss only in training', () => {
    const report = { samples: 1, metrics: { eval_loss: null } }
    expect(() => convert(report)).toThrow(/not finite: check the node's data .* empty batch$/)
    expect(() => findTrainerLoss(report, TRAINER)).toThrow(
      /lower the learning rate, or check the node's data/,
    )
  })

  it('rejects a training loss that is text', () => {
    expect(() => findTrainerLoss({ samples: 1, metrics: { train_loss: '0.5' } }, TRAINER)).toThrow(
      expect.objectContaining({ reason: 'TrainerResultInvalid' }) as Error,
    )
  })

  it.each(['accuracy', 'balancedAccuracy', 'macroF1', 'auc', 'averagePrecision', 'meanIoU', 'dice'])(
    'drops %s outside of 0 to 1, and suggests a scale',
    (as) => {
      const trainer = declare({ name: 'score', as })
      for (const score of [84.3, -0.1, { sum: 843, count: 10 }, { sum: 1, count: 0 }]) {
        const { trainerNotes: _, ...forwarded } = convert({ metrics: { score } }, trainer)
        expect(forwarded).toEqual({ metrics: {}, notes: [expect.stringContaining('scale: 0.01')] })
      }
      for (const score of [0, 1, 1.00001])
        expect(convert({ metrics: { score } }, trainer)).toMatchObject({
          metrics: { [as]: score },
          notes: [],
        })
    },
  )

  it('forwards nothing without samples, and does not take the mean of nothing for divergence', () => {
    expect(convert({ samples: 0, metrics: { eval_loss: null, bleu: { sum: 1, count: 2 } } })).toEqual({
      metrics: {},
      notes: [],
      trainerNotes: ['samples is 0, so all metrics and statistics are dropped'],
    })
  })
})

describe('metrics on the hub', () => {
  it('weighs means by samples and ratios by their counts', () => {
    const { metrics } = summarize([
      { samples: 10, metrics: { eval_loss: 1, acc: { sum: 100, count: 1 }, bleu: { sum: 3, count: 0 } } },
      { samples: 30, metrics: { eval_loss: 3, acc: { sum: 100, count: 7 }, bleu: { sum: 1, count: 8 } } },
    ])
    expect(metrics).toEqual({ loss: 2.5, accuracy: 0.25, bleu: 0.5 })
  })

  it.each([MEANS, { ...MEANS, also: ['accuracy'] }, asking('loss', 'accuracy')])(
    'has no notes for a trainer that sends only means, with %j',
    (settings) => {
      const report = { metrics: { eval_loss: 1, acc: 50, bleu: { sum: 1, count: 2 } } }
      const { notes, withheld } = summarize([report, report], TRAINER, settings).details
      expect({ notes, withheld }).toEqual({ notes: [], withheld: {} })
    },
  )

  it('names the declared metrics that trainers left out', () => {
    const reports = [
      { metrics: { eval_loss: 1 } },
      { metrics: { bleu: { sum: 0, count: 0 } } },
      { samples: 0 },
    ]
    expect(summarize(reports).details.notes).toEqual([
      'loss: only 1 of 2 trainers reported it',
      "accuracy: no node's evaluation has it",
      'bleu: undefined, because its count is 0',
    ])
  })

  it('ranks nodes in the declared direction, and not without one', () => {
    const trainer = declare(
      { name: 'up', as: 'up', better: 'Higher' },
      { name: 'down', as: 'down', better: 'Lower' },
      { name: 'plain', as: 'plain' },
    )
    const reports = [1, 2].map((value) => ({ metrics: { up: value, down: value, plain: value } }))
    const best = summarize(reports, trainer).details.spreads.map(({ metric, best }) => [metric, best?.node])
    expect(best).toEqual([
      ['up', 'node-1'],
      ['down', 'node-0'],
    ])
  })

  it.each(['constructor', 'toString', 'hasOwnProperty', 'toJSON'])(
    'treats the name %s like any other',
    (name) => {
      const trainer = declare({ name, as: name, better: 'Higher' })
      const reports = [
        { metrics: { [name]: 1 } },
        { metrics: { [name]: { sum: 0, count: 30 } } },
        { metrics: {} },
      ]
      const { metrics, details } = summarize(reports, trainer)
      expect(Object.entries(metrics)).toEqual([[name, 0.25]])
      expect(details.spreads).toMatchObject([{ worst: { value: 0 }, best: { value: 1 } }])
      expect(details.notes).toEqual([`${name}: only 2 of 3 trainers reported it`])
      expect(findTrainerLoss({ samples: 1, metrics: {} }, declare({ name, as: 'loss' }))).toBeUndefined()
    },
  )

  it.each<{ said: string; samples?: number; metrics: object; ratios: object }>([
    { said: 'metric "accuracy" is not known; expected loss', metrics: { accuracy: 1 }, ratios: {} },
    { said: 'metric "toString" is not known', metrics: {}, ratios: { toString: { sum: 1, count: 1 } } },
    { said: 'metric loss is NaN', metrics: {}, ratios: { loss: { sum: Number.NaN, count: 1 } } },
    { said: 'ratio loss has the count -1', metrics: {}, ratios: { loss: { sum: 1, count: -1 } } },
    { said: 'ratios but no samples', samples: 0, metrics: {}, ratios: { loss: { sum: 1, count: 1 } } },
  ])('rejects an evaluation: $said', ({ said, samples = 1, metrics, ratios }) => {
    const statistics = { values: {}, withheld: 'NotSent', ratios: { values: ratios } }
    expect(validateEvaluation({ samples, metrics, statistics } as never, LOSS_ONLY)).toContain(said)
  })
})

describe('statistics', () => {
  const confusion = [
    [5, 1],
    [2, 2],
  ]
  const errors = { count: 10, absolute: 20, squared: 90 }
  const report = (statistics: object) => ({ metrics: { loss: 1 }, statistics })
  const NONE = declare()

  it("gives the built-in engine's metrics, classes and baseline from confusion matrices", () => {
    const settings = asking('accuracy', 'balancedAccuracy', 'macroF1', 'meanIoU', 'dice')
    const labels = [0, 0, 0, 0, 1, 1, 2, 0, 1, 2, 2, 0]
    const predicted = [0, 1, 0, 2, 1, 1, 0, 0, 0, 2, 1, 0]
    const logits = predicted.flatMap((winner) => [0, 1, 2].map((index) => Number(index === winner)))
    const count = (node: number, label: number, prediction: number): number =>
      labels.filter((each, row) => row % 2 === node && each === label && predicted[row] === prediction).length
    const reports = [0, 1].map((node) => ({
      samples: 6,
      statistics: { confusion: [0, 1, 2].map((label) => [0, 1, 2].map((each) => count(node, label, each))) },
    }))
    const expected = summarizeRows(
      createRows(createTarget('Classes', 3), labels, logits),
      (row) => row % 2,
      settings,
    )
    expect(Object.keys(expected.metrics)).toHaveLength(5)
    expect(summarize(reports, NONE, settings)).toEqual(expected)
  })

  it("gives the built-in engine's metrics and baseline from sums of errors and labels", () => {
    const settings = asking('meanAbsoluteError', 'meanSquaredError', 'rootMeanSquaredError', 'r2')
    const rows = createRows(createTarget('Numbers', 1), [1, 3, 6, 10], [2, 3, 4, 13])
    const reports = [
      { count: 2, absolute: 1, squared: 1, labelSum: 4, labelSquares: 10 },
      { count: 2, absolute: 5, squared: 13, labelSum: 16, labelSquares: 136 },
    ].map((sums) => ({ samples: 2, statistics: { errors: sums } }))
    const expected = summarizeRows(rows, (row) => row >> 1, settings)
    expect(expected.details.baseline?.type).toBe('Mean')
    expect(summarize(reports, NONE, settings)).toEqual(expected)
  })

  it('has the root of the squared error without sums of labels, and says what r2 needs', () => {
    const { metrics, details } = summarize(
      [report({ errors })],
      LOSS_ONLY,
      asking('rootMeanSquaredError', 'r2'),
    )
    expect(metrics).toEqual({ loss: 1, rootMeanSquaredError: 3 })
    expect(details.baseline).toBeUndefined()
    expect(details.notes).toEqual([
      'r2: left out, because it needs labelSum and labelSquares in statistics.errors from the trainer',
    ])
  })

  it.each([MEANS, { ...MEANS, also: ['accuracy'] }, asking('loss')])(
    'keeps them on the node with %j',
    (settings) => {
      const { statistics, notes } = convert(report({ confusion }), LOSS_ONLY, settings)
      expect(statistics).toBeUndefined()
      expect(notes).toEqual([expect.stringContaining('no metric in evaluation.metrics needs it')])
    },
  )

  it('keeps the sums of labels on the node unless a metric needs them', () => {
    const sent = report({ confusion, errors: { ...errors, labelSum: 1, labelSquares: 1 } })
    const { statistics } = convert(sent, LOSS_ONLY, asking('meanAbsoluteError'))
    expect(Object.keys(statistics?.values ?? {})).toEqual(['target', 'errors'])
  })

  it.each([
    { what: 'samples', samples: 9, confusion },
    {
      what: 'counts',
      samples: 10,
      confusion: [
        [1, 0],
        [0, 1],
      ],
    },
  ])('withholds them with too few $what', ({ samples, confusion }) => {
    const settings = { ...asking('macroF1'), minimumSamples: 10 }
    const { statistics } = convert({ samples, statistics: { confusion } }, NONE, settings)
    expect(statistics).toEqual({ values: {}, withheld: 'TooFewSamples' })
  })

  it.each([
    { what: 'a flat list', sent: { confusion: [5, 1, 2, 2] } },
    { what: 'rows of unequal length', sent: { confusion: [[5, 1], [2]] } },
    {
      what: 'shares',
      sent: {
        confusion: [
          [0.5, 0.5],
          [0, 1],
        ],
      },
    },
    {
      what: 'text',
      sent: {
        confusion: [
          ['5', 1],
          [2, 2],
        ],
      },
    },
    { what: 'too many classes', sent: { confusion: Array(1025).fill(Array(1025).fill(1)) } },
    { what: 'a null sum', sent: { errors: { ...errors, squared: null } } },
    { what: 'a sum that the hub would reject', sent: { errors: { ...errors, squared: 1e200 } } },
    { what: 'only one sum of labels', sent: { errors: { ...errors, labelSum: 1 } } },
  ])('drops $what, and keeps the means', ({ sent }) => {
    expect(convert(report(sent), LOSS_ONLY, asking('macroF1', 'r2'))).toMatchObject({
      metrics: { loss: 1 },
      statistics: { withheld: 'Invalid' },
      notes: [expect.stringContaining('is dropped: expected')],
    })
  })

  it('sends counts per class but no matrix for many classes', () => {
    const wide = Array<number[]>(1024).fill(Array<number>(1024).fill(1))
    const { metrics, details } = summarize(
      [report({ confusion: wide })],
      LOSS_ONLY,
      asking('balancedAccuracy'),
    )
    expect(metrics['balancedAccuracy']).toBe(1 / 1024)
    expect(details.confusion).toEqual([])
  })

  it('says why requested metrics are missing', () => {
    expect(summarize([report({})], LOSS_ONLY, asking('macroF1', 'auc')).details).toMatchObject({
      withheld: { NotSent: 1 },
      notes: [
        'macroF1: no node sent statistics: 1 with a trainer whose result lacks statistics.confusion or statistics.errors',
        expect.stringContaining('auc: left out'),
      ],
    })
  })
})

describe('the metrics of an update', () => {
  const metrics = [
    { name: 'train_loss', as: 'loss', scale: 1 },
    { name: 'val_loss', as: 'loss', scale: 1 },
    { name: 'acc', as: 'accuracy', scale: 0.01 },
    { name: 'val_acc', as: 'accuracy', scale: 1 },
  ]
  const half = { sum: 2, count: 4 }

  it.each([
    { sent: { train_loss: 1 }, before: [], expected: undefined, notes: 0 },
    { sent: { acc: 50 }, before: [], expected: { training: { accuracy: half }, received: {} }, notes: 0 },
    {
      sent: { acc: 50, val_acc: { sum: 1, count: 3 }, val_loss: 0.5 },
      before: ['val_acc', 'val_loss'],
      expected: { training: { accuracy: half }, received: { accuracy: { sum: 1, count: 3 }, loss: half } },
      notes: 0,
    },
    {
      sent: { train_loss: 1, val_loss: null, val_acc: 50 },
      before: ['val_loss'],
      expected: undefined,
      notes: 2,
    },
    { sent: { secret: 1 }, before: ['secret'], expected: undefined, notes: 1 },
  ])('are $expected for $sent', ({ sent, before, expected, notes }) => {
    const result = toUpdateMetrics({ samples: 4, metrics: sent, beforeTraining: before }, { metrics })
    expect([result.metrics, result.notes.length]).toEqual([expected, notes])
    expect(result.notes.join()).not.toContain('secret')
  })
})
