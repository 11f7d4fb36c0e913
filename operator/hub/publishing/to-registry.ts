// Copies a version into a repository of its EdgeModel, under the tag vN. The tag comes last: who finds it finds all. A tag that names
// another model is left alone.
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
  const remedy = 'delete it there, or change the storageUri'
  throw new PublishError('VersionTaken', `the tag ${tag} names something else already: ${remedy}`)
}

async function pushUntagged(repository: Repository, { manifest, blobs }: Artefact): Promise<void> {
  for (const blob of blobs) await repository.push(blob)
  await repository.putManifest(manifest.digest, manifest, IMAGE_MANIFEST)
}

/** Registries that keep no list of referrers have it under a tag, which the one who pushes looks after. */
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
