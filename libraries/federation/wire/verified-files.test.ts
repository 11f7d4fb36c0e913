import { mkdtemp, rename, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { VerifiedFiles } from './verified-files.ts'

let dir: string
let path: string
let files: VerifiedFiles
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'verified-'))
  path = join(dir, 'blob')
  await writeFile(path, 'bytes')
  files = new VerifiedFiles()
})
afterEach(async () => rm(dir, { recursive: true }))

describe('VerifiedFiles', () => {
  it('reports an unmodified file as verified', async () => {
    expect(await files.has(path)).toBe(false)
    await files.add(path)
    expect(await files.has(path)).toBe(true)
  })

  it.each([
    { name: 'is truncated', touch: async () => truncate(path, 3) },
    { name: 'is deleted', touch: async () => rm(path) },
    {
      name: 'is replaced',
      touch: async () => {
        await writeFile(join(dir, 'other'), 'bytes')
        await rename(join(dir, 'other'), path)
      },
    },
  ])('invalidates the entry after a change (the file $name)', async ({ touch }) => {
    await files.add(path)
    await touch()
    expect(await files.has(path)).toBe(false)
  })

  it('evicts the oldest entry when there are more than 64 files', async () => {
    await files.add(path)
    for (let i = 0; i < 64; i++) {
      const other = join(dir, String(i))
      await writeFile(other, '')
      await files.add(other)
    }
    expect(await files.has(path)).toBe(false)
  })

  it('ignores a file that does not exist', async () => {
    await files.add(join(dir, 'absent'))
    expect(await files.has(join(dir, 'absent'))).toBe(false)
  })
})
