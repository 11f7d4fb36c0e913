// Builds a Containerfile into a reproducible OCI archive, without a registry or daemon.
import { createHash } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { lstat, lutimes, mkdir, readFile, readdir, readlink, rename, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { withLockWaiting } from '../common/lock.ts'
import { stateFolder } from '../common/paths.ts'
import { run } from '../common/run.ts'

export interface ImageBuild {
  /** Fully qualified, e.g. docker.io/tributary/operator:dev. */
  readonly reference: string
  readonly containerfile: string
  readonly context: string
  readonly archive: string
  /** E.g. linux/amd64. */
  readonly platform: string
}

const timeoutMs = 10 * 60_000
/** Long enough for another process to build all images. */
const LOCK_TIMEOUT_MS = 30 * 60_000

/** Top-level entries of an OCI image layout. */
const LAYOUT = ['blobs', 'index.json', 'oci-layout']

/** tar flags that remove owners and timestamps, for reproducible archives. */
export const REPRODUCIBLE_TAR_FLAGS = [
  ...['--sort=name', '--format=ustar', '--mtime=@0'],
  ...['--owner=0', '--group=0', '--numeric-owner', '--mode=u+rw,go=u-w'],
]

/** Returns true if the image was built, false if the archive was up to date. */
export async function buildImage(build: ImageBuild): Promise<boolean> {
  const digest = await inputsDigest(build)
  const stamp = `${build.archive}.inputs`
  if (existsSync(build.archive) && (await readFile(stamp, 'utf8').catch(() => '')) === digest) return false
  await mkdir(path.dirname(build.archive), { recursive: true })
  const temporary = `${build.archive}.new`
  const layout = `${build.archive}.layout`
  await rm(layout, { recursive: true, force: true })
  const source = ['--file', build.containerfile, '--platform', build.platform]
  const layered = ['--layers', '--format', 'oci', '--timestamp', '0']
  try {
    await resetTimestamps(build.context)
    await buildah([
      'build',
      '--isolation',
      'chroot',
      ...source,
      ...layered,
      '--tag',
      build.reference,
      build.context,
    ])
    await buildah(['push', '--quiet', build.reference, `oci:${layout}:${build.reference}`])
    await run('tar', [
      '--create',
      `--file=${temporary}`,
      `--directory=${layout}`,
      ...REPRODUCIBLE_TAR_FLAGS,
      ...LAYOUT,
    ])
    await rename(temporary, build.archive)
    await writeFile(stamp, digest)
  } finally {
    await rm(temporary, { force: true })
    await rm(layout, { recursive: true, force: true })
  }
  return true
}

const storeDir = path.join(stateFolder, 'buildah')

/** Runs `work` under the image build lock. Then deletes the buildah store, so that old images do not pile up. */
export async function withImageStore<T>(work: () => Promise<T>): Promise<T> {
  const lock = { file: `${storeDir}.lock`, what: 'building images', limitMs: LOCK_TIMEOUT_MS }
  return await withLockWaiting(lock, async () => {
    try {
      return await work()
    } finally {
      await rm(storeDir, { recursive: true, force: true })
    }
  })
}

/** Zeroes timestamps so that identical files yield an identical layer. Both images can then share that layer. */
async function resetTimestamps(dir: string): Promise<void> {
  const files = await readdir(dir, { recursive: true })
  for (const file of files) await lutimes(path.join(dir, file), 0, 0)
}

async function buildah(args: readonly string[]): Promise<void> {
  const store = ['--root', path.join(storeDir, 'root'), '--runroot', path.join(storeDir, 'run')]
  await run('buildah', [...store, '--storage-driver', 'vfs', ...args], { timeoutMs })
}

/** Hashes the Containerfile, the platform, and each file's name, type, mode and content. */
async function inputsDigest(build: ImageBuild): Promise<string> {
  const hash = createHash('sha256')
  hash.update(JSON.stringify([build.reference, build.platform, await readFile(build.containerfile, 'utf8')]))
  for (const file of (await readdir(build.context, { recursive: true })).sort()) {
    const full = path.join(build.context, file)
    const status = await lstat(full)
    hash.update(`\0${file}\0${String(status.mode)}\0`)
    if (status.isSymbolicLink()) hash.update(await readlink(full))
    else if (status.isFile()) for await (const chunk of createReadStream(full)) hash.update(chunk as Buffer)
  }
  return hash.digest('hex')
}
