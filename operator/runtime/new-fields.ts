// The fields that the nodes of the oldest supported release would ignore. A plan names the newest release that its fields
// need, and the hub gives the plan's work to no older program. Pure.
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { isOlderRelease } from '#federation/releases.ts'
import type { ReleaseNeed } from '#federation/wire/generated/tributary.ts'

export interface NewField<Specs> extends ReleaseNeed {
  readonly isUsed: (specs: Specs) => boolean
}

interface TrainingSpecs {
  readonly campaign: FederatedRoundSpec
  readonly model: EdgeModelSpec | undefined
  readonly profiles: readonly Pick<DeviceProfileSpec, 'datasets'>[]
}

/**
 * A row looks like `{ field: 'spec.x', release: '0.7.0', isUsed: ({ campaign }) => campaign.x !== undefined }`. Delete it
 * when OLDEST_SUPPORTED_RELEASE reaches its release.
 */
export const NEW_FIELDS: {
  /** For training pods, edge controllers and the campaigns of sites. */
  readonly training: NewField<TrainingSpecs>[]
  /** For agents, also those of sites. */
  readonly serving: NewField<EdgeModelSpec>[]
} = { training: [], serving: [] }

/** Returns the part of a plan that names the needed release. It is empty if every supported release will do. */
export function planNeed<Specs>(fields: readonly NewField<Specs>[], specs: Specs): { need?: ReleaseNeed } {
  const used = fields.filter(({ isUsed }) => isUsed(specs))
  const newest = used.find((row) => !used.some((other) => isOlderRelease(row.release, other.release)))
  return newest ? { need: { field: newest.field, release: newest.release } } : {}
}
