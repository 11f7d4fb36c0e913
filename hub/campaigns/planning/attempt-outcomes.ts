// Reads from an ended attempt what became of each node. A node is never blamed for an outage of the hub or of its edge
// controller.
import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { isPrivate } from '#federation/coordinator/plan/protection.ts'
import { isMeasuredLoss } from '#federation/coordinator/plan/measured-loss.ts'
import { addAbsence, addDelivery, addFailure, NO_HISTORY, type Absence, type NodeHistory } from './history.ts'

/** Replaces the entries that change. */
export function addAttempt(histories: Map<string, NodeHistory>, campaign: Campaign, round: Round): void {
  const get = (node: string): NodeHistory => histories.get(node) ?? NO_HISTORY
  const counted = campaign.counted.get(round.number)
  for (const [node, update] of counted) {
    const loss = isMeasuredLoss(campaign.plan, update.loss) ? update.loss : undefined
    const samples = isPrivate(campaign.plan) ? 1 : update.samples
    histories.set(node, addDelivery(get(node), { ...update, loss, samples, seconds: update.seconds }))
  }
  const findAbsence = createAbsenceFinder(campaign, round)
  for (const node of round.attempt.participants) {
    const history = { ...get(node), askedRound: round.number }
    const hasDelivered = counted.has(node) || round.updates.has(node)
    const hasFailed = !hasDelivered && round.getFailure(node) !== undefined
    const absence = hasDelivered || hasFailed ? undefined : findAbsence(node)
    if (hasFailed) histories.set(node, addFailure(history))
    else histories.set(node, absence ? addAbsence(history, absence) : history)
  }
}

function createAbsenceFinder(campaign: Campaign, round: Round): (node: string) => Absence | undefined {
  const { presence, startedMs, plan } = campaign
  const { openedMs, deadlineMs, surveys } = round.attempt
  const endedMs = (round.commit ?? round.short)?.closedMs ?? openedMs
  const wasRestarted = startedMs > openedMs && startedMs <= endedMs
  if (surveys || !getPlanType(plan).hasUpdates || wasRestarted) return () => undefined
  const seconds = Math.max(0, endedMs - openedMs) / 1000
  const ended = { round: round.number, openedMs, seconds }
  const missed = { ...ended, kind: 'missed', seconds: (deadlineMs - openedMs) / 1000 } as const
  const abandoned = new Set(presence.listAbandoned(round.attempt, startedMs))
  return (node) => {
    if (isHeldUpByZone(campaign, round, node)) return undefined
    if (round.isCutOff(node)) return { ...ended, kind: 'cutOff' }
    const missedZone = abandoned.has(node) && seconds >= (presence.getZone(node)?.deadlineSeconds ?? Infinity)
    return endedMs >= deadlineMs || missedZone ? missed : { ...ended, kind: 'interrupted' }
  }
}

/** Whether the node's edge controller has its update, cut it off in vain, or is lost. */
function isHeldUpByZone({ presence }: Campaign, round: Round, node: string): boolean {
  const zone = presence.getZone(node)
  if (!zone || presence.getRoute(node).to === 'here') return false
  if (!presence.controllers.isConnected(zone.name)) return true
  const state = presence.getReportedState(node)
  if (state?.round !== round.number) return false
  return state.updateAccepted || (state.cutOff === true && !round.isCutOff(node))
}
