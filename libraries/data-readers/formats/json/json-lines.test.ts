import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { getNoteTexts } from '#data-readers/table/notes.ts'
import { type TableOptions, readTable } from '../../read.ts'

const LIMITS = { maximumBytes: 1024 * 1024, maximumRows: 3000 }

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'json-lines-'))
})
afterAll(async () => {
  await rm(folder, { recursive: true })
})

async function read(content: string | Buffer, options: Partial<TableOptions> = {}) {
  const path = join(folder, 'rows.jsonl')
  await writeFile(path, content)
  const { features, labels, rows, featureColumns } = await readTable(path, ['y'], { ...LIMITS, ...options })
  return { features: [...features], labels: [...labels], rows, featureColumns }
}

async function readCounts(lines: readonly string[], options: Partial<TableOptions> = {}) {
  const path = join(folder, 'counted.jsonl')
  await writeFile(path, lines.join(''))
  const { rows, skipped, notes } = await readTable(path, ['y'], { ...LIMITS, ...options })
  return { rows, skipped, notes: notes && getNoteTexts(notes) }
}

async function readError(...given: Parameters<typeof read>): Promise<string> {
  return await read(...given).then(() => 'no error', String)
}

describe('JSON lines', () => {
  it.each([
    { name: 'objects', content: '{"a":1.5,"y":2}\n' },
    { name: 'gzip', content: gzipSync('{"a":1.5,"y":2}\n') },
    { name: "PowerShell's UTF-16", content: Buffer.from('\uFEFF{"a":1.5,"y":2}\r\n', 'utf16le') },
    { name: 'fields in any order', content: '{"y":2,"a":1.5}' },
    { name: 'numbers in strings', content: '{"a":"1.5","y":" 2 "}\n' },
    { name: 'blank lines', content: '\n{"a":1.5,"y":2}\n\n' },
    { name: 'a partially written last line', content: '{"a":1.5,"y":2}\n{"a":1.' },
    { name: 'NUL bytes left by a power failure', content: `{"a":1.5,"y":2}\n{"a":${'\0'.repeat(99)}\n` },
  ])('reads $name', async ({ content }) => {
    expect(await read(content)).toEqual({ features: [1.5], labels: [2], rows: 1, featureColumns: ['a'] })
  })

  it('continues reading after NUL bytes left by a power failure', async () => {
    expect((await read('{"a":1,"y":2}\n{"a"\0\0\0{"a":3,"y":4}\n')).features).toEqual([1, 3])
  })

  it.each(['1.5,"y":2}', 'y":2}', '# exported from line 3'])(
    'skips an invalid first line: %j',
    async (first) => {
      const { rows, skipped } = await readCounts([`${first}\n`, '{"a":1.5,"y":2}\n'.repeat(20)])
      expect({ rows, skipped }).toEqual({ rows: 20, skipped: { brokenLine: 1 } })
    },
  )

  it('flattens nested fields', async () => {
    const content = '{"payload":{"t":1,"v":[2,3]},"y":true}\n{"payload":{"t":4,"v":[5,6]},"y":false}\n'
    const want = { features: [1, 2, 3, 4, 5, 6], labels: [1, 0] }
    expect(await read(content)).toMatchObject({
      ...want,
      featureColumns: ['payload.t', 'payload.v.0', 'payload.v.1'],
    })
    expect(await read(content, { featureColumns: ['payload.v.1', 'payload.t'] })).toMatchObject({
      features: [3, 1, 6, 4],
    })
  })

  it('reads missing optional values as NaN, including in the first line', async () => {
    const content = '{"y":1}\n{"a":null,"y":1}\n{"a":NaN,"y":1}\n{"a":"n/a","y":1}\n{"a":2,"y":1}\n'
    const options = { featureColumns: ['a'], optionalColumns: ['a'] }
    expect((await read(content, options)).features).toEqual([NaN, NaN, NaN, NaN, 2])
  })

  it.each([
    { first: 'null', list: '[1,2]', names: ['v.0', 'v.1', 'w'] },
    { first: '[null,[2]]', list: '[[1],[2]]', names: ['v.0.0', 'v.1.0', 'w'] },
  ])('keeps the position of a list that is $first in the first line', async ({ first, list, names }) => {
    const content = `{"v":${first},"w":1,"y":null}\n{"v":${list},"w":3,"y":0}\n`
    expect(await read(content)).toMatchObject({ featureColumns: names, features: [1, 2, 3] })
  })

  it('keeps a column of numbers that starts with null and has a list in a skipped line', async () => {
    const content = '{"t":null,"y":1}\n{"t":2,"y":1}\n{"t":[9],"y":null}\n{"t":3,"y":1}\n'
    const options = { featureColumns: ['t'], optionalColumns: ['t'] }
    expect((await read(content, options)).features).toEqual([NaN, 2, 3])
  })

  it('matches classes against strings, numbers and booleans', async () => {
    const content = '{"a":1,"y":"sun"}\n{"a":1,"y":7}\n{"a":1,"y":true}\n'
    expect((await read(content, { labelClasses: ['7', 'sun', 'True'] })).labels).toEqual([1, 0, 2])
  })

  it('reports all problems without quoting values', async () => {
    const lines = [
      '{"a":1,"b":2,"y":3}',
      '{"a":"hot","y":3}',
      '{"a":"mild","b":{"c":5},"y":3}',
      '{"a',
      '{"a":Infinity,"b":1,"y":9}',
    ]
    const message = await readError(`${lines.join('\n')}\n`, { featureColumns: ['a', 'b'] })
    expect(message).toContain(
      'line 4 is not a JSON object; line 2, column "a" is not a number (and 1 more line like it); line 2, column "b" is empty; ' +
        'line 3, column "b" holds a list, an object or bytes; ' +
        'line 5, column "a" is infinite; ',
    )
    expect(message).not.toMatch(/hot|mild/)
  })

  it.each([
    { name: 'a missing label column', content: '{"a":1}\n', want: 'label column "y" is not in the file' },
    { name: 'a file with only a label', content: '{"y":1}\n', want: 'every column is a label' },
    { name: 'a pretty-printed object', content: '{\n"a": 1,\n"y": 2\n}\n', want: 'it has no JSON objects' },
    { name: 'an empty array', content: '[]\n', want: 'it has no JSON objects' },
    { name: 'too many rows', content: '{"a":1,"y":2}\n'.repeat(3001), want: 'it has more than 3000 rows' },
    {
      name: 'a new field after 1000 lines',
      content: `${'{"a":1,"y":2}\n'.repeat(1000)}{"a":1,"b":1,"y":2}\n`,
      want: 'line 1001 has fields that the first lines lack',
    },
  ])('rejects $name', async ({ content, want }) => {
    expect(await readError(content)).toContain(want)
  })
})

