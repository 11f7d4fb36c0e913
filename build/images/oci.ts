// Writes images as reproducible OCI archives. An image only copies files, so this needs no root, daemon or registry.
import { link, mkdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { IMAGE_INDEX, IMAGE_MANIFEST } from '#federation/storage/oci/repository.ts'
import { computeDigest, computeFileDigest, digestHex, RunningDigest } from '#util/digest.ts'
import { withLockWaiting } from '../common/lock.ts'
import { imagesFolder } from '../common/paths.ts'
import { streamTar, writeTar, writeTarGz } from '../common/tar.ts'
import type { Architecture } from './platform.ts'

export interface Layer {
  readonly file: string
  readonly digest: string
  readonly size: number
  /** The digest of the uncompressed layer. */
  readonly diffId: string
}

export interface Image {
  /** Fully qualified, e.g. tributary.invalid/operator:1.0.0. */
  readonly reference: string
  readonly architecture: Architecture
  readonly layers: readonly Layer[]
  /** The field names are those of the OCI image specification. */
  readonly config: {
    readonly User?: string
    readonly Env?: readonly string[]
    readonly Entrypoint: readonly string[]
    readonly WorkingDir?: string
  }
}

const CONFIG = 'application/vnd.oci.image.config.v1+json'
const LAYER = 'application/vnd.oci.image.layer.v1.tar+gzip'
const DEFAULT_PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
/** Long enough for another process to build all images. */
const LOCK_TIMEOUT_MS = 30 * 60_000

/** Where the layer of this name is cached. A new build replaces it, so old layers do not pile up. */
export function layerFile(name: string): string {
  return path.join(imagesFolder, 'layers', `${name}.tar.gz`)
}

/** Image builds of one checkout share their directories and cached layers, so they take turns. */
export async function withImageLock<T>(work: () => Promise<T>): Promise<T> {
  const lock = { file: `${imagesFolder}.lock`, what: 'building images', limitMs: LOCK_TIMEOUT_MS }
  return await withLockWaiting(lock, work)
}

/** Packs `dir` into `file`, a .tar.gz. Compression takes most of a build, so an unchanged layer is reused. */
export async function packLayer(dir: string, file: string): Promise<Layer> {
  const content = new RunningDigest()
  for await (const chunk of streamTar(dir)) content.push(chunk)
  const diffId = content.value()
  const stamp = `${file}.digests`
  await mkdir(path.dirname(file), { recursive: true })
  const describe = async (): Promise<string> => `${diffId} ${await computeFileDigest(file).catch(() => '')}`
  if ((await readFile(stamp, 'utf8').catch(() => '')) !== (await describe())) {
    await writeTarGz(file, dir)
    await writeFile(stamp, await describe())
  }
  return { file, diffId, digest: await computeFileDigest(file), size: (await stat(file)).size }
}

/** Replaces `archive` atomically. It must be on the same file system as the layers. */
export async function writeImage(archive: string, image: Image): Promise<void> {
  const layout = `${archive}.layout`
  const locate = (digest: string): string => path.join(layout, 'blobs', 'sha256', digestHex(digest))
  const addJson = async (mediaType: string, value: object): Promise<object> => {
    const bytes = Buffer.from(JSON.stringify(value))
    await writeFile(locate(computeDigest(bytes)), bytes)
    return { mediaType, digest: computeDigest(bytes), size: bytes.length }
  }
  await rm(layout, { recursive: true, force: true })
  await mkdir(path.join(layout, 'blobs', 'sha256'), { recursive: true })
  try {
    for (const { file, digest } of image.layers) await link(file, locate(digest))
    const manifest = await addJson(IMAGE_MANIFEST, {
      schemaVersion: 2,
      mediaType: IMAGE_MANIFEST,
      config: await addJson(CONFIG, describeConfig(image)),
      layers: image.layers.map(({ digest, size }) => ({ mediaType: LAYER, digest, size })),
    })
    const annotations = { 'org.opencontainers.image.ref.name': image.reference }
    const index = { schemaVersion: 2, mediaType: IMAGE_INDEX, manifests: [{ ...manifest, annotations }] }
    await writeFile(path.join(layout, 'index.json'), JSON.stringify(index))
    await writeFile(path.join(layout, 'oci-layout'), JSON.stringify({ imageLayoutVersion: '1.0.0' }))
    await writeTar(`${archive}.new`, layout)
    await rename(`${archive}.new`, archive)
  } finally {
    await rm(layout, { recursive: true, force: true })
  }
}

function describeConfig({ architecture, config, layers }: Image): object {
  const { Env = [] } = config
  return {
    created: new Date(0).toISOString(),
    architecture,
    os: 'linux',
    config: { ...config, Env: Env.some((entry) => entry.startsWith('PATH=')) ? Env : [DEFAULT_PATH, ...Env] },
    rootfs: { type: 'layers', diff_ids: layers.map(({ diffId }) => diffId) },
  }
}
