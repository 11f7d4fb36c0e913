// Shows a campaign as its participants and as its evaluators follow it, so that one check serves both.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getEvaluatorSpec } from '#crds/federated-round/spec-access.ts'
import type { KubeObject } from '#operator/kube/types.ts'

type Round = KubeObject & { spec: FederatedRoundSpec }

export interface CampaignRole extends Round {
  /** The fields of the manifest that `spec.participants.profiles` and `spec.dataset` come from. */
  readonly fields: Readonly<Record<'profiles' | 'dataset', string>>
}

export function toParticipantRole(round: Round): CampaignRole {
  return { ...round, fields: { profiles: 'spec.participants.profiles', dataset: 'spec.dataset' } }
}

export function toEvaluatorRole(round: Round): CampaignRole | undefined {
  const spec = getEvaluatorSpec(round.spec)
  const fields = { profiles: 'spec.evaluators.profiles', dataset: 'spec.evaluators.dataset' }
  return spec && { ...round, spec, fields }
}

export function listRoles(round: Round): CampaignRole[] {
  return [toParticipantRole(round), toEvaluatorRole(round)].filter((role) => role !== undefined)
}

export function listProfiles<Profile extends KubeObject>(
  { metadata: { namespace }, spec }: Round,
  profiles: readonly Profile[],
): Profile[] {
  return profiles.filter(
    ({ metadata }) => metadata.namespace === namespace && spec.participants.profiles.includes(metadata.name),
  )
}
