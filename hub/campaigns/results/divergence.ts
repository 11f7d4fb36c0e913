// Decides whether a round's merged model is known to be unusable. Its parameters are finite, or the merge would have
// failed, but its outputs need not be: a server optimizer can make a variance negative, for example.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import type { ResultsRecord } from '#federation/coordinator/store/results.ts'
import { findFinishedRound, findNewestResults } from '#federation/coordinator/summary/finished-rounds.ts'
import type { FailureReason } from '#federation/wire/training-failures.ts'

const NOT_FINITE: FailureReason = 'TrainingDiverged'

/** Only a finite evaluation ends a divergence. A round that no node evaluates shows no recovery. */
export function findDivergence(campaign: Campaign, round: Round): ResultsRecord['divergence'] {
  if (hasFiniteEvaluation(round)) return undefined
  const earlier = findNewestResults(campaign)?.divergence
  if (earlier ?? !hasNonFiniteEvaluation(round)) return earlier
  const finite = [...campaign.rounds.values()].filter(hasFiniteEvaluation).map(({ number }) => number)
  return { sinceRound: round.number, lastFinite: findFinishedRound(campaign, Math.max(0, ...finite)) }
}

/** A node whose result is not finite sends a failure instead. */
function hasFiniteEvaluation({ evaluations }: Round): boolean {
  return [...evaluations.values()].some(({ samples }) => samples > 0)
}

/** A straggler's training can fail after the merge. That says nothing about the merged model. */
function hasNonFiniteEvaluation(round: Round): boolean {
  const merged = new Set(round.commit?.updates.map(({ participant }) => participant))
  return round
    .listFailures()
    .some(
      ({ participant, during, reason }) =>
        during === 'evaluation' && reason === NOT_FINITE && merged.has(participant),
    )
}
