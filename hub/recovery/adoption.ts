// Applies the decision of lineage.ts to one model: adopt, discard or start a version history.
import type { ImportEntry } from '#federation/artifact/origin.ts'
import {
  findSourceEntry,
  findVersionWithFile,
  getPlannedSourceId,
  mergeImports,
} from '../models/imports/lineage.ts'
import { putManifest } from '../models/version-manifests.ts'
import type { Model } from '../models/stored-model.ts'
import type { Deletions } from './deletions.ts'
import { contradictsFirstFile, listImportsOnNodes, recordAdoptedSource } from './imports.ts'
import type { StoredVersion } from './inventory.ts'
import { decideLineage, type EarlierRecord, type LineageDecision, type LineageInput } from './lineage.ts'
import { hasMutableTag, hasTrainedVersions, isDisputed } from './lost-versions.ts'
import { setStable, type VersionsContext } from './restore-versions.ts'

/** The model operations that recovery needs. Except for `all`, call them only inside `run`. */
export interface ModelRegistry {
  all(): Model[]
  /** Serializes changes to the models. */
  run<T>(change: () => Promise<T>): Promise<T>
  /** Merges two models, keeping the versions of `earlier` and the plan of `later`. */
  adopt(earlier: Model, later: Model): Promise<void>
  /** Removes a model from the nodes and the volume, and records its deletion. */
  remove(model: Model): Promise<void>
  /** Deletes a model's data and recreates the model from its plan. */
  reset(model: Model): Promise<void>
  /** Signals that the model's state, or the desired state of these nodes, may have changed. */
  notify(model: Model, nodes: readonly string[]): void
}

export interface AdoptionContext extends VersionsContext {
  readonly registry: ModelRegistry
  readonly deletions: Deletions
}

interface Candidates {
  /** The hub's record of another EdgeModel with the same name. */
  readonly earlier: Model | undefined
  readonly onNodes: readonly StoredVersion[]
}

/** Makes and applies one decision. The caller repeats until the result is `settled`, `wait` or `ask`. */
export async function advanceLineage(
  context: AdoptionContext,
  model: Model,
  candidates: Candidates,
): Promise<LineageDecision> {
  const { registry, deletions, logger } = context
  const { earlier, onNodes } = candidates
  recordDispute(model, onNodes, deletions)
  const decision = decideLineage(buildLineageInput(model, candidates, deletions))
  const { namespace, name, uid } = model.plan
  if (decision.kind === 'assign') model.history.update({ uid: decision.uid })
  if (decision.kind === 'adoptRecord' && earlier) {
    logger.info(
      { namespace, name, uid, adopted: earlier.signedUid },
      'adopting the versions of an earlier EdgeModel',
    )
    await registry.adopt(earlier, model)
  }
  if (decision.kind === 'dropRecord') await registry.reset(model)
  if (decision.kind === 'adoptFromNodes') await adoptFromNodes(context, model, decision.uid, onNodes)
  if (decision.kind === 'discard') await discard(context, model, decision.uid, candidates)
  return decision
}

/** Records that nodes serve another EdgeModel's versions. The record remains after those nodes disconnect. */
function recordDispute(model: Model, onNodes: readonly StoredVersion[], deletions: Deletions): void {
  const { uid, disputedUid } = model.history.record
  if (uid === '' || disputedUid !== undefined) return
  const disputed = onNodes.find(
    (each) => isDisputed(model.known, each) && !deletions.has(each.manifest.uid ?? ''),
  )
  if (disputed) model.history.update({ disputedUid: disputed.manifest.uid })
}

function buildLineageInput(
  model: Model,
  { earlier, onNodes }: Candidates,
  deletions: Deletions,
): LineageInput {
  const { plan, known, admission, admissionError: error } = model
  const { reported, record } = known
  const isDeleted = (uid: string): boolean => deletions.has(uid)
  // A deliberate deletion removed the versions, so the object starts over even if it was restored with its status.
  const status = isDeleted(reported.uid ?? '') ? { uid: undefined, versions: [] } : {}
  const current = onNodes.filter(({ currentOn }) => currentOn.size > 0)
  return {
    ...toEarlierRecord(model),
    objectUid: plan.uid,
    uid: record.uid,
    hasTrainedVersions: hasTrainedVersions(model),
    sourceProblem: admission?.outcome === 'Refused' ? admission.message : error?.message,
    exists: model.planSerial > 0,
    reported: { ...reported, ...status },
    earlier: earlier && { ...toEarlierRecord(earlier), knowsSource: knowsSource(earlier, model) },
    uidsOnNodes: current.flatMap(({ manifest }) => manifest.uid ?? []),
    disputedUid: record.disputedUid,
    isDeleted,
  }
}

