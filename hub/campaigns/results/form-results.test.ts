import { expect, it } from 'vitest'
import { sanitizeForm } from '#federation/coordinator/nodes/validate-evaluation.ts'
import type { FormEvaluation } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { FormAggregator } from './form-results.ts'
import { warnOfWithheldForm } from '../compile-warnings.ts'

const report = (samples: number, accuracy: number, file = 'form'): FormEvaluation => ({
  digest: computeDigest(Buffer.from(file)),
  float32: { samples, metrics: samples > 0 ? { accuracy: 1 } : {} },
  quantized: { samples, metrics: samples > 0 ? { accuracy } : {} },
})

function summarize(...reports: (FormEvaluation | undefined)[]) {
  const total = new FormAggregator({ minimumSamples: 10 })
  for (const [index, each] of reports.entries()) total.add(`n${index}`, each && sanitizeForm(each))
  return total.summarize([0, 2])
}

it.each([
  [undefined, 'nodes that sent no evaluation of it: 1'],
  [report(900, 0, 'other'), 'nodes that built another form: 1'],
  [report(0, 0), 'nodes without held-out samples: 1'],
  [{ digest: '', failure: 'no memory' }, 'nodes that failed to evaluate it (no memory): 1'],
  [report(10, NaN), 'accuracy is NaN'],
  [{ ...report(10, 0), float32: undefined }, 'the evaluation is incomplete'],
])('leaves out a node that reports %j, and says so', (odd, note) => {
  const results = summarize(odd, report(10, 0.5), report(30, 1))
  expect(results.evaluation).toMatchObject({
    nodes: 2,
    samples: 40,
    float32: { accuracy: 1 },
    quantized: { accuracy: 0.875 },
  })
  expect(results.note).toContain(note)
})

it('keeps the ranges if no node calibrates', () => {
  expect(summarize({ ...report(2, 1), isTooSmall: true })).toMatchObject({
    nextRanges: [0, 2],
    note: 'nodes with too few samples to calibrate it: 1',
  })
  expect(summarize()).toMatchObject({ nextRanges: [0, 2], evaluation: undefined })
})

it.each([
  [undefined, { metrics: ['auc'] }, 0],
  ['macroF1', {}, 0],
  ['macroF1', { metrics: ['loss'] }, 1],
  ['auc', {}, 1],
  ['auc', { also: ['auc'] }, 0],
])('warns before training if the metric %s is missing from %j', (metric, settings, count) => {
  const training = {
    transfer: '{}',
    local: { evaluation: JSON.stringify({ minimumSamples: 10, ...settings }) },
  }
  expect(warnOfWithheldForm({ training } as Campaign['plan'], { quantization: { metric } })).toHaveLength(
    count,
  )
})
