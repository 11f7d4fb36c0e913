import { describe, expect, it } from 'vitest'
import type { EvaluationStatus } from '../federated-round/results.ts'
import type { StatisticsStatus } from '../federated-round/statistics.ts'
import { containerRound, minimalRound, statisticsRound } from '../testing/manifests.ts'
import {
  endedWith,
  FIRST_ROUND_MS,
  largestRecord,
  loggedRound,
  range,
  recordedCampaign,
  recordManifest,
} from '../testing/records.ts'
import { validate } from '../validation/validate.ts'
import { buildRecord, closeRecord } from './build.ts'
import type { CampaignRecordSpec } from './campaign-record.ts'
import { MAX_SPEC_BYTES, measureJson } from './limits.ts'
import type { LoggedRound } from '../round-summary/stored.ts'

const nowMs = FIRST_ROUND_MS
const listNumbers = ({ rounds }: CampaignRecordSpec): number[] => rounds.map(({ round }) => round)
const listErrors = (spec: object): readonly string[] => validate({ ...recordManifest(), spec }).errors

/** The loss is lowest in round 333. */
const logOf = (first: number, last: number): LoggedRound[] =>
  range(first, last).map((round) => loggedRound(round, { metrics: { loss: Math.abs(round - 333) } }))

/** The rounds as a status lists them. */
const historyOf = (first: number, last: number) =>
  logOf(first, last)
    .map(({ round, updates, wanted, samples, evaluations, metrics, completedAt }) => {
      return { round, updates, wanted, samples, evaluations, metrics, completedAt }
    })
    .reverse()

const onNode = (value: number) => ({ node: 'edge-secret', value })
const evaluationOf = (round: number): EvaluationStatus => ({
  round,
  evaluations: 3,
  nodes: 3,
  samples: 9,
  metrics: { loss: 0.1 },
  notes: ['edge-secret sent none'],
  spread: [{ metric: 'loss', worst: onNode(3), median: onNode(2), best: onNode(1) }],
  confusion: [
    { label: 'cat', predicted: [4, 1] },
    { label: 'dog', predicted: [0, 4] },
  ],
})

