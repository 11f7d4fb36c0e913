// Computes a round's results, once, when it closes. The nodes' statistics are read from disk a few at a time and added
// in order of node name, so memory does not grow with their size and a repeat after a crash gives the same bits.
import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { getOfflineMs } from '#federation/coordinator/campaign/offline-nodes.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { isPrivate } from '#federation/coordinator/plan/protection.ts'
import { getTrainer } from '#federation/coordinator/planned-trainer.ts'
import type { EvaluationRecord, ResultsRecord, SummaryRecord } from '#federation/coordinator/store/results.ts'
import type { NodeStatistics } from '#federation/coordinator/store/statistics-files.ts'
import {
  encodeDetails,
  findBestRound,
  findNewestResults,
} from '#federation/coordinator/summary/finished-rounds.ts'
import { storesClassWeights } from '#federation/coordinator/campaign/training-settings.ts'
import { readEvaluationSettings } from '#federation/metrics/settings.ts'
import { EvaluationAggregator } from '#federation/metrics/summarize.ts'
import type { Summaries } from '#hub/campaign-types/hub-type.ts'
import { addCoverage, isCovered } from './coverage.ts'
import { findDivergence } from './divergence.ts'
import { FormAggregator } from './form-results.ts'
import { hasHeldOutChanged } from './held-out.ts'
import { explainMissingMetrics } from './no-metrics.ts'
import { addParticipation, readParticipation } from './participation.ts'
import { summarizePrivately } from './private-summary.ts'
import { summarizeTrainers } from './trainer-results.ts'

const CONCURRENT_READS = 16

interface StoredEvaluation {
  readonly round: Round
  readonly record: EvaluationRecord
}

/** For every type whose nodes report metrics. The caller must hold the campaign's lock. */
export async function summarizeMetrics(
  campaign: Campaign,
  round: Round,
  createNoiseKey?: () => Uint8Array,
): Promise<Summaries> {
  const earlier = findNewestResults(campaign)
  const participation = addParticipation(earlier?.participation, {
    ...readParticipation(round, getPlanType(campaign.plan)),
    isOffline: (node) => getOfflineMs(campaign, round, node) < Infinity,
    bufferSize: campaign.lateRule?.bufferSize,
  })
  const carried = {
    ...carryRanking(campaign, round),
    divergence: findDivergence(campaign, round),
    participation,
  }
  const trainers = summarizeTrainers(campaign, round, earlier)
  if (isPrivate(campaign.plan))
    return { ...summarizePrivately(campaign, round, createNoiseKey), ...trainers, ...carried }
  const summary = await summarize(campaign, round, listEvaluations(round), (record, { statistics }) => ({
    ...record,
    statistics,
  }))
  return {
    summary,
    ...(await summarizeForm(campaign, round)),
    ...trainers,
    noMetrics:
      Object.keys(summary.metrics).length === 0
        ? explainMissingMetrics(round, getPlanType(campaign.plan))
        : undefined,
    initial: (await summarizeInitial(campaign, round)) ?? earlier?.initial,
    ...carried,
  }
}

function carryRanking(
  campaign: Campaign,
  round: Round,
): Pick<ResultsRecord, 'earlierBest' | 'heldOutChangedIn'> {
  const earlier = findNewestResults(campaign)
  const heldOutChangedIn =
    earlier?.heldOutChangedIn ??
    (hasHeldOutChanged(round, [...campaign.rounds.values()]) ? round.number : undefined)
  // The evaluators' ranking does not depend on the held-out samples.
  if (heldOutChangedIn !== undefined && !campaign.plan.evaluators?.chooseRound) return { heldOutChangedIn }
  return { earlierBest: findBestRound(campaign) ?? earlier?.earlierBest, heldOutChangedIn }
}

/** Deletes the statistics of a closed round, unless a later round may need to add to their initial evaluations. */
export async function dropStatistics(round: Round): Promise<void> {
  await round.scores.statistics.removeAll()
  if (!hasInitial(round)) await round.statistics.removeAll()
}

