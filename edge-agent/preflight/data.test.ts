import { describe, expect, it } from 'vitest'
import { aPng, type Contents, createFolder, SIDE } from '#data-readers/folders/testing/folder.ts'
import { aManifest } from '#data-readers/testing/models.ts'
import type { PreflightRequest } from '#federation/wire/reports/preflight.ts'
import { probeDataset } from './data.ts'

const TABLE = { path: 'rows.csv', featureColumns: ['age', 'dose'], labelColumns: ['ill'] }
const IMAGES = { path: '**/*', files: '**/*', labels: { type: 'Folder' }, image: {}, labelColumns: [] }
const SAMPLES = { depth: 'Samples', model: aManifest({ input: [2], label: [], classes: 2 }) } as const
const NAMES = { depth: 'Names' } as const
const FITS = { access: 'Readable', fits: true }

function check(files: Contents, request: PreflightRequest, changes: object = {}) {
  const dir = createFolder(files)
  const settings = { ...TABLE, ...changes }
  return probeDataset(JSON.stringify({ ...settings, path: `${dir}/${settings.path}` }), dir, request)
}

describe.each([SAMPLES, NAMES])('at the depth $depth', (request) => {
  it.each([
    ['a correct table', 'age,dose,ill\n41,2,1\n42,3,0\n43,4,1\n', FITS],
    ['JSON lines', '{"age":41,"dose":2,"ill":1}\n'.repeat(3), FITS],
    ['a wrong column', 'age,secret,ill\n41,2,1\n', { ...FITS, fits: false, missingColumns: ['dose'] }],
    ['a wrong field', '{"age":41,"secret":2,"ill":1}\n', { ...FITS, fits: false, missingColumns: ['dose'] }],
    [
      'a table without a header',
      'Smith,aspirin,yes\nJones,insulin,no\n',
      { ...FITS, fits: false, missingColumns: ['ill', 'age', 'dose'] },
    ],
  ])('judges %s, and names only columns of the manifests', async (_, content, expected) => {
    expect(await check({ 'rows.csv': content }, request)).toEqual(expected)
  })

  it.each(['rows.csv', '*.csv'])('reports that nothing is at %s, without the other names', async (path) => {
    expect(await check({ 'smith.txt': 'x' }, request, { path })).toEqual({ access: 'Missing' })
  })

  it('does not pass a file that is no table', async () => {
    expect(await check({ 'rows.csv': aPng(1) }, request)).toMatchObject({ fits: false })
  })
})

const INVALID = { 'smith.csv': `age,dose,ill\n${'41,2,1\n'.repeat(17)}${'42,insulin,0\n'.repeat(23)}` }

it('explains invalid rows without a cell, a count, a line or a file name', async () => {
  const { fits, dataError } = await check(INVALID, SAMPLES, { path: '*.csv' })
  expect(fits).toBe(false)
  expect(dataError).toMatch(/column "dose".* is not a number/)
  expect(dataError).not.toMatch(/insulin|smith|\b\d/)
})

it.each([
  ['invalid cells', INVALID['smith.csv']],
  ['an invalid first row', 'age,dose,ill\n42,insulin,0\n'],
  ['no rows', 'age,dose,ill\n'],
  ['an unknown class', 'age,dose,ill\n41,2,7\n'],
])('gives a protected table with %s the result of a correct one', async (_, content) => {
  expect(await check({ 'rows.csv': content }, NAMES)).toEqual(FITS)
  expect(await check({ 'rows.csv': content }, SAMPLES)).toMatchObject({ fits: false })
})

it('compares the number of features with the model', async () => {
  const result = await check({ 'rows.csv': 'a,b,c,ill\n1,2,3,0\n' }, SAMPLES, { featureColumns: undefined })
  expect(result.dataError).toContain("feature columns; the model's feature shape")
})

describe('a folder of images', () => {
  const model = aManifest({ input: [1, SIDE, SIDE], label: [], classes: 2 })
  const settings = { ...IMAGES, featureColumns: undefined, labelClasses: ['red', 'green'] }
  const good = { 'red/smith.png': aPng(1) }
  const broken = { 'red/smith.png': 'not an image' }

  it.each([
    ['fits', good, { depth: 'Samples', model }, FITS],
    ['cannot be decoded', broken, { depth: 'Samples', model }, { ...FITS, fits: false }],
    ['is not opened if it is protected', broken, NAMES, { access: 'Readable' }],
    ['is empty', {}, NAMES, { access: 'Missing' }],
  ] as const)('%s', async (_, files, request, expected) => {
    expect(await check(files, request, settings)).toEqual(expected)
  })
})

it("does not read a container trainer's data", async () => {
  expect(await check({ 'rows.csv': aPng(1) }, { depth: 'Access' })).toEqual({ access: 'Readable' })
})

it("reports a large table's rough size, unless it is protected", async () => {
  const files = { 'rows.csv': `age,dose,ill\n${'1,2,1\n'.repeat(200_000)}` }
  expect(await check(files, SAMPLES)).toEqual({ ...FITS, tableBytes: 8 * 2 ** 20 })
  expect(await check(files, NAMES)).toEqual(FITS)
})