describe('rounds', () => {
  it('keeps all rounds of a short campaign', () => {
    const record = buildRecord(recordedCampaign(), { nowMs, rounds: logOf(1, 100) })
    expect(record.rounds).toEqual(logOf(1, 100))
    expect(record.roundCounts).toEqual({ finished: 100, kept: 100, thinned: 0, missing: 0, stride: 1 })
    expect(record.startedAt).toBe('2026-01-01T00:00:00.000Z')
  })

  it('keeps the first, best and last of 1,000 rounds, and evenly spaced rounds with their totals', () => {
    const record = buildRecord(recordedCampaign(), { nowMs, rounds: logOf(1, 1000) })
    const multiples = range(1, 250).map((index) => 4 * index)
    expect(listNumbers(record)).toEqual([1, 333, ...multiples].sort((a, b) => a - b))
    expect(record.roundCounts).toEqual({ finished: 1000, kept: 252, thinned: 748, missing: 0, stride: 4 })
    expect(record.best).toEqual({ round: 333, metricName: 'loss', metrics: { loss: 0 } })
    expect(record.rounds.at(-1)).toMatchObject({ totalBytesUp: 100_000, totalSeconds: 10_000 })
  })

  it('keeps at most 500 rounds even if more would fit', () => {
    const rounds = historyOf(1, 501)
    expect(buildRecord(recordedCampaign(), { nowMs, rounds: rounds.slice(1) }).rounds).toHaveLength(500)
    expect(buildRecord(recordedCampaign(), { nowMs, rounds }).roundCounts).toMatchObject({
      kept: 253,
      stride: 2,
    })
  })

  it.each([13, 250])('selects the same rounds when they arrive %i at a time', (step) => {
    let record: CampaignRecordSpec | undefined
    for (let first = 1; first <= 1001; first += step)
      record = buildRecord(
        recordedCampaign(),
        { nowMs, rounds: logOf(first, Math.min(1001, first + step - 1)) },
        record,
      )
    expect(record).toEqual(buildRecord(recordedCampaign(), { nowMs, rounds: logOf(1, 1001) }))
  })

  it('counts the rounds that a status no longer has as missing, until the log supplies them', () => {
    const first = buildRecord(recordedCampaign({ history: historyOf(21, 30) }), { nowMs, rounds: [] })
    const second = buildRecord(recordedCampaign({ history: historyOf(36, 45) }), { nowMs, rounds: [] }, first)
    expect(second.roundCounts).toEqual({ finished: 45, kept: 20, thinned: 0, missing: 25, stride: 1 })
    expect(second.startedAt).toBe('2025-12-31T23:59:00Z')
    const filled = closeRecord(second, { nowMs, rounds: logOf(1, 47) })
    expect(filled.rounds).toEqual(logOf(1, 47))
    expect(filled).toMatchObject({
      roundCounts: { missing: 0 },
      outcome: 'Deleted',
      endedAt: loggedRound(47).completedAt,
    })
  })

  it('loses nothing when neither hub nor status has any round', () => {
    const best = { metricName: 'loss', evaluation: evaluationOf(333) }
    const full = buildRecord(recordedCampaign({ modelVersion: 'v2' }), {
      nowMs,
      rounds: logOf(1, 1000),
      best,
    })
    expect(buildRecord(recordedCampaign(), { nowMs, rounds: [] }, full)).toMatchObject({
      rounds: full.rounds,
      roundCounts: full.roundCounts,
      modelVersion: 'v2',
      best: { round: 333, confusion: full.best?.confusion },
    })
  })

  it('has the baseline once, and per round the spread of the shown and the deciding metric', () => {
    const spread = ['accuracy', 'f1', 'loss'].map((metric) => ({ metric, worst: 1, median: 2, best: 3 }))
    const baseline = { type: 'Mean', metrics: { loss: 2 } }
    const rounds = [loggedRound(1, { spread, baseline })]
    const record = buildRecord(recordedCampaign({ metricName: 'accuracy' }), { nowMs, rounds })
    expect(record.rounds).toEqual([loggedRound(1, { spread: spread.toSpliced(1, 1) })])
    expect(record.baseline).toEqual(baseline)
  })
})

describe('the best round', () => {
  it("has no confusion matrix rather than another round's", () => {
    const status = {
      evaluation: evaluationOf(3),
      best: { round: 2, metricName: 'loss', metrics: { loss: 1 } },
    }
    const before = buildRecord(recordedCampaign(), {
      nowMs,
      rounds: logOf(1, 1),
      best: { metricName: 'loss', evaluation: evaluationOf(1) },
    })
    expect(before.best?.confusion).toEqual(evaluationOf(1).confusion)
    expect(buildRecord(recordedCampaign(status), { nowMs, rounds: logOf(2, 3) }, before).best).toEqual(
      status.best,
    )
  })

  it.each([
    { from: 'the status', status: { heldOutChangedIn: 2 }, progress: {} },
    {
      from: 'the hub, before the status',
      status: { best: { round: 1, metricName: 'loss', metrics: {} } },
      progress: { heldOutChangedIn: 2 },
    },
  ])('is removed for good once $from reports changed held-out samples', ({ status, progress }) => {
    const before = buildRecord(recordedCampaign(), { nowMs, rounds: logOf(1, 1) })
    const changed = buildRecord(recordedCampaign(status), { nowMs, rounds: logOf(2, 3), ...progress }, before)
    const later = buildRecord(recordedCampaign(), { nowMs, rounds: logOf(4, 4) }, changed)
    expect(
      [before, changed, later].map(({ best, heldOutChangedIn }) => [best?.round, heldOutChangedIn]),
    ).toEqual([
      [1, undefined],
      [undefined, 2],
      [undefined, 2],
    ])
  })

  it("is ranked in the direction of a trainer's own metric if the hub names none", () => {
    const metrics = [{ name: 'eval score', reportAs: 'score', better: 'Higher' }]
    const manifest = containerRound({ until: { metric: 'score', patience: 3 } }, { metrics })
    const rounds = [1, 5, 5, 2].map((score, index) => loggedRound(index + 1, { metrics: { score } }))
    expect(buildRecord(recordedCampaign({}, manifest), { nowMs, rounds }).best?.round).toBe(2)
  })
})