describe('skipped JSON lines', () => {
  const ROW = '{"time":"2026-01-29 16:00","id":7,"a":1,"y":0}\n'
  const STATUS = '{"time":"2026-01-29 16:00","enabled":188,"frames":{"count":0}}\n'
  const TORN = '{"time":"2026-01-29 16:00","id":7,"a'
  const named = { featureColumns: ['a'] }
  const rows = (count: number): string => ROW.repeat(count)

  it.each([
    {
      name: 'one truncated line in 500',
      lines: [rows(250), `${TORN}\n`, rows(249)],
      want: [499, { brokenLine: 1 }],
    },
    {
      name: 'status messages',
      lines: [STATUS, rows(2), STATUS, rows(2), STATUS, rows(2)],
      want: [6, { otherMessage: 3 }],
    },
    {
      name: 'more status messages than rows',
      lines: [STATUS.repeat(9), ROW],
      want: [1, { otherMessage: 9 }],
    },
    { name: 'a reading without its label', lines: [rows(3), '{"a":1}\n'], want: [3, { missingLabel: 1 }] },
    { name: 'a truncated last line', lines: [ROW, TORN], want: [1, { brokenLine: 1 }] },
    {
      name: 'a truncated last line in a growing file',
      lines: [ROW, TORN],
      grows: true,
      want: [1, { unterminatedLine: 1 }],
    },
    {
      name: 'a complete last object in a growing file',
      lines: [ROW, ROW.trim()],
      grows: true,
      want: [2, {}],
    },
    { name: 'half a line before zeros', lines: [ROW, TORN, '\0\0\0', ROW], want: [2, { zeroBytes: 1 }] },
    {
      name: 'half a line after zeros',
      lines: [ROW, '\0\0\0', '.7,"y":1}\n', ROW],
      want: [2, { zeroBytes: 1 }],
    },
    { name: 'many power failures', lines: [ROW, `${TORN}\0\n`.repeat(5)], want: [1, { zeroBytes: 5 }] },
  ])('counts rows and skipped lines for $name', async ({ lines, grows, want }) => {
    const { rows, skipped, notes } = await readCounts(lines, { ...named, grows })
    expect([rows, skipped]).toEqual(want)
    expect(notes).toBeUndefined()
  })

  it('does not turn the fields of status messages into features', async () => {
    const lines = ['{"enabled":188}\n', '{"a":1,"y":0}\n']
    expect(await readCounts(lines)).toEqual({ rows: 1, skipped: { otherMessage: 1 } })
  })

  it('rejects a file with more than 10 % broken lines', async () => {
    const torn = (count: number): string[] => [`${TORN}\n`.repeat(count), rows(100 - count)]
    expect(await readCounts(torn(10), named)).toMatchObject({ rows: 90 })
    await expect(readCounts(torn(11), named)).rejects.toThrow(
      'line 1 is not a JSON object (and 10 more lines',
    )
  })

  it('adds a note if NUL bytes may have replaced whole lines', async () => {
    const { notes } = await readCounts([ROW, '\0'.repeat(99), ROW], named)
    expect(notes).toEqual(['line 2 has zero bytes, which may have replaced whole lines'])
  })
})

