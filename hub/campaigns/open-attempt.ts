// Builds the record that opens a round or a new attempt. A round keeps its parameters and settings across attempts,
// even if the plan changes later.
import { getPlanType } from '#federation/campaign-types.ts'
import { learningRateAt } from '#training/runtime/schedule.ts'
import { getNewestSumLength, pickSumLength } from '#federation/coordinator/campaign/codec.ts'
import { chooseClippingNorm } from '#federation/coordinator/merging/influence.ts'
import { recordLimits } from '#federation/coordinator/plan/trainer-limits.ts'
import { parseSchedule } from '#federation/coordinator/plan/plan.ts'
import { findScoredBase } from '#federation/coordinator/campaign/training-settings.ts'
import type { Published } from '#federation/coordinator/merging/delta-base.ts'
import { findBestRound, findFinishedRound } from '#federation/coordinator/summary/finished-rounds.ts'
import type { AttemptRecord } from '#federation/coordinator/store/records.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'

type Basis = Pick<
  AttemptRecord,
  | 'base'
  | 'state'
  | 'learningRate'
  | 'population'
  | 'surveys'
  | 'bestRound'
  | 'published'
  | 'firstOpenedMs'
  | 'clippingNorm'
  | 'sumLength'
>

/** A Statistics task has no model. */
const NO_MODEL: Basis = { base: { digest: '', size: 0 }, state: {}, learningRate: 1, population: 1 }

/** Returns undefined unless the plan asks for the next round or a newer attempt. */
export function attemptToOpen(
  campaign: Campaign,
  openedMs: number,
  published: Published,
): AttemptRecord | undefined {
  const { plan, current, failure } = campaign
  const planned = plan.round
  if (!planned || plan.finished || failure) return undefined
  const basis =
    current?.number === planned.round ? getAttemptBasis(campaign) : getNextBasis(campaign, published)
  if (!basis) return undefined
  const { round, attempt, participants, minimumUpdates, deadlineSeconds, enoughUpdates, probing } = planned
  const deadlineMs = openedMs + deadlineSeconds * 1000
  return {
    round,
    attempt,
    participants,
    minimumUpdates,
    ...(enoughUpdates !== undefined && { enoughUpdates }),
    ...(probing?.nodes.length && { probing }),
    openedMs,
    deadlineMs,
    ...basis,
    ...recordLimits(plan, planned),
  }
}

function getAttemptBasis({ plan, current }: Campaign): Basis | undefined {
  if (!current || current.commit || (plan.round?.attempt ?? 0) <= current.attempt.attempt) return undefined
  const { base, state, learningRate, population, surveys, bestRound, published, clippingNorm } =
    current.attempt
  return {
    base,
    state,
    learningRate,
    population,
    firstOpenedMs: current.attempt.firstOpenedMs ?? current.attempt.openedMs,
    ...(surveys && { surveys }),
    ...(bestRound && { bestRound }),
    ...(published && { published }),
    ...(clippingNorm !== undefined && { clippingNorm }),
    ...pickSumLength(current.attempt),
  }
}

function getNextBasis(campaign: Campaign, version: Published): Basis | undefined {
  if (!getPlanType(campaign.plan).needsModel) return NO_MODEL
  const basis = getRoundBasis(campaign)
  if (!basis) return undefined
  const best = findBestRound(campaign)
  const published = findPublishedParameters(campaign, version)
  return { ...basis, ...(best && { bestRound: best.round }), ...(published && { published }) }
}

/** Each round hands them on, because many withheld rounds outlast the records of the published one. */
function findPublishedParameters(campaign: Campaign, version: Published): Basis['published'] {
  const { start, current } = campaign
  if (!version || !start || !findScoredBase(campaign, start)) return undefined
  return findFinishedRound(campaign, version.round)?.parameters ?? current?.attempt.published
}

function getRoundBasis({ plan, start, survey, current }: Campaign): Basis | undefined {
  const planned = plan.round
  const isClosed = current === undefined || current.closed !== undefined
  if (!isClosed || planned?.round !== (current?.number ?? 0) + 1) return undefined
  const base = current ? current.result?.parameters : (start?.parameters ?? survey?.model)
  if (!base) return undefined
  const { rounds, population } = planned
  const { learningRate } = plan.training.local
  const rate = learningRateAt(parseSchedule(plan.training), learningRate, planned.round, rounds)
  const state = current?.result?.state ?? {}
  return {
    base,
    state,
    learningRate: rate,
    population,
    ...chooseClippingNorm(plan, current),
    ...pickSumLength({ sumLength: getNewestSumLength({ start, current }) }),
    ...(!start && { surveys: true }),
  }
}