function toEarlierRecord({ plan, versions, known, signedUid }: Model): EarlierRecord {
  const first = versions.find(({ version }) => version === 1)
  return {
    uid: signedUid,
    declaredDigest: plan.digest,
    sourceDigest: first?.digest ?? known.record.source?.digest,
    data: plan.data,
    dataDigest: known.reported.dataDigest,
    trainedDigests: versions.filter(({ campaign }) => campaign !== '').map(({ digest }) => digest),
  }
}

/** An object without a source matches any record. A tag is not read again, because it may have moved. */
function knowsSource(earlier: Model, { plan, history }: Model): boolean {
  const sourceId = getPlannedSourceId(plan)
  if (sourceId === undefined || sourceId === earlier.history.record.rejectedSource?.sourceId) return true
  const isSameSource = sourceId === getPlannedSourceId(earlier.plan) || findSourceEntry(earlier, sourceId)
  if (isSameSource && hasMutableTag(plan.storageUri)) return true
  const { source } = history.record
  return [plan.digest, source?.digest, source?.origin?.digest].some(
    (digest) => digest !== undefined && findVersionWithFile(earlier, digest) !== undefined,
  )
}

/** Before the adoption, the model published its current source as version 1, which may have been a later version. */
async function adoptImports(model: Model, imports: readonly ImportEntry[]): Promise<void> {
  const first = model.versions.find(({ version }) => version === 1)
  if (first && contradictsFirstFile(imports, first.origin?.digest)) {
    await model.discardVersion(first)
    model.history.update({ imports: undefined })
  }
  model.history.update({ imports: mergeImports(imports, model.history.record.imports) })
  recordAdoptedSource(model, model)
}

async function adoptFromNodes(
  context: AdoptionContext,
  model: Model,
  uid: string,
  onNodes: readonly StoredVersion[],
): Promise<void> {
  const served = onNodes.filter(({ manifest, currentOn }) => manifest.uid === uid && currentOn.size > 0)
  // Without a status, only the lowest served version is known to be stable. Higher versions are rolled out again.
  const lowest = Math.min(...served.map(({ manifest }) => manifest.version))
  const awaited = model.history.record.awaited ?? lowest
  model.isFrozen = true
  await setStable(model, awaited, model.known.reported.refused)
  await adoptImports(model, listImportsOnNodes(onNodes, uid))
  for (const record of [...model.versions]) {
    await context.blobs.hold(async () => {
      const manifest = await putManifest(context, { ...model.identity, uid }, record)
      await model.replaceVersion({ ...record, manifest, renewed: undefined })
    })
  }
  // The revision was lost with the volume and the status. Use a timestamp, which exceeds any backup's revision.
  const revision = Math.max(model.history.record.revision, Math.floor(context.clock.now() / 1000))
  model.history.update({ uid, awaited, revision, disputedUid: undefined })
  context.logger.info({ ...model.identity, awaited }, 'adopting model versions stored on nodes')
}

async function discard(
  { registry, deletions, logger }: AdoptionContext,
  model: Model,
  uid: string,
  { earlier, onNodes }: Candidates,
): Promise<void> {
  const { namespace, name } = model.plan
  logger.warn({ namespace, name, discarded: uid }, 'discarding the versions of an earlier EdgeModel')
  const digests = onNodes
    .filter(({ manifest }) => manifest.uid === uid)
    .map(({ manifest }) => manifest.model.digest)
  if (earlier?.signedUid === uid) await registry.remove(earlier)
  else await deletions.add({ uid, key: model.key, digests })
  if (model.history.record.disputedUid === uid) model.history.update({ disputedUid: undefined })
}
