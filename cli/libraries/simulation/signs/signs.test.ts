import { join } from 'node:path'
import { expect, it } from 'vitest'
import { createFolder } from '#data-readers/folders/testing/folder.ts'
import type { Rows } from '#data-readers/table/table.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { Random } from '#training/random.ts'
import { toConfiguration } from '../fleet/tables.ts'
import { Signs } from './signs.ts'

type Make = (row: number) => string | number

const ROWS = 600
const NOISE = new Float32Array(8 * 6000)
new Random(1).fillUniform(NOISE)
const noise = (stream: number) => (row: number) => NOISE[stream * 6000 + row] ?? 0
const flag = (stream: number, share: number) => (row: number) => Number(noise(stream)(row) < share)
const CLASSES = { labelClasses: ['0', '1'] }
const TIME = { time: { column: 't', format: 'Auto', timeZone: 'UTC' } }
const hour = (row: number): string => new Date(Date.UTC(2021, 3, 8, row)).toISOString()
const toDate = (order: number[], mark: string) => (row: number) =>
  `${order.map((at) => hour(row).slice(2, 10).split('-')[at]).join(mark)} ${hour(row).slice(11, 16)}`

/** The inputs are all columns but the time t and the label y. */
async function judge(given: Record<string, Make>, settings: object = {}, rows = ROWS): Promise<Signs> {
  const columns = Object.entries({ a: noise(0), y: noise(1), ...given })
  const lines = Array.from({ length: rows }, (_, row) => columns.map(([, make]) => make(row)).join())
  const featureColumns = columns.map(([name]) => name).filter((name) => name !== 't' && name !== 'y')
  const dataset = {
    hostPath: '/a',
    labelColumns: ['y'],
    featureColumns,
    optionalColumns: featureColumns,
    ...settings,
  }
  const path = join(
    createFolder({ a: `${[columns.map(([name]) => name).join(), ...lines].join('\n')}\n` }),
    'a',
  )
  let read: Rows | undefined
  const samples = await readDataset({ ...toConfiguration(path, dataset), onRows: (found) => (read = found) })
  const signs = new Signs(1)
  signs.add({ node: 'north', dataset, rows: read as Rows, samples })
  return signs
}

const toMessages = (signs: Signs): string[] => signs.list().map(({ message }) => message)
const listSigns = async (...args: Parameters<typeof judge>) => toMessages(await judge(...args))

const total = (rows: number[]): number => rows.reduce((sum, row) => sum + 1 + noise(2)(row), 0)
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, at) => from + at)

