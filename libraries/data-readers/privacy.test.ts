// Fuzzes the reader with malformed files and checks that no error quotes a cell or column name.
// privacy.loopback.test.ts checks this guarantee for a whole pod.
import { writeFileSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync, zstdCompressSync } from 'node:zlib'

import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, it } from 'vitest'

import { readTable } from './read.ts'
import { FORMATS } from './formats/testing/files.ts'
import { getNoteTexts } from './table/notes.ts'
import type { TableSettings } from './table/settings.ts'

/** Appears in every cell and column name. */
const MARKER = '7319'
const LIMITS = { maximumBytes: 1e6, maximumRows: 50 }

let folder: string
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'privacy-'))
})
afterAll(async () => {
  await rm(folder, { recursive: true })
})

const forms = [
  '#',
  '-#',
  '#.5',
  '#,5',
  '1.#',
  '#.#.#',
  '1,234.#',
  '#e30',
  '#e300',
  ' #',
  '"#"',
  '"#',
  '#"',
  '"#,5"',
]
const words = ['#-12-01', '#:00', 'NaN #', 'Zoë #', '# °C', '#\0', '\0#', '\uFEFF#', '=#', '#'.repeat(300)]
const cell = fc.constantFrom(...forms, ...words)
const label = fc.constantFrom('y', ' y', '"y"', 'Y')
const line = fc
  .tuple(fc.constantFrom('', '', '# ', '#'), fc.array(fc.oneof(cell, cell, label), { maxLength: 5 }))
  .map(([start, cells]) => ({ start, cells }))
