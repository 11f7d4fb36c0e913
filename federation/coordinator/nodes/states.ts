// Builds each node's state in a campaign. The hub reports it to the operator, and edge controllers to the hub.
import type { ParticipantState } from '#federation/wire/generated/tributary.ts'
import type { Campaign } from '../campaign/campaign.ts'
import { unfinishedTraining } from '../placement.ts'
import { withFewMessages } from './few-messages.ts'
import { nodesWithOtherColumns } from './other-columns.ts'

export function participantStates(campaign: Campaign): ParticipantState[] {
  const others = nodesWithOtherColumns(campaign.rounds.values())
  const states = campaign.plan.participants.map(({ node }) => ({
    ...participantState(campaign, node),
    otherColumns: others.has(node),
  }))
  return withFewMessages(states)
}

function participantState(campaign: Campaign, node: string): Omit<ParticipantState, 'otherColumns'> {
  const { current: round, counted, presence } = campaign
  const number = round?.number ?? 0
  const trainsFrom = unfinishedTraining(campaign, node)?.number ?? 0
  const failure = round?.failureOf(node)
  const progress = presence.progressOf(node)
  const isPresent = progress?.round === (trainsFrom === 0 ? round?.number : trainsFrom)
  return {
    node,
    connected: presence.isConnected(node),
    round: number,
    updateAccepted: counted.of(number).has(node),
    evaluated: round?.evaluations.has(node) ?? false,
    failureReason: failure?.reason ?? '',
    failureMessage: failure?.message ?? '',
    lastSeenUnixMs: Math.max(
      presence.of(node).lastSeenMs,
      presence.saidByController(node)?.lastSeenUnixMs ?? 0,
    ),
    steps: isPresent ? (progress?.steps ?? 0) : 0,
    totalSteps: isPresent ? (progress?.totalSteps ?? 0) : 0,
    trainsFrom,
    countsNext: counted.of(number + 1).has(node),
    idleRounds: undefined,
  }
}
