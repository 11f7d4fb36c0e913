import { join } from 'node:path'

import { describe, expect, it } from 'vitest'

import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'

import { DatasetConfiguration } from './configuration.ts'
import { readDataset } from './dataset.ts'
import { FileSet } from './folders/file-set.ts'
import { listFolder } from './folders/list-folder.ts'
import { configure, type Contents, createFolder, SIDE, toImages } from './folders/testing/folder.ts'
import { applySplit } from './sample-set.ts'
import { toSampleSet } from './table-set.ts'
import { aManifest } from './testing/models.ts'

type Settings = Partial<DatasetConfiguration>

async function read(contents: Contents | string, settings: Settings = {}, pattern = 'a.csv') {
  const path = join(createFolder(typeof contents === 'string' ? { [pattern]: contents } : contents), pattern)
  return await readDataset(
    DatasetConfiguration.parse({ path, labelColumns: ['y'], weightColumn: 'w', ...settings }),
  )
}

const TAIL = { fraction: 0.5, kind: HoldoutSplit.TAIL, seed: 1 }

describe('the weight column of a table', () => {
  it.each<[string, Contents]>([
    ['a.csv', { 'a.csv': 'w,x,y\n0.5,1,yes\n0,2,no\n3,4,no\n' }],
    ['a.csv', { 'a.csv': 'x;W;y\n1;0,5;yes\n2;1e-40;no\n4;3;no\n' }],
    ['a.jsonl', { 'a.jsonl': '{"w":0.5,"x":1,"y":"yes"}\n{"w":0,"x":2,"y":"no"}\n{"w":3,"x":4,"y":"no"}\n' }],
    ['*/a.csv', { 'w=0.5/a.csv': 'x,y\n1,yes\n', 'w=0/a.csv': 'x,y\n2,no\n', 'w=3/a.csv': 'x,y\n4,no\n' }],
  ])('is no input, and 0 skips a row: %s %#', async (pattern, contents) => {
    expect(await read(contents, { labelClasses: ['no', 'yes'] }, pattern)).toMatchObject({
      featureColumns: ['x'],
      labelColumns: ['y'],
      features: Float32Array.of(1, 4),
      labels: Float32Array.of(1, 0),
      weights: Float32Array.of(0.5, 3),
      skipped: { zeroWeight: 1 },
    })
  })

  it.each<[string, Settings, number[], number[]]>([
    ['an input that the model names', { featureColumns: ['w', 'x'] }, [5, 1, 6, 2, 7, 3], [5, 6, 7]],
    ['no labels', { unlabeled: true }, [1, 2, 3], [5, 6, 7]],
    ['ignored labels', { ignoredLabels: [7] }, [1, 3], [5, 7]],
  ])('works with %s', async (_name, settings, features, weights) => {
    const table = await read('x,w,y\n1,5,0\n2,6,7\n3,7,1\n', settings)
    expect([[...table.features], [...(table.weights ?? [])]]).toEqual([features, weights])
  })

  it('does not need a weight in a row that lacks its label', async () => {
    const rows = Array.from({ length: 12 }, (_, row) => `${row},2,1\n`).join('')
    expect(await read(`x,w,y\n${rows}1,,\n`)).toMatchObject({ rows: 12, skipped: { missingLabel: 1 } })
  })

  it.each<[Settings, number[]]>([
    [{}, [20, 40, 50]],
    [{ ahead: 1 }, [40, 50]],
    [{ ahead: 1, steps: 2 }, [40]],
  ])("gives a window the weight of its first label's row, with %j", async (settings, weights) => {
    const csv = 't,x,w,y\n5,5,50,5\n1,1,10,1\n2,2,20,2\n3,3,0,3\n4,4,40,4\n'
    const table = await read(csv, {
      time: { column: 't', format: 'Seconds', timeZone: 'UTC' },
      window: { rows: 2, order: 'RowsFirst' },
      ...settings,
    })
    const { source } = await toSampleSet(table).divide(
      aManifest({ input: [2], label: [settings.steps ?? 1] }),
      { ...TAIL, fraction: 0 },
    )
    expect([...(source.weights ?? [])]).toEqual(weights)
  })

  it('follows its rows through the split, and is reported as useless in batches of one', async () => {
    const set = toSampleSet(await read('x,w,y\n1,1,1\n2,2,2\n3,3,3\n4,4,4\n'))
    const manifest = { ...aManifest({ input: [1], label: [1] }), batchSize: 1 }
    const division = await set.divide(manifest, { ...TAIL, kind: HoldoutSplit.RANDOM })
    const { training, heldOut } = applySplit(division.source, division)
    expect([training.weights, heldOut.weights]).toEqual([training.labels, heldOut.labels])
    expect(set.getReport().notes).toEqual([expect.stringContaining('batchSize is 1')])
  })

  it('lets no row move the weight of an otherwise equal row under a Rows guarantee', async () => {
    const split = { ...TAIL, kind: HoldoutSplit.RANDOM, protectedUnit: {} }
    const listHeldOut = async (first: number) => {
      const rows = Array.from({ length: 30 - first }, (_, row) => `1,${first + row},1\n`)
      const set = toSampleSet(await read(`x,w,y\n${rows.join('')}`, { protectedUnit: {} }))
      const division = await set.divide(aManifest({ input: [1], label: [1] }), split)
      return [...(applySplit(division.source, division).heldOut.weights ?? [])].filter((weight) => weight > 1)
    }
    expect(await listHeldOut(1)).toEqual(await listHeldOut(2))
  })

  it.each<[string, Settings, RegExp]>([
    ['1,,1', {}, /line 3, column "w" has no number, but is the weightColumn; give each row a weight/],
    ['1,secret,1', {}, /line 3, column "w" has no number/],
    ['1,777,1', { missing: [777] }, /line 3, column "w" has no number/],
    ['1,-777,1', {}, /weightColumn "w" is missing, negative or above 1e12 for 1 of 2 samples/],
    ['1,777e12,1', {}, /above 1e12 for 1 of 2 samples/],
    ['1,0,1', {}, /is 0 for all 2 samples/],
    ['1,1,1', { weightColumn: 'v' }, /weightColumn "v" is not/],
    ['1,1,1', { weightColumn: 'y' }, /weightColumn "y" is also the label/],
  ])('is rejected with the row %s and %j, without quoting a cell', async (row, settings, message) => {
    const error = String(await read(`x,w,y\n1,0,1\n${row}\n`, settings).catch((error: unknown) => error))
    expect(error).toMatch(message)
    expect(error.replace(/\/\S+/, '')).not.toMatch(/777|secret/)
  })

  it('cannot be an array', async () => {
    await expect(read('{"x":1,"w":[1,2],"y":1}\n', {}, 'a.jsonl')).rejects.toThrow('"w" is an array')
  })
})

