import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { z } from 'zod'
import { formatVersion } from '#util/files/format-version.ts'
import { failNext } from '#federation/wire/testing/failing-disk.ts'
import { BlobStore, type BlobReference } from './blobs.ts'
import { readRecord, removeTemporaryFiles, removeTree, writeRecord } from '#util/files/records.ts'
import { SpareFiles } from './spare-files.ts'

let root: string
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'tributary-store-'))
})
afterEach(async () => rm(root, { recursive: true, force: true }))

const Point = z.object({ x: z.number() })

describe('writeRecord and readRecord', () => {
  it('round-trips a record and creates missing directories', async () => {
    const path = join(root, 'a/b/c.json')
    await writeRecord(path, { x: 1 })
    await writeRecord(path, { x: 2 })
    expect(await readRecord(path, Point)).toEqual({ x: 2 })
    expect(await readdir(join(root, 'a/b'))).toEqual(['c.json'])
  })

  it('returns undefined for a missing record', async () => {
    expect(await readRecord(join(root, 'nothing.json'), Point)).toBeUndefined()
  })

  it('does not report a record from a newer release as damaged', async () => {
    const path = join(root, 'p.json')
    await writeRecord(path, { formatVersion: 2, x: 'another meaning' })
    await expect(readRecord(path, Point.extend({ formatVersion }))).rejects.toThrow(
      /p\.json: format version 2 /,
    )
  })

  it('names the file and field of a damaged record', async () => {
    const path = join(root, 'p.json')
    await writeFile(path, '{"x":"one"}')
    await expect(readRecord(path, Point)).rejects.toThrow(/p\.json is damaged: x /)
    await writeFile(path, '{"x":')
    await expect(readRecord(path, Point)).rejects.toThrow(/p\.json/)
  })

  it('keeps the old record when the write fails', async () => {
    const path = join(root, 'p.json')
    await writeRecord(path, { x: 1 })
    const circular: Record<string, unknown> = {}
    circular['self'] = circular
    await expect(writeRecord(path, circular)).rejects.toThrow()
    expect(await readRecord(path, Point)).toEqual({ x: 1 })
  })
})

describe('crash cleanup', () => {
  it('removes temporary files and partly deleted directories', async () => {
    await mkdir(join(root, 'campaigns/x.7.tmp~/rounds'), { recursive: true })
    await writeFile(join(root, 'campaigns/x.7.tmp~/plan.json'), '{}')
    await mkdir(join(root, 'blobs'))
    await writeFile(join(root, 'blobs/incoming.3.tmp~'), 'half')
    await writeFile(join(root, 'blobs/whole'), 'whole')
    await removeTemporaryFiles(root)
    expect(await readdir(join(root, 'blobs'))).toEqual(['whole'])
    expect(await readdir(join(root, 'campaigns'))).toEqual([])
  })

  it('keeps files whose names merely end in .tmp', async () => {
    await writeRecord(join(root, 'updates/edge.tmp/update.json'), { x: 1 })
    await writeRecord(join(root, 'updates/edge.1.tmp/update.json'), { x: 2 })
    await removeTemporaryFiles(root)
    expect(await readRecord(join(root, 'updates/edge.tmp/update.json'), Point)).toEqual({ x: 1 })
    expect(await readRecord(join(root, 'updates/edge.1.tmp/update.json'), Point)).toEqual({ x: 2 })
  })

  it('removes a directory tree and ignores a missing one', async () => {
    await writeRecord(join(root, 'campaigns/x/plan.json'), {})
    await removeTree(join(root, 'campaigns/x'))
    expect(await readdir(join(root, 'campaigns'))).toEqual([])
    await removeTree(join(root, 'campaigns/x'))
  })
})

describe('BlobStore', () => {
  let blobs: BlobStore
  beforeEach(async () => {
    blobs = new BlobStore(root)
    await blobs.open()
  })

  it('names a blob by its digest', async () => {
    const first = await blobs.put(Buffer.from('hello'))
    expect(first).toEqual({
      digest: 'sha256:2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824',
      size: 5,
    })
    expect(await blobs.put(Buffer.from('hello'))).toEqual(first)
    expect((await blobs.read(first.digest)).toString()).toBe('hello')
    expect(await readFile(blobs.path(first.digest), 'utf8')).toBe('hello')
  })

  it('completes nested writes after the disk was briefly full', async () => {
    const spares = new SpareFiles(root)
    await spares.open()
    const merged = join(root, 'merged')
    await writeFile(merged, Buffer.alloc(100_000))
    await spares.discard(merged)
    let inner: BlobReference | undefined
    const outer = await blobs.write(async (write) => {
      inner = await blobs.write(async (writeInner) => {
        for (const part of ['one ', 'two ']) {
          await write(Buffer.from(part))
          await failNext('writev', 'ENOSPC')
          await writeInner(Buffer.from(part))
        }
      })
    })
    for (const blob of [outer, inner]) expect(String(await blobs.read(blob?.digest ?? ''))).toBe('one two ')
    expect(await readdir(join(root, 'spares'))).toEqual([])
  })

  it('leaves no file when a write fails', async () => {
    const failing = blobs.write(async (write) => {
      await write(Buffer.from('half'))
      throw new Error('stop')
    })
    await expect(failing).rejects.toThrow('stop')
    expect(await readdir(join(root, 'blobs/sha256'))).toEqual([])
  })

  it('sweeps unreferenced blobs', async () => {
    const kept = await blobs.put(Buffer.from('kept'))
    const swept = await blobs.put(Buffer.from('swept'))
    blobs.sweep(() => new Set([kept.digest]))
    expect(await blobs.size(kept.digest)).toBe(4)
    expect(await blobs.size(swept.digest)).toBeUndefined()
  })

  it('keeps a pinned blob while sweeping the other blobs', async () => {
    let release = (): void => undefined
    const produce = async (write: (bytes: Uint8Array) => Promise<void>): Promise<void> => {
      const other = await blobs.put(Buffer.from('other'))
      blobs.sweep(() => new Set())
      expect(await blobs.size(other.digest)).toBeUndefined()
      await write(Buffer.from('new'))
    }
    const kept = await blobs.write(produce, (blob) => (release = blobs.pin(blob)))
    blobs.sweep(() => new Set())
    expect(await blobs.size(kept.digest)).toBe(3)
    release()
    blobs.sweep(() => new Set())
    expect(await blobs.size(kept.digest)).toBeUndefined()
  })

  it('defers a sweep until hold() returns', async () => {
    const named = new Set<string>()
    const written = await blobs.hold(async () => {
      const blob = await blobs.put(Buffer.from('new'))
      blobs.sweep(() => named)
      await Promise.resolve()
      named.add(blob.digest)
      return blob
    })
    expect(await blobs.size(written.digest)).toBe(3)
  })
})
