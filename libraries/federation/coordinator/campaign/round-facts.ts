import { getAnswers } from './answers.ts'
import { type Campaign, RECONNECT_GRACE_MS } from './campaign.ts'
import type { RoundFacts } from './decide.ts'
import { withGroups } from './grouped-nodes.ts'
import type { Round } from './round.ts'
import { listScoreWaits } from './awaited-scores.ts'

export function getRoundFacts(campaign: Campaign, round: Round): RoundFacts {
  const { presence, startedMs } = campaign
  const { attempt, result } = round
  const { enoughUpdates, probing, openedMs } = attempt
  const accepted = new Set(getAnswers(campaign, round).keys())
  const awaitedUntilMs = (node: string): number => {
    if (presence.isConnected(node)) return Number.POSITIVE_INFINITY
    return Math.max(presence.get(node).lastSeenMs, result?.mergedMs ?? 0, startedMs) + RECONNECT_GRACE_MS
  }
  const facts = {
    participants: attempt.participants,
    minimumUpdates: attempt.minimumUpdates,
    bufferSize: campaign.lateRule?.bufferSize,
    enoughUpdates,
    probes: probing && { nodes: new Set(probing.nodes), untilMs: openedMs + probing.waitSeconds * 1000 },
    deadlineMs: campaign.getDeadline(round),
    paused: attempt.pausedMs !== undefined,
    accepted,
    failed: new Set([...round.failedInTraining(), ...presence.listAbandoned(attempt, startedMs)]),
    unmergeable: campaign.strategy.precondition(accepted.size) !== undefined,
    short: round.isShort(),
    committed: round.commit !== undefined,
    merged: result !== undefined,
    closed: round.closed !== undefined,
    evaluation: {
      deadlineMs: result?.evaluationDeadlineMs ?? 0,
      awaitedUntilMs: [
        ...round.missingEvaluations().map(awaitedUntilMs),
        ...listScoreWaits(campaign, round, awaitedUntilMs),
      ],
    },
  }
  return withGroups(facts, campaign, round)
}
