// Keeps the partial files of pushes on the hub's volume. A file's name describes its upload and its length is the
// progress, so a restart needs no other record. Nothing is fsynced: the digest is checked before a file is used.
import { createHash } from 'node:crypto'
import { appendFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { RequestError } from '#federation/coordinator/errors.ts'
import type { WallClock } from '#util/clock.ts'
import { getFileSize, listDirectory, makeDirectory } from '#util/files/records.ts'
import { formatMiB } from '#util/text/bytes.ts'

export const SPOOL_LIMITS = {
  uploads: 16,
  /** Keeps one namespace from taking every slot. */
  uploadsPerNamespace: 4,
  /** An upload without a request for this long gives way to a new one. */
  idleMs: 2 * 60_000,
  expiryMs: 60 * 60_000,
  /** Pushes leave this much to running campaigns. */
  reserveBytes: 64 * 2 ** 20,
}

/** The suffix is the version of this layout. */
const FILE_NAME = /^([a-z0-9-]+)_[0-9a-f]{64}_(\d+)\.v1$/

export interface UploadKey {
  readonly namespace: string
  readonly modelUid: string
  readonly user: string
  readonly digest: string
  readonly size: number
}

export interface Upload {
  readonly path: string
  readonly namespace: string
  readonly size: number
  received: number
  lastUsedMs: number
  /** Set while the file is imported. It is then never evicted. */
  isBusy: boolean
}

interface SpoolContext {
  readonly clock: WallClock
  readonly freeBytes: (directory: string) => Promise<number>
}

/** The caller runs one operation at a time. */
export class Spool {
  readonly #directory: string
  readonly #context: SpoolContext
  readonly #uploads = new Map<string, Upload>()

  constructor(root: string, context: SpoolContext) {
    this.#directory = join(root, 'pushes')
    this.#context = context
  }

  async load(): Promise<void> {
    for (const name of await listDirectory(this.#directory)) {
      const path = join(this.#directory, name)
      const [, namespace, size] = FILE_NAME.exec(name) ?? []
      const received = (await getFileSize(path)) ?? 0
      if (namespace && received <= Number(size)) this.#add({ path, namespace, size: Number(size), received })
      else await rm(path, { recursive: true, force: true })
    }
  }

  /** Only the same user can continue an upload, and only for the same EdgeModel object. */
  getPath({ namespace, modelUid, user, digest, size }: UploadKey): string {
    const hash = createHash('sha256').update(JSON.stringify([modelUid, user, digest]))
    return join(this.#directory, `${namespace}_${hash.digest('hex')}_${size}.v1`)
  }

  /** Finds or starts an upload. Throws RequestError if there is no room for it. */
  async open(key: UploadKey): Promise<Upload> {
    const path = this.getPath(key)
    let upload = this.#uploads.get(path)
    if (!upload) {
      await makeDirectory(this.#directory)
      await this.#makeRoom(key)
      await writeFile(path, '')
      upload = this.#add({ path, namespace: key.namespace, size: key.size, received: 0 })
    }
    upload.lastUsedMs = this.#context.clock.now()
    return upload
  }

  /** A failed write discards the upload, which also frees a full disk. */
  async append(upload: Upload, bytes: Uint8Array): Promise<void> {
    try {
      await appendFile(upload.path, bytes)
      upload.received += bytes.byteLength
    } catch (error) {
      await this.remove(upload)
      throw error
    }
  }

  async remove({ path }: Upload): Promise<void> {
    this.#uploads.delete(path)
    await rm(path, { force: true })
  }

  /** Returns the number of uploads that it deleted. */
  async removeExpired(): Promise<number> {
    const expired = this.#listIdle(SPOOL_LIMITS.expiryMs)
    for (const upload of expired) await this.remove(upload)
    return expired.length
  }

  #add(fields: Omit<Upload, 'lastUsedMs' | 'isBusy'>): Upload {
    const upload = { ...fields, lastUsedMs: this.#context.clock.now(), isBusy: false }
    this.#uploads.set(upload.path, upload)
    return upload
  }

  /** Least recently used first. */
  #listIdle(idleMs: number): Upload[] {
    const limitMs = this.#context.clock.now() - idleMs
    return [...this.#uploads.values()]
      .filter(({ isBusy, lastUsedMs }) => !isBusy && lastUsedMs <= limitMs)
      .sort((a, b) => a.lastUsedMs - b.lastUsedMs)
  }

  async #makeRoom(key: UploadKey): Promise<void> {
    for (;;) {
      const all = [...this.#uploads.values()]
      const own = all.filter(({ namespace }) => namespace === key.namespace)
      const isOverQuota = own.length >= SPOOL_LIMITS.uploadsPerNamespace
      const shortage = isOverQuota
        ? tooManyPushes(`namespace ${key.namespace}`, own.length)
        : await this.#findShortage(all, key.size)
      if (!shortage) return
      const idle = this.#listIdle(SPOOL_LIMITS.idleMs).find((each) => !isOverQuota || own.includes(each))
      if (!idle) throw shortage
      await this.remove(idle)
    }
  }

  async #findShortage(all: readonly Upload[], size: number): Promise<RequestError | undefined> {
    if (all.length >= SPOOL_LIMITS.uploads) return tooManyPushes('the hub', all.length)
    // Admission may write a second copy of each file.
    const promised = all.reduce((sum, upload) => sum + 2 * upload.size - upload.received, 0)
    const free = (await this.#context.freeBytes(this.#directory)) - promised
    const needed = 2 * size + SPOOL_LIMITS.reserveBytes
    if (free >= needed) return undefined
    const detail = `the hub's volume has ${formatMiB(free)} free, and this push needs ${formatMiB(needed)}`
    const remedy = 'enlarge the volume, or set spec.revisionHistoryLimit'
    return new RequestError('diskFull', 'DiskFull', `${detail}; ${remedy}`)
  }
}

function tooManyPushes(where: string, count: number): RequestError {
  const detail = `${where} has ${count} pushes in progress, which is the limit`
  return new RequestError('unavailable', 'TooManyPushes', detail)
}