const encodings: ((text: string) => Buffer)[] = [
  (text) => Buffer.from(text),
  (text) => Buffer.from(text, 'latin1'),
  (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  (text) => gzipSync(text),
  (text) => gzipSync(text).subarray(0, -6),
  (text) => zstdCompressSync(text).subarray(0, -1),
]
const file = fc
  .record({
    lines: fc.array(line, { minLength: 1, maxLength: 6 }),
    separator: fc.constantFrom(',', ';', '\t', '|', ' '),
    lineEnd: fc.constantFrom('\n', '\r\n', '\r', '\0'),
    encode: fc.constantFrom(...encodings),
  })
  .map(({ lines, separator, lineEnd, encode }) => {
    const text = lines.map(({ start, cells }) => start + cells.join(separator).replaceAll('#', MARKER))
    return encode(text.join(lineEnd))
  })

/** Settings that match some generated files and not others. */
const settings = fc.record(
  {
    csv: fc.record(
      {
        delimiter: fc.constantFrom(',', ';', ' '),
        decimal: fc.constantFrom('.', ','),
        encoding: fc.constantFrom('UTF-8', 'UTF-16LE', 'Big5'),
        skipLines: fc.constantFrom([1], [2, 3]),
        comment: fc.constantFrom('#', MARKER.slice(0, 1)),
        header: fc.constantFrom(['a', 'y'], ['y', 'a', 'z']),
      },
      { requiredKeys: [] },
    ),
    missing: fc.constantFrom([Number(MARKER)], ['NaN 7319', '1.7319', -7319]),
    sqlite: fc.constantFrom({ table: 'none' }, { table: 'history' }),
    rename: fc.constantFrom({ [MARKER]: 'y' }, { [`Zoë ${MARKER}`]: 'a', y: 'z' }),
    featureColumns: fc.constantFrom(['a'], ['y', 'z']),
    optionalColumns: fc.constantFrom(['a'], ['z']),
    featureCategories: fc.constantFrom({ a: ['low', 'high'] }, { a: ['', 'NaN'], z: ['1', '2'] }),
    labelClasses: fc.constant(['low', 'high']),
    ignoredLabels: fc.constant([-7319]),
    padding: fc.constant({ y: { size: 2, mask: 'z' } }),
    otherCategory: fc.boolean(),
    unusedColumns: fc.constant(['z']),
    weightColumn: fc.constant('a'),
    time: fc.constant({ column: 'y', format: 'Auto', timeZone: 'UTC' } as const),
    groupBy: fc.constantFrom(['y'], ['z']),
    where: fc.constantFrom({ z: ['low', 1] }, { y: [''] }),
    collected: fc.constantFrom(true, false, false, false),
    columns: fc.constantFrom(
      [{ name: '*', validRange: { maximum: 0 } }],
      [{ name: 'a', unit: 'kW', carryForwardSeconds: 9 }],
      [{ name: 'a', scale: 2, values: [{ text: 'low', value: 'high' }] }],
    ),
    stepSeconds: fc.constant(60),
    fillSteps: fc.boolean(),
    sheet: fc.constant('Data'),
    grows: fc.boolean(),
    protectedUnit: fc.constant({}),
    keepsInvalidCells: fc.boolean(),
    calendar: fc.constant({ hour: 'hour' }),
    lastRow: fc.constantFrom(0, 1, 2),
  } satisfies Record<
    keyof Omit<
      TableSettings,
      | 'labelColumns'
      | 'onlyFiles'
      | 'person'
      | 'partitionColumns'
      | 'groupNumbers'
      | 'extraKeys'
      | 'keepsBadRows'
      | 'partitionValues'
      | 'toRows'
      | 'onColumns'
      | 'onHeader'
    >,
    unknown
  >,
  { requiredKeys: [] },
)
/** Generates the three cells of a column in a typed file. */
const three = <Value>(value: fc.Arbitrary<Value>) => fc.tuple(value, value, value)
const column = fc.oneof(
  three(cell.map((text) => text.replaceAll('#', MARKER))),
  three(fc.constantFrom(Number(MARKER), -Number(`${MARKER}e36`), Number(`0.${MARKER}`), null)),
)
const typedFile = fc.record({
  write: fc.constantFrom(...Object.values(FORMATS)),
  columns: fc.dictionary(fc.constantFrom('y', 'z', 'a', MARKER, `Zoë ${MARKER}`), column, { minKeys: 1 }),
  damage: fc.option(fc.record({ at: fc.nat(2000), text: fc.constantFrom(MARKER, '\0', '') }), { freq: 3 }),
})
const labelColumns = fc.subarray(['y', 'z'], { minLength: 1 })

// The cases are split into one test per seed. Each case does several disk operations, which are slow on a busy machine.
it.each([1, 2, 3, 4])('never quotes the contents of a malformed text file (seed %i)', async (seed) => {
  const path = join(folder, 'rows.csv')
  let rejected = 0
  await fc.assert(
    fc.property(file, labelColumns, settings, async (content, labels, given) => {
      writeFileSync(path, content)
      const { message, isRefused } = await readTable(path, labels, { ...LIMITS, ...given }).then(
        ({ notes = [] }) => ({ message: getNoteTexts(notes).filter(isAboutFile).join(), isRefused: false }),
        (error: unknown) => ({ message: String(error), isRefused: true }),
      )
      if (isRefused) rejected += 1
      expect(message.replace(folder, '')).not.toContain(MARKER)
    }),
    { numRuns: 500, seed },
  )
  expect(rejected).toBeGreaterThan(250)
})

it('never quotes the contents of a malformed typed file', async () => {
  const path = join(folder, 'typed')
  let rejected = 0
  await fc.assert(
    fc.property(typedFile, labelColumns, settings, async ({ write, columns, damage }, labels, given) => {
      write(path, columns)
      if (damage) await writeFile(path, corrupt(await readFile(path), damage))
      const message = await readTable(path, labels, { ...LIMITS, ...given }).then(() => '', String)
      if (message !== '') rejected += 1
      expect(message.replace(folder, '')).not.toContain(MARKER)
    }),
    { numRuns: 300, seed: 1 },
  )
  expect(rejected).toBeGreaterThan(150)
})

/**
 * Returns false for notes that quote a `rename` key. Such a key contains the marker but comes from a manifest, not from
 * the file.
 */
function isAboutFile(note: string): boolean {
  return !note.includes(`is read as "Zoë ${MARKER}"`) && !note.includes(`is read as "${MARKER}"`)
}

/** Overwrites the bytes at `at` with `text`, or truncates the file there if `text` is empty. */
function corrupt(content: Buffer, { at, text }: { readonly at: number; readonly text: string }): Buffer {
  const place = at % content.length
  const rest = text === '' ? [] : [Buffer.from(text), content.subarray(place + text.length)]
  return Buffer.concat([content.subarray(0, place), ...rest])
}
