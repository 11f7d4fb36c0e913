// Exports a version to the EdgeModel's repository under the tag vN. The tag is pushed last, so a tagged version is
// always complete. A tag that points to a different model is not overwritten. Registries have no conditional writes, so
// the tag is checked again just before it is pushed, and read back afterwards.
import type { Logger } from 'pino'
import * as z from 'zod'
import type { BlobReference } from '#federation/coordinator/store/blobs.ts'
import { jsonContent } from '#federation/storage/content.ts'
import { extractPointer, POINTER_TAG } from '#federation/storage/export-layout.ts'
import { IMAGE_INDEX, IMAGE_MANIFEST, type OciRepository } from '#federation/storage/oci/repository.ts'
import { parseResponse } from '#federation/storage/oci/responses.ts'
import { StorageError } from '#federation/storage/storage-error.ts'
import { computeDigest, digestHex } from '#util/digest.ts'
import { type Destination, type ExportedVersion, ExportError } from './exported-version.ts'
import {
  type Artifact,
  buildModelArtifact,
  buildPointerArtifact,
  buildSignatureArtifact,
  type MediaTypes,
  toReferrerEntry,
} from './oci-artifact.ts'

interface Context {
  readonly repository: OciRepository
  readonly signal: AbortSignal
  readonly logger: Pick<Logger, 'warn'>
}

const Manifest = z.object({ layers: z.array(z.object({ digest: z.string() })).default([]) })
const Index = z.looseObject({
  mediaType: z.literal(IMAGE_INDEX).optional(),
  manifests: z.array(z.looseObject({ digest: z.string() })),
})

/** `address` is the repository's. */
export function registryDestination(context: Context, address: string): Destination {
  return {
    putVersion: async (exported) => {
      await withFallback(context, async (types) => putVersion(context, exported, types))
      return `${address}:v${exported.version}`
    },
    readPointer: async () => {
      const manifest = await context.repository.getManifest(POINTER_TAG, context.signal)
      const envelope = manifest && extractPointer(manifest)
      if (manifest && !envelope) throw tagTaken(POINTER_TAG)
      return envelope && { envelope }
    },
    writePointer: async (envelope) => {
      await withFallback(context, async (types) =>
        push(context, buildPointerArtifact(envelope, types), POINTER_TAG),
      )
      return true
    },
  }
}

async function withFallback({ logger }: Context, write: (types: MediaTypes) => Promise<void>): Promise<void> {
  try {
    await write('artifact')
  } catch (error) {
    if (!(error instanceof StorageError && error.kind === 'ManifestRejected')) throw error
    logger.warn({ detail: error.message }, "the registry rejected an artifact; using an image's media types")
    await write('image')
  }
}

async function putVersion(context: Context, exported: ExportedVersion, types: MediaTypes): Promise<void> {
  const tag = `v${exported.version}`
  const existing = await findTaggedModel(context, tag, exported)
  if (existing) return pushSignature(context, exported, existing, types)
  const model = buildModelArtifact(exported, types)
  await push(context, model, model.manifest.digest)
  await pushSignature(context, exported, model.manifest, types)
  if (await findTaggedModel(context, tag, exported)) return
  await context.repository.putManifest(tag, model.manifest, IMAGE_MANIFEST, context.signal)
  await findTaggedModel(context, tag, exported)
}

/** Throws if the tag points to a different model. */
async function findTaggedModel(
  { repository, signal }: Context,
  tag: string,
  { model }: ExportedVersion,
): Promise<BlobReference | undefined> {
  const bytes = await repository.getManifest(tag, signal)
  if (!bytes) return undefined
  if (!parseResponse(Manifest, bytes).layers.some(({ digest }) => digest === model.digest))
    throw tagTaken(tag)
  return { digest: computeDigest(bytes), size: bytes.byteLength }
}

function tagTaken(tag: string): ExportError {
  const remedy = 'delete the tag, or change the storageUri'
  return new ExportError('VersionTaken', `tag ${tag} already points to different content: ${remedy}`)
}

async function push(
  { repository, signal }: Context,
  { manifest, blobs }: Artifact,
  reference: string,
): Promise<void> {
  for (const blob of blobs) await repository.pushBlob(blob, signal)
  await repository.putManifest(reference, manifest, IMAGE_MANIFEST, signal)
}

/**
 * A registry without the referrers API does not know that the signature belongs to the model. The client must maintain
 * the referrers index under a fallback tag, and garbage collection spares the signature only if it has a tag too.
 */
async function pushSignature(
  context: Context,
  exported: ExportedVersion,
  model: BlobReference,
  types: MediaTypes,
): Promise<void> {
  const { repository, signal } = context
  const signature = buildSignatureArtifact(exported, model, types)
  const { digest } = signature.manifest
  const referrers = await repository.getReferrers(model.digest, signal)
  if (referrers) {
    if (!hasManifest(parseResponse(Index, referrers), digest)) await push(context, signature, digest)
    return
  }
  const ownTag = `signature-v${exported.version}-${digestHex(digest).slice(0, 12)}`
  if (!(await repository.getManifest(ownTag, signal))) await push(context, signature, ownTag)
  const fallbackTag = model.digest.replace(':', '-')
  const tagged = await repository.getManifest(fallbackTag, signal)
  const empty = { schemaVersion: 2, mediaType: IMAGE_INDEX, manifests: [] }
  const index = tagged ? parseResponse(Index, tagged) : empty
  if (hasManifest(index, digest)) return
  const manifests = [...(await keepExisting(context, index.manifests)), toReferrerEntry(signature, types)]
  await repository.putManifest(fallbackTag, jsonContent({ ...index, manifests }), IMAGE_INDEX, signal)
}

function hasManifest({ manifests }: { manifests: readonly { digest: string }[] }, digest: string): boolean {
  return manifests.some((each) => each.digest === digest)
}

/** The registry would reject an index that lists a referrer which garbage collection has deleted. */
async function keepExisting<Entry extends { digest: string }>(
  { repository, signal }: Context,
  entries: readonly Entry[],
): Promise<Entry[]> {
  const kept: Entry[] = []
  for (const entry of entries) if (await repository.getManifest(entry.digest, signal)) kept.push(entry)
  return kept
}
