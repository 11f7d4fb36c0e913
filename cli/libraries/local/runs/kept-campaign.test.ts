import { expect, it } from 'vitest'
import type { Finding } from '#insights/finding.ts'
import { keptRun } from '../testing/kept-runs.ts'
import { closeCampaign, placeInRealTime } from './kept-campaign.ts'

const kept = keptRun([2, 1]).campaigns[0]!
const waiting = { reason: 'TooFewNodes', severity: 'Critical' } as Finding

it.each([
  ['Completed', [], true, 'Completed', []],
  ['Running', [waiting], false, 'Failed', ['TooFewNodes']],
  ['Running', [], false, 'Failed', ['RunFailed']],
  ['Running', [waiting], true, 'Deleted', ['Interrupted', 'TooFewNodes']],
] as const)('closes a campaign that was %s (%#)', (...[before, findings, isInterrupted, after, reasons]) => {
  const open = { ...kept, record: { ...kept.record, outcome: before }, findings: [...findings] }
  const closed = closeCampaign(open, isInterrupted)
  expect(closed.record).toMatchObject({ outcome: after, reason: reasons[0] ?? 'RoundsDone' })
  expect(closed.findings.map(({ reason }) => reason)).toEqual(reasons)
})

it('keeps the warnings that no condition reports', () => {
  const { findings } = closeCampaign(kept, false, ['north is an outlier in round 2'])
  expect(findings).toMatchObject([{ severity: 'Warning', detail: 'north is an outlier in round 2' }])
})

it('moves a simulation to the time when it ran, and keeps its durations', () => {
  expect(placeInRealTime(kept.record, 'fresh', Date.parse('2030-05-05T12:00:00Z'))).toMatchObject({
    campaign: { uid: 'fresh', createdAt: '2030-05-05T12:00:00.000Z' },
    startedAt: '2030-05-05T12:01:00.000Z',
    rounds: [{ completedAt: '2030-05-05T12:01:10.000Z' }, { startedAt: '2030-05-05T12:01:10.000Z' }],
  })
})