describe('JSON lines fields', () => {
  const first = '{"v":[1,2],"y":0}\n'.repeat(1000)

  it.each(['{"v":[1,2,3],"y":0}\n', '{"v":[1,2],"secret":1,"y":0}\n'])(
    'accepts a field that first appears late in the file, with a note, only if the model names its features (%s)',
    async (late) => {
      const { notes } = await readCounts([first, late, late], { featureColumns: ['v.0', 'v.1'] })
      expect(notes).toEqual([
        'line 1001 has more fields or longer lists than the first 1000 lines; these values are not read',
      ])
      await expect(readCounts([first, late])).rejects.toThrow(
        'line 1001 has fields that the first lines lack',
      )
    },
  )

  it('reads fields nested as deep as a manifest can name', async () => {
    const line = `{"y":0,${'"a":{'.repeat(127)}"x":7${'}'.repeat(127)}}\n`
    expect(await read(line, { featureColumns: [`${'a.'.repeat(127)}x`] })).toMatchObject({ features: [7] })
    expect(await read(line)).toMatchObject({ features: [7] })
  })

  it('allows any nesting depth in unused fields', async () => {
    const line = `{"y":0,"x":1,"d":${'['.repeat(10_000)}${']'.repeat(10_000)}}\n`
    expect(await read(line, { featureColumns: ['x'] })).toMatchObject({ features: [1] })
    expect(await readError(line)).toContain('line 1, column 3 holds a list')
  })

  it('limits the total length of field names', async () => {
    const line = `{"y":0,"${'x'.repeat(2 ** 19)}":[${'0,'.repeat(2 ** 17)}0]}\n`
    expect(await readError(line)).toContain('its column names have more than')
  })

  it('limits the number of fields', async () => {
    const line = `{"y":0,"x":[${'0,'.repeat(2 ** 20)}0]}\n`
    expect(await readError(line, { maximumBytes: 2 ** 24 })).toContain('more than 1048576 columns')
  })
})

describe('JSON lines that lack the inferred fields', () => {
  const reading = '{"temp":1,"y":0}\n'
  const named = { featureColumns: ['temp'] }

  it('treats a line as broken if its field names are different spellings of the known names', async () => {
    const other = '{"Temp":1,"Y":0}\n'
    expect((await readCounts([reading.repeat(20), other], named)).skipped).toEqual({ brokenLine: 1 })
    await expect(readCounts([reading.repeat(20), other.repeat(20)], named)).rejects.toThrow(
      'line 21 spells the fields differently',
    )
  })

  it('adds a note if the file ends in many lines without known fields', async () => {
    const lines = [reading.repeat(20), '{"t":1,"state":0}\n'.repeat(20)]
    expect((await readCounts(lines, named)).notes).toEqual([expect.stringContaining('from line 21 on')])
    expect((await readCounts([...lines, reading], named)).notes).toBeUndefined()
  })

  it('treats a line as a status message if its only value is a string in the label field', async () => {
    expect(await readCounts([reading, '{"y":"online"}\n'], named)).toEqual({
      rows: 1,
      skipped: { otherMessage: 1 },
    })
  })
})

it('distinguishes 20-digit ids', async () => {
  const lines = [1, 1, 2, 2].map((id, x) => `{"id":8949020000123456789${id},"x":${x},"y":0}\n`)
  expect((await read(lines.join(''), { groupBy: ['id'], ahead: 1 })).features).toEqual([0, 2])
})
