// A backup is a gzipped tar file, so that standard tools can open it:
//
//   backup.json                              format version, release and time
//   values.yaml, secrets.json, objects.json  as in the directories that were made by hand before `backup` existed
//   volume/                                  the hub's files; such a directory has them in hub.tar.gz
//   SHA256SUMS                               of all files before it
import { createHash } from 'node:crypto'
import type { FileHandle } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { constants, createGunzip, createGzip } from 'node:zlib'
import { extract, type Header, pack } from 'tar-stream'
import * as z from 'zod'
import { describeNewerFormat } from '#util/files/format-version.ts'
import { formatBytes } from '#util/text/bytes.ts'
import type { VolumeEntry } from './volume-script.ts'
import type { VolumeSnapshot } from './volume.ts'

export const FORMAT_VERSION = 1
export const VOLUME_PREFIX = 'volume/'
/** Below the length of the longest string. */
export const MAX_DOCUMENT_BYTES = 500e6
const DESCRIPTION = 'backup.json'
const CHECKSUMS = 'SHA256SUMS'

const Description = z.object({
  formatVersion: z.int(),
  release: z.string(),
  createdAt: z.iso.datetime(),
})
export type BackupDescription = z.output<typeof Description>

export interface ArchiveIndex {
  description: BackupDescription
  documents: Map<string, string>
  entries: VolumeEntry[]
}

type Bytes = AsyncIterable<Buffer>

/** Yields the archive. It lacks its checksums and its end if anything fails. */
export function packArchive(
  description: BackupDescription,
  documents: Record<string, string>,
  volume: Pick<VolumeSnapshot, 'entries' | 'read'>,
): Bytes {
  const tar = pack()
  const common = { mode: 0o600, mtime: new Date(description.createdAt) }
  const checksums: string[] = []
  const add = async (name: string, size: number, bytes: Bytes | Buffer[]): Promise<void> => {
    const hash = createHash('sha256')
    const hashed = async function* () {
      for await (const chunk of bytes) {
        hash.update(chunk)
        yield chunk
      }
    }
    await pipeline(hashed, tar.entry({ ...common, name, size }) as unknown as NodeJS.WritableStream)
    checksums.push(`${hash.digest('hex')}  ${name}\n`)
  }
  const addText = async (name: string, text: string): Promise<void> => {
    const bytes = Buffer.from(text)
    checkDocumentSize(name, bytes.length)
    await add(name, bytes.length, [bytes])
  }
  const addAll = async (): Promise<void> => {
    await addText(DESCRIPTION, `${JSON.stringify(description)}\n`)
    for (const [name, text] of Object.entries(documents)) await addText(name, text)
    for (const { path, size } of volume.entries) {
      const name = VOLUME_PREFIX + path
      if (size === undefined) tar.entry({ ...common, name, type: 'directory', mode: 0o700 })
      else await add(name, size, volume.read(size))
    }
    await addText(CHECKSUMS, checksums.join(''))
    tar.finalize()
  }
  // Weights hardly compress, so a higher level would only cost time.
  const gzip = createGzip({ level: constants.Z_BEST_SPEED })
  Promise.all([addAll(), pipeline(Readable.from(tar as Bytes), gzip)]).catch((error: unknown) =>
    gzip.destroy(error as Error),
  )
  return gzip
}

/** Reads and verifies the whole archive. */
export async function readArchive(file: FileHandle): Promise<ArchiveIndex> {
  const documents = new Map<string, string>()
  const entries: VolumeEntry[] = []
  const checksums: string[] = []
  let description: BackupDescription | undefined
  for await (const { header, bytes } of readTar(file)) {
    const { name, type } = header
    const hash = createHash('sha256')
    if (description && name.startsWith(VOLUME_PREFIX)) {
      entries.push(toVolumeEntry(header, VOLUME_PREFIX))
      for await (const chunk of bytes) hash.update(chunk)
    } else {
      if (!description && name !== DESCRIPTION) break
      checkDocumentSize(name, header.size)
      const content = await buffer(bytes)
      hash.update(content)
      documents.set(name, content.toString())
      description ??= parseDescription(content.toString())
    }
    if (type !== 'directory' && name !== CHECKSUMS) checksums.push(`${hash.digest('hex')}  ${name}\n`)
  }
  if (!description)
    throw new Error(`it does not start with ${DESCRIPTION}; for a hub.tar.gz, name its directory`)
  verifyChecksums(documents.get(CHECKSUMS), checksums)
  return { description, documents, entries }
}

