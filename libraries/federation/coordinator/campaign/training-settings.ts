// What a node trains with in a round. Assignments carry it, and the members of a masked group sign it.
import { isQuantized } from '#federation/codecs/configuration.ts'
import type { LocalTraining, TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { toCompiledGraphs } from '#federation/wire/graphs.ts'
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
    ...(hasEarlierUpdate(campaign, round, node) && { hasContributed: true }),
    ...getKeptParameters(campaign, start),
    ...pickSumLength(round.attempt),
  }
}

function hasEarlierUpdate({ rounds }: Campaign, round: Round, node: string): boolean {
  return [...rounds.values()].some(({ number, updates }) => number < round.number && updates.has(node))
}

/** With quantized downloads, pods keep the initial parameters as the base of the last round's delta. */
export function getKeptParameters(
  { download }: Campaign,
  { parameters }: StartRecord,
): Pick<TrainAssignment, 'keptParameters'> {
  return isQuantized(download) ? { keptParameters: parameters.digest } : {}
}

/** Uses the scheduled learning rate that was fixed when the round opened. */
export function getLocalTraining({ plan }: Campaign, { attempt }: Round): LocalTraining {
  return { ...plan.training.local, learningRate: attempt.learningRate }
}
