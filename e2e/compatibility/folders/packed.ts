// Losslessly packs a directory tree into one JSON value. JSON files stay readable; other files are compressed.
import { mkdir, readFile, readdir, readlink, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { deflateRawSync, inflateRawSync } from 'node:zlib'

/** `record` is JSON with a trailing newline, `json` is JSON without one, and `deflated` is base64. */
type PackedFile = { record: unknown } | { json: unknown } | { deflated: string }
/** Keyed by relative path. An empty directory has a trailing slash and the value null. `link` is a symlink. */
export type Packed = Record<string, PackedFile | { link: string } | null>

export async function pack(folder: string): Promise<Packed> {
  const packed: Packed = {}
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  const paths = entries.map((entry) => ({ entry, path: join(entry.parentPath, entry.name) }))
  for (const { entry, path } of paths.sort((a, b) => (a.path < b.path ? -1 : 1))) {
    const name = path.slice(folder.length + 1)
    if (entry.isFile()) packed[name] = packFile(await readFile(path))
    else if (entry.isSymbolicLink()) packed[name] = { link: await readlink(path) }
    else if ((await readdir(path)).length === 0) packed[`${name}/`] = null
  }
  return packed
}

export async function unpack(packed: Packed, folder: string): Promise<void> {
  for (const [name, file] of Object.entries(packed)) {
    const path = join(folder, name)
    await mkdir(file ? dirname(path) : path, { recursive: true })
    if (file) await ('link' in file ? symlink(file.link, path) : writeFile(path, unpackFile(file)))
  }
}

function packFile(bytes: Buffer): PackedFile {
  const candidates = [tryParseJson(bytes, 'record'), tryParseJson(bytes, 'json')]
  const readable = candidates.find((file) => file && unpackFile(file).equals(bytes))
  return readable ?? { deflated: deflateRawSync(bytes, { level: 9 }).toString('base64') }
}

function tryParseJson(bytes: Buffer, kind: 'record' | 'json'): PackedFile | undefined {
  try {
    const value = JSON.parse(bytes.toString('utf8')) as unknown
    return kind === 'record' ? { record: value } : { json: value }
  } catch {
    return undefined
  }
}

function unpackFile(file: PackedFile): Buffer {
  if ('record' in file) return Buffer.from(`${JSON.stringify(file.record)}\n`)
  if ('json' in file) return Buffer.from(JSON.stringify(file.json))
  return inflateRawSync(Buffer.from(file.deflated, 'base64'))
}
