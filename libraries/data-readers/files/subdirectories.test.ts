// Data sets in subdirectories, mainly Hive-style key=value partitions.
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { type SampleTable, type TableOptions, readTable } from '../read.ts'
import { FORMATS } from '../formats/testing/files.ts'
import { gatherInputs } from '../windows/inputs.ts'

const LIMITS = { maximumBytes: 1e6, maximumRows: 1000 }
const NULL = '__HIVE_DEFAULT_PARTITION__'
const row = (x: number): string => `x,y\n${x},0\n`

let root: string
let folder: string
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'subfolders-'))
  // Wildcard characters in the base directory's path are literal.
  folder = join(root, 'why?')
})
afterEach(async () => {
  await rm(root, { recursive: true })
})

async function write(files: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true })
    await writeFile(join(folder, name), content)
  }
}

const read = async (
  pattern: string,
  options: Partial<TableOptions> = {},
  label = 'y',
): Promise<SampleTable> => await readTable(join(folder, pattern), [label], { ...LIMITS, ...options })

describe.each(Object.entries(FORMATS))('key=value partitions of %s files', (_, writeColumns) => {
  beforeEach(async () => {
    const parts = { 'site=a%2Fb/day=10': 5, 'site=a%2Fb/day=2': 3, 'site=c/day=1': 7 }
    for (const [name, x] of Object.entries(parts)) {
      await mkdir(join(folder, name), { recursive: true })
      writeColumns(join(folder, name, 'part'), { x: [x, x + 1], y: [0, 1] })
    }
  })

  it('uses partition values as features and labels', async () => {
    const options = { featureColumns: ['d', 'x'], labelClasses: ['c', 'a/b'], rename: { day: 'd' } }
    const { features, labels } = await read('*', options, 'site')
    expect([...features]).toEqual([2, 3, 2, 4, 10, 5, 10, 6, 1, 7, 1, 8])
    expect([...labels]).toEqual([1, 1, 1, 1, 0, 0])
  })

  it('groups by partition values without making them features', async () => {
    const table = await read('*', { groupBy: ['site'], window: { rows: 2, order: 'RowsFirst' } })
    expect([...gatherInputs(table)]).toEqual([3, 4, 7, 8, 4, 5, 5, 6])
  })
})

describe('glob patterns', () => {
  it.each([
    { pattern: '*.csv', want: [1, 2, 3] },
    { pattern: 'site=*/day=*/*.csv', want: [1, 2, 3] },
    { pattern: 'site=a/*.csv', want: [1, 2] },
    { pattern: '*/day=1/p.csv', want: [1, 3] },
    { pattern: 'site=b/day=1/p.csv', want: [3] },
    { pattern: '**/*.csv', want: [4, 1, 2, 3] },
    { pattern: '**/day=2/**/*', want: [2] },
    { pattern: 'old/*.csv', want: [4] },
  ])('reads only the rows of matching files (pattern $pattern, rows $want)', async ({ pattern, want }) => {
    await write({ 'site=a/day=1/p.csv': row(1), 'site=a/day=2/p.csv': row(2), 'site=b/day=1/p.csv': row(3) })
    await write({ 'old/p.csv': row(4), '_temporary/site=a/p.csv': row(5), '.staging/p.csv': row(6) })
    expect([...(await read(pattern)).features]).toEqual(want)
  })

  it('skips and counts auxiliary files such as _SUCCESS', async () => {
    const names = [
      '_metadata',
      '_common_metadata',
      '_SUCCESS',
      '.a.csv.crc',
      '~$a.xlsx',
      '_temporary/0/a.csv',
    ]
    await write({
      ...Object.fromEntries(names.map((name) => [name, 'PAR1\0'])),
      '_a.csv': row(1),
      'b.csv': '',
    })
    expect(await read('*')).toMatchObject({ rows: 1, skipped: { auxiliaryFile: 6, emptyFile: 1 } })
  })

  it('skips partition directories and adds a note if their parent directory has matching files', async () => {
    await write({ 'p.csv': row(1), 'site=a/p.csv': row(2) })
    expect(await read('*.csv')).toMatchObject({
      rows: 1,
      notes: [expect.stringContaining('key=value directories skipped')],
    })
  })

  it.each([
    ['a Delta', '_delta_log/0.json', 'p.csv', '*.csv'],
    ['a Delta', '_delta_log/0.json', 'a=1/p.csv', 'a=1/*.csv'],
    ['a Delta', '_delta_log/0.json', 'Xy/p.csv', 'Xy/*.csv'],
    ['a Delta', 'sales/_delta_log/0.json', 'sales/a=1/p.csv', '**/*.csv'],
    ['an Iceberg', 'metadata/v1.metadata.json', 'data/p.csv', '*.csv'],
    ['an Iceberg', 'metadata/v1.gz.metadata.json', 'data/a=1/p.csv', 'data/*.csv'],
    ['an Iceberg', 'metadata/00001-8a14161c-65ad.metadata.json.gz', 'data/0101/p.csv', 'data/0101/*.csv'],
    ['a Hudi', '.hoodie/hoodie.properties', '2026/10/p.csv', '2026/10/*.csv'],
    ['a Hudi', '.hoodie_partition_metadata', 'p.csv', '*.csv'],
    ['a Hudi', '10/.hoodie_partition_metadata.parquet', '10/p.csv', '*/*.csv'],
  ])('rejects %s table with %s, the file %s and the pattern %s', async (table, marker, file, pattern) => {
    await write({ [marker]: '{}', [file]: row(1) })
    await expect(read(pattern)).rejects.toThrow(new RegExp(`files of ${table} table .*; export`))
  })

  it('rejects a symlink to a directory inside a table', async () => {
    await write({ 'table/_delta_log/0.json': '{}', 'table/a=1/p.csv': row(1) })
    await symlink('table/a=1', join(folder, 'link'))
    await expect(read('link/*.csv')).rejects.toThrow('a Delta table')
  })

  it.each(['table/_delta_log/0.json', 'metadata/p.csv.metadata.json', 'metadata'])(
    'reads the files beside %s',
    async (other) => {
      await write({ [other]: '{}', 'p.csv': row(1) })
      expect(await read('**/*.csv')).toMatchObject({ rows: 1 })
    },
  )

  it('reads a symlinked directory once, under its real name', async () => {
    await write({ 'day=7/p.csv': row(1) })
    await symlink('day=7', join(folder, 'current'))
    await symlink('..', join(folder, 'day=7/up'))
    const table = await read('**/*.csv', { featureColumns: ['day'] })
    expect(table).toMatchObject({ features: Float32Array.of(7), skipped: { auxiliaryFile: 2 } })
  })

  it('rejects a symlink that points outside the directory', async () => {
    await write({ 'day=7/p.csv': row(1) })
    await symlink(root, join(folder, 'day=8'))
    await expect(read('*.csv')).rejects.toThrow(
      'a subdirectory is a symlink that points outside the directory',
    )
  })

  it.each([
    { file: `${'a=1/'.repeat(17)}p.csv`, says: 'nested more than 16 deep' },
    { file: '2026/p.csv', says: "to read subdirectories, begin the data set's files with **/" },
  ])('fails with: $says', async ({ file, says }) => {
    await write({ [file]: row(1) })
    await expect(read('*.csv')).rejects.toThrow(says)
  })
})

