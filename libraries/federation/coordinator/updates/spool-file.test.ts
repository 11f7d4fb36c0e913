import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { SpoolFile } from './spool-file.ts'
import { SpareFiles } from '../store/spare-files.ts'

const SIZE = 100_000
const OLD = Buffer.alloc(SIZE, 'old ')
const NEW = Buffer.alloc(SIZE, 'new!')

let directory: string
let uploadDir: string
let path: string
let spares: SpareFiles
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-spool-'))
  spares = new SpareFiles(join(directory, 'hub'))
  await spares.open()
  const merged = join(directory, 'merged')
  await writeFile(merged, OLD)
  await spares.discard(merged)
  uploadDir = await mkdtemp(join(directory, 'updates-'))
  path = join(uploadDir, 'x.update')
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

const open = async (whole?: number): Promise<SpoolFile> => SpoolFile.open({ path, whole, spares })
const names = async (): Promise<string[]> => readdir(uploadDir)

describe('SpoolFile with a matching spare file', () => {
  it('overwrites the spare file and renames it when the upload is complete', async () => {
    const file = await open(SIZE)
    await file.handle.write(NEW, 0, SIZE, 0)
    expect([file.size, (await names()).includes('x.update')]).toEqual([0, false])
    expect(await readFile(join(uploadDir, (await names())[0] ?? ''))).toEqual(NEW)
    await file.finish(SIZE)
    await file.close()
    expect(await names()).toEqual(['x.update'])
    expect(await readFile(path)).toEqual(NEW)
  })

  it('truncates an interrupted upload to the bytes received, so that it can resume', async () => {
    const file = await open(SIZE)
    await file.handle.write(NEW, 0, 30_000, 0)
    await file.keepPartial(30_000)
    await file.close()
    expect(await readFile(path)).toEqual(NEW.subarray(0, 30_000))
    const next = await open()
    expect(next.size).toBe(30_000)
    await next.close()
  })

  it('leaves no file after a failure', async () => {
    const file = await open(SIZE)
    await file.handle.write(NEW, 0, 30_000, 0)
    await file.close()
    expect(await names()).toEqual([])
  })

  it('rejects finish() if the file is longer than the update', async () => {
    const file = await open(SIZE)
    await expect(file.finish(30_000)).rejects.toThrow('not 30000 bytes')
    await file.close()
    expect(await names()).toEqual([])
  })
})

describe('SpoolFile without a usable spare file', () => {
  it.each([
    { name: 'creates a new file for an upload in several requests', whole: undefined },
    { name: 'creates a new file when no spare has the right size', whole: SIZE + 1 },
  ])('$name', async ({ whole }) => {
    const file = await open(whole)
    await file.syncDirectory()
    await file.close()
    expect((await readFile(path)).length).toBe(0)
  })

  it('reopens an existing partial upload', async () => {
    await writeFile(path, NEW.subarray(0, 10))
    const file = await open(SIZE)
    expect(file.size).toBe(10)
    await file.close()
    expect(await readFile(path)).toEqual(NEW.subarray(0, 10))
  })
})
