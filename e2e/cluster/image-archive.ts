// Reads an image's reference and digest from the index of an OCI archive.
import path from 'node:path'
import { z } from 'zod'
import { run } from '#build/common/run.ts'

export interface ArchivedImage {
  /** Absolute path. */
  readonly archive: string
  readonly reference: string
  /** Digest of the image manifest, as listed by container runtimes. */
  readonly digest: string
}

const referenceKey = 'org.opencontainers.image.ref.name'
const index = z.object({
  manifests: z.tuple([
    z.object({ digest: z.string(), annotations: z.object({ [referenceKey]: z.string() }) }),
  ]),
})

export async function readImageArchive(archive: string): Promise<ArchivedImage> {
  const text = await run('tar', ['--extract', '--to-stdout', `--file=${archive}`, 'index.json'])
  const parsed = index.safeParse(JSON.parse(text))
  if (!parsed.success)
    throw new Error(
      `${archive}: expected an OCI archive with exactly one named image; ${parsed.error.message}`,
    )
  const [manifest] = parsed.data.manifests
  return {
    archive: path.resolve(archive),
    reference: manifest.annotations[referenceKey],
    digest: manifest.digest,
  }
}
