import { describe, expect, it } from 'vitest'

import { withhold } from './accumulator.ts'
import type { EvaluationSettings } from './settings.ts'
import { summarizeEvaluations } from './summarize.ts'
import {
  ALL_METRICS,
  createRows,
  createTarget,
  evaluateNode,
  type Rows,
  summarizeRows,
} from './testing/nodes.ts'

const BINARY = createTarget('Classes', 2)
const NUMBER = createTarget('Numbers', 1)
const DEFAULTS: EvaluationSettings = { minimumSamples: 1 }
const FOUR = createRows(BINARY, [0, 0, 1, 1], [-1, 2, 3, 1])

describe('summarizeEvaluations', () => {
  it('weights the reported means by samples, with or without settings', () => {
    const nodes = [
      { participant: 'b', samples: 30, metrics: { loss: 1, accuracy: 0.5 } },
      { participant: 'a', samples: 10, metrics: { loss: 3, accuracy: 1 } },
      { participant: 'c', samples: 0, metrics: {} },
    ]
    for (const settings of [undefined, DEFAULTS]) {
      expect(summarizeEvaluations(nodes, settings).metrics).toEqual({ accuracy: 0.625, loss: 1.5 })
    }
  })

  it("gives the model's error on the samples of a baseline that covers few of them", () => {
    const large = evaluateNode('a', createRows(NUMBER, [1, 3], [1.5, 3.5]), DEFAULTS)
    const metrics = { meanSquaredError: 9 }
    const small = { participant: 'b', samples: 1, metrics, statistics: withhold('TooFewSamples') }
    const summary = summarizeEvaluations([{ ...large, metrics: { meanSquaredError: 0.25 } }, small], DEFAULTS)
    expect(summary.details.notes).toEqual([
      'baseline: covers only 2 of 3 samples; on those, the model has meanSquaredError 0.25',
    ])
  })

  it('gives the same bits in any order', () => {
    const nodes = [0.1, 1e7, 0.3, -7].map((label, at) => ({
      ...evaluateNode(`n${at}`, createRows(NUMBER, [label, label / 3], [0.7, 0.2])),
      metrics: { loss: label / 7 },
    }))
    expect(summarizeEvaluations(nodes.toReversed(), DEFAULTS)).toEqual(summarizeEvaluations(nodes, DEFAULTS))
  })

  it.each<[string, Rows, EvaluationSettings, string[]]>([
    ['classes', FOUR, DEFAULTS, ['accuracy', 'balancedAccuracy', 'macroF1']],
    [
      'masks',
      { ...FOUR, target: { ...BINARY, isMask: true } },
      DEFAULTS,
      ['accuracy', 'balancedAccuracy', 'dice', 'macroF1', 'meanIoU'],
    ],
    [
      'an added metric',
      FOUR,
      { ...DEFAULTS, also: ['auc'] },
      ['accuracy', 'auc', 'balancedAccuracy', 'macroF1'],
    ],
    ['a list with an unknown name', FOUR, { ...DEFAULTS, metrics: ['macroF1', 'future'] }, ['macroF1']],
  ])('chooses the metrics for %s', (_name, rows, settings, expected) => {
    expect(Object.keys(summarizeRows(rows, undefined, settings).metrics)).toEqual(expected)
  })

  it.each([
    [{ ...DEFAULTS, metrics: ['loss'] }, ['target']],
    [DEFAULTS, ['classes', 'confusion', 'target']],
  ])('receives only the statistics that %j needs', (settings, names) => {
    expect(Object.keys(evaluateNode('a', FOUR, settings).statistics.values).sort()).toEqual(names)
  })

  it('counts the nodes without usable statistics by reason, and keeps their means', () => {
    const settings = { minimumSamples: 4 }
    const nodes = [
      evaluateNode('a', createRows(NUMBER, [1, 2, 3, 4], [1, 2, 3, 4]), settings),
      evaluateNode('b', FOUR, settings),
      evaluateNode('c', FOUR, settings),
      { ...evaluateNode('small', FOUR, settings, [0, 1, 2]), metrics: { loss: 1 } },
      evaluateNode('nan', { ...FOUR, predictions: [1, NaN, 1, 1] }, settings),
      { participant: 'old', samples: 9, metrics: { loss: 5 } },
      { participant: 'new', samples: 9, metrics: {}, statistics: { values: {}, withheld: 'Future' } },
    ]
    const { metrics, details } = summarizeEvaluations(nodes, settings)
    expect(nodes[3]).toHaveProperty('statistics', { values: {}, withheld: 'TooFewSamples' })
    expect(metrics).toMatchObject({ loss: 4, balancedAccuracy: 0.75 })
    expect(details).toMatchObject({ nodes: 2, samples: 8, confusion: [2, 2, 0, 4] })
    expect(details.withheld).toEqual({
      Inconsistent: 1,
      NotFinite: 1,
      NotSupported: 1,
      Other: 1,
      TooFewSamples: 1,
    })
  })

  it('says why no node sent statistics', () => {
    const nodes = [
      { participant: 'a', samples: 2, metrics: { loss: 1 }, statistics: withhold('TooFewSamples') },
    ]
    expect(summarizeEvaluations(nodes, { minimumSamples: 10, also: ['auc'] }).details.notes).toEqual([
      'auc: no node sent statistics: 1 with fewer than 10 held-out samples, or labels of one output (lower survey.minSamples, or in training raise evaluation.holdoutFraction; repeats of a held reading count once, and a site may count people)',
    ])
  })

  it.each<[string, Rows, string]>([
    [
      'auc',
      createRows(BINARY, [1, 1], [1, 2]),
      'undefined, because it needs both positive and negative labels',
    ],
    ['averagePrecision', createRows(BINARY, [0, 0], [1, 2]), 'undefined, because it needs positive labels'],
    [
      'dice',
      createRows(BINARY, [0, 0], [-1, -2]),
      'undefined, because class 1 is in no label and no prediction',
    ],
    ['r2', createRows(NUMBER, [0.1, 0.1, 0.1], [1, 2, 3]), 'undefined, because the labels do not vary'],
    ['r2', FOUR, 'does not apply to a model that predicts classes'],
    [
      'auc',
      createRows(createTarget('Classes', 33), [0], Array<number>(33).fill(0)),
      "left out, because the model has more than 32 classes, or the metric was chosen after a node evaluated, or a site's require.minCount withholds it",
    ],
  ])('omits %s with a note (%#)', (name, rows, note) => {
    const { metrics, details } = summarizeRows(rows)
    expect(metrics).not.toHaveProperty(name)
    expect(details.notes).toContain(`${name}: ${note}`)
  })

  it('gives the baseline the means that nodes report unasked', () => {
    const settings = { ...DEFAULTS, metrics: ['auc'] }
    const node = { ...evaluateNode('a', FOUR, settings), metrics: { loss: 1, accuracy: 0.75 } }
    expect(summarizeEvaluations([node], settings).details.baseline?.metrics).toEqual({
      accuracy: 0.5,
      auc: 0.5,
    })
  })

  it('ranks infinite logits', () => {
    const logits = [0, -Infinity, -Infinity, -Infinity, 0, -Infinity, -Infinity, -1, -1]
    expect(summarizeRows(createRows(createTarget('Classes', 3), [0, 1, 2], logits)).metrics['auc']).toBe(1)
  })

  it('says when a metric covers only some nodes', () => {
    const nodes = [evaluateNode('a', FOUR), evaluateNode('b', FOUR, DEFAULTS)]
    const { metrics, details } = summarizeEvaluations(nodes, { ...DEFAULTS, also: ['auc'] })
    expect(metrics['auc']).toBe(0.75)
    expect(details.notes).toEqual([expect.stringContaining('auc: leaves out 1 of 2 nodes')])
  })

  it('bounds statistics and details for thousands of classes', () => {
    const labels = Array.from({ length: 150 }, (_, row) => Math.min(row, 140) * 10)
    const logits = labels.flatMap((label) => Array.from({ length: 2000 }, (_, at) => Number(at === label)))
    const node = evaluateNode('a', createRows(createTarget('Classes', 2000), labels, logits), DEFAULTS)
    const { metrics, details } = summarizeEvaluations([node], DEFAULTS)
    expect(node.statistics.values['classes']?.values).toHaveLength(141)
    expect(metrics['macroF1']).toBe(1)
    expect(details.classes).toHaveLength(100)
    expect(details.classes.at(-1)).toEqual({ index: 1400, support: 10, precision: 1, recall: 1 })
    expect(details.notes).toEqual([
      'classes: lists the 100 most frequent of 141; the metrics cover all',
      'confusion matrix: left out for 2000 classes; the limit is 32',
    ])
  })

  it('names the worst, median and best node in each direction, except nodes with few samples', () => {
    const nodes = [1, 4, 2, 3, 9].map((value) => ({
      participant: `n${value}`,
      samples: value === 9 ? 1 : 10,
      metrics: { loss: value, accuracy: value / 10 },
    }))
    const { spreads } = summarizeEvaluations(nodes, { minimumSamples: 2 }).details
    expect(
      spreads.map(({ metric, worst, median, best }) => [metric, worst?.node, median?.node, best?.node]),
    ).toEqual([
      ['loss', 'n4', 'n3', 'n1'],
      ['accuracy', 'n1', 'n2', 'n4'],
    ])
  })

  it("computes each node's own value for the spread", () => {
    const { spreads } = summarizeRows(FOUR, (row) => row % 2).details
    expect(spreads.find(({ metric }) => metric === 'auc')).toMatchObject({
      worst: { node: 'node-1', value: 0 },
      best: { node: 'node-0', value: 1 },
    })
  })

  it('weights the means by the labels that count if some are ignored', () => {
    const target = { ...BINARY, ignores: true }
    const nodes = [
      { ...evaluateNode('a', { ...FOUR, target, rows: 1 }), metrics: { loss: 1 } },
      {
        ...evaluateNode('b', { ...FOUR, target, rows: 1, labels: [0, null, null, null] }),
        metrics: { loss: 6 },
      },
      { participant: 'c', samples: 1, metrics: { loss: 100 } },
    ]
    const { metrics, details } = summarizeEvaluations(nodes, DEFAULTS)
    expect(metrics['loss']).toBe(2)
    expect(details.notes).toEqual([expect.stringContaining('leave out 1 nodes without statistics')])
  })

  it('does not reveal an output whose labels are nearly all ignored', () => {
    const target = createTarget('Numbers', 2, { ignores: true })
    const rows = { target, rows: 3, labels: [1, 77, 2, null, 3, null], predictions: [1, 0, 2, 0, 3, 0] }
    const node = evaluateNode('a', rows, { minimumSamples: 3 })
    expect(node.statistics.values['outputs']?.values).toEqual([3, 2, 2, 0, 0, 0, 0, 0])
    expect(summarizeEvaluations([node], DEFAULTS).details.notes).toEqual([
      expect.stringContaining('leave out 1 label'),
    ])
  })

  it('compares a forecast with the last known value of the same column, where there is one', () => {
    const labels = [1, 10, 2, 20, 3, 30, 4, 40]
    const rows = {
      target: createTarget('Numbers', 4),
      rows: 2,
      labels,
      predictions: labels,
      lastKnown: [1, 10, NaN, NaN],
    }
    expect(summarizeRows(rows).details.baseline).toMatchObject({
      type: 'NoChange',
      metrics: { meanAbsoluteError: 11 / 4 },
    })
  })
})

