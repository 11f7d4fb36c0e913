import { describe, expect, it } from 'vitest'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { product, sumBy } from '#util/sum.ts'
import type { TrainingManifest } from '#training/index.ts'
import { DatasetConfiguration } from './configuration.ts'
import { readDataset, toSamples } from './dataset.ts'
import { FileSet } from './folders/file-set.ts'
import { listFolder } from './folders/list-folder.ts'
import { configure, createFolder, SIDE, toImages } from './folders/testing/folder.ts'
import { aManifest } from './testing/models.ts'

function aModel(
  shapes: Record<string, number[]>,
  integers?: TrainingManifest['input']['integers'],
): TrainingManifest {
  const parts = Object.entries(shapes).map(([name, shape]) => ({ name, shape }))
  const manifest = aManifest({ input: [sumBy(parts, ({ shape }) => product(shape))], label: [1] })
  return { ...manifest, input: { ...manifest.input, parts, integers } }
}

describe('a table for named inputs', () => {
  const read = async () => {
    const dir = createFolder({ 'a.csv': 'a,b,day,y\n1,10,mon,0\n2,20,tue,0\n3,30,mon,1\n4,40,tue,1\n' })
    return await readDataset(
      DatasetConfiguration.parse({
        path: `${dir}/a.csv`,
        labelColumns: ['y'],
        featureColumns: ['a', 'b', 'day'],
        featureCategories: { day: ['mon', 'tue'] },
        window: { rows: 3, order: 'RowsFirst' },
        inputs: [
          { name: 'long', columns: ['a', 'b'], window: { rows: 3, order: 'ColumnsFirst' } },
          { name: 'now', columns: ['day', 'a'] },
          { name: 'short', columns: ['b'], window: { rows: 2, order: 'RowsFirst' } },
        ],
      }),
    )
  }

  it("ends all windows at the row of the plain columns, in the model's order", async () => {
    const { x, y } = toSamples(await read(), aModel({ now: [2], short: [2, 1], long: [2, 3] }))
    expect([...x]).toEqual(
      [
        [0, 3, 20, 30, 1, 2, 3, 10, 20, 30],
        [1, 4, 30, 40, 2, 3, 4, 20, 30, 40],
      ].flat(),
    )
    expect([...y]).toEqual([1, 1])
  })

  it.each([
    [{ now: [1], short: [3], long: [2, 3] }, 'spec.inputs[1]: it has 2 feature columns'],
    [
      { now: [2], short: [2], long: [3, 2] },
      'spec.inputs[0]: its windows are [batch, 2, 3], the model takes [batch, 3, 2]',
    ],
  ])('is checked against each input of %j', async (shapes, message) => {
    const table = await read()
    expect(() => toSamples(table, aModel(shapes))).toThrow(message)
  })
})

describe('a label table with columns for the model', () => {
  const PIXELS = SIDE * SIDE
  const SHAPES = { size: [1], photo: [SIDE, SIDE], kind: [1] }

  async function open(rows: string, changes: Partial<DatasetConfiguration> = {}, manifest = aModel(SHAPES)) {
    const dir = createFolder({
      ...toImages(['a.png', 'b.png', 'c.png'], 7),
      't.csv': `file,label,size,kind\n${rows}`,
    })
    const configuration = configure(dir, {
      labels: { type: 'Table', file: 't.csv' },
      featureColumns: ['kind', 'size'],
      featureCategories: { kind: ['x', 'y'] },
      inputs: [{ name: 'photo' }, { name: 'kind', columns: ['kind'] }, { name: 'size', columns: ['size'] }],
      ...changes,
    })
    const set = new FileSet(await listFolder(configuration), configuration)
    await set.prepare({ manifest })
    return set
  }

  /** Returns each sample's size, first pixel and kind. */
  async function listSamples({ source }: FileSet): Promise<number[][]> {
    const indices = Uint32Array.from({ length: source.count }, (_, index) => index)
    const x = new Float32Array(source.count * (PIXELS + 2))
    await source.fill(indices, { x, y: new Float32Array(source.count) })
    return Array.from(indices, (row) => [0, 1, PIXELS + 1].map((at) => x[row * (PIXELS + 2) + at] as number))
  }

  it('gives each file the values of its row, and skips a file whose rows disagree', async () => {
    const set = await open('c.png,red,3,y\n,,,\nb.png,red,2,x\nb.png,red,5,x\na.png,red,,x\na.png,red,,x\n', {
      optionalColumns: ['size'],
    })
    expect(await listSamples(set)).toEqual([
      [NaN, 7, 0],
      [3, 9, 1],
    ])
    expect(set.getReport().skipped).toMatchObject({ conflictingLabel: 1, repeatedFile: 1 })
  })

  it('is read for a model without labels too', async () => {
    const manifest = { ...aModel(SHAPES), label: aManifest({ input: [], label: [0] }).label }
    expect(await listSamples(await open('b.png,,2,y\n', { unlabeled: true }, manifest))).toEqual([[2, 8, 1]])
  })

  it("changes a sample's digest with its row, so that cached features are not reused", async () => {
    const getDigest = async (size: number) =>
      (await open(`a.png,red,${size},x\n`)).source.content?.getDigest(0)
    expect(await getDigest(1)).toEqual(await getDigest(1))
    expect(await getDigest(1)).not.toEqual(await getDigest(2))
  })

  it('reports no statistics of too few files', async () => {
    const set = await open('a.png,red,1,x\nb.png,red,2,x\nc.png,green,3,y\n')
    const split = { kind: HoldoutSplit.TAIL, fraction: 0.2, seed: 0 }
    expect(await set.summarize(split, { minimum: 10, columns: 2 })).toEqual({
      samples: 0,
      columns: [],
      classes: [],
    })
  })

  it.each([
    ['a.png,red,,x\n', /labels.file t.csv: .*"size"/],
    ['a.png,red,1,secret\n', /^(?!.*secret).*labels.file t.csv: .*"kind"/],
    ['a.png,red,1,y\n', /is not an integer from 0 to 0/],
  ])('rejects the row %j', async (row, message) => {
    const manifest = aModel(SHAPES, [{ first: PIXELS + 1, count: 1, minimum: 0, maximum: 0 }])
    await expect(open(row, {}, manifest)).rejects.toThrow(message)
  })
})
