// The signed manifests of a model's versions. When the signing key has changed, the hub signs all versions anew, so
// that agents still trust them. Agents go back to a lower version only if it was signed later than the one that they have:
// the time in manifests never runs back, whatever the hub's clock does.
import { createPublicKey, type KeyObject } from 'node:crypto'
import type { Logger } from 'pino'
import { EnvelopeError } from '#federation/artefact/dsse.ts'
import { signManifest, verifyManifest } from '#federation/artefact/manifest.ts'
import type { Clock } from '#federation/coordinator/clock.ts'
import type { Model } from './model.ts'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plans.ts'
import type { BlobReference, BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'

/** Ten years: an agent that has a manifest from beyond refuses lower versions. */
const FURTHEST_AHEAD_MS = 10 * 365 * 86_400_000

export interface ManifestsContext {
  readonly blobs: BlobStore
  readonly signingKey: KeyObject
}

/** Writes the signed manifest of a version. */
export async function putManifest(
  { blobs, signingKey }: ManifestsContext,
  { namespace, name, uid }: Pick<CheckedModelPlan, 'namespace' | 'name' | 'uid'>,
  record: Omit<VersionRecord, 'manifest'>,
): Promise<BlobReference> {
  const { version, digest, size, parentDigest, createdMs, campaign, round } = record
  const { metrics, participants, samples } = record
  const envelope = signManifest(
    {
      namespace,
      name,
      version,
      uid,
      model: { digest, size },
      ...(parentDigest !== '' && { parent: parentDigest }),
      created: new Date(createdMs).toISOString(),
      metrics,
      participants,
      samples,
      ...(campaign !== '' && { campaign, round }),
    },
    signingKey,
  )
  return blobs.put(envelope)
}

/** When something of this model may be signed: now, but after all that was signed before. */
export function notBefore({ versions }: Pick<Model, 'versions'>, nowMs: number): number {
  const signed = versions.flatMap(({ createdMs, renewed }) => [createdMs, renewed?.createdMs ?? 0])
  return Math.max(nowMs, ...signed.map((ms) => ms + 1))
}

/**
 * Signs a version anew for agents that refuse its manifest, as they have a version that was signed at `floorMs`. Such agents get
 * `renewed.manifest`; the others keep the manifest that they have, as agents of older releases load a model again for any other one.
 * @returns the version's record, unchanged where one of its manifests is late enough
 */
export async function renewManifest(
  context: ManifestsContext & { readonly clock: Clock },
  model: Model,
  { record, floorMs }: { record: VersionRecord; floorMs: number },
): Promise<VersionRecord> {
  const renew = async (): Promise<VersionRecord> => {
    const nowMs = context.clock.now()
    const current = model.versions.find(({ version }) => version === record.version) ?? record
    if (Math.max(current.createdMs, current.renewed?.createdMs ?? 0) > floorMs) return current
    // What an agent says may not take the time to where nothing can be signed later.
    if (floorMs > nowMs + FURTHEST_AHEAD_MS || model.deleted.signal.aborted) return current
    const createdMs = Math.max(notBefore(model, nowMs), floorMs + 1)
    const manifest = await putManifest(context, model.identity, { ...current, createdMs })
    const renewed = { ...current, renewed: { manifest, createdMs } }
    await model.replaceVersion(renewed)
    return renewed
  }
  return model.renewals.run(async () => context.blobs.hold(renew))
}

/** Signs again what the key did not sign. A crash in between is made up for at the next start. */
export async function signAnew(
  models: readonly Model[],
  context: ManifestsContext & { readonly logger: Logger },
): Promise<void> {
  const key = createPublicKey(context.signingKey)
  for (const model of models) {
    for (const record of [...model.versions]) {
      const manifests = [record.manifest, record.renewed?.manifest ?? record.manifest]
      const signed = manifests.map(async ({ digest }) => await isSignedBy(key, digest, context.blobs))
      if (!(await Promise.all(signed)).includes(false)) continue
      await context.blobs.hold(
        async () => await model.replaceVersion(await signedAgain(context, model, record)),
      )
      const { namespace, name } = model.plan
      context.logger.info(
        { namespace, name, version: record.version },
        'manifest signed with the present key',
      )
    }
  }
}

async function signedAgain(
  context: ManifestsContext,
  { identity }: Model,
  record: VersionRecord,
): Promise<VersionRecord> {
  const manifest = await putManifest(context, identity, record)
  if (!record.renewed) return { ...record, manifest }
  const { createdMs } = record.renewed
  const renewed = { createdMs, manifest: await putManifest(context, identity, { ...record, createdMs }) }
  return { ...record, manifest, renewed }
}

async function isSignedBy(key: KeyObject, digest: string, blobs: BlobStore): Promise<boolean> {
  if ((await blobs.size(digest)) === undefined) return false
  try {
    verifyManifest(await blobs.read(digest), [key])
    return true
  } catch (error) {
    if (error instanceof EnvelopeError) return false
    throw error
  }
}
