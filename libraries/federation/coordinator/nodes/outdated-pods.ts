// Pods that cannot do a campaign's work get none. They fail in every attempt, so that no round waits for them.
import { getPlanType } from '#federation/campaign-types.ts'
import { CAPABILITIES } from '#federation/capabilities/capabilities.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { needsHandshake } from '../plan/protection.ts'
import { recordFailure } from './node-reports.ts'

export async function failOutdatedPods(campaign: Campaign): Promise<void> {
  const { current, plan } = campaign
  if (!current || (!getPlanType(plan).capability && !needsHandshake(plan))) return
  for (const node of listAwaited(current)) {
    const failure = findObstacle(campaign, node)
    if (failure) await recordFailure(campaign, node, { round: current.number, ...failure })
  }
}

function findObstacle({ plan, presence }: Campaign, node: string) {
  const needed = ['protection', getPlanType(plan).capability] as const
  const lacking = needed.find((capability) => capability && presence.get(node).lacks.includes(capability))
  return lacking && CAPABILITIES[lacking].pod.failure
}

function listAwaited(round: Round): string[] {
  if (!round.isCollecting()) return round.closed ? [] : round.missingEvaluations()
  return round.attempt.participants.filter(
    (node) => !round.getFailure(node) && !round.evaluations.has(node) && !round.updates.has(node),
  )
}