describe('partition values', () => {
  it('combines a partition date with times of day from the files', async () => {
    await write({
      'day=2026-03-02/p.csv': 'at,x,y\n08:00,1,0\n',
      'day=2026-03-01/p.csv': 'at,x,y\n09:30,2,0\n',
    })
    const time = { column: 'day', timeOfDayColumn: 'at', format: 'Auto', timeZone: 'Europe/Berlin' } as const
    const { spans = [] } = await read('*.csv', { time })
    expect([spans[0], spans[2]]).toEqual([Date.parse('2026-03-01T08:30Z'), Date.parse('2026-03-02T07:00Z')])
  })

  it('prefers a partition value to a file column of the same name', async () => {
    await write({ 'y=1/p.csv': 'x,y\n5,1\n' })
    expect(await read('*.csv')).toMatchObject({ features: Float32Array.of(5), labels: Float32Array.of(1) })
  })

  it('reads a null partition as NaN for an optional input', async () => {
    await write({ [`n=${NULL}/p.csv`]: row(1) })
    expect([...(await read('*.csv', { featureColumns: ['n'], optionalColumns: ['n'] })).features]).toEqual([
      NaN,
    ])
  })

  it.each([
    { label: 'n', options: {}, skipped: { missingLabel: 1 } },
    { label: 'y', options: { groupBy: ['n'] }, skipped: { missingGroup: 1 } },
    {
      label: 'y',
      options: { time: { column: 'n', format: 'Seconds', timeZone: 'UTC' } as const },
      skipped: { invalidTime: 1 },
    },
  ])(
    'skips the rows of a null partition, and fails above the bad-row limit (skipped: $skipped)',
    async ({ label, options, skipped }) => {
      await write({ 'n=1/p.csv': row(1), [`n=${NULL}/p.csv`]: row(2) })
      expect(await read('*.csv', options, label)).toMatchObject({ rows: 1, skipped })
      await write({ [`n=${NULL}/q.csv`]: row(3) })
      await expect(read('*.csv', options, label)).rejects.toThrow('2 of 3 rows are in key=value directories')
    },
  )

  it.each<Partial<TableOptions>>([
    { featureColumns: ['n'] },
    { featureColumns: ['n'], featureCategories: { n: ['a', 'b'] } },
    { time: { column: 'n', format: 'Auto', timeZone: 'UTC' } },
  ])('rejects an invalid partition value without quoting it (settings: %j)', async (options) => {
    await write({ 'n=Zoe/p.csv': row(1) })
    const message = await read('*.csv', options).then(() => '', String)
    expect(message).toContain('file 1 of 1 by name: the partition value of column "n" ')
    expect(message).not.toContain('Zoe')
  })
})
