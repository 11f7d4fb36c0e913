// Reconciles one model's versions with its status: restores what it can and reports what is still missing.
import type { Logger } from 'pino'
import { detectFormat } from '#federation/artifact/model-format.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { WallClock } from '#util/clock.ts'
import { addVersion } from '../models/add-version.ts'
import { listImports } from '../models/imports/lineage.ts'
import { type ManifestsContext, putManifest } from '../models/version-manifests.ts'
import type { Model } from '../models/stored-model.ts'
import { restoreTfliteForm, storeTfliteForm, type TfliteContext } from '../models/tflite-form.ts'
import type { AdmittedSource } from './history-file.ts'
import { contradictsFirstFile, recordImports } from './imports.ts'
import type { StoredVersion } from './inventory.ts'
import {
  hasVersion,
  getHighestVersion,
  mergeStatus,
  findAwaitedReplacement,
  listVersionsOnNodes,
} from './lost-versions.ts'

export interface VersionsContext extends ManifestsContext, TfliteContext {
  readonly clock: WallClock
  readonly logger: Logger
}

const MAX_RECOVERED = 20
const UNTRAINED = { campaign: '', round: 0, metrics: {}, participants: 0, samples: 0 }

/** If the status is ahead of the hub, copies the stable and rejected versions from the status. */
export async function applyStatus({ logger }: VersionsContext, model: Model): Promise<void> {
  const { plan, history, known } = model
  const changes = mergeStatus(known, {
    revision: model.confirmedRevision,
    hasRollout: plan.rollout !== undefined,
  })
  if (!changes) return
  const { namespace, name } = plan
  logger.warn(
    { namespace, name, awaited: changes.awaited },
    'hub data is older than the EdgeModel status; recovering',
  )
  model.isFrozen = true
  if (changes.awaited !== undefined) await setStable(model, changes.awaited, known.reported.refused)
  history.update(changes)
  model.confirmedRevision = history.record.revision
}

/** Updates the history from the nodes, which can be ahead of both the volume and the status. */
export async function applyNodes(model: Model, onNodes: readonly StoredVersion[]): Promise<void> {
  await clearUnconfirmedRejections(model, onNodes)
  const awaited = findAwaitedReplacement(model.known, onNodes)
  if (awaited !== undefined) {
    await setStable(model, awaited, model.known.reported.refused)
    model.history.update({ awaited })
  }
  // Include rolled-back versions that will not be recovered, so that their numbers are not reused.
  const highest = Math.max(
    getHighestVersion(model.known),
    listVersionsOnNodes(model.known, onNodes).at(-1) ?? 0,
  )
  if (model.latest) model.history.update({ highest })
}

/** Returns a recovered version that is being rolled out again although all connected nodes already serve it. */
export function findServedAhead(model: Model, onNodes: readonly StoredVersion[]): VersionRecord | undefined {
  const { known, base, rollout } = model
  const [lowest = 0] = listVersionsOnNodes(
    known,
    onNodes.filter(({ currentOn }) => currentOn.size > 0),
  )
  const isAhead = lowest > (base?.version ?? 0) && known.record.recovered?.includes(lowest) === true
  if (!isAhead || !rollout || rollout.isPinnedOrRejected(lowest)) return undefined
  return model.versions.find(({ version }) => version === lowest)
}

export async function setStable(model: Model, stable: number, refused: readonly number[]): Promise<void> {
  if (!model.plan.rollout) return
  // Freeze the model so that no decision uses the old progress during the write. The caller unfreezes it.
  model.isFrozen = true
  model.restores += 1
  const { reported } = model.known
  const previous = reported.stable === stable ? reported.previous : undefined
  await model.rollout?.restore({ stable, refused, previous, skipped: reported.skipVersions })
}

/** Restarts the rollout if an adopted model has no status, because the pin stored on the hub may be outdated. */
export async function restartRollout(model: Model): Promise<void> {
  const outcome = model.rollout?.outcome
  if (!outcome || model.known.reported.uid !== undefined) return
  await setStable(model, outcome.stable, outcome.refused)
  model.history.update({ doubtfulRejections: outcome.refused.filter((version) => version > outcome.stable) })
}

/** If nodes serve a version whose rejection is unconfirmed, clears the rejection to prevent a rollback. */
async function clearUnconfirmedRejections(model: Model, onNodes: readonly StoredVersion[]): Promise<void> {
  const { doubtfulRejections = [] } = model.history.record
  const served = onNodes.filter(({ currentOn }) => currentOn.size > 0).map(({ manifest }) => manifest.version)
  const cleared = doubtfulRejections.filter((version) => served.includes(version))
  const outcome = model.rollout?.outcome
  if (cleared.length === 0) return
  const isKept = (version: number): boolean => !cleared.includes(version)
  if (outcome) await setStable(model, outcome.stable, outcome.refused.filter(isKept))
  model.history.update({ doubtfulRejections: doubtfulRejections.filter(isKept) })
}

/** Publishes the source file as version 1 of a new model, or restores the lost version that was made from it. */
export async function publishSource(context: VersionsContext, model: Model): Promise<void> {
  const { source } = model.history.record
  const place = source && findPlaceOfSource(model, source)
  if (!place) return
  const { provenance, ...file } = source
  const { version, createdMs = context.clock.now() } = place
  const format = await detectFormat(context.blobs.path(source.digest))
  const described = { version, ...file, ...format, parentDigest: '', createdMs, ...UNTRAINED, ...provenance }
  await context.blobs.hold(async () => {
    const record = { ...described, ...(await storeTfliteForm(context, source, model.deleted.signal)) }
    await model.addVersion({ ...record, manifest: await putManifest(context, model.identity, record) })
  })
}

