// Tests the layouts that labeling tools and Hugging Face export.
import { describe, expect, it } from 'vitest'

import type { DatasetConfiguration } from '../../configuration.ts'
import { getNoteTexts } from '../../table/notes.ts'
import { FileSet } from '../file-set.ts'
import { listFolder } from '../list-folder.ts'
import { aColorMask, aShard, aTask } from '../testing/exports.ts'
import { aPng, configure, type Contents, createFolder, toImages, writeFiles } from '../testing/folder.ts'

async function list(contents: Contents, changes: Partial<DatasetConfiguration>) {
  const dir = createFolder(contents)
  const configuration = configure(dir, changes)
  const files = await listFolder(configuration)
  const labels = Object.fromEntries(Array.from(files.labels, (label, index) => [files.getName(index), label]))
  return { dir, configuration, files, labels, skipped: files.skipped }
}

describe('Label Studio', () => {
  const read = async (names: string[], tasks: object[]) =>
    await list(
      {
        ...toImages(names),
        'project-2-at-2026-03-02.json': JSON.stringify(tasks),
        'project-9-at-2026-03-01.json': '[]',
      },
      { labels: { type: 'LabelStudio' } },
    )

  it.each([
    ['/data/upload/1/376de5bd-a.png', 'a.png'],
    ['/data/upload/1/376de5bd-a.png', '376de5bd-a.png'],
    ['/data/upload/1/376de5bd-Gr%C3%BCn_3.png', 'x/Grün (3).png'],
    ['/data/upload/a_ZoqW10z.png', 'a.png'],
    ['http://host/data/local-files/?d=srv/my%20set/a%2Bb.png', 'my set/a+b.png'],
    ['https://host/bucket/a.png?Signature=x%2Fy', 'copies/a.png'],
  ])('matches %s with %s', async (url, name) => {
    expect((await read([name, 'other.png'], [aTask(url, 'green')])).labels).toEqual({ [name]: 1 })
  })

  it('takes no label from the imported data', async () => {
    const tasks = [aTask('a.png', 'green'), { ...aTask('b.png'), annotations: [{ result: [] }] }].map(
      (task) => ({ ...task, data: { ...task.data, label: 'red', choice: 'red' } }),
    )
    expect((await read(['a.png', 'b.png'], tasks)).labels).toEqual({ 'a.png': 1 })
  })

  it('skips files without one agreed choice, and reads only the newest export', async () => {
    const canceled = {
      ...aTask('c.png'),
      annotations: aTask('', 'red').annotations.map((one) => ({ ...one, was_cancelled: true })),
    }
    const tasks = [
      aTask('a.png', 'red', 'red'),
      aTask('b.png', 'red', 'green'),
      canceled,
      aTask('d.png', 'red+green'),
    ]
    const found = await read(['a.png', 'b.png', 'c.png', 'd.png'], tasks)
    expect(found.labels).toEqual({ 'a.png': 0 })
    expect(found.skipped).toMatchObject({ conflictingLabel: 1, noLabel: 1, unknownLabel: 1 })
    expect(getNoteTexts(found.files.notes)).toContain('other exports of Label Studio, which are not read: 1')
  })
})

describe('Parquet', () => {
  const SHARDS = {
    '1.parquet': aShard([null, aPng(1), aPng(2), aPng(3)], [0, 0, -1, 1], ['green', 'red']),
    '2.parquet': aShard([aPng(4)], [0], ['red', 'blue']),
  }

  it('reads any row, and finds its class by name in each file', async () => {
    const { files, labels, skipped } = await list(SHARDS, { labels: { type: 'Parquet' } })
    expect(labels).toEqual({
      '1.parquet#row=1': 1,
      '1.parquet#row=2': 1,
      '1.parquet#row=4': 0,
      '2.parquet#row=1': 0,
    })
    expect(skipped).toEqual({ unknownLabel: 1 })
    const read = await Promise.all([3, 1, 2, 0].map(async (index) => await files.read(index)))
    expect(read).toEqual([
      ...[4, 1, 3].map((value) => ({ bytes: new Uint8Array(aPng(value)) })),
      'brokenFile',
    ])
  })

  it('does not pair the labels with the rows of a replaced file', async () => {
    const { files, dir } = await list(SHARDS, { labels: { type: 'Parquet' } })
    writeFiles(dir, { '2.parquet': SHARDS['1.parquet'] })
    expect(await files.read(3)).toBe('deletedFile')
  })
})

describe('masks in color', () => {
  const image = {
    height: 4,
    width: 4,
    channels: 1,
    layout: 'ChannelsFirst',
    interpolation: 'Bilinear',
    bitDepth: 8,
  } as const
  const CONTENTS = {
    'a.png': aPng(0),
    'masks/a.png': aColorMask([0, 200, 0], [200, 0, 0], [255, 255, 255], [0, 200, 0]),
    'labelmap.txt': '# label:color_rgb:parts:actions\r\ngreen:0,200,0::\r\ntag:::\r\nRed:200,0,0::\r\n',
    'label_colors.txt': '0 200 0\t\tgreen\n200 0 0 red\n',
  }
  async function open(source: object, ignoredLabels?: number[]) {
    const { files, configuration } = await list(CONTENTS, {
      labels: { type: 'Masks', directory: 'masks', ...source },
      ignoredLabels,
    })
    const set = new FileSet(files, configuration)
    await set.prepare({ media: { image } })
    return set
  }

  it.each([
    { file: 'labelmap.txt' },
    { file: 'label_colors.txt' },
    {
      colors: [
        { color: '#00C800', class: 'green' },
        { color: '#c80000', class: 'red' },
      ],
    },
  ])('takes the classes from %j', async (source) => {
    const rows = { x: new Float32Array(16), y: new Int32Array(16) }
    await (await open(source, [255])).source.fill(Uint32Array.of(0), rows)
    expect([...rows.y].filter((_, at) => at % 4 === 0)).toEqual([1, 0, -1, 1])
  })

  it('skips a mask with an unlisted color, even white', async () => {
    expect((await open({ file: 'labelmap.txt' })).getReport().skipped).toMatchObject({ invalidMask: 1 })
  })
})