describe('the anomaly threshold', () => {
  const summarize = (scores: number[], anomalyQuantile: number) => {
    const rows = { target: createTarget('None', 0), rows: scores.length, labels: [], predictions: [], scores }
    return summarizeRows(rows, (row) => row % 3, { ...ALL_METRICS, metrics: [], anomalyQuantile }).details
  }

  it.each([1e-35, 1e-3, 1, 1e30])('is at most 0.6 %% above the quantile of scores of order %d', (scale) => {
    const scores = Array.from({ length: 1001 }, (_, row) => scale * row ** 2)
    const { anomalyThreshold = NaN, notes } = summarize(scores, 0.99)
    expect(anomalyThreshold / (scale * 990 ** 2)).toBeGreaterThanOrEqual(1)
    expect(anomalyThreshold / (scale * 990 ** 2)).toBeLessThan(1.006)
    expect(notes).toEqual([])
  })

  it('is 0 if all scores are 0', () => {
    expect(summarize([0, 0, 0, 0], 0.5).anomalyThreshold).toBe(0)
  })

  it('comes with a note if there are too few scores for the quantile', () => {
    expect(summarize([1, 2, 4], 0.99)).toMatchObject({
      anomalyThreshold: expect.closeTo(3.96, 6) as number,
      notes: [expect.stringContaining('3 held-out samples are too few for the quantile 0.99')],
    })
  })
})