function findPlaceOfSource(
  model: Model,
  { digest, origin }: AdmittedSource,
): { version: number; createdMs?: number } | undefined {
  const imports = listImports(model)
  if (getHighestVersion(model.known) === 0)
    return contradictsFirstFile(imports, origin?.digest) ? undefined : { version: 1 }
  const isImported = (version: number): boolean =>
    version === 1 || imports.some((each) => each.version === version && !each.duplicate)
  return model.history.record.lost.find(
    (each) => each.digest === digest && isImported(each.version) && !hasVersion(model, each.version),
  )
}

/** Adds an uploaded version. Reuses the node's envelope, so that agents see an unchanged manifest. */
export async function addStoredVersion(
  context: VersionsContext,
  model: Model,
  stored: StoredVersion,
): Promise<void> {
  const { version, parent = '', created, campaign = '', round = 0 } = stored.manifest
  const { metrics, coverage, participants, samples, format } = stored.manifest
  const file = { ...stored.manifest.model, ...(format && { format }) }
  const { origin, imports, parameterCount, untrained, privacy } = stored.manifest
  const from = { parentDigest: parent, campaign, round, metrics, participants, samples, origin, imports }
  await context.blobs.hold(async () => {
    const manifest = await context.blobs.put(stored.envelope)
    await model.addVersion({
      version,
      ...file,
      createdMs: Date.parse(created),
      ...from,
      ...(coverage && { coverage }),
      ...(await restoreTfliteForm(context, stored.manifest, model.deleted.signal)),
      parameterCount,
      untrained,
      ...(privacy && { privacy }),
      manifest,
    })
  })
  model.history.update({
    recovered: [...(model.history.record.recovered ?? []), version].slice(-MAX_RECOVERED),
  })
  const { namespace, name } = model.plan
  context.logger.info({ namespace, name, version }, 'recovered lost version from node')
}

/** Abandons the awaited version. The newest earlier version that was not rejected becomes stable. */
export async function skipAwaited(context: VersionsContext, model: Model, awaited: number): Promise<void> {
  const { source } = model.history.record
  const refused = [...new Set([...model.known.reported.refused, awaited])]
  const before = model.versions.findLast(({ version }) => version < awaited && !refused.includes(version))
  const stable = before ?? (source && (await republishSource(context, model, source)))
  // A model without a source has nothing to wait for: it continues with the next push.
  if (!stable && model.plan.storageUri !== '') return
  if (stable) await setStable(model, stable.version, refused)
  model.history.update({ awaited: undefined })
  const { namespace, name } = model.plan
  context.logger.warn(
    { namespace, name, skipped: awaited, stable: stable?.version },
    'skipped recovery of a lost model version',
  )
}

async function republishSource(
  context: VersionsContext,
  model: Model,
  { digest, size, origin, parameterCount, untrained, provenance }: AdmittedSource,
): Promise<VersionRecord> {
  const parent = provenance?.parentDigest ?? ''
  const details = { ...UNTRAINED, ...provenance, parent, origin, parameterCount, untrained }
  return context.blobs.hold(async () => {
    const form = await storeTfliteForm(context, { digest, size }, model.deleted.signal)
    return addVersion(context, model, { digest, size }, { ...details, form })
  })
}

/** Recomputes the history fields that derive from the versions and the rollout. */
export async function updateHistory(model: Model): Promise<void> {
  recordImports(model, [])
  const { history, known, latest } = model
  const { lost, awaited, revision, fingerprint } = history.record
  const now = JSON.stringify([latest?.version, model.rollout?.outcome])
  const stable = model.rollout?.outcome?.stable ?? Infinity
  history.update({
    doubtfulRejections: history.record.doubtfulRejections?.filter((version) => version > stable),
    highest: getHighestVersion(known),
    lost: lost.filter(({ version }) => !hasVersion(known, version)),
    awaited: awaited !== undefined && hasVersion(known, awaited) ? undefined : awaited,
    ...(now !== fingerprint && { fingerprint: now, revision: revision + 1 }),
  })
  if (model.isConfirmed) model.confirmedRevision = history.record.revision
  // A model with recovered versions is ready even without its source file, which may no longer exist.
  if (latest && model.admission?.outcome !== 'Ready' && (latest.campaign !== '' || !history.record.source)) {
    const { parameterCount } = known.reported
    await model.saveAdmission({ outcome: 'Ready', reason: '', message: '', parameterCount })
  }
}

/** Returns the status message for a lost version, or undefined if no required version is missing. */
export function describeLoss(
  model: Model,
  recoverable: readonly StoredVersion[],
  lastFailure: (version: StoredVersion) => string | undefined,
): string | undefined {
  const newer = recoverable.find(({ manifest, currentOn }) => {
    return currentOn.size > 0 && manifest.version > (model.latest?.version ?? 0)
  })
  const missing = model.history.record.awaited ?? newer?.manifest.version
  if (missing === undefined) return undefined
  const finding = `the hub has lost version ${missing}; running agents keep their current version`
  const remedy = `restore the hub's volume, or add ${missing} to spec.recovery.skipVersions to roll back`
  const stored = recoverable.find(({ manifest }) => manifest.version === missing)
  if (!stored) {
    const cause = 'no connected agent can upload it (this requires the same signing key)'
    const isSkipped = model.known.reported.skipVersions.includes(missing)
    return `${finding}; ${isSkipped ? 'it will be skipped once an agent has connected and the hub has an older version or the source file' : `${cause}: wait for such an agent, ${remedy}`}`
  }
  const failure = lastFailure(stored)
  return `${finding}; ${failure === undefined ? 'an agent is uploading it' : `an upload failed (${failure}); wait for the retry, ${remedy}`}`
}
