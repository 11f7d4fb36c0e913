import { getAnswers } from './answers.ts'
import { type Campaign, RECONNECT_GRACE_MS } from './campaign.ts'
import type { RoundFacts } from './decide.ts'
import { withGroups } from './grouped-nodes.ts'
import { getOfflineMs, getOfflineTimes } from './offline-nodes.ts'
import type { Round } from './round.ts'
import { listScoreWaits } from './awaited-scores.ts'

export function getRoundFacts(campaign: Campaign, round: Round): RoundFacts {
  const { presence, startedMs } = campaign
  const { attempt, result } = round
  const { enoughUpdates, probing, openedMs } = attempt
  const accepted = new Set(getAnswers(campaign, round).keys())
  const facts = {
    participants: attempt.participants,
    minimumUpdates: attempt.minimumUpdates,
    bufferSize: campaign.lateRule?.bufferSize,
    enoughUpdates,
    probes: probing && { nodes: new Set(probing.nodes), untilMs: openedMs + probing.waitSeconds * 1000 },
    offlineMs: getOfflineTimes(campaign, round, attempt.participants),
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
      awaitedUntilMs: getEvaluationWaits(campaign, round).map(([, untilMs]) => untilMs),
    },
  }
  return withGroups(facts, campaign, round)
}

/** Lists each node whose evaluation or score is missing, with the time until which the round waits for it. */
export function getEvaluationWaits(campaign: Campaign, round: Round): [node: string, untilMs: number][] {
  const { presence, startedMs } = campaign
  const getUntilMs = (node: string): number => {
    if (presence.isConnected(node)) return Number.POSITIVE_INFINITY
    const leftMs = Math.max(presence.get(node).lastSeenMs, round.result?.mergedMs ?? 0, startedMs)
    return Math.min(leftMs + RECONNECT_GRACE_MS, getOfflineMs(campaign, round, node))
  }
  const waits = round.missingEvaluations().map((node): [string, number] => [node, getUntilMs(node)])
  return [...waits, ...listScoreWaits(campaign, round, getUntilMs)]
}
