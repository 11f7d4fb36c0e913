// What 0.5.0 added to a campaign's results: the evaluators' scores, the coverage of a metric and the ranking of rounds.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Mlflow from '#cli/export/mlflow/run.ts'
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import type { ClosedRecord } from '#federation/coordinator/store/results.ts'
import type { ScoreFiles } from '#federation/coordinator/store/scores.ts'
import type { FederationVerdict } from '#insights/verdict/verdict.ts'
import type * as Runs from '#local/runs/store.ts'

import type { Formats, Load } from '../format.ts'
import { createCampaign, createRound, loadCampaign, loadRound, START } from './campaign.ts'
import { describeHeldOut, FINISHED, LAST_ROUND } from './extended.ts'
import {
  buildCampaignRecord,
  describeCompletion,
  describeExport,
  describeLog,
  parseSpec,
  readResource,
  RESULT,
  ROUND,
  STATUS,
  writeCampaignRecord,
} from './history.ts'
import { SCORES, VERDICT } from './kept-run.ts'
import { COVERAGE, METRICS, STATISTICS } from './values.ts'

const SKIPPED = { unreadableFile: 2 }
const BASE = { loss: 0.9, accuracy: 0.5 }
const COUNTS = { nodes: 1, expected: 2, samples: 40, metrics: { loss: 0.3, accuracy: 0.7 } }

const SUMMARY = {
  evaluations: 2,
  metrics: METRICS,
  coverage: COVERAGE,
  scores: {
    ...COUNTS,
    base: BASE,
    basis: 'basis-2',
    issues: [{ node: 'f', reason: 'NoScore', message: 'it is offline' }],
    skipped: SKIPPED,
    notes: ['two files are damaged'],
    comparable: { basis: 'basis-1', count: 2 },
  },
}
const CLOSED: ClosedRecord = {
  closedMs: 8000,
  results: {
    summary: SUMMARY,
    initial: SUMMARY,
    ranking: {
      metric: 'loss',
      value: 0.3,
      round: 3,
      since: 2,
      nodes: [{ node: 'a', samples: 10, value: 0.25 }],
    },
    earlierBest: { ...FINISHED, summary: SUMMARY, rank: { metric: 'loss', value: 0.2 } },
    outliers: { nodes: [], peaks: {} },
    participation: {
      sinceRound: 2,
      missedRounds: [
        ['a', 0],
        ['c', 2],
      ],
      uncounted: { nodes: ['c'], count: 1, rounds: 2, others: 1, sinceRound: 2, isEarly: true },
    },
  },
}

const OF_ROUND = { coverage: COVERAGE, evaluators: { ...COUNTS, partial: true } }
const SCORED_ROUND: LoggedRound = { ...ROUND, ...OF_ROUND }
const EVALUATORS = {
  ...OF_ROUND.evaluators,
  round: 2,
  metricName: 'loss',
  base: BASE,
  improved: true,
  choseRound: true,
}
const SCORED_RESULT = {
  ...RESULT,
  metricCoverage: '3/4',
  evaluators: EVALUATORS,
  best: { ...RESULT.best, chosenBy: 'Evaluators', coverage: COVERAGE },
  initial: { ...RESULT.initial, coverage: COVERAGE },
  privacy: { guarantee: { ...RESULT.privacy.guarantee, type: 'Groups', groupBy: ['patient'] } },
  history: [{ ...LAST_ROUND, ...OF_ROUND }],
}

const MEANS = { ...SCORES, seeds: 3 }
const NODE = { ...SCORES, name: 'edge-a', own: { ...SCORES, federated: 0.8 }, isWorst: true }
const EXPLAINED: FederationVerdict = {
  ...VERDICT,
  scoredOn: 'Evaluators',
  evaluators: { choseRound: true, gate: 'Approved', isPartial: true },
  isPerGroup: true,
  coverage: COVERAGE,
  nodes: [NODE],
  remedy: 'Ditto',
  seeds: {
    count: 3,
    failed: 1,
    overall: MEANS,
    nodes: [{ ...NODE, ...MEANS }],
    spread: { alone: 0.02, federated: 0.01 },
  },
  explanation: {
    inputs: {
      samples: 30,
      shuffles: 5,
      ranked: [{ name: 'speed', importance: 0.2, spread: 0.03 }],
      total: 2,
    },
    coefficients: {
      kind: 'LogOdds',
      outputs: ['jammed'],
      against: 'free',
      intercepts: [-1.5],
      terms: [
        { column: 'wind', category: 'N', values: [0.5] },
        { column: 'speed', isMissing: true, values: [-0.25] },
      ],
    },
    twoClasses: {
      positive: 'jammed',
      prevalence: 0.3,
      precisionRecall: [{ threshold: 0.5, precision: 0.8, recall: 0.6 }],
      calibration: [{ predicted: 0.2, observed: 0.25 }],
    },
    confusion: [{ label: 'free', predicted: [4, 1] }],
  },
}

