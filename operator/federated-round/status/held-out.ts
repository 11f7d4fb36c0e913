// Warns that a campaign cannot rank its rounds, because their held-out samples differ. Pure.
import { listUnrankedEffects } from '#crds/federated-round/spec-access.ts'
import { campaignProblem, type Problem } from '#crds/problems/problems.ts'
import type { Observation } from '../types.ts'

/** Sensors change the samples in every round, so this warns only if a setting is affected. */
export function checkHeldOut({ campaign: { spec }, hub }: Observation): Problem | undefined {
  const round = hub.kind === 'known' ? hub.state.heldOutChangedIn : undefined
  const effects = listUnrankedEffects(spec)
  if (round === undefined || effects.length === 0) return undefined
  const cause = spec.privacy?.guarantee
    ? 'a node rereads its data set, and privacy.guarantee hides whether its held-out samples change'
    : `a node's held-out samples changed in round ${round}`
  return campaignProblem('HeldOutChanged', cause, effects)
}
