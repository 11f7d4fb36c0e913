// Builds each node's state in a campaign. Edge controllers report it to the hub, which informs the operator.
import type { ParticipantState } from '#federation/wire/generated/tributary.ts'
import { getAnswers } from '../campaign/answers.ts'
import type { Campaign } from '../campaign/campaign.ts'
import { findTrainingRound } from '../placement.ts'
import { limitFailureMessages } from './failure-messages.ts'
import { findColumnMismatches } from './column-mismatch.ts'

export function buildParticipantStates(campaign: Campaign): ParticipantState[] {
  const mismatched = findColumnMismatches(campaign.rounds.values())
  const states = campaign.plan.participants.map(({ node }) => ({
    ...buildParticipantState(campaign, node),
    otherColumns: mismatched.has(node),
  }))
  return limitFailureMessages(states)
}

function buildParticipantState(campaign: Campaign, node: string): Omit<ParticipantState, 'otherColumns'> {
  const { current: round, counted, presence } = campaign
  const number = round?.number ?? 0
  const trainsFrom = findTrainingRound(campaign, node)?.number ?? 0
  const failure = round?.getFailure(node)
  const evaluated = round?.evaluations.has(node) === true
  const progress = presence.getProgress(node)
  const isCurrent = progress?.round === (trainsFrom === 0 ? round?.number : trainsFrom)
  return {
    node,
    connected: presence.isConnected(node),
    round: number,
    updateAccepted: round !== undefined && getAnswers(campaign, round).has(node),
    evaluated,
    failureReason: failure?.reason ?? '',
    failureMessage: failure?.message ?? '',
    lastSeenUnixMs: Math.max(
      presence.get(node).lastSeenMs,
      presence.getReportedState(node)?.lastSeenUnixMs ?? 0,
    ),
    steps: isCurrent ? (progress?.steps ?? 0) : 0,
    totalSteps: isCurrent ? (progress?.totalSteps ?? 0) : 0,
    trainsFrom,
    countsNext: counted.get(number + 1).has(node),
    idleRounds: undefined,
    ...(round?.isCutOff(node) && { cutOff: true }),
    ...(presence.retrains(node) && { retrains: true }),
  }
}