describe('privacy', () => {
  const selector = { matchLabels: { 'kubernetes.io/hostname': 'edge-secret' } }

  it('names no node, and lists the omitted fields', () => {
    const manifest = minimalRound({
      participants: { profiles: ['gateway'], nodeSelector: selector },
      hierarchy: { type: 'Zones', zones: { controller: { nodeSelector: selector } } },
      template: { tolerations: [{ key: 'dedicated', value: 'edge-secret' }] },
    })
    const status = {
      ...endedWith('Failed', 'QuorumNotReached', 'edge-secret failed'),
      evaluation: evaluationOf(1),
    }
    const record = buildRecord(recordedCampaign(status, manifest), { nowMs, rounds: logOf(1, 1) })
    expect(JSON.stringify(record)).not.toContain('edge-secret')
    expect(record).toMatchObject({
      outcome: 'Failed',
      reason: 'QuorumNotReached',
      endedAt: '2026-01-02T00:00:00Z',
      best: { spread: [{ metric: 'loss', worst: 3, median: 2, best: 1 }] },
      campaign: {
        spec: { rounds: 3, participants: { profiles: ['gateway'] } },
        omittedFields: [
          'participants.nodeSelector',
          'hierarchy.zones.controller.nodeSelector',
          'template.tolerations',
        ],
      },
    })
  })

  it("keeps only the numbers and booleans of a trainer's settings", () => {
    const kept = { lr: '1e-3', max_tokens: '512', amp: 'True', momentum: '.9' }
    const config = {
      ...kept,
      url: 'https://u:hunter2@x',
      db_password: '1234',
      apiKey: '1234',
      id: '1234567890123456',
    }
    const manifest = containerRound({}, { config, command: ['train', '--key=hunter2'] })
    const { campaign } = buildRecord(recordedCampaign({}, manifest), { nowMs, rounds: [] })
    expect(campaign.spec.trainer?.container?.config).toEqual(kept)
    expect(campaign.omittedFields).toEqual(
      ['command', 'config.url', 'config.db_password', 'config.apiKey', 'config.id'].map(
        (path) => `trainer.container.${path}`,
      ),
    )
  })
})

describe('size', () => {
  it('stays valid and within the limit if everything is as large as possible', () => {
    const record = largestRecord()
    expect(measureJson(record)).toBeLessThanOrEqual(MAX_SPEC_BYTES)
    expect(listErrors(record)).toEqual([])
    expect(listNumbers(record)).toEqual(expect.arrayContaining([1, 333, 1000]))
    expect(record.best?.confusion?.[0]?.label).toMatch(/^1<{62}…$/)
    expect(record.campaign.spec.dataset).toBe('digits')
    expect(record.campaign.omittedFields).toContain('trainer.container.runningState')
  })

  const column = (index: number, bins: number) => ({
    name: `c${index}`,
    count: 9,
    missing: 0,
    histogram: range(1, bins).fill(2 ** 40),
  })
  const recordStatistics = (columns: number, bins: number, groups: number): CampaignRecordSpec => {
    const part = {
      nodes: 1,
      rows: 9,
      suppressedRows: 0,
      suppressedShare: 0,
      columns: range(1, columns).map((index) => column(index, bins)),
    }
    const statistics: StatisticsStatus = {
      ...part,
      zones: [{ ...part, zone: 'edge-secret' }],
      omittedZones: 2,
      groups: range(1, groups).map(() => ({ rows: 1, columns: part.columns })),
    }
    return buildRecord(recordedCampaign({ statistics }, statisticsRound()), { nowMs, rounds: logOf(1, 1) })
  }

  it.each([
    { columns: 4, groups: 2, kept: 4, omitted: {} },
    { columns: 8, groups: 30, kept: 8, omitted: { omittedGroups: 30 } },
    { columns: 64, groups: 2, kept: 48, omitted: { omittedGroups: 2, omittedColumns: 16 } },
  ])(
    'counts what it omits of statistics with $columns columns and $groups groups',
    ({ columns, groups, kept, omitted }) => {
      const record = recordStatistics(columns, 128, groups)
      expect(record.statistics).toMatchObject({ omittedZones: 3, ...omitted })
      expect(record.statistics?.columns).toHaveLength(kept)
      expect(record.statistics?.groups?.length).toBe('omittedGroups' in omitted ? undefined : groups)
      expect(JSON.stringify(record)).not.toContain('edge-secret')
      expect(measureJson(record)).toBeLessThanOrEqual(MAX_SPEC_BYTES)
      expect(listErrors(record)).toEqual([])
    },
  )
})

