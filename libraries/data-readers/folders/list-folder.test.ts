import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { describe, expect, it } from 'vitest'

import type { DatasetConfiguration } from '../configuration.ts'
import { FORMATS } from '../formats/testing/files.ts'
import { noteGap } from '../table/notes.ts'
import { listFolder } from './list-folder.ts'
import { type Contents, aPng, configure, createFolder, toImages } from './testing/folder.ts'

type Changes = Partial<DatasetConfiguration>

async function list(dir: string, changes?: Changes) {
  const files = await listFolder(configure(dir, changes))
  const width = files.labelColumns.length
  const entries = Array.from({ length: files.count }, (_, index): [string, string] => [
    files.getName(index),
    files.labels.subarray(index * width, (index + 1) * width).join(' '),
  ])
  return { files, labels: Object.fromEntries(entries), skipped: files.skipped, notes: files.notes }
}

describe('labels from directories', () => {
  it.each<[string, Changes, string, string]>([
    ['the first directory', {}, 'green/red/a.png', '1'],
    ['the first directory that a wildcard matches', { files: 'train/**/*' }, 'train/green/x/a.png', '1'],
    ['the directory of a pattern for file names', { files: 'x/green/*.png' }, 'x/green/a.png', '1'],
    ['a level', { labels: { type: 'Folder', level: 2 } }, 'red/green/a.png', '1'],
    ['a level from the end', { labels: { type: 'Folder', level: -1 } }, 'red/x/green/a.png', '1'],
    ['a name in another case', { files: '*/*.png' }, 'Green/IMG 1 (2).PNG', '1'],
    ['a trailing **', { files: '**' }, 'green/x/a.png', '1'],
    ['a decomposed accent', { labelClasses: ['rot', 'grün'] }, 'gru\u0308n/a.png', '1'],
    ['a leading underscore', { labelClasses: ['yes', '_noise_'] }, '_noise_/a.wav', '1'],
  ])('reads the class from %s', async (_, changes, name, label) => {
    const { labels } = await list(createFolder(toImages([name])), changes)
    expect(labels).toEqual({ [name.normalize('NFC')]: label })
  })

  it('counts what it skips by reason', async () => {
    const strays = ['red/Thumbs.db', 'red/._a.png', '__MACOSX/red/a.png', 'red/a.xml', 'LICENSE']
    const dir = createFolder({
      ...toImages(['red/a.png', 'blue/a.png', 'blue/b.png', 'c.png', ...strays]),
      'red/e.png': '',
    })
    const { labels, skipped, notes } = await list(dir)
    expect(labels).toEqual({ 'red/a.png': '0' })
    expect(skipped).toEqual({ auxiliaryFile: 3, strayFile: 2, emptyFile: 1, undeclaredClass: 2, noLabel: 1 })
    expect(notes).toEqual(['directories skipped because they are not classes: 1'])
  })

  it('follows symlinks only inside the directory, and reads each directory once', async () => {
    const dir = createFolder(toImages(['red/a.png', '.pool/b.png']))
    symlinkSync('.pool', join(dir, 'green'))
    symlinkSync('..', join(dir, 'red/loop'))
    symlinkSync('a.png', join(dir, 'red/link.png'))
    symlinkSync('absent.png', join(dir, 'red/dangling.png'))
    symlinkSync(join(createFolder(toImages(['c.png'])), 'c.png'), join(dir, 'red/outside.png'))
    const { labels, skipped } = await list(dir)
    expect(labels).toEqual({ 'red/a.png': '0', 'red/link.png': '0', 'green/b.png': '1' })
    expect(skipped).toEqual({ auxiliaryFile: 2, brokenLink: 2 })
  })

  it('reads a file whose name is not UTF-8', async () => {
    const dir = createFolder(toImages(['red/a.png']))
    writeFileSync(Buffer.concat([Buffer.from(dir), Buffer.from('/red/ü.png', 'latin1')]), aPng(9))
    const { files } = await list(dir)
    expect([files.getName(1), await files.read(1)]).toEqual(['red/ü.png', { bytes: aPng(9) }])
  })

  it('keeps all names of a long list', async () => {
    const names = Array.from({ length: 600 }, (_, index) => `red/photograph-${1000 + index}.png`)
    const { labels } = await list(createFolder(Object.fromEntries(names.map((name) => [name, 'x']))))
    expect(Object.keys(labels)).toEqual(names)
  })

  it.each<[string[], Changes, string]>([
    [['train/red/a.png'], {}, 'with labels.level: 2, 1 of the files would have a class'],
    [['blue/a.png'], {}, 'none in a directory at level 1 whose name is a class ("red", "green")'],
    [['7/a.png'], { labelClasses: undefined }, 'labels.type Folder needs classes'],
    [['red/a.png'], { files: '*.png' }, 'set the data set\'s files to "**/*"'],
  ])('explains why %j gives no sample', async (names, changes, message) => {
    await expect(list(createFolder(toImages(names)), changes)).rejects.toThrow(message)
  })

  it('can be aborted', async () => {
    const configuration = configure(createFolder(toImages(['red/a.png'])))
    await expect(listFolder(configuration, { signal: AbortSignal.abort(new Error('stop')) })).rejects.toThrow(
      /^stop$/,
    )
  })
})