it.each<[string, Record<string, Make>, object, (string | undefined)?, number?]>([
  ['nothing in noise', {}, {}],
  [
    'an amount that only one class has',
    { y: flag(1, 0.78), b: (row) => flag(1, 0.772)(row) * noise(2)(row) },
    CLASSES,
    '"b" alone predicts',
  ],
  [
    'a step that repeats readings',
    { t: hour },
    { ...TIME, stepSeconds: 300, columns: [{ name: '*', carryForwardSeconds: 3600 }] },
    '600 readings of the busiest column became 7189 samples',
  ],
  [
    'a step that swallows the readings',
    { t: hour },
    { ...TIME, stepSeconds: 86_400 },
    '600 readings became only 25 samples',
  ],
  [
    'labels that are mostly missing',
    { y: (row) => (row % 4 ? '' : noise(1)(row)) },
    { missing: [''] },
    'only 150 samples are left',
  ],
  ['nothing for rows that are filtered', { b: (row) => row % 4 }, { where: { b: [0] } }],
  [
    'merged cells',
    { b: (row) => (row % 5 ? '' : noise(2)(row)) },
    {},
    'north: most rows have no value in column "b"',
  ],
  ['a year that is read as the day', { t: toDate([0, 1, 2], '.') }, TIME, 'if they begin with the year'],
  [
    'the same in another zone',
    { t: toDate([0, 1, 2], '.') },
    { time: { ...TIME.time, timeZone: 'Asia/Tokyo' } },
    'if they begin with the year',
  ],
  [
    'a day that is read as the month',
    { t: toDate([2, 1, 0], '/') },
    { time: { ...TIME.time, format: 'MonthFirst' } },
    'set time.format to DayFirst',
    100,
  ],
  ['nothing for dates that begin with the day', { t: toDate([2, 1, 0], '.') }, TIME],
  [
    'times that jump',
    { t: (row) => hour((row % 60) * 10 + Math.floor(row / 60)) },
    TIME,
    'jump back and forth',
  ],
  [
    'nothing for the first day of each month',
    { t: (row) => `01.${1 + (row % 12)}.${2012 + Math.floor(row / 12)}` },
    TIME,
    undefined,
    120,
  ],
  ['nothing for one short sum', { b: (row) => (row === 9 ? total(range(0, 9)) : total([row])) }, {}],
  ['a rare marker', { b: (row) => (row % 50 ? 20 + noise(2)(row) : -200) }, {}, '-200 recurs'],
  [
    'a zero that must not be missing in every column',
    { b: (row) => (row % 9 ? 70 + noise(2)(row) : 0) },
    {},
    'a missing value, give the column a validRange',
  ],
  ['nothing for integers that end at 99', { b: (row) => row % 100, c: (row) => (row % 30) - 9 }, {}],
  ['nothing for shuffled times', { t: (row) => hour((row * 277) % ROWS) }, TIME],
  [
    'a total at the end',
    { b: (row) => (row === 599 ? total(range(0, 599)) : total([row])) },
    {},
    'in column "b", row 600 is the sum',
  ],
  [
    'a total at the top',
    { b: (row) => (row === 0 ? total(range(1, ROWS)) : total([row])) },
    {},
    'row 1 is the sum',
  ],
  [
    'subtotals',
    { b: (row) => (row % 20 === 19 ? total(range(row - 19, row)) : total([row])) },
    {},
    'and 29 more',
  ],
  [
    'nothing for an outlier or a running sum',
    { b: (row) => (row === 599 ? 5000 : total([row])), c: (row) => total(range(0, row)) },
    {},
  ],
  [
    '-9 among measurements',
    { b: (row) => (row % 5 ? 100 + 400 * noise(2)(row) : -9) },
    {},
    '-9 recurs in column "b"',
  ],
  ['99 among answers', { b: (row) => (row % 7 ? row % 5 : 99) }, {}, '99 recurs in column "b"'],
  [
    'nothing for levels, amounts and a limit',
    {
      b: (row) => [3, 6, 7][row % 3] ?? 0,
      c: (row) => flag(2, 0.1)(row) * (1500 + 99 * noise(3)(row)),
      d: (row) => Math.min(100, 130 * noise(4)(row)),
    },
    {},
  ],
  [
    'a number that gives the class away',
    { y: flag(1, 0.4), b: (row) => flag(1, 0.4)(row) + noise(2)(row) / 2 },
    CLASSES,
    '"b" alone predicts',
  ],
  ['a number that gives a number away', { b: (row) => noise(1)(row) * 1.19 }, {}, '"b" alone predicts'],
  [
    'a leak in a file that is sorted by label',
    { y: (row) => Number(row < 300), b: (row) => row / 3 },
    CLASSES,
    '"b" alone predicts',
  ],
  [
    'a copy of a rare class in a long table',
    { y: (row) => Number(row % 300 === 0), b: (row) => Number(row % 300 === 0) },
    CLASSES,
    '"b" alone predicts',
    6000,
  ],
  [
    'a copy with a few errors',
    { y: (row) => row % 2, b: (row) => (row + Number(row % 199 === 0)) % 2 },
    CLASSES,
    '"b" alone predicts',
    6000,
  ],
  [
    'the flags of the kinds of failure',
    {
      b: flag(2, 0.01),
      c: flag(3, 0.01),
      d: flag(4, 0.01),
      e: flag(5, 0.3),
      y: (row) => Math.max(...[2, 3, 4].map((stream) => flag(stream, 0.01)(row)), flag(6, 0.0005)(row)),
    },
    CLASSES,
    'together predict',
    6000,
  ],
  [
    'the parts of a sum',
    { b: noise(2), c: noise(3), y: (row) => noise(2)(row) - 2 * noise(3)(row) },
    {},
    'column "c", column "b" together',
  ],
  [
    'the factors of a product',
    { b: noise(2), c: noise(3), y: (row) => noise(2)(row) * noise(3)(row) },
    {},
    'together predict',
  ],
  [
    'nothing for a good predictor',
    { y: flag(1, 0.4), b: (row) => flag(1, 0.4)(row) + noise(2)(row) * 1.5 },
    CLASSES,
  ],
  [
    'nothing for a file that is sorted by label',
    { y: (row) => Number(row < 300), b: (row) => row % 2 },
    CLASSES,
  ],
])('finds %s', async (...[, columns, settings, expected, rows]) => {
  const signs = await listSigns(columns, settings, rows)
  expect(signs).toEqual(expected === undefined ? [] : [expect.stringContaining(expected)])
})

it.each([[[-9, -8]], [[999, 998]]])('finds the neighboring markers %j', async (markers) => {
  const signs = await listSigns({ b: (row) => markers[row % 9] ?? 18 + (row % 60) })
  expect(signs).toEqual(markers.map((marker) => expect.stringContaining(`: ${marker} recurs`) as string))
})

const addNoise = (count: number): Record<string, Make> =>
  Object.fromEntries(range(0, count).map((at) => [`n${at}`, (row) => noise(2)(row + 251 * at).toFixed(3)]))

it.each([
  { columns: 25, limit: undefined },
  { columns: 50, limit: 1000 },
  { columns: 120, limit: 500 },
])(
  'finds a marker and a rare leak among $columns columns, and tells of a limit of $limit rows',
  async ({ columns, limit }) => {
    const isRare = (row: number): number => Number(row % 100 === 0)
    const a = (row: number): number => (row % 20 === 1 ? -999 : noise(0)(row))
    const signs = await judge({ a, y: isRare, b: isRare, ...addNoise(columns - 3) }, CLASSES, 2100)
    expect(toMessages(signs)).toEqual([
      expect.stringContaining('-999 recurs in column "a"'),
      expect.stringContaining('"b" alone predicts'),
    ])
    expect(signs.listNotes()).toEqual(
      limit ? [expect.stringContaining(`limited to ${limit} random rows`)] : [],
    )
  },
)

it('has no note for a wide table whose rows are all judged', async () => {
  expect((await judge(addNoise(100), {}, 400)).listNotes()).toEqual([])
})