describe('the weight column of a label table', () => {
  async function open(rows: string, settings: Settings = {}): Promise<FileSet> {
    const dir = createFolder({
      ...toImages(['a.png', 'b.png', 'c.png', 'd.png']),
      'l.csv': `file,w,label\n${rows}`,
    })
    const configuration = configure(dir, {
      labels: { type: 'Table', file: 'l.csv' },
      weightColumn: 'w',
      ...settings,
    })
    return new FileSet(await listFolder(configuration), configuration)
  }

  it.each<[string, Settings, number[]]>([
    ['a classifier', {}, [0, 1]],
    ['an autoencoder', { unlabeled: true }, []],
  ])(
    'weighs the files of %s, and skips those with weight 0 or two weights',
    async (_name, settings, labels) => {
      const set = await open(
        'c.png,3,green\nb.png,0,red\n,,\na.png,0.5,red\nd.png,1,red\nd.png,2,red\n',
        settings,
      )
      const label = settings.unlabeled ? { label: [0] } : { label: [], classes: 2 }
      await set.prepare({ manifest: aManifest({ input: [1, SIDE, SIDE], ...label }) })
      expect([[...(set.source.labels ?? [])], [...(set.source.weights ?? [])]]).toEqual([labels, [0.5, 3]])
      expect(set.getReport().skipped).toEqual({ zeroWeight: 1, conflictingLabel: 1 })
    },
  )

  it('is rejected if a labeled file lacks its weight', async () => {
    await expect(open('a.png,,red\nb.png,1,red\nc.png,,\n')).rejects.toThrow(
      /"w" is missing, .* 1 of 2 samples/,
    )
  })
})