describe('labels from a table', () => {
  const labels = { type: 'Table', file: 'labels.csv' } as const
  const listTable = async (names: string[], table: string, changes?: Changes) =>
    await list(createFolder({ ...toImages(names), 'labels.csv': table }), { labels, ...changes })

  it.each([
    'images/é 1.JPG',
    './images/é 1.jpg',
    'images\\é 1.JPG',
    'é 1.JPG',
    'é 1',
    'e\u0301 1',
    'images/é 1',
    '/home/me/set/images/é 1.JPG',
    'C:\\Photos\\é 1.JPG',
  ])('finds the file %s', async (cell) => {
    const found = await listTable(['images/é 1.JPG'], `File Name,Label\n${cell},green\n`)
    expect([found.labels, found.skipped]).toEqual([{ 'images/é 1.JPG': '1' }, {}])
  })

  it.each(Object.keys(FORMATS).filter((name) => !/np[yz]|NumPy/i.test(name)))('reads %s', async (format) => {
    const dir = createFolder(toImages(['1.png', '2.png']))
    FORMATS[format]?.(join(dir, 'table'), { id: [2, 1], class: ['red', 'green'] })
    const found = await list(dir, { labels: { type: 'Table', file: 'table' } })
    expect(found.labels).toEqual({ '1.png': '1', '2.png': '0' })
  })

  it('notes that it takes id for the file names, unless fileColumn says so', async () => {
    const names = ['1.png', '2.png']
    const table = 'id,photo,label\n1,2.png,red\n2,1.png,green\n'
    expect((await listTable(names, table)).notes).toEqual([expect.stringContaining('set labels.fileColumn')])
    expect((await listTable(names, table, { labels: { ...labels, fileColumn: 'id' } })).notes).toEqual([])
  })

  it('reads numbers from several named columns', async () => {
    const changes = {
      labels: { ...labels, fileColumn: 'Bild' },
      labelColumns: ['x', 'y'],
      labelClasses: undefined,
    }
    const found = await listTable(['a.png', 'b.png'], 'y;Bild;x;note\n1,5;a;2;ok\n-3;b;0,25;\n', changes)
    expect(found.labels).toEqual({ 'a.png': '2 1.5', 'b.png': '0.25 -3' })
  })

  it('reads a table without a header', async () => {
    const found = await listTable(['a.png'], 'a.png,green\n', { csv: { header: ['file', 'label'] } })
    expect(found.labels).toEqual({ 'a.png': '1' })
  })

  it('counts missing, repeated, conflicting and ambiguous rows', async () => {
    const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
      .map((name) => `${name}.png`)
      .concat('x/h.png', 'y/h.png')
    const rows = 'b,\na,red\na,red\nc,red\nc,green\nd,blue\nf,\nf,green\ng,-1\nh,red\nother/x.png,red\n'
    const found = await listTable(names, `file,label\n${rows}`, { ignoredLabels: [-1] })
    expect(found.labels).toEqual({ 'a.png': '0', 'f.png': '1' })
    expect(found.skipped).toEqual({
      noLabel: 4,
      conflictingLabel: 1,
      unknownLabel: 1,
      ignoredLabel: 1,
      repeatedFile: 2,
      unknownFile: 2,
    })
  })

  it('does not give a file the label of its namesake in another directory', async () => {
    const table = 'path,label\ntrain/a.png,red\ntest/b.png,green\n'
    expect((await listTable(['train/a.png', 'train/b.png'], table)).labels).toEqual({ 'train/a.png': '0' })
  })

  it.each([
    ['photo,label\na,red\n', 'set labels.fileColumn'],
    ['file,color\na,red\n', "set the data set's labelColumns"],
    ['file,label\nb,red\n', 'column "file" has 1 row, but names none of the 1 files'],
    ['file,label\na,blue\n', 'no file has a label that the model can use; skipped: unknownLabel 1'],
    ['', 'labels.file labels.csv: it is empty'],
  ])('rejects the table %j', async (table, message) => {
    await expect(listTable(['a.png'], table)).rejects.toThrow(message)
  })
})

describe('masks', () => {
  it.each<[object, string, string]>([
    [{ directory: 'masks' }, 'images/x/a.jpg', 'masks/x/a.png'],
    [{ directory: 'gt/train' }, 'img/train/a.JPG', 'gt/train/a.PNG'],
    [{ suffix: '_mask' }, 'x/a.png', 'x/a_mask.png'],
    [{ directory: 'masks', suffix: '.gt' }, 'a.png', 'masks/a.gt.png'],
  ])('pairs files with %j', async (settings, image, mask) => {
    const dir = createFolder(toImages([image, mask, 'lone.png']))
    const { files, skipped } = await list(dir, { labels: { type: 'Masks', ...settings } })
    expect([files.count, skipped]).toEqual([1, { noMask: 1 }])
    expect(await files.read(0)).toEqual({ bytes: aPng(0), mask: aPng(1) })
  })

  it('does not share a mask between images in different directories', async () => {
    const contents: Contents = toImages(['x/a.png', 'y/a.png', 'x/b.png', 'masks/a.png', 'masks/b.png'])
    const found = await list(createFolder(contents), { labels: { type: 'Masks', directory: 'masks' } })
    expect([Object.keys(found.labels), found.notes]).toEqual([['x/b.png'], ['masks without an image: 1']])
    const labels = { type: 'Masks', directory: 'masks' } as const
    const { skipped, notes } = await list(createFolder(contents), { labels, protectedUnit: {} })
    expect([skipped, notes]).toEqual([{ noMask: 2 }, [noteGap('sharedMask'), ...found.notes]])
  })
})