/** Records a score from node `e` and a failure of node `f`. */
async function addScores(files: ScoreFiles, metrics: Record<string, number>): Promise<void> {
  const data = { rows: 42, samples: 40, skipped: SKIPPED, notes: ['two files are damaged'] }
  const score = {
    participant: 'e',
    samples: 40,
    metrics,
    data,
    warnings: ['UntestedVersion'],
    hasChanged: true,
  }
  await files.add(score, { statistics: STATISTICS })
  const failure = { reason: 'TrainerExited', message: 'exit 1', round: 3 }
  await files.add({ participant: 'f', samples: 0, metrics: {}, failure })
}

async function readScores({ records, statistics }: ScoreFiles): Promise<object> {
  return { records: Object.fromEntries(records), statistics: await statistics.read('e') }
}

async function getScoredCampaign(load: Load) {
  const evaluators = {
    profiles: ['lab'],
    dataset: 'test',
    chooseRound: true,
    mustImprove: true,
    unprotected: true,
  }
  const status = { ...STATUS, ...SCORED_RESULT, evaluators: { ...EVALUATORS, skipped: SKIPPED } }
  return { spec: { ...(await parseSpec(load)), evaluators }, status, rounds: [SCORED_ROUND] }
}

async function planMlflowRun(load: Load): Promise<object> {
  const { planRun } = await load<typeof Mlflow>('cli/export/mlflow/run.ts')
  const { run } = planRun('city', await buildCampaignRecord(load, await getScoredCampaign(load)))
  return {
    tags: Object.fromEntries([run.identity, ...run.tags].map(({ key, value }) => [key, value])),
    metrics: Object.fromEntries(run.points.map(({ key, step, value }) => [`${key} at step ${step}`, value])),
  }
}

export const loadRuns = async (load: Load): Promise<typeof Runs> =>
  await load<typeof Runs>('cli/libraries/local/runs/store.ts')

export const SCORE_FORMATS: Formats = {
  "a campaign's evaluators, and their scores of the base version": {
    write: async (load, folder) => {
      const nodes = ['e', 'f'].map((node) => ({ node, pod: `pod-${node}`, zone: 'east', certificate: 'c1' }))
      const evaluators = { nodes, chooseRound: true, mustImprove: true, vacantProfiles: ['lab'] }
      const campaign = await createCampaign(load, folder, { evaluators })
      await campaign.saveStart({ ...START, scoredBase: { problem: 'it does not compile' } })
      await addScores(campaign.baseScores, BASE)
    },
    read: async (load, folder) => {
      const { plan, start, baseScores } = await loadCampaign(load, folder)
      return {
        evaluators: plan.evaluators,
        scoredBase: start?.scoredBase,
        scores: await readScores(baseScores),
      }
    },
  },
  "a round's scores, coverage, participation and ranking": {
    write: async (load, folder) => {
      const round = await createRound(load, folder)
      const warnings = ['KeyNotSent', 'UntestedVersion', 'PartialModel', 'KeyNotSent:lr']
      await round.addEvaluation({
        participant: 'a',
        samples: 10,
        metrics: METRICS,
        noisedMetric: { sum: 2.5, count: 9.75 },
        trainer: { round: 3, training: {}, received: {}, warnings },
      })
      await addScores(round.scores, COUNTS.metrics)
      await round.save('closed', CLOSED)
    },
    read: async (load, folder) => {
      const { closed, evaluations, scores } = await loadRound(load, folder)
      return { closed, evaluations: [...evaluations.values()], scores: await readScores(scores) }
    },
  },
  'scored.json': describeHeldOut('scored.json'),
  'rounds.jsonl with scores and coverage': describeLog(SCORED_ROUND),
  'exported rounds with scores and coverage': describeExport(SCORED_ROUND),
  'completions/ with scores and coverage': describeCompletion(SCORED_RESULT),
  'CampaignRecord with scores, coverage and groups': {
    write: async (load, folder) => await writeCampaignRecord(load, folder, await getScoredCampaign(load)),
    read: readResource,
  },
  'an MLflow run with scores and coverage': {
    write: async (load, folder) =>
      await writeFile(join(folder, 'run.json'), JSON.stringify(await planMlflowRun(load))),
    // MLflow stores the run. A later release must keep the tags and metric names, so that it can continue the run.
    read: planMlflowRun,
  },
  'kept runs with seeds, evaluators and an explanation': {
    write: async (load, folder) => {
      const record = await buildCampaignRecord(load, await getScoredCampaign(load))
      const campaign = { namespace: 'city', record, verdict: EXPLAINED, findings: [] }
      await (await loadRuns(load)).saveRun(folder, { command: 'simulate', campaigns: [campaign] })
    },
    read: async (load, folder) => await (await loadRuns(load)).readRuns(folder),
  },
}
