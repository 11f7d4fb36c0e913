// Tests arrays that a manifest names as a whole, and the comparison of their shapes with the model's.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { float64, list, tableFromArrays, tableToIPC } from '@uwdata/flechette'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { FLATTENED_INPUT } from '#training/flattened-name.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'
import { gatherInputs } from '../windows/inputs.ts'
import { fitToModel, toSamples } from '../dataset.ts'
import { npy } from '../formats/testing/files.ts'
import { zip } from '../formats/testing/zip.ts'
import { type TableOptions, readTable } from '../read.ts'
import { summarizeTable } from '../survey.ts'
import { aManifest } from '../testing/models.ts'

type Shapes = Record<string, number[]>

let dir: string
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'arrays-'))
})
afterEach(() => {
  rmSync(dir, { recursive: true })
})

const product = (shape: number[]): number => shape.reduce((all, size) => all * size, 1)

/** Each array counts up from 0. */
function toNpz(shapes: Shapes): Buffer {
  const entries = Object.entries(shapes).map(([name, shape]) => {
    const values = Float32Array.from({ length: product(shape) }, (_, at) => at)
    return [`${name}.npy`, npy("'<f4'", `(${shape.join(', ')},)`, Buffer.from(values.buffer))] as const
  })
  return zip(Object.fromEntries(entries))
}

const toJson = (rows: object[]): string => rows.map((row) => `${JSON.stringify(row)}\n`).join('')

function toArrow(x: number[][], y: number[][]): Uint8Array {
  const types = { x: list(float64()), y: list(float64()) }
  return tableToIPC(tableFromArrays({ x, y }, { types }), { format: 'file' }) as Uint8Array
}

const readPath = (path: string, labels: string[], options: Partial<TableOptions> = {}) =>
  readTable(join(dir, path), labels, { maximumBytes: 2 ** 26, maximumRows: 1000, ...options })

function read(content: string | Uint8Array, labels: string[], options?: Partial<TableOptions>) {
  writeFileSync(join(dir, 'data'), content)
  return readPath('data', labels, options)
}

describe("an array's name", () => {
  const x = [
    [0, 1, 2],
    [3, 4, 5],
  ]
  const y = [
    [0, 1],
    [2, 3],
  ]
  describe.each([
    ['NumPy', toNpz({ y: [2, 2], x: [2, 3] })],
    ['JSON lines', toJson([0, 1].map((row) => ({ y: y[row], x: x[row] })))],
    ['Arrow', toArrow(x, y)],
  ])('in %s', (_format, content) => {
    it.each([{}, { featureColumns: ['x'] }])('stands for all its elements with %j', async (options) => {
      const table = await read(content, ['y'], options)
      expect([table.featureColumns, table.labelColumns]).toEqual([
        ['x.0', 'x.1', 'x.2'],
        ['y.0', 'y.1'],
      ])
      expect([[...table.features], [...table.labels]]).toEqual([x.flat(), y.flat()])
    })
  })

  it('reads masks with more elements than labelColumns could list, and skips test arrays', async () => {
    const table = await read(toNpz({ image: [2, 3, 64, 64], mask: [2, 64, 64], test: [1, 4] }), ['mask'])
    const { x: features, y: labels } = toSamples(
      table,
      aManifest({ input: [3, 64, 64], label: [64, 64], classes: 9000 }),
    )
    expect([features.length, labels.length, labels[5000]]).toEqual([24_576, 8192, 5000])
  })

  it.each([
    { name: 'x.1', options: {}, want: [2, 3] },
    { name: 'X', options: {}, want: [0, 1, 2, 3] },
    { name: 'image', options: { rename: { x: 'image' } }, want: [0, 1, 2, 3] },
  ])('may be written as $name', async ({ name, options, want }) => {
    const table = await read(toNpz({ x: [1, 2, 2], y: [1] }), ['y'], { featureColumns: [name], ...options })
    expect([...gatherInputs(table)]).toEqual(want)
    expect(table.notes ?? []).toHaveLength(name === 'X' ? 1 : 0)
  })

  it('yields to a single column of the same name', async () => {
    expect((await read(toJson([{ y: 7, 'y.0': 8 }]), ['y'])).labels).toEqual(Float32Array.of(7))
  })

  it('skips a JSON row whose label array is null', async () => {
    const table = await read(toJson([null, [1, 2], [3, 4]].map((label) => ({ x: 1, y: label }))), ['y'])
    expect([[...table.labels], table.skipped]).toEqual([[1, 2, 3, 4], { missingLabel: 1 }])
  })

  it('rejects a longer list instead of truncating it', async () => {
    const content = toArrow([[1], [1, 2]], y)
    await expect(read(content, ['y'], { featureColumns: ['x'] })).rejects.toThrow(
      'a list of 2 values, expected 1',
    )
  })

  it('rejects an array whose size differs from the declared one', async () => {
    const options = { featureColumns: ['x'], featureSizes: { x: 4 } }
    await expect(read(toNpz({ x: [2, 3], y: [2] }), ['y'], options)).rejects.toThrow(
      `column "x" has 3 values in each row, but its size in the EdgeModel's inputs is 4`,
    )
  })

  it('rejects files whose label arrays differ in shape', async () => {
    writeFileSync(join(dir, '1.npz'), toNpz({ x: [1], y: [1, 2, 3] }))
    writeFileSync(join(dir, '2.npz'), toNpz({ x: [1], y: [1, 3, 2] }))
    await expect(readPath('*.npz', ['y'])).rejects.toThrow(
      '"y" has the shape [3, 2], but [2, 3] in the first file',
    )
  })

  it('combines with partition values', async () => {
    mkdirSync(join(dir, 'site=9'))
    writeFileSync(join(dir, 'site=9', 'a.npz'), toNpz({ x: [2, 2], y: [2, 2] }))
    const table = await readPath('site=*/*.npz', ['site', 'y'], { featureColumns: ['x', 'site'] })
    expect([...gatherInputs(table)]).toEqual([0, 1, 9, 2, 3, 9])
    expect([...table.labels]).toEqual([9, 0, 1, 9, 2, 3])
  })

  it.each([undefined, { rows: 2, order: 'RowsFirst' }, { rows: 2, order: 'ColumnsFirst' }] as const)(
    'is one column in the survey, with the window %j',
    async (window) => {
      const rows = [1, 2, 3, 4].map(() => ({ x: [1, 3], z: 10, y: 0 }))
      const table = await read(toJson(rows), ['y'], { featureColumns: ['x', 'z'], window })
      const samples = sequentialIndices(table.rows)
      const { columns } = summarizeTable(table, samples, { minimum: 2, columns: 2 })
      expect(columns.map(({ mean }) => mean)).toEqual([2, 10])
    },
  )

  it('is withheld from the survey if too few samples have it', async () => {
    const rows = [[1, 2, 3], null, null].map((values) => ({ x: values, y: 0 }))
    const table = await read(toJson(rows), ['y'], { featureColumns: ['x'], optionalColumns: ['x'] })
    const samples = sequentialIndices(table.rows)
    expect(summarizeTable(table, samples, { minimum: 3, columns: 1 }).columns).toMatchObject([{ count: 0 }])
  })
})