/** Deletes all statistics once the campaign has ended and no round can close any more. */
export async function dropFinalStatistics(campaign: Campaign): Promise<void> {
  const { plan, failure, current, rounds, baseScores } = campaign
  const willClose = current?.commit !== undefined && !current.closed
  if (!failure && (!plan.finished || willClose)) return
  for (const { statistics } of [...rounds.values(), baseScores]) await statistics.removeAll()
}

/** A slow node sends its initial evaluation in a later round. It is included as long as round 1 is retained. */
async function summarizeInitial(campaign: Campaign, round: Round): Promise<SummaryRecord | undefined> {
  if (!campaign.rounds.has(1) || !hasInitial(round)) return undefined
  const newestFirst = [...campaign.rounds.values()].sort((a, b) => b.number - a.number)
  const all = newestFirst.flatMap(listEvaluations).filter(({ record }) => record.stored?.initial)
  const firstByNode = new Map(all.map((evaluation) => [evaluation.record.participant, evaluation]))
  return summarize(campaign, round, [...firstByNode.values()], ({ participant }, { initial }) => ({
    participant,
    samples: 0,
    metrics: {},
    ...initial,
  }))
}

async function summarize(
  { plan }: Campaign,
  { attempt }: Round,
  evaluations: readonly StoredEvaluation[],
  select: (record: EvaluationRecord, stored: NodeStatistics) => Parameters<EvaluationAggregator['add']>[0],
): Promise<SummaryRecord> {
  if (evaluations.length === 0) return { evaluations: 0, metrics: {} }
  const total = createAggregator(plan)
  const covered = { means: 0, best: 0 }
  await forEachStored(evaluations, (record, stored) => {
    const evaluation = select(record, stored)
    total.add(evaluation)
    if (isCovered(evaluation)) covered.means += 1
    if (isCovered(evaluation, plan.bestBy)) covered.best += 1
  })
  const { metrics, details } = total.summarize()
  const summary = {
    evaluations: evaluations.length,
    metrics: keepFinite(metrics),
    details: encodeDetails(details),
  }
  return addCoverage(summary, (plan.bestBy ?? '') in summary.metrics ? covered.best : covered.means, attempt)
}

export function createAggregator(plan: Campaign['plan']): EvaluationAggregator {
  const settings = readEvaluationSettings(plan.training.local.evaluation)
  return new EvaluationAggregator(
    settings && { ...settings, storesClassWeights: storesClassWeights(plan) },
    getTrainer(plan)?.metrics,
  )
}

/** JSON cannot store other numbers. */
export function keepFinite(metrics: Readonly<Record<string, number>>): Record<string, number> {
  return Object.fromEntries(Object.entries(metrics).filter(([, value]) => Number.isFinite(value)))
}

async function summarizeForm({ start, plan }: Campaign, round: Round): Promise<Pick<ResultsRecord, 'form'>> {
  if (!start?.graphs.quantizedForm) return {}
  const total = new FormAggregator(readEvaluationSettings(plan.training.local.evaluation))
  await forEachStored(listEvaluations(round), ({ participant }, { form }) => total.add(participant, form))
  return { form: total.summarize(round.result?.ranges?.values) }
}

export async function forEachStored(
  evaluations: readonly StoredEvaluation[],
  visit: (record: EvaluationRecord, stored: NodeStatistics) => Promise<void> | void,
): Promise<void> {
  const sorted = evaluations.toSorted((a, b) => (a.record.participant < b.record.participant ? -1 : 1))
  for (let start = 0; start < sorted.length; start += CONCURRENT_READS) {
    const reads = sorted.slice(start, start + CONCURRENT_READS).map(async ({ round, record }) => ({
      record,
      stored: record.stored ? await round.statistics.read(record.participant) : {},
    }))
    for (const { record, stored } of await Promise.all(reads)) await visit(record, stored)
  }
}

export function listEvaluations(round: Round): StoredEvaluation[] {
  return [...round.evaluations.values()].map((record) => ({ round, record }))
}

function hasInitial({ evaluations }: Round): boolean {
  return [...evaluations.values()].some(({ stored }) => stored?.initial)
}
