// Exports a version to the EdgeModel's repository under the tag vN. The tag is pushed last, so a tagged version is
// always complete. A tag that points to a different model is never overwritten.
import { z } from 'zod'
import type { BlobReference } from '#federation/coordinator/store/blobs.ts'
import { digestOf } from '#federation/wire/digest.ts'
import { type CopiedVersion, PublishError } from './copied.ts'
import {
  type Artefact,
  json,
  modelArtefact,
  signatureArtefact,
  signatureDescriptor,
} from './model-artefact.ts'
import { IMAGE_INDEX, IMAGE_MANIFEST, parsedAs, type Repository } from './repository.ts'

const Manifest = z.object({ layers: z.array(z.object({ digest: z.string() })).default([]) })
const Index = z.looseObject({
  mediaType: z.literal(IMAGE_INDEX).optional(),
  manifests: z.array(z.looseObject({ digest: z.string() })),
})

export async function copyToRegistry(repository: Repository, copied: CopiedVersion): Promise<void> {
  const tag = `v${copied.version}`
  const there = await modelAt(repository, tag, copied)
  if (there) return sign(repository, copied, there)
  const model = modelArtefact(copied)
  await pushUntagged(repository, model)
  await sign(repository, copied, model.manifest)
  await repository.putManifest(tag, model.manifest, IMAGE_MANIFEST)
}

async function modelAt(
  repository: Repository,
  tag: string,
  { model }: CopiedVersion,
): Promise<BlobReference | undefined> {
  const bytes = await repository.manifest(tag)
  if (!bytes) return undefined
  const { layers } = parsedAs(Manifest, bytes)
  if (layers.some(({ digest }) => digest === model.digest))
    return { digest: digestOf(bytes), size: bytes.byteLength }
  const remedy = 'delete the tag, or change the storageUri'
  throw new PublishError('VersionTaken', `tag ${tag} already points to different content: ${remedy}`)
}

async function pushUntagged(repository: Repository, { manifest, blobs }: Artefact): Promise<void> {
  for (const blob of blobs) await repository.push(blob)
  await repository.putManifest(manifest.digest, manifest, IMAGE_MANIFEST)
}

/** Without a referrers API, the client must maintain the referrers index itself, under a fallback tag. */
async function sign(repository: Repository, copied: CopiedVersion, model: BlobReference): Promise<void> {
  const signature = signatureArtefact(copied, model)
  const list = await repository.referrers(model.digest)
  if (list && names(list, signature)) return
  const tag = model.digest.replace(':', '-')
  const tagged = list ? undefined : await repository.manifest(tag)
  if (tagged && names(tagged, signature)) return
  await pushUntagged(repository, signature)
  if (list) return
  const index = tagged ? indexOf(tagged) : { schemaVersion: 2, mediaType: IMAGE_INDEX, manifests: [] }
  const manifests = [...index.manifests, signatureDescriptor(signature)]
  await repository.putManifest(tag, json({ ...index, manifests }), IMAGE_INDEX)
}

function names(index: Buffer, { manifest }: Artefact): boolean {
  return indexOf(index).manifests.some(({ digest }) => digest === manifest.digest)
}

function indexOf(bytes: Buffer): z.infer<typeof Index> {
  return parsedAs(Index, bytes)
}