describe('the shape of an array', () => {
  const fit = async (file: number[], input: number[], options?: Partial<TableOptions>) => {
    const manifest = aManifest({ input, label: [1] })
    const data = fitToModel(await read(toNpz({ x: [2, ...file], y: [2] }), ['y'], options), manifest)
    toSamples(data, manifest)
    return data.notes ?? []
  }

  it.each([
    { file: [3, 8, 8], model: [3, 8, 8] },
    { file: [192], model: [3, 8, 8] },
    { file: [8, 8, 3], model: [192] },
    { file: [4, 8, 1], model: [1, 4, 8] },
    { file: [3, 64], model: [3, 8, 8] },
    { file: [8, 8, 3], model: [64, 3] },
  ])('$file fits a model of $model', async ({ file, model }) => {
    expect(await fit(file, model)).toEqual([])
  })

  it.each([
    { file: [8, 8, 3], model: [3, 8, 8] },
    { file: [3, 8, 8], model: [8, 8, 3] },
    { file: [8, 8, 3], model: [3, 64] },
    { file: [10, 2], model: [1, 2, 10] },
  ])('$file is rejected for a model of $model', async ({ file, model }) => {
    await expect(fit(file, model)).rejects.toThrow(
      `its features have the shape [batch, ${file.join(', ')}], the model takes [batch, ${model.join(', ')}]`,
    )
  })

  it('gets a note if its axes are in another order, but the model only flattens it', async () => {
    const plain = aManifest({ input: [3, 8, 8], label: [1] })
    const manifest = { ...plain, input: { ...plain.input, name: FLATTENED_INPUT } }
    const data = fitToModel(await read(toNpz({ x: [2, 8, 8, 3], y: [2] }), ['y']), manifest)
    expect(data.notes).toEqual([expect.stringContaining('it only flattens them')])
    expect([...toSamples(data, manifest).x.subarray(0, 4)]).toEqual([0, 1, 2, 3])
  })

  it('gets a note if the reshape is unusual', async () => {
    expect(await fit([6, 4], [8, 3])).toEqual([expect.stringContaining('read in row-major order')])
  })

  it('is not checked if inputs lists the elements in another order', async () => {
    const featureColumns = ['x.0.0', 'x.1.0', 'x.0.1', 'x.1.1', 'x.0.2', 'x.1.2']
    expect(await fit([2, 3], [3, 2], { featureColumns })).toEqual([])
  })

  it.each([
    {
      y: [4, 2],
      model: { label: [2, 4] },
      says: 'labels have the shape [batch, 4, 2], the model takes [batch, 2, 4]',
    },
    { y: [3], model: { label: [], classes: 3 }, says: 'save class numbers instead of one-hot labels' },
    { y: [2, 2], model: { label: [3, 3] }, says: 'it has 4 label columns of shape [batch, 2, 2]; the model' },
  ])('is checked for labels: $says', async ({ y, model, says }) => {
    const table = await read(toNpz({ x: [2], y: [2, ...y] }), ['y'])
    expect(() => toSamples(table, aManifest({ input: [1], ...model }))).toThrow(says)
  })
})
