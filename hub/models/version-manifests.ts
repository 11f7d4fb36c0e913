// Signs version manifests and re-signs them after a key rotation. Signing times always increase, even if the clock goes
// backwards: agents roll back only to a manifest signed later than their current manifest.
import { createPublicKey, type KeyObject } from 'node:crypto'
import type { Logger } from 'pino'
import { resolveLive } from '#util/live.ts'
import { EnvelopeError } from '#federation/artifact/dsse.ts'
import { signManifest, verifyManifest } from '#federation/artifact/manifest.ts'
import type { SigningKeys } from './signing-keys.ts'
import type { Model } from './stored-model.ts'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import type { BlobReference, BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { WallClock } from '#util/clock.ts'

/** A signing time is at most ten years in the future. An agent with an even later manifest cannot roll back. */
const MAX_AHEAD_MS = 10 * 365 * 86_400_000

export interface ManifestsContext extends SigningKeys {
  readonly blobs: BlobStore
}

export async function putManifest(
  { blobs, signingKey }: ManifestsContext,
  { namespace, name, uid }: Pick<CheckedModelPlan, 'namespace' | 'name' | 'uid'>,
  record: Omit<VersionRecord, 'manifest'>,
): Promise<BlobReference> {
  const { version, digest, size, parentDigest, createdMs, campaign, round } = record
  const { metrics, participants, samples, format } = record
  const envelope = signManifest(
    {
      namespace,
      name,
      version,
      uid,
      model: { digest, size },
      ...(format && { format }),
      ...(record.tflite && { tflite: record.tflite }),
      quantization: record.quantization,
      ...(parentDigest !== '' && { parent: parentDigest }),
      created: new Date(createdMs).toISOString(),
      metrics,
      coverage: record.coverage,
      participants,
      samples,
      ...(campaign !== '' && { campaign, round }),
      origin: record.origin,
      imports: record.imports,
      parameterCount: record.parameterCount,
      untrained: record.untrained,
      privacy: record.privacy,
    },
    resolveLive(signingKey),
  )
  return blobs.put(envelope)
}

/** Returns the next signing time: now, or just after the model's latest signature if that is later. */
export function nextSigningTime({ versions }: Pick<Model, 'versions'>, nowMs: number): number {
  const signed = versions.flatMap(({ createdMs, renewed }) => [createdMs, renewed?.createdMs ?? 0])
  return Math.max(nowMs, ...signed.map((ms) => ms + 1))
}

/**
 * Re-signs a version unless it was signed after `floorMs`, the signing time of an agent's manifest. Other agents do not
 * get `renewed.manifest`, because old agent releases reload a model when its manifest changes.
 */
export async function renewManifest(
  context: ManifestsContext & { readonly clock: WallClock },
  model: Model,
  { record, floorMs }: { record: VersionRecord; floorMs: number },
): Promise<VersionRecord> {
  const renew = async (): Promise<VersionRecord> => {
    const nowMs = context.clock.now()
    const current = model.versions.find(({ version }) => version === record.version) ?? record
    if (Math.max(current.createdMs, current.renewed?.createdMs ?? 0) > floorMs) return current
    // `floorMs` is untrusted: do not let an agent push the signing time arbitrarily far into the future.
    if (floorMs > nowMs + MAX_AHEAD_MS || model.deleted.signal.aborted) return current
    const createdMs = Math.max(nextSigningTime(model, nowMs), floorMs + 1)
    const manifest = await putManifest(context, model.identity, { ...current, createdMs })
    const renewed = { ...current, renewed: { manifest, createdMs } }
    await model.replaceVersion(renewed)
    return renewed
  }
  return model.renewals.run(async () => context.blobs.hold(renew))
}

/**
 * Re-signs every manifest that the current key did not sign. It signs the hub's own records, never what a node or a
 * registry holds. After a crash, the next start finishes the job.
 */
export async function resignManifests(
  models: readonly Model[],
  context: ManifestsContext & { readonly logger: Logger },
): Promise<void> {
  const key = createPublicKey(resolveLive(context.signingKey))
  for (const model of models) {
    for (const record of [...model.versions]) {
      const manifests = [record.manifest, record.renewed?.manifest ?? record.manifest]
      const signed = manifests.map(async ({ digest }) => await isSignedBy(key, digest, context.blobs))
      if (!(await Promise.all(signed)).includes(false)) continue
      // Versions are pruned in this queue.
      await model.renewals.run(async () => {
        if (!model.versions.includes(record)) return
        await context.blobs.hold(
          async () => await model.replaceVersion(await resignVersion(context, model, record)),
        )
      })
      const { namespace, name } = model.plan
      context.logger.info(
        { namespace, name, version: record.version },
        're-signed version manifest with the current key',
      )
    }
  }
}

export async function resignVersion(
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
