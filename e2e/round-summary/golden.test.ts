// Follows a finished round from the hub's records into every status, record, curve and export. Users' scripts and
// released programs read these, so the golden files also fix the order of fields.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { planRun } from '#cli/export/mlflow/run.ts'
import { buildRecord } from '#crds/campaign-record/build.ts'
import { LoggedRound } from '#crds/round-summary/stored.ts'
import { RoundState } from '#federation/wire/generated/tributary.ts'
import { buildCampaignState } from '#hub/campaigns/campaign-state.ts'
import { summarizeForLog } from '#hub/campaigns/round-log/summary.ts'
import { toLine } from '#hub/export/rounds/row.ts'
import { compareCampaigns } from '#insights/comparison/compare.ts'
import { comparisonToCsv } from '#insights/comparison/csv.ts'
import { buildCurve } from '#insights/curve.ts'
import { metadata, NOW, reconciled } from '#insights/testing/objects.ts'
import { listResultSamples } from '#operator/metrics/campaigns.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { aCampaign } from '#operator/testing/builders.ts'
import type { RunResult } from '#simulation/engine/engine.ts'
import { formatResultsCsv, formatResultsTable } from '#simulation/report/report.ts'
import { createRunResult } from '#simulation/testing/results.ts'
import { finishRound, ROUND_CASES } from './rounds.case.ts'

const EXPORTED = { uid: 'uid', namespace: 'city', name: 'digits', task: 'Training' } as const

function formatSections(sections: Record<string, unknown>): string {
  const format = (value: unknown): string =>
    typeof value === 'string' ? value.replaceAll('\r', '\\r').trimEnd() : JSON.stringify(value)
  return Object.entries(sections)
    .map(([title, value]) => `# ${title}\n${format(value)}\n`)
    .join('\n')
}

it.each(Object.entries(ROUND_CASES))('the %s round keeps its form in every output', async (name, stored) => {
  const directory = await mkdtemp(join(tmpdir(), 'tributary-round-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const { campaign: onHub, round } = await finishRound(directory, stored)
  const state = buildCampaignState(onHub, undefined, 0)
  const written = summarizeForLog(onHub, round, undefined)
  const logged = LoggedRound.parse(JSON.parse(JSON.stringify(written)))
  const campaign = reconciled({ campaign: aCampaign(stored.spec), hub: { kind: 'known', state } })
  const { history, metric, metricName, metricCoverage, evaluation, evaluators, best } = campaign.status ?? {}
  const spec = buildRecord(campaign, { nowMs: NOW, rounds: [logged] })
  const source = { campaign, record: { metadata: metadata('record'), spec } }
  const { points } = planRun('city', { ...spec, outcome: 'Completed' }).run
  const sections = {
    'on the wire': Buffer.from(RoundState.encode(state.history[0]!).finish()).toString('base64'),
    'log, as written': written,
    'log, as read': logged,
    'status.history': history,
    status: { metric, metricName, metricCoverage, best, evaluation, evaluators },
    gauges: listResultSamples(campaign as FederatedRoundResource),
    'record, from the log': {
      metric: spec.metric,
      metricCoverage: spec.metricCoverage,
      rounds: spec.rounds,
      best: spec.best,
      baseline: spec.baseline,
      evaluators: spec.evaluators,
    },
    'record, from the status': buildRecord(campaign, { nowMs: NOW, rounds: [] }).rounds,
    'curve, from the record': buildCurve(source),
    'curve, from the status': buildCurve({ campaign }),
    'compare -o csv': comparisonToCsv(compareCampaigns([source, { campaign: reconciled({}, 'other') }])),
    warehouse: toLine(EXPORTED, logged),
    MLflow: points.map((point) => Object.values(point).join(' ')).join('\n'),
  }
  await expect(formatSections(sections)).toMatchFileSnapshot(`testdata/golden/${name}.txt`)
})

it('simulated rounds, and campaigns without rounds, keep their columns', async () => {
  const plain = createRunResult('plain', [0.5, 0.75])
  const vary = (changes: object, spec: object = {}): RunResult => ({
    ...plain,
    name: 'varied',
    round: { ...plain.round, spec: { ...plain.round.spec, ...spec } },
    rounds: plain.rounds.map((round) => ({ ...round, ...changes })),
  })
  const full = vary({ test: { loss: 1 / 3 }, cutOff: 2, late: 1, devices: { asked: 4, merged: 3 } })
  const noised = vary(
    { metrics: { accuracy: 2 / 3 }, metricError: 1 / 30, trainingLoss: undefined },
    { privacy: { guarantee: { type: 'Nodes' } } },
  )
  const partial = vary({ test: undefined, coverage: { nodes: 3, eligible: 4 } })
  const sections = {
    'simulate --csv': formatResultsCsv([plain]),
    'simulate --csv, with every field': formatResultsCsv([plain, full]),
    'simulate --csv, with a guarantee': formatResultsCsv([noised, full, plain]),
    'simulate --csv, without rounds': formatResultsCsv([{ ...noised, rounds: [] }]),
    simulate: formatResultsTable([plain, full, noised]),
    'simulate --csv, with missing nodes': formatResultsCsv([partial, noised]),
    'simulate, with missing nodes': formatResultsTable([plain, partial]),
    'compare -o csv, without rounds': comparisonToCsv(compareCampaigns([{ campaign: reconciled({}) }])),
  }
  await expect(formatSections(sections)).toMatchFileSnapshot('testdata/golden/columns.txt')
})
