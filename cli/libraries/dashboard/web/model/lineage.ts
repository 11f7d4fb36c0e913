// The versions of a model, from the hub or else from its status.
import { getRecordName } from '#crds/campaign-record/identity.ts'
import type { PrivacyStatus } from '#crds/edge-model/privacy.ts'
import type { CampaignRow } from '#dashboard/api.ts'
import type { VersionSummary } from '#federation/wire/subresources.ts'
import type { Model } from '#insights/snapshot.ts'

type Known = 'version' | 'digest' | 'created' | 'states'
type Described = 'size' | 'nodes' | 'origin' | 'parent' | 'metrics' | 'participants' | 'samples' | 'warning'

export type Version = Pick<VersionSummary, Known> &
  Partial<Pick<VersionSummary, Described | 'coverage'>> & { privacy?: PrivacyStatus | undefined }

/** The status has the ten latest versions, but not their nodes or the names of their campaigns. */
export function listStatusVersions({ status = {} }: Model): Version[] {
  const { versions = [], rollout } = status
  return versions.map(
    ({ version, digest, createdAt, parentDigest, origin, federatedRound, round, ...rest }) => {
      const states = {
        Stable: version === rollout?.stableVersion,
        RollingOut: version === rollout?.candidateVersion,
        Rejected: rollout?.refusedVersions?.includes(version),
      }
      const parent = versions.find((each) => each.digest === parentDigest && each.version < version)
      return {
        ...rest,
        version,
        digest,
        created: createdAt,
        states: Object.entries(states).flatMap(([state, applies]) => (applies ? state : [])),
        origin:
          origin ??
          (federatedRound === undefined
            ? undefined
            : { type: 'Training', round, campaignUid: federatedRound }),
        parent: parentDigest === undefined ? undefined : { digest: parentDigest, version: parent?.version },
      }
    },
  )
}

/** The hub names a campaign only while it exists. After that, its UID still identifies the record. */
export function findTrainer<Row extends Pick<CampaignRow, 'ref' | 'name' | 'record'>>(
  origin: Version['origin'],
  campaigns: readonly Row[],
): Row | undefined {
  // A deleted or restored campaign is known only by its record, whose name has the original UID.
  return campaigns.find(
    ({ ref, name, record }) =>
      record === getRecordName({ metadata: { name, uid: origin?.campaignUid } }) ||
      (ref.kind === 'campaigns' && name === origin?.campaign),
  )
}

export function shortenDigest(digest: string): string {
  return digest.replace('sha256:', '').slice(0, 12)
}

/** At most `count` metrics that the versions have, accuracy first. */
export function chooseMetrics(versions: readonly Version[], count: number): string[] {
  const names = new Set(versions.flatMap(({ metrics }) => Object.keys(metrics ?? {})))
  return [...new Set([...['accuracy', 'loss'].filter((name) => names.has(name)), ...names])].slice(0, count)
}
