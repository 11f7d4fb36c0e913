import { existsSync } from 'node:fs'
import { mkdtempDisposable, readdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'

import { readFileBounded } from './bounded.ts'
import { open } from './calls.ts'
import { fsyncPath, writeDurably } from './durable.ts'
import { getFileSize, listDirectory, readRecord, removeTree, writeRecord } from './records.ts'
import { isScratch, markScratch } from './scratch.ts'

const createDir = () => mkdtempDisposable(join(tmpdir(), 'tributary-scratch-'))

describe('markScratch', () => {
  it('covers only the paths below the directory, until it is disposed', () => {
    {
      using _mark = markScratch('/a/b')
      expect(['/a/b/c', '/a/b/c/d', '/a/bc', '/a/c'].map(isScratch)).toEqual([true, true, false, false])
    }
    expect(isScratch('/a/b/c')).toBe(false)
  })

  it('omits the fsync only in the marked directory', async () => {
    await using dir = await createDir()
    using _mark = markScratch(join(dir.path, 'scratch'))
    // An fsync must open its file, so it fails for a missing one.
    await expect(fsyncPath(join(dir.path, 'scratch/missing'))).resolves.toBeUndefined()
    await expect(fsyncPath(join(dir.path, 'missing'))).rejects.toThrow('ENOENT')
  })

  it('writes a file without the thread pool', async () => {
    await using dir = await createDir()
    using _mark = markScratch(dir.path)
    const writing = writeDurably(join(dir.path, 'file'), 'text')
    expect(existsSync(join(dir.path, 'file'))).toBe(true)
    await writing
  })
})

describe.each([
  { kind: 'a scratch directory', mark: markScratch },
  { kind: 'any other directory', mark: () => undefined },
])('files in $kind', ({ mark }) => {
  it('are written, listed, read and removed', async () => {
    await using dir = await createDir()
    using _mark = mark(dir.path)
    const path = join(dir.path, 'a/b/record.json')
    await writeRecord(path, 1)
    await writeRecord(path, 23)
    expect(await listDirectory(join(dir.path, 'a/b'))).toEqual(['record.json'])
    expect([await readRecord(path, z.int()), await getFileSize(path)]).toEqual([23, 3])
    await removeTree(join(dir.path, 'a'))
    expect([await readRecord(path, z.int()), await getFileSize(path)]).toEqual([undefined, undefined])
    expect(await readdir(dir.path)).toEqual([])
  })

  it('are written in parts, and read from a position', async () => {
    await using dir = await createDir()
    using _mark = mark(dir.path)
    const path = join(dir.path, 'file')
    await expect(open(path, 'r')).rejects.toThrow('ENOENT')
    await using target = await open(path, 'w')
    for (const part of [Uint8Array.of(1, 2), Uint8Array.of(3)]) await target.writeFile(part)
    await using source = await open(path, 'r')
    const bytes = new Uint8Array(3)
    expect([(await source.read(bytes, 0, 3, 1)).bytesRead, ...bytes]).toEqual([2, 2, 3, 0])
  })

  it('are not read beyond a limit', async () => {
    await using dir = await createDir()
    using _mark = mark(dir.path)
    await writeDurably(join(dir.path, 'file'), 'text')
    expect(String(await readFileBounded(join(dir.path, 'file'), 4))).toBe('text')
    await expect(readFileBounded(join(dir.path, 'file'), 3)).rejects.toThrow('has 4 bytes; the limit is 3')
  })

  it('leave no temporary file after a failed write', async () => {
    await using dir = await createDir()
    using _mark = mark(dir.path)
    await writeRecord(join(dir.path, 'taken/record.json'), 1)
    await expect(writeDurably(join(dir.path, 'taken'), 'text')).rejects.toThrow('EISDIR')
    expect(await readdir(dir.path)).toEqual(['taken'])
  })
})