function parseDescription(text: string): BackupDescription {
  const value: unknown = JSON.parse(text)
  const { formatVersion } = Description.pick({ formatVersion: true }).parse(value)
  if (formatVersion > FORMAT_VERSION) throw new Error(describeNewerFormat(formatVersion, FORMAT_VERSION))
  return Description.parse(value)
}

function verifyChecksums(stored: string | undefined, computed: string[]): void {
  if (stored === undefined) throw new Error(`it is incomplete, because it lacks ${CHECKSUMS}`)
  if (stored === computed.join('')) return
  const [line = ''] = new Set(computed).symmetricDifference(new Set(stored.split(/(?<=\n)/)))
  throw new Error(
    `${line.slice(line.indexOf(' ')).trim() || 'the order of its files'} does not match ${CHECKSUMS}`,
  )
}

function checkDocumentSize(name: string, size: number): void {
  if (size > MAX_DOCUMENT_BYTES)
    throw new Error(`${name} has ${formatBytes(size)}; the limit is ${formatBytes(MAX_DOCUMENT_BYTES)}`)
}

/** Reads and verifies a hub.tar.gz. Its only checksum is that of gzip. */
export async function listPlainVolume(file: FileHandle): Promise<VolumeEntry[]> {
  const entries: VolumeEntry[] = []
  for await (const { header, bytes } of readTar(file)) {
    for await (const _ of bytes);
    if (!/^\.(\/|\/lost\+found\/?)?$/.test(header.name)) entries.push(toVolumeEntry(header, './'))
  }
  if (entries.length === 0) throw new Error('hub.tar.gz has no files')
  return entries
}

function toVolumeEntry({ name, type, size, linkname }: Header, prefix: string): VolumeEntry {
  const toPath = (text: string): string => {
    const path = text.slice(prefix.length).replace(/\/$/, '')
    if (text.startsWith(prefix) && path.split('/').every((part) => !['', '.', '..'].includes(part)))
      return path
    throw new Error(`the path ${text} is not inside the volume`)
  }
  if (type === 'file') return { path: toPath(name), size }
  if (type === 'directory') return { path: toPath(name) }
  if (type === 'link') return { path: toPath(name), link: toPath(linkname) }
  throw new Error(`${name} has the type ${type}, which a hub never writes`)
}

export async function* readVolumeBytes(file: FileHandle, prefix: string): Bytes {
  for await (const { header, bytes } of readTar(file))
    for await (const chunk of bytes) if (header.name.startsWith(prefix)) yield chunk
}

/** The caller must consume each entry's bytes. */
async function* readTar(file: FileHandle): AsyncGenerator<{ header: Header; bytes: Bytes }> {
  const tar = extract()
  const source = file.createReadStream({ start: 0, autoClose: false })
  const gunzip = createGunzip({ chunkSize: 256 * 1024 })
  let failure: Error | undefined
  // After a failure, an entry's stream has only a generic error.
  gunzip.on('error', (error) => {
    failure = new Error(`it is truncated, damaged or still encrypted (${error.message})`)
    tar.destroy(failure)
  })
  source.on('error', (error) => tar.destroy(error))
  source.pipe(gunzip).pipe(tar)
  const explain = async function* (bytes: Bytes): Bytes {
    try {
      yield* bytes
    } catch (error) {
      throw failure ?? error
    }
  }
  for await (const entry of tar) yield { header: entry.header, bytes: explain(entry as Bytes) }
}
