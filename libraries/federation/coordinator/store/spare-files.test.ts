import { mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { MAX_CHUNK_BYTES } from '#federation/wire/protocol.ts'
import { removeTemporaryFiles } from '#util/files/records.ts'
import { SpareFiles } from './spare-files.ts'

const SIZE = 100_000

let directory: string
let spares: SpareFiles
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-spares-'))
  spares = new SpareFiles(directory)
  await spares.open()
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

async function discardFile(name: string, size: number): Promise<void> {
  const path = join(directory, name)
  await writeFile(path, Buffer.alloc(size, name))
  await spares.discard(path)
}

const countSpares = async (): Promise<number> => (await readdir(join(directory, 'spares'))).length
const files = async (): Promise<string[]> => (await readdir(directory)).filter((name) => name !== 'spares')

describe('SpareFiles', () => {
  it('gives a discarded file to exactly one update of the same size', async () => {
    await discardFile('old', SIZE)
    expect([await files(), await countSpares()]).toEqual([[], 1])
    expect(await spares.take(SIZE, join(directory, 'new'))).toBe(true)
    expect((await readFile(join(directory, 'new'))).length).toBe(SIZE)
    expect(await spares.take(SIZE, join(directory, 'newer'))).toBe(false)
    expect(await files()).toEqual(['new'])
  })

  it('deletes one spare file when no spare matches the size of an update', async () => {
    await discardFile('old', SIZE)
    await discardFile('older', SIZE)
    expect(await spares.take(SIZE + 1, join(directory, 'new'))).toBe(false)
    expect([await files(), await countSpares()]).toEqual([[], 1])
  })

  it('deletes a small file instead of keeping it, and ignores a missing file', async () => {
    await discardFile('small', 1000)
    await spares.discard(join(directory, 'never'))
    expect([await files(), await countSpares()]).toEqual([[], 0])
  })

  it('keeps its byte count correct when drop() races with discard()', async () => {
    const long = async (name: string): Promise<string> => {
      const path = join(directory, name)
      await writeFile(path, '')
      await truncate(path, MAX_CHUNK_BYTES)
      return path
    }
    for (let time = 0; time < 3; time++) {
      const discarding = spares.discard(await long('on its way'))
      while ((await files()).length > 0) await spares.drop()
      await discarding
      await spares.take(MAX_CHUNK_BYTES, join(directory, 'spares', 'taken'))
    }
    await rm(join(directory, 'spares', 'taken'))
    const maxFiles = 1024 ** 3 / MAX_CHUNK_BYTES
    for (let count = 0; count < maxFiles + 3; count++) await spares.discard(await long('old'))
    expect(await countSpares()).toBe(maxFiles)
  })

  it('deletes a file that is too large for a single request', async () => {
    for (const size of [MAX_CHUNK_BYTES, MAX_CHUNK_BYTES + 1]) {
      const path = join(directory, 'long')
      await writeFile(path, '')
      await truncate(path, size)
      await spares.discard(path)
    }
    expect([await files(), await countSpares()]).toEqual([[], 1])
  })

  it('keeps its spare files when an update is too small for recycling', async () => {
    await discardFile('old', SIZE)
    expect(await spares.take(1000, join(directory, 'new'))).toBe(false)
    expect(await countSpares()).toBe(1)
  })

  it('names its spare files so that removeTemporaryFiles deletes them', async () => {
    await discardFile('old', SIZE)
    await removeTemporaryFiles(directory)
    expect(await countSpares()).toBe(0)
  })
})
