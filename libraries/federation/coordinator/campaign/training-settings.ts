// What a node trains with in a round. Assignments carry it, and the members of a masked group sign it.
import { getPlanType } from '#federation/campaign-types.ts'
import { isQuantized } from '#federation/codecs/configuration.ts'
import { readEvaluationSettings } from '#federation/metrics/settings.ts'
import type { LocalTraining, ScoredBase, TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { toCompiledGraphs } from '#federation/wire/graphs.ts'
import { getGuarantee, isPrivate } from '../plan/protection.ts'
import { withLimits } from '../plan/trainer-limits.ts'
import type { StartRecord } from '../store/records.ts'
import type { Campaign } from './campaign.ts'
import { pickSumLength } from './codec.ts'
import type { Round } from './round.ts'

export function describeTraining(
  campaign: Campaign,
  round: Round,
  start: StartRecord,
  node: string,
): TrainAssignment {
  return {
    round: round.number,
    graphs: toCompiledGraphs(start.graphs),
    parameters: round.attempt.base,
    training: withLimits(getLocalTraining(campaign, round), round.attempt),
    deadlineUnixMs: campaign.getDeadline(round),
    serverControl: campaign.strategy.sections.includes('control')
      ? round.attempt.state['control']
      : undefined,
    measureInitialLoss: campaign.strategy.needsInitialLoss,
    transfer: campaign.plan.training.transfer,
    deltas: round.attempt.deltas ?? campaign.rounds.get(round.number - 1)?.result?.deltas ?? [],
    bestRound: round.attempt.bestRound,
    published: round.attempt.published,
    ...(hasEarlierUpdate(campaign, round, node) && { hasContributed: true }),
    ...getKeptParameters(campaign, start),
    ...pickSumLength(round.attempt),
  }
}

function hasEarlierUpdate({ rounds }: Campaign, round: Round, node: string): boolean {
  return [...rounds.values()].some(({ number, updates }) => number < round.number && updates.has(node))
}

/** Pods keep the initial parameters for comparisons and, with quantized downloads, as the base of the last delta. */
export function getKeptParameters(
  campaign: Campaign,
  start: StartRecord,
): Pick<TrainAssignment, 'keptParameters'> {
  const { digest } = start.parameters
  const isNeeded =
    isQuantized(campaign.download) || findScoredBase(campaign, start)?.parameters?.digest === digest
  return isNeeded ? { keptParameters: digest } : {}
}

/**
 * What participants compare a round's model with. Under a guarantee that would cost epsilon. A container trainer may
 * count its evaluations or keep state in them, so it is compared by its initial evaluation.
 */
export function findScoredBase(
  { plan }: Pick<Campaign, 'plan'>,
  { parameters, scoredBase }: StartRecord,
): ScoredBase | undefined {
  const { runsUserCode, replacesModel } = getPlanType(plan)
  if (runsUserCode || getGuarantee(plan)) return undefined
  return replacesModel ? toScoredBase(scoredBase) : { parameters }
}

export function toScoredBase(base: StartRecord['scoredBase']): ScoredBase | undefined {
  return base && 'graphs' in base
    ? { parameters: base.parameters, graphs: toCompiledGraphs(base.graphs) }
    : undefined
}

/** Uses the scheduled learning rate that was fixed when the round opened. */
export function getLocalTraining(campaign: Campaign, { attempt }: Round): LocalTraining {
  return {
    ...campaign.plan.training.local,
    learningRate: attempt.learningRate,
    ...getDataChecks(campaign),
    ...getScoreCorrection(campaign),
  }
}

export function storesClassWeights({ storesWeightsByDefault, training }: Campaign['plan']): boolean {
  return (
    storesWeightsByDefault ?? readEvaluationSettings(training.local.evaluation)?.storesClassWeights ?? false
  )
}

/** Nodes correct their scores only if `predict` will correct those of the published version. */
export function getScoreCorrection({ plan }: Campaign): Pick<LocalTraining, 'correctsScores'> {
  return storesClassWeights(plan) ? { correctsScores: true } : {}
}

/** Protected pods ignore limits. They are removed here too, so that simulated devices behave alike. */
export function getDataChecks({ plan, start }: Campaign): Pick<LocalTraining, 'checks'> {
  const { columns, limits = [] } = start?.checks ?? {}
  if (!columns && limits.length === 0) return {}
  return { checks: { columns, limits: isPrivate(plan) ? [] : limits } }
}
