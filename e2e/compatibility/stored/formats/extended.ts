// The records of a campaign that 0.4.0 added or extended: on the hub, on nodes and in the cluster.
import { join } from 'node:path'

import type * as HeldOut from '#edge-agent/trainer/participant/held-out-file.ts'
import type * as UpdateMetrics from '#edge-agent/trainer/participant/metrics-file.ts'
import type { ClosedRecord } from '#federation/coordinator/store/results.ts'
import type * as Rollout from '#hub/rollout/rollout-file.ts'

import type { Format, Formats, Load } from '../format.ts'
import {
  COLUMN,
  createCampaign,
  createRound,
  loadCampaign,
  loadRound,
  openStatistics,
  START,
} from './campaign.ts'
import {
  describeCompletion,
  parseSpec,
  readResource,
  RESULT,
  ROUND,
  STATUS,
  writeCampaignRecord,
} from './history.ts'
import { describeAccount, describePlan, ENTRY, ROWS, ROWS_PROTECTION } from './privacy.ts'
import { blob, CAMPAIGN, FORM_RESULTS, METRICS, STATISTICS } from './values.ts'

const SUMMARY = { evaluations: 2, metrics: METRICS }
export const FINISHED = {
  round: 1,
  parameters: blob('finite'),
  participants: 2,
  samples: 60,
  summary: SUMMARY,
  form: FORM_RESULTS,
}
const CLOSED: ClosedRecord = {
  closedMs: 8000,
  results: {
    summary: SUMMARY,
    form: FORM_RESULTS,
    trainer: { training: METRICS, received: { score: 0.5 }, warnings: { SamePartition: 'a' } },
    earlierBest: FINISHED,
    heldOutChangedIn: 2,
    divergence: { sinceRound: 2, lastFinite: FINISHED },
    outliers: { nodes: [], peaks: {} },
  },
}

const UPDATE = { key: 'train/3', digest: 'update' }
const UPDATE_METRICS = { training: { iou: { sum: 3, count: 4 } }, received: { iou: { sum: 1, count: 4 } } }

export const LAST_ROUND = {
  round: 2,
  updates: 3,
  wanted: 4,
  samples: 90,
  evaluations: 3,
  metrics: METRICS,
  trainingMetrics: { iou: 0.75 },
  receivedMetrics: { iou: 0.25 },
  cutOff: 1,
  completedAt: '2026-01-01T00:00:30Z',
}

export function describeHeldOut(name: string): Format {
  const hasChanged = async (load: Load, folder: string, digest: string): Promise<boolean> => {
    const file = await load<typeof HeldOut>('edge-agent/trainer/participant/held-out-file.ts')
    return await file.hasHeldOutChanged(join(folder, name), CAMPAIGN, digest)
  }
  return {
    write: async (load, folder) => {
      await hasChanged(load, folder, 'first')
    },
    // Check 'other' before 'first'. In the opposite order, the test would pass even if the file could not be read.
    read: async (load, folder) => ({
      other: await hasChanged(load, folder, 'other'),
      same: await hasChanged(load, folder, 'first'),
    }),
  }
}

const loadMetrics = async (load: Load) =>
  await load<typeof UpdateMetrics>('edge-agent/trainer/participant/metrics-file.ts')

export async function openRollout(load: Load, folder: string): Promise<Rollout.RolloutFile> {
  return await (await load<typeof Rollout>('hub/rollout/rollout-file.ts')).RolloutFile.open(folder)
}

export const EXTENDED_FORMATS: Formats = {
  "a campaign's revision, coarse scales and quantized form": {
    write: async (load, folder) => {
      const campaign = await createCampaign(load, folder, { revision: 1 })
      await campaign.saveStart({
        ...START,
        graphs: { ...START.graphs, quantizedForm: blob('form') },
        survey: { nodes: 3, samples: 90, columns: [{ ...COLUMN, coarseNodes: 2 }], classes: [] },
      })
    },
    read: async (load, folder) => {
      const { plan, start } = await loadCampaign(load, folder)
      return { plan, start }
    },
  },
  'the plan of a campaign with independent rows': describePlan({
    ...ROWS_PROTECTION,
    guarantee: { ...ROWS_PROTECTION.guarantee, independentRows: true },
  }),
  "a round's results with a trainer's report, a quantized form and a divergence": {
    write: async (load, folder) => {
      const round = await createRound(load, folder)
      await round.save('commit', { closedMs: 7000, updates: [] })
      await round.save('result', {
        parameters: blob('merged'),
        state: {},
        deltas: [],
        ranges: { values: [0, 3] },
        mergedMs: 7500,
        evaluationDeadlineMs: 9500,
        evaluators: ['a'],
      })
      await round.addEvaluation({
        participant: 'a',
        samples: 10,
        metrics: METRICS,
        heldOutChanged: true,
        isBelowFloor: true,
        trainer: { ...UPDATE_METRICS, round: 3, warnings: ['SamePartition', 'MissedFirstRound'] },
      })
      await round.save('closed', CLOSED)
    },
    read: async (load, folder) => {
      const { result, closed, evaluations } = await loadRound(load, folder)
      return { result, closed, evaluations: [...evaluations.values()] }
    },
  },
  'statistics/ with a quantized form': {
    write: async (load, folder) => {
      const evaluation = { samples: 10, metrics: METRICS, statistics: STATISTICS }
      const form = {
        digest: 'form',
        quantized: evaluation,
        float32: evaluation,
        activations: STATISTICS.values.confusion,
        isTooSmall: true,
        failure: 'no memory',
        clipsInputs: true,
        clipsOutputs: true,
      }
      await (await openStatistics(load, folder)).write('a', { form })
    },
    read: async (load, folder) => (await openStatistics(load, folder)).read('a'),
  },
  'rollout.json with displaced versions and a failed gate': {
    write: async (load, folder) => {
      const refused = [{ version: 3, reason: 'GateFailed', gate: 'accuracy', message: 'low', atMs: 4000 }]
      const progress = { stable: 1, displaced: [2], refused }
      await (await openRollout(load, folder)).write({ progress, baselines: [] })
    },
    read: async (load, folder) => (await openRollout(load, folder)).progress,
  },
  'held-out.json': describeHeldOut('held-out.json'),
  'update-metrics.json': {
    write: async (load, folder) =>
      (await loadMetrics(load)).saveMetrics(join(folder, 'update-metrics.json'), UPDATE, UPDATE_METRICS),
    read: async (load, folder) =>
      (await loadMetrics(load)).readMetrics(join(folder, 'update-metrics.json'), UPDATE),
  },
  "completions/ with changed held-out samples and a trainer's metrics": describeCompletion({
    ...RESULT,
    heldOutChangedIn: 2,
    history: [LAST_ROUND],
  }),
  'CampaignRecord with changed held-out samples': {
    write: async (load, folder) => {
      const status = { ...STATUS, heldOutChangedIn: 2, history: [LAST_ROUND] }
      const rounds = [{ ...ROUND, round: 1 }]
      await writeCampaignRecord(load, folder, { spec: await parseSpec(load), status, rounds })
    },
    read: readResource,
  },
  "version 2 of a PrivacyBudget's account": describeAccount([
    {
      ...ENTRY,
      campaign: 'running',
      uid: 'u1',
      mechanism: { type: 'Rows', ...ROWS, exchangesRows: true },
      lastRun: 'run-7',
    },
    { ...ENTRY, campaign: 'ended', uid: 'u2', mechanism: { type: 'Rows', ...ROWS }, closed: 'Unconfirmed' },
  ]),
}
