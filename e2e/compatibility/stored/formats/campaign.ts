// The files in a campaign's directory on the hub that 0.3.0 added or extended. privacy.ts and masking.ts have more.
import { join } from 'node:path'

import type * as Campaigns from '#federation/coordinator/campaign/campaign.ts'
import type * as Rounds from '#federation/coordinator/campaign/round.ts'
import type * as Plans from '#federation/coordinator/plan/plan.ts'
import type { AttemptRecord, StartRecord } from '#federation/coordinator/store/records.ts'
import type { ClosedRecord, EvaluationRecord } from '#federation/coordinator/store/results.ts'
import type * as Statistics from '#federation/coordinator/store/statistics-files.ts'
import { campaignPlan, containerTraining } from '#federation/coordinator/testing/plans.ts'
import type { CampaignPlan } from '#federation/wire/generated/tributary.ts'
import type * as Histories from '#hub/campaigns/planning/history-file.ts'

import type { Formats, Load } from '../format.ts'
import { blob, METRICS, STATISTICS } from './values.ts'

export const ATTEMPT: AttemptRecord = {
  round: 3,
  attempt: 2,
  participants: ['a', 'b', 'c'],
  minimumUpdates: 1,
  enoughUpdates: 2,
  openedMs: 2000,
  firstOpenedMs: 1000,
  deadlineMs: 9000,
  probing: { nodes: ['c'], waitSeconds: 5 },
  base: blob('base'),
  state: {},
  learningRate: 0.1,
  clippingNorm: 1.5,
  population: 4,
  bestRound: 1,
  limits: { rounds: 10, deadlineSeconds: 7 },
}
const MEASURED = { digest: 'update', samples: 30, steps: 4, loss: 0.5, norm: 1.25, seconds: 3.5 }
export const UPDATE = { ...MEASURED, participant: 'a' }

const OUTLIERS = [{ node: 'c', round: 2, message: 'its loss is high' }]
export const COLUMN = { count: 30, mean: 1.5, deviation: 0.5, missing: 2 }
export const START: StartRecord = {
  baseVersion: 1,
  baseDigest: 'model',
  parameters: blob('parameters'),
  trainableCount: 2,
  graphs: { manifest: blob('descriptor'), base: blob('frozen') },
  tensors: [{ shape: [2], trainable: true }],
  localRanges: [],
  podBytes: 2 ** 28,
  outliers: OUTLIERS,
  survey: { nodes: 3, samples: 90, columns: [COLUMN], classes: [], labels: { columns: [COLUMN] } },
}

const EVALUATION: EvaluationRecord = {
  participant: 'a',
  samples: 10,
  metrics: METRICS,
  ratios: { iou: { sum: 3, count: 4 } },
  columns: 'c1',
  stored: { initial: true },
  zone: 'east',
  data: { rows: 40, samples: 38, skipped: { unreadableFile: 2 }, notes: ['two files are damaged'] },
}

const SUMMARY = { evaluations: 2, metrics: METRICS, metricError: 0.01, details: 'CAI=' }
const CLOSED: ClosedRecord = {
  closedMs: 8000,
  results: {
    summary: SUMMARY,
    initial: SUMMARY,
    noMetrics: 'none',
    statistics: '{"nodes":2}',
    earlierBest: {
      round: 1,
      parameters: blob('best'),
      participants: 2,
      samples: 60,
      isPartlyEvaluated: true,
      summary: SUMMARY,
    },
    outliers: { nodes: OUTLIERS, peaks: { loss: 0.9 } },
  },
  sent: { bytes: 4096, isPartial: true },
}

export async function createRound(load: Load, folder: string, attempt = ATTEMPT): Promise<Rounds.Round> {
  return (await load<typeof Rounds>('libraries/federation/coordinator/campaign/round.ts')).Round.create(
    folder,
    attempt,
  )
}

export async function loadRound(load: Load, folder: string): Promise<Rounds.Round> {
  const round = await (
    await load<typeof Rounds>('libraries/federation/coordinator/campaign/round.ts')
  ).Round.load(folder)
  if (!round) throw new Error(`${folder} has no round`)
  return round
}

export async function createCampaign(
  load: Load,
  folder: string,
  changes: Partial<CampaignPlan>,
): Promise<Campaigns.Campaign> {
  const { Campaign } = await load<typeof Campaigns>('libraries/federation/coordinator/campaign/campaign.ts')
  const { validateCampaignPlan } = await load<typeof Plans>('libraries/federation/coordinator/plan/plan.ts')
  return await Campaign.create(folder, validateCampaignPlan(campaignPlan(changes)))
}

