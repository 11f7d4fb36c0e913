// Reads the CPU architecture of each ELF binary in a directory or image archive, without running it.
import { mkdir, mkdtempDisposable, open, readdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { run } from '../common/run.ts'
import type { Architecture } from '../images/platform.ts'

/** Values of the ELF header's e_machine field. */
const MACHINES: Readonly<Record<number, Architecture>> = { 62: 'amd64', 183: 'arm64' }
const ELF = 0x7f454c46
const GZIP = 0x1f8b

/** Architecture by path; `undefined` for an unsupported architecture. */
export type BinaryArchitectures = ReadonlyMap<string, Architecture | undefined>

/** Scans all layers of an OCI archive. */
export async function scanImageBinaries(archive: string): Promise<BinaryArchitectures> {
  await using scratch = await mkdtempDisposable(path.join(tmpdir(), 'tributary-image-'))
  const dir = scratch.path
  await run('tar', ['--extract', `--file=${archive}`, `--directory=${dir}`])
  const root = path.join(dir, 'root')
  await mkdir(root)
  const blobs = path.join(dir, 'blobs', 'sha256')
  for (const name of await readdir(blobs)) {
    const blob = path.join(blobs, name)
    if ((await readHeader(blob)).readUInt16BE(0) === GZIP)
      await run('tar', ['--extract', '--gzip', `--file=${blob}`, `--directory=${root}`])
  }
  return await scanBinaries(root)
}

export async function scanBinaries(dir: string): Promise<BinaryArchitectures> {
  const found = new Map<string, Architecture | undefined>()
  for (const entry of await readdir(dir, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    const file = path.join(entry.parentPath, entry.name)
    const bytes = await readHeader(file)
    if (bytes.readUInt32BE(0) === ELF) found.set(path.relative(dir, file), MACHINES[bytes.readUInt16LE(18)])
  }
  return found
}

/** Reads the first 20 bytes, zero-padded if the file is shorter. */
async function readHeader(file: string): Promise<Buffer> {
  await using handle = await open(file)
  const bytes = Buffer.alloc(20)
  await handle.read(bytes, 0, bytes.length, 0)
  return bytes
}