it('is rejected offline if a time is malformed', () => {
  expect(listErrors({ ...recordManifest().spec, startedAt: 'yesterday' })).toContain(
    'spec.startedAt: Invalid value: "yesterday": spec.startedAt in body must be of type date-time: "yesterday"',
  )
})

it.each([
  ['runs', {}],
  ['has completed', endedWith('Complete', 'RoundsDone')],
])('drops the coverage of an earlier metric if the campaign %s', (_, ending) => {
  const shown = { metric: '1.000', metricName: 'loss' }
  const partial = loggedRound(1, { metrics: { loss: 1 }, coverage: { nodes: 2, eligible: 3 } })
  const first = buildRecord(recordedCampaign(shown), { nowMs, rounds: [partial] })
  const next = buildRecord(recordedCampaign({ ...shown, ...ending }), { nowMs, rounds: logOf(2, 2) }, first)
  expect([first.metricCoverage, next.metricCoverage]).toEqual(['2/3', undefined])
})

describe('evaluators', () => {
  const choosing = minimalRound({ evaluators: { profiles: ['center'], chooseRound: true } })
  const best = { round: 2, metricName: 'loss', metrics: {} }
  const chosen = { ...best, chosenBy: 'Evaluators' }
  const progress = { nowMs, rounds: logOf(1, 3) }

  it('keeps the scores, but not the notes, which may name nodes', () => {
    const scores = { nodes: 1, expected: 1, samples: 50, metrics: { loss: 0.5 } }
    const final = { ...scores, round: 1, metricName: 'loss', base: { loss: 0.4 }, improved: false }
    const campaign = recordedCampaign({ evaluators: { ...final, notes: ['edge-secret'] } }, choosing)
    const record = buildRecord(campaign, { nowMs, rounds: [loggedRound(1, { evaluators: scores })] })
    expect([record.evaluators, record.rounds[0]?.evaluators]).toEqual([final, scores])
    expect(listErrors(record)).toEqual([])
  })

  it.each([
    ['no round, if they have chosen none', {}, undefined],
    ['no round that held-out samples chose', { best }, undefined],
    ['their round', { best: chosen }, chosen],
    ['their round, although the held-out samples changed', { best: chosen, heldOutChangedIn: 2 }, chosen],
  ])('ranks %s', (_, status, expected) => {
    const record = buildRecord(recordedCampaign(status, choosing), progress)
    expect([record.best, closeRecord(record, progress).best]).toEqual([expected, expected])
  })

  it('forgets their choice once they no longer choose', () => {
    const previous = buildRecord(recordedCampaign({ best: chosen }, choosing), progress)
    expect(buildRecord(recordedCampaign({ best }), progress, previous).best).toEqual(best)
  })
})