export async function loadCampaign(load: Load, folder: string): Promise<Campaigns.Campaign> {
  const { Campaign } = await load<typeof Campaigns>('libraries/federation/coordinator/campaign/campaign.ts')
  const campaign = await Campaign.load(folder)
  if (!campaign) throw new Error(`${folder} has no campaign`)
  return campaign
}

export async function openStatistics(load: Load, folder: string): Promise<Statistics.StatisticsFiles> {
  const { StatisticsFiles } = await load<typeof Statistics>(
    'libraries/federation/coordinator/store/statistics-files.ts',
  )
  return new StatisticsFiles(folder)
}

export const CAMPAIGN_FORMATS: Formats = {
  "a campaign's plan and start, with a container trainer": {
    write: async (load, folder) => {
      const campaign = await createCampaign(load, folder, {
        training: containerTraining(),
        tracksNodes: true,
      })
      await campaign.saveStart(START)
    },
    read: async (load, folder) => {
      const { plan, start } = await loadCampaign(load, folder)
      return { plan, start }
    },
  },
  "a task's plan": {
    write: async (load, folder) => {
      await createCampaign(load, folder, { task: { kind: { $case: 'evaluation', value: { version: 2 } } } })
    },
    read: async (load, folder) => (await loadCampaign(load, folder)).plan,
  },
  "a round's records and results": {
    write: async (load, folder) => {
      const round = await createRound(load, folder)
      await round.addUpdate({ ...UPDATE, size: 8, acceptedMs: 5500 })
      const sum = {
        tier: 'east',
        epoch: 1,
        offer: `sha256:${'b'.repeat(64)}`,
        ...blob('sum'),
        acceptedMs: 6000,
      }
      await round.addSum({ ...sum, members: [{ ...MEASURED, node: 'b' }], norm: 2.5, weight: 30 })
      const failure = { reason: 'TrainerExited', message: 'exit 1' }
      await round.addFailure({
        participant: 'c',
        attempt: 2,
        during: 'training',
        ...failure,
        evaluation: failure,
      })
      await round.save('commit', { closedMs: 7000, cutOff: ['c'], updates: [UPDATE] })
      await round.save('result', {
        parameters: blob('merged'),
        state: {},
        deltas: [],
        nextClippingNorm: 1.4,
        mergedMs: 7500,
        evaluationDeadlineMs: 9500,
        evaluators: ['a'],
        cutOff: ['c'],
      })
      await round.addEvaluation(EVALUATION)
      await round.save('closed', CLOSED)
    },
    read: async (load, folder) => {
      const { attempt, commit, result, closed, updates, sums, failures, evaluations } = await loadRound(
        load,
        folder,
      )
      const byNode = [updates, sums, failures, evaluations].flatMap((records) => [...records.values()])
      return { attempt, commit, result, closed, byNode }
    },
  },
  'statistics/': {
    write: async (load, folder) => {
      const initial = { samples: 10, metrics: METRICS, statistics: STATISTICS }
      await (await openStatistics(load, folder)).write('a', { statistics: STATISTICS, initial })
    },
    read: async (load, folder) => (await openStatistics(load, folder)).read('a'),
  },
  "a campaign's nodes.json": {
    // Node a has delivered, node b has missed the deadline, and node c was cut off.
    write: async (load, folder) => {
      const { saveHistories } = await load<typeof Histories>('hub/campaigns/planning/history-file.ts')
      const campaign = await createCampaign(load, folder, { tracksNodes: true })
      const round = await createRound(load, join(folder, 'rounds', '3'))
      await round.addUpdate({ ...UPDATE, size: 8, acceptedMs: 5500 })
      await round.save('commit', { closedMs: 9000, cutOff: ['c'], updates: [UPDATE] })
      await round.save('closed', { closedMs: 9500 })
      campaign.add(round)
      await saveHistories(campaign)
      await round.remove()
    },
    read: async (load, folder) => {
      const { loadHistories, getHistories } = await load<typeof Histories>(
        'hub/campaigns/planning/history-file.ts',
      )
      const campaign = await loadCampaign(load, folder)
      await loadHistories(campaign)
      return Object.fromEntries(getHistories(campaign))
    },
  },
}
