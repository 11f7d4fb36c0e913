// Finds lost versions by comparing the hub's record of a model with the EdgeModel's status and the nodes. Pure.
import type { VersionOrigin } from '#federation/artifact/origin.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { ModelHistory } from '#federation/wire/reports/model-history.ts'
import type { HistoryRecord } from './history-file.ts'
import type { StoredVersion } from './inventory.ts'

export interface KnownHistory {
  readonly record: Readonly<HistoryRecord>
  /** The versions stored on the hub, oldest first. */
  readonly versions: readonly {
    readonly version: number
    readonly campaign: string
    readonly createdMs: number
    readonly origin?: VersionOrigin | undefined
  }[]
  readonly reported: ModelHistory
}

/** Parses ModelPlan.history, which the plans that 0.2.0 and older stored lack. */
export function parseHistory(text = '{}'): ModelHistory {
  try {
    return ModelHistory.parse(JSON.parse(text))
  } catch (error) {
    throw new RequestError('invalid', 'PlanInvalid', `model plan: history: ${String(error).slice(0, 512)}`)
  }
}

export function hasVersion({ versions }: Pick<KnownHistory, 'versions'>, number: number): boolean {
  return versions.some(({ version }) => version === number)
}

export function getHighestVersion({ record, versions }: Omit<KnownHistory, 'reported'>): number {
  return Math.max(record.highest, versions.at(-1)?.version ?? 0)
}

/** Whether the model has a version that its first source alone would not give it. Later imports and pushes count. */
export function hasTrainedVersions({ versions }: Pick<KnownHistory, 'versions'>): boolean {
  return versions.some(
    ({ campaign, origin, version }) => campaign !== '' || origin?.type === 'Push' || (origin && version > 1),
  )
}

/**
 * Returns the changes that update a stale record from the status, or undefined if the record is current. `revision` is
 * the record's revision, not counting changes that the operator has yet to see.
 */
export function mergeStatus(
  known: KnownHistory,
  { revision, hasRollout }: { revision: number; hasRollout: boolean },
): Partial<HistoryRecord> | undefined {
  const { record, reported } = known
  // Ignore the status if its object was deliberately deleted or has since adopted other versions.
  if (reported.uid !== undefined && reported.uid !== record.uid) return undefined
  const newest = reported.versions[0]?.version
  const highest = Math.max(reported.highestVersion, newest ?? 0)
  if (reported.revision <= revision && highest <= getHighestVersion(known)) return undefined
  const lost = new Map([...record.lost, ...reported.versions].map((each) => [each.version, each]))
  return {
    revision: Math.max(reported.revision, record.revision) + 1,
    highest: Math.max(highest, record.highest),
    lost: [...lost.values()].filter(({ version }) => !hasVersion(known, version)),
    awaited: (hasRollout ? reported.stable : undefined) ?? newest,
  }
}

/** Whether a version on a node belongs to this model, is missing on the hub, and should be uploaded. */
export function isRecoverable(known: KnownHistory, { manifest, currentOn }: StoredVersion): boolean {
  const { record, versions, reported } = known
  const { version, uid, model } = manifest
  if (hasVersion(known, version) || reported.skipVersions.includes(version)) return false
  const listed = record.lost.find((each) => each.version === version)
  // Manifests from release 0.1.0 have no UID, so only the status can confirm that such a version belongs here.
  if (listed) return listed.digest === model.digest && (uid ?? record.uid) === record.uid
  if (uid !== record.uid) return false
  // Skip a higher version that no node serves anymore, because that version was rolled back.
  return currentOn.size > 0 || version < Math.max(record.awaited ?? 0, versions.at(-1)?.version ?? 0)
}

/** Whether a version on a node may have belonged to this object before a restore changed its UID. */
export function isDisputed(known: KnownHistory, { manifest, currentOn }: StoredVersion): boolean {
  const { record } = known
  const { uid, version, model } = manifest
  if (uid === undefined || uid === record.uid || currentOn.size === 0) return false
  if (version === 1 && !isIrreplaceable(record, manifest.origin)) return false
  // If a node has a newer version, the object was deleted and recreated after the hub wrote its record.
  if (hasTrainedVersions(known)) return Date.parse(manifest.created) > (known.versions.at(-1)?.createdMs ?? 0)
  return getHighestVersion(known) <= 1 || record.lost.some(({ digest }) => digest === model.digest)
}

/** Whether reading the source cannot give this first version again: it was pushed, or its tag has moved since. */
function isIrreplaceable({ source }: HistoryRecord, origin: VersionOrigin | undefined): boolean {
  if (!origin || origin.type === 'Push') return origin !== undefined
  return (
    hasMutableTag(origin.uri) &&
    source?.origin?.sourceId === origin.sourceId &&
    source?.origin?.digest !== origin.digest
  )
}

/** Someone else can change the file at such a URI. A ConfigMap is restored or edited together with the EdgeModel. */
export function hasMutableTag(storageUri = ''): boolean {
  return storageUri !== '' && !storageUri.startsWith('configmap://')
}

/** Returns the versions of this model that the nodes store, in ascending order. */
export function listVersionsOnNodes({ record }: KnownHistory, onNodes: readonly StoredVersion[]): number[] {
  const own = onNodes.filter(({ manifest }) => manifest.uid === record.uid)
  return own.map(({ manifest }) => manifest.version).sort((a, b) => a - b)
}

/**
 * Returns a new version to await if the nodes have moved past the version in a restored status. Picks the oldest of the
 * nodes' newer versions, because the later versions may have been canaries.
 */
export function findAwaitedReplacement(
  known: KnownHistory,
  onNodes: readonly StoredVersion[],
): number | undefined {
  const { record, reported } = known
  const { awaited } = record
  const stored = listVersionsOnNodes(known, onNodes)
  if (awaited === undefined || hasVersion(known, awaited) || stored.includes(awaited)) return undefined
  const highest = Math.max(reported.highestVersion, reported.versions[0]?.version ?? 0)
  if (!stored.some((version) => version > highest)) return undefined
  return stored.find((version) => version > awaited && !reported.refused.includes(version))
}
