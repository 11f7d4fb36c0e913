import { symlinkSync } from 'node:fs'
import { join } from 'node:path'

import { describe, expect, it } from 'vitest'

import type { DatasetConfiguration } from '../configuration.ts'
import { listFolder } from './list-folder.ts'
import { configure, createFolder, toImages } from './testing/folder.ts'

async function list(names: string[], links: Record<string, string>, changes?: Partial<DatasetConfiguration>) {
  const dir = createFolder(toImages(names))
  for (const [name, target] of Object.entries(links)) symlinkSync(target, join(dir, name))
  const files = await listFolder(configure(dir, changes))
  return { ...files, names: Array.from({ length: files.count }, (_, index) => files.getName(index)) }
}

describe('a class directory that is a symlink', () => {
  it.each([
    ['another directory', 'album/b.png', { green: 'album' }],
    ['a nested directory', 'raw/2026/b.png', { green: 'raw/2026' }],
    ['a directory with an earlier link', 'raw/b.png', { alias: 'raw', green: 'raw' }],
  ])('labels the files of %s', async (_, name, links) => {
    const { names, labels, skipped, notes } = await list(['red/a.png', name], links)
    expect([names, [...labels], notes]).toEqual([['red/a.png', 'green/b.png'], [0, 1], []])
    expect(Object.keys(skipped)).toEqual(['auxiliaryFile'])
  })

  it('labels them at another level', async () => {
    const labels = { type: 'Folder', level: 2 } as const
    const { names } = await list(['north/album/b.png'], { 'north/green': 'album' }, { labels })
    expect(names).toEqual(['north/green/b.png'])
  })

  it('does not take the files of another class', async () => {
    expect((await list(['red/a.png'], { green: 'red' })).names).toEqual(['red/a.png'])
  })

  it('is noted if it leaves the folder, because one broken link may hide many files', async () => {
    const links = { green: createFolder(toImages(['b.png'])), 'red/b.png': 'absent.png' }
    const { skipped, notes } = await list(['red/a.png'], links)
    expect(skipped).toEqual({ brokenLink: 2 })
    expect(notes).toEqual([
      expect.stringContaining('symlinks that may be directories, and are not followed: 1'),
    ])
  })
})
