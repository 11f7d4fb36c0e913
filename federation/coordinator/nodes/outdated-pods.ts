// Pods that cannot do a campaign's work get none. They fail in every attempt, so that no round waits for them.
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { usesTrainer } from '../planned-trainer.ts'
import { recordFailure } from './node-reports.ts'

const TASK = {
  reason: 'TaskNotSupported',
  message: "the training pod's release cannot run Evaluation or Statistics tasks: upgrade the edge image",
}
const TRAINER = {
  reason: 'TrainerNotSupported',
  message: "the training pod's release cannot run a container trainer: upgrade the edge image",
}

export async function failOutdatedPods(campaign: Campaign): Promise<void> {
  const { current, presence, plan } = campaign
  const hasTrainer = usesTrainer(plan)
  if (!current || (!plan.task && !hasTrainer)) return
  const outdated = listAwaited(current).filter(
    (node) => presence.get(node)[hasTrainer ? 'lacksTrainer' : 'lacksTasks'],
  )
  for (const node of outdated)
    await recordFailure(campaign, node, { round: current.number, ...(hasTrainer ? TRAINER : TASK) })
}

function listAwaited(round: Round): string[] {
  if (!round.isCollecting()) return round.closed ? [] : round.missingEvaluations()
  return round.attempt.participants.filter(
    (node) => !round.getFailure(node) && !round.evaluations.has(node) && !round.updates.has(node),
  )
}
