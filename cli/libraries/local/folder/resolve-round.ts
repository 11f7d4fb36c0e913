// Gives a FederatedRound's manifest the settings that the operator would give it.
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import {
  type EffectiveSpec,
  findFixedSettings,
  resolveSpec,
  type StoredCampaign,
} from '#crds/federated-round/effective.ts'
import type { KubeObject } from '#operator/kube/types.ts'

export interface Neighbors {
  readonly models: readonly (KubeObject & { readonly spec: EdgeModelSpec })[]
  readonly profiles: readonly (KubeObject & { readonly spec: DeviceProfileSpec })[]
}

export function resolveRound<Round extends KubeObject & StoredCampaign>(
  round: Round,
  { models, profiles }: Neighbors,
): Round & { spec: EffectiveSpec } {
  const { spec, status } = round
  const { namespace = 'default' } = round.metadata
  const isNamed = (name: string | undefined) => (each: KubeObject) =>
    each.metadata.name === name && (each.metadata.namespace ?? 'default') === namespace
  return {
    ...round,
    spec: resolveSpec(spec, {
      model: models.find(isNamed(spec.modelRef?.name))?.spec,
      profiles: spec.participants.profiles.flatMap((name) => profiles.find(isNamed(name))?.spec ?? []),
      fixed: findFixedSettings(round, (status?.round ?? 0) > 0),
    }),
  }
}
