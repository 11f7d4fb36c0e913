// Exports a version to the EdgeModel's repository under the tag vN. The tag is pushed last, so a tagged version is
// always complete. A tag that points to a different model is never overwritten.
import { z } from 'zod'
import type { BlobReference } from '#federation/coordinator/store/blobs.ts'
import { computeDigest } from '#lib/digest.ts'
import { type ExportedVersion, ExportError } from './exported-version.ts'
import {
  type Artifact,
  jsonContent,
  buildModelArtifact,
  buildSignatureArtifact,
  toReferrerEntry,
} from './oci-artifact.ts'
import { IMAGE_INDEX, IMAGE_MANIFEST, parseResponse, type OciRepository } from './oci-repository.ts'

const Manifest = z.object({ layers: z.array(z.object({ digest: z.string() })).default([]) })
const Index = z.looseObject({
  mediaType: z.literal(IMAGE_INDEX).optional(),
  manifests: z.array(z.looseObject({ digest: z.string() })),
})

export async function exportToRegistry(repository: OciRepository, exported: ExportedVersion): Promise<void> {
  const tag = `v${exported.version}`
  const existing = await findTaggedModel(repository, tag, exported)
  if (existing) return pushSignature(repository, exported, existing)
  const model = buildModelArtifact(exported)
  await pushUntagged(repository, model)
  await pushSignature(repository, exported, model.manifest)
  await repository.putManifest(tag, model.manifest, IMAGE_MANIFEST)
}

async function findTaggedModel(
  repository: OciRepository,
  tag: string,
  { model }: ExportedVersion,
): Promise<BlobReference | undefined> {
  const bytes = await repository.getManifest(tag)
  if (!bytes) return undefined
  const { layers } = parseResponse(Manifest, bytes)
  if (layers.some(({ digest }) => digest === model.digest))
    return { digest: computeDigest(bytes), size: bytes.byteLength }
  const remedy = 'delete the tag, or change the storageUri'
  throw new ExportError('VersionTaken', `tag ${tag} already points to different content: ${remedy}`)
}

async function pushUntagged(repository: OciRepository, { manifest, blobs }: Artifact): Promise<void> {
  for (const blob of blobs) await repository.push(blob)
  await repository.putManifest(manifest.digest, manifest, IMAGE_MANIFEST)
}

/** Without a referrers API, the client must maintain the referrers index itself, under a fallback tag. */
async function pushSignature(
  repository: OciRepository,
  exported: ExportedVersion,
  model: BlobReference,
): Promise<void> {
  const signature = buildSignatureArtifact(exported, model)
  const list = await repository.getReferrers(model.digest)
  if (list && hasReferrer(list, signature)) return
  const tag = model.digest.replace(':', '-')
  const tagged = list ? undefined : await repository.getManifest(tag)
  if (tagged && hasReferrer(tagged, signature)) return
  await pushUntagged(repository, signature)
  if (list) return
  const index = tagged ? parseIndex(tagged) : { schemaVersion: 2, mediaType: IMAGE_INDEX, manifests: [] }
  const manifests = [...index.manifests, toReferrerEntry(signature)]
  await repository.putManifest(tag, jsonContent({ ...index, manifests }), IMAGE_INDEX)
}

function hasReferrer(index: Buffer, { manifest }: Artifact): boolean {
  return parseIndex(index).manifests.some(({ digest }) => digest === manifest.digest)
}

function parseIndex(bytes: Buffer): z.infer<typeof Index> {
  return parseResponse(Index, bytes)
}
