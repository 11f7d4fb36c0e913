// A multi-file data set must yield the same table as one file with all the rows.
import { rmSync } from 'node:fs'
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { type SampleTable, type TableOptions, readTable } from '../read.ts'
import { getNoteTexts } from '../table/notes.ts'
import { gatherInputs } from '../windows/inputs.ts'

const LIMITS = { maximumBytes: 1e6, maximumRows: 1000 }

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'several-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true })
})

async function read(
  files: Readonly<Record<string, string | Buffer>>,
  options: Partial<TableOptions> = {},
): Promise<SampleTable> {
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content)
  return await readTable(join(folder, 'day-*.csv*'), ['y'], { ...LIMITS, ...options })
}

const readError = async (...given: Parameters<typeof read>): Promise<string> =>
  await read(...given).then(
    () => '',
    (error: unknown) => String(error).replace(folder, ''),
  )

describe('multi-file data sets', () => {
  it('reads files with different dialects in name order', async () => {
    const table = await read({
      'day-10.csv': 'a;b;y\n7,5;8;9\n',
      'day-2.csv.gz': gzipSync('y,b,a\n6,5,4\n'),
      'day-1.csv': Buffer.from('\uFEFFa\tb\ty\r\n1\t2\t3\r\n', 'utf16le'),
      'other.csv': 'unrelated',
      '.day-3.csv': 'hidden',
      'day-11.csv': '',
    })
    expect([...table.features]).toEqual([1, 2, 4, 5, 7.5, 8])
    expect([...table.labels]).toEqual([3, 6, 9])
    expect(table.rows).toBe(3)
    expect(table.skipped).toEqual({ emptyFile: 1, auxiliaryFile: 1 })
    expect(table.detected?.map(({ file }) => file)).toEqual(['day-1.csv', 'day-2.csv.gz', 'day-10.csv'])
  })

  it('reads a symlinked file once and ignores directories', async () => {
    await symlink('day-1.csv', join(folder, 'day-latest.csv'))
    await mkdir(join(folder, 'day-old.csv'))
    expect(await read({ 'day-1.csv': 'a,y\n1,2\n' })).toMatchObject({
      rows: 1,
      skipped: { auxiliaryFile: 2 },
    })
  })

  it('merges identical notes and sums skipped rows across files', async () => {
    const days = Array.from({ length: 12 }, (_, day) => [
      `day-${day}.csv`,
      `a,y\n${'987,0\n'.repeat(day + 1)}7.125,1\n5,\n`,
    ])
    const { notes, skipped } = await read(Object.fromEntries(days) as Record<string, string>)
    expect(getNoteTexts(notes)).toEqual([
      expect.stringMatching(/^file 1 of 12 by name and 11 more: line 3 has a number/),
    ])
    expect(skipped).toEqual({ missingLabel: 12 })
  })

  it('skips a partially written last line in each file', async () => {
    const table = await read({ 'day-1.csv': 'a,y\n1,0\n2,1', 'day-2.csv': 'a,y\n3,0\n4,1' }, { grows: true })
    expect(table).toMatchObject({ features: Float32Array.of(1, 3), skipped: { unterminatedLine: 2 } })
  })

  it('builds windows across file boundaries', async () => {
    const time = { column: 't', format: 'Seconds', timeZone: 'UTC' } as const
    const table = await read(
      {
        'day-1.csv': 't,g,h,a,y\n1,A,x,1,0\n2,B,x,2,0\n',
        'day-2.csv': 't,g,h,a,y\n3,B,x,3,0\n4,A,y,4,0\n5,A,x,5,0\n',
      },
      { time, groupBy: ['g', 'h'], featureColumns: ['a'], window: { rows: 2, order: 'RowsFirst' } },
    )
    expect([...gatherInputs(table)]).toEqual([1, 5, 2, 3])
    expect([...(table.spans ?? [])]).toEqual([1000, 5000, 2000, 3000])
  })

  it.each<{
    name: string
    files: Record<string, string>
    options?: Partial<TableOptions>
    wantError: string
  }>([
    {
      name: 'none',
      files: { 'a.csv': 'a,y\n1,2\n' },
      wantError: 'no non-empty file matches the pattern; other entries in the directory: 1',
    },
    {
      name: 'files with different columns',
      files: { 'day-1.csv': 'a,b,y\n1,2,3\n', 'day-2.csv': 'a,c,y\n1,2,3\n' },
      wantError: 'file 2 of 2 by name: its columns differ from those of the first file',
    },
    {
      name: 'too many rows in total',
      files: { 'day-1.csv': 'a,y\n1,2\n3,4\n', 'day-2.csv': 'a,y\n1,2\n3,4\n' },
      options: { maximumRows: 3 },
      wantError: 'file 2 of 2 by name: it has more than 1 rows',
    },
    {
      name: 'invalid cells in some files',
      files: Object.fromEntries(
        ['x', '1', '2 C', '', 'x', 'x'].map((cell, day) => [`day-${day}.csv`, `a,b,y\n${cell},0,0\n`]),
      ),
      wantError:
        'file 1 of 6 by name: line 2, column 1 is not a number; expected a finite decimal number within float32, such as 12.5 or -3e-4; ' +
        "list words that mean a missing value in the data set's missing; name the model's columns in the EdgeModel's inputs, so that others are not read; file 3 of 6",
    },
  ])('rejects a pattern without usable matches: $name', async ({ files, options, wantError }) => {
    const message = await readError(files, options)
    expect(message).toContain(`data set /day-*.csv*: ${wantError}`)
    // File names must not leave the node.
    expect(message).not.toMatch(/day-\d/)
  })

  it('rejects a symlink that points outside the directory', async () => {
    await symlink('/etc/hostname', join(folder, 'day-1.csv'))
    expect(await readError({})).toContain(
      'file 1 of 1 by name is a symlink that points outside the directory',
    )
  })
})

describe.each([
  { name: 'zero bytes', content: '\0'.repeat(512), skipped: {} },
  { name: 'half a JSON line', content: '{"a":1,"y', skipped: { brokenLine: 1 } },
  { name: 'one row without a label', content: 'a,y\n2,\n', skipped: { missingLabel: 1 } },
])('a file with only $name', ({ content, skipped }) => {
  it('is skipped if other files have rows', async () => {
    const table = await read({ 'day-1.csv': 'a,y\n1,0\n', 'day-2.csv': content })
    expect([table.rows, table.skipped]).toEqual([1, { emptyFile: 1, ...skipped }])
    expect(table.notes).toEqual([expect.stringContaining('file 2 of 2 by name: skipped')])
  })

  it('is rejected if there are too many such files', async () => {
    const files = { 'day-1.csv': 'a,y\n1,0\n', 'day-2.csv': content, 'day-3.csv': content }
    expect(await readError(files)).toContain('file 2 of 3 by name')
  })
})

it('reports a dangling symlink', async () => {
  await symlink('gone.csv', join(folder, 'day-2.csv'))
  expect(await readError({ 'day-1.csv': 'a,y\n1,0\n' })).toContain('a dangling symlink')
})

it('reports a file that is deleted while another is being read', async () => {
  const onColumns = (): void => rmSync(join(folder, 'day-2.csv'))
  expect(
    await readError({ 'day-1.csv': '{"a":1,"y":0}\n', 'day-2.csv': 'a,y\n1,0\n' }, { onColumns }),
  ).toContain('file 2 of 2 by name: it was deleted while the data set was being read')
})
