import { expect, it } from 'vitest'
import { buildRecord } from '#crds/campaign-record/build.ts'
import { statisticsRound } from '#crds/testing/manifests.ts'
import { endedWith, FIRST_ROUND_MS, loggedRound, recordedCampaign } from '#crds/testing/records.ts'
import { keptRun, VERDICT } from '#local/testing/kept-runs.ts'
import { planRun } from './run.ts'

const COMPLETED = endedWith('Complete', 'RoundsDone')

function listValues(
  ...[campaign, round]: [ReturnType<typeof recordedCampaign>, ReturnType<typeof loggedRound>]
) {
  const { run } = planRun('city', buildRecord(campaign, { nowMs: FIRST_ROUND_MS, rounds: [round] }))
  return Object.fromEntries(run.points.map(({ key, value }) => [key, value]))
}

it('exports the spread at once, but the best round and the baseline only when they are final', () => {
  const spread = [{ metric: 'loss', worst: 3, median: 2, best: 1 }]
  const round = loggedRound(1, { spread, baseline: { type: 'Mean', metrics: { loss: 4 } } })
  const running = listValues(recordedCampaign(), round)
  expect(running).toMatchObject({ '_nodes/loss/worst': 3, '_nodes/loss/median': 2, '_nodes/loss/best': 1 })
  expect(Object.keys(running).filter((key) => /^_(best|baseline)/.test(key))).toEqual([])
  expect(listValues(recordedCampaign(COMPLETED), round)).toMatchObject({
    '_best/loss': 1,
    '_baseline/loss': 4,
  })
})

it('exports the columns of a Statistics task, without the values that were withheld', () => {
  const columns = [{ name: 'age', count: 90, missing: 10, mean: 41.5 }]
  const statistics = { nodes: 3, rows: 100, suppressedRows: 0, suppressedShare: 0, columns }
  const campaign = recordedCampaign({ ...COMPLETED, statistics }, statisticsRound())
  const values = listValues(campaign, loggedRound(1, { metrics: {} }))
  expect(values).toMatchObject({
    '_statistics/rows': 100,
    '_columns/age/mean': 41.5,
    '_columns/age/missing': 10,
  })
  expect(values).not.toHaveProperty(['_columns/age/deviation'])
})

it("exports a noised metric's error, and no count that is withheld", () => {
  const plain = listValues(recordedCampaign(COMPLETED), loggedRound(1, { samples: 7 }))
  expect(plain).toHaveProperty(['_round/samples'], 7)
  expect(Object.keys(plain).join()).not.toContain('metricError')
  const noised = listValues(recordedCampaign(COMPLETED), loggedRound(1, { samples: 0, metricError: 0.03 }))
  expect(noised).toMatchObject({ '_round/metricError': 0.03, '_best/_metricError': 0.03 })
  expect(noised).not.toHaveProperty(['_round/samples'])
})

it('marks totals that are lower bounds', () => {
  const rounds = [loggedRound(1, { partialTotals: true })]
  const { run } = planRun('city', buildRecord(recordedCampaign(), { nowMs: FIRST_ROUND_MS, rounds }))
  expect(run.tags).toContainEqual({ key: 'tributary.partialTotals', value: 'true' })
})

it("exports a kept run's notice and overall scores, and names no node", () => {
  const kept = { number: 3, command: 'simulate' as const, findings: [], notice: 'No guarantee' }
  const { run } = planRun('city', keptRun([1]).campaigns[0]!.record, { run: kept, verdict: VERDICT })
  expect(run.tags).toContainEqual({ key: 'tributary.run.notice', value: 'No guarantee' })
  expect(run.points).toContainEqual(expect.objectContaining({ key: '_verdict/alone', value: 0.82 }))
  expect(JSON.stringify(run)).not.toContain('north')
})
