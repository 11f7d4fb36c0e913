import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

import { writeMediaFolders } from './media-folders.ts'

function write(nodes: string[]): Record<string, string> {
  const outDir = mkdtempSync(join(tmpdir(), 'tributary-examples-'))
  onTestFinished(() => rmSync(outDir, { recursive: true }))
  writeMediaFolders<'on' | 'off', { name: string }>(
    { nodes, outDir, seed: 1 },
    {
      classes: ['on', 'off'],
      sites: [
        { name: 'north', counts: { on: 1, off: 0 } },
        { name: 'south', counts: { on: 0, off: 1 } },
      ],
      testCount: 1,
      extension: 'txt',
      createFile: (label, { name }, random) => Buffer.from(`${name} ${label} ${random.uint32()}`),
    },
  )
  const files = readdirSync(outDir, { recursive: true, encoding: 'utf8' }).filter((path) =>
    path.endsWith('.txt'),
  )
  return Object.fromEntries(files.map((path) => [path, readFileSync(join(outDir, path), 'utf8')]))
}

it('gives the nodes the sites in turn, and the test set all sites', () => {
  const files = Object.entries(write(['a', 'b', 'c'])).map(
    ([path, text]) => `${path}: ${text.replace(/ \d+/, '')}`,
  )
  expect(files.sort()).toEqual([
    'a/on/0001.txt: north on',
    'b/off/0001.txt: south off',
    'c/on/0001.txt: north on',
    'test/off/0002.txt: north off',
    'test/off/0004.txt: south off',
    'test/on/0001.txt: north on',
    'test/on/0003.txt: south on',
  ])
})

it('writes the same files every time, and no file twice', () => {
  const files = write(['a', 'b', 'c'])
  expect(write(['a', 'b', 'c'])).toEqual(files)
  expect(new Set(Object.values(files)).size).toBe(7)
})

it('rejects a node that would share the directory of the test set', () => {
  expect(() => write(['test'])).toThrow('the test set has that name')
})
