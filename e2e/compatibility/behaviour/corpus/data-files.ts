// Data file cases. Many contain the same three rows in different encodings and layouts.
import { gzipSync, zstdCompressSync } from 'node:zlib'

import { type DataCase, readCorpusFile } from './cases.ts'
import { UNTIDY_TABLES } from './untidy-tables.ts'

const ROWS = '1.5,2,0\n-3,0.25,1\n4,5,0\n'
const PLAIN = `a,b,label\n${ROWS}`

const withHeader = (header: string): DataCase => ({ content: `${header}\n${ROWS}` })
const withRows = (...rows: string[]): DataCase => ({ content: ['a,b,label', ...rows, ''].join('\n') })
/** Builds a table with these cells in its first column. */
const withColumn = (...cells: string[]): DataCase =>
  withRows(...cells.map((cell, row) => `${cell},${row},${row % 2}`))
const counting = (first: number, step: number, length = 6): string[] =>
  Array.from({ length }, (_, row) => String(first + row * step))

/** Two devices take turns, newest row first. */
function inWindows(window: object, length: number): DataCase {
  const rows = Array.from({ length }, (_, n) => `${1_772_434_800 + n},d${n % 2},${n},${-n},${n % 3}\n`)
  return {
    content: `time,device,a,b,label\n${rows.reverse().join('')}`,
    settings: { time: { column: 'time' }, groupBy: ['device'], window },
  }
}

/** Prefixes of the first column's name. Each resembles a comment marker or another format's magic bytes. */
const PREFIXES = ['{', '{"', '[', 'PAR1', 'BZh', 'BZh91AY&SY', 'PK', 'SQLite format 3', 'NUMPY', 'ARROW1']
const MORE_PREFIXES = ['ORC', 'Obj', '<', '<?xml', '%PDF', '#', '# ', '//', '%', ';', 'sep=', '7z', 'Rar!']
const quoted = (name: string): string => (name.includes('"') ? `"${name.replaceAll('"', '""')}"` : name)

export const DATA_FILES: Readonly<Record<string, DataCase>> = {
  plain: { content: PLAIN },
  'no last line end': { content: PLAIN.trimEnd() },
  'CRLF line ends': { content: PLAIN.replaceAll('\n', '\r\n') },
  'CR line ends': { content: PLAIN.replaceAll('\n', '\r') },
  'byte order mark': { content: `\uFEFF${PLAIN}` },
  'empty lines': { content: `\n\n${PLAIN.replaceAll('\n', '\n \n')}` },
  gzip: { content: gzipSync(PLAIN), file: 'samples.csv.gz' },
  'gzip in two members': {
    content: Buffer.concat([gzipSync(PLAIN), gzipSync(ROWS)]),
    file: 'samples.csv.gz',
  },
  zstd: { content: zstdCompressSync(PLAIN), file: 'samples.csv.zst' },
  'UTF-16': { content: Buffer.from(`\uFEFF${PLAIN}`, 'utf16le') },
  'Latin-1 in a name': { content: Buffer.from(`°C,b,label\n${ROWS}`, 'latin1') },
  'brackets in the file name': { content: PLAIN, file: 'samples[1].csv' },
  ...Object.fromEntries(
    [...PREFIXES, ...MORE_PREFIXES].map((text) => [
      `header begins with '${text}'`,
      withHeader(`${quoted(`${text}a`)},b,label`),
    ]),
  ),
  'quoted names': withHeader('"a, first","b ""2""","label"'),
  'other delimiters in names': withHeader('a;1|x,b\t2,label'),
  'NUL in the first name': withHeader('a\0x,b,label'),
  'NUL in a later name': withHeader('a,b\0x,label'),
  'names padded with NUL': withHeader('a\0\0,b\0\0,label'),
  'a header cut off by NUL, and written again': withHeader('a,\0\0a,b,label'),
  'numbers as names': withHeader('0,1,label'),
  'names that differ in case': withHeader('a,A,label'),
  'a feature named like the label': withHeader('Label,b,label'),
  'names that differ in spaces': withHeader('a, a,label'),
  'unnamed first column': { content: ',b,label\n0,2,0\n1,3,1\n2,4,0\n' },
  'first column named by pandas': { content: 'Unnamed: 0,b,label\n0,2,0\n1,3,1\n2,4,0\n' },
  'unnamed last column': { content: 'a,label,\n1,0,2\n3,1,4\n' },
  'label first': withHeader('label,a,b'),
  'two labels': { ...withHeader('label,a,other'), settings: { labelColumns: ['other', 'label'] } },
  'one row': withRows('1,2,0'),
  'repeated rows': withRows('1,2,0', '1,2,0', '1,2,0'),
  'quoted numbers': withRows('"1.5","2","0"', '"3"," 4 ","1"'),
  'spaces around numbers': withRows(' 1.5 ,\t2, 0', '3 , 4 ,1 '),
  'forms of numbers': withColumn('+1', '-.5', '5.', '1e3', '1E-3', '007', '-0'),
  'three decimals': withColumn('1.234', '2.345', '12.500'),
  'codes for missing values': withColumn('-999', '9999', '-200'),
  'limits of float32': withColumn('3.4e38', '-3.4e38', '1e-45', '1e-60'),
  'many digits': withColumn('0.12345678901234567890', '0.12345678901234567891', '3.14159265358979'),
  'unix seconds': { content: readCorpusFile('unix-seconds.csv') },
  'unix milliseconds': withColumn(...counting(1_772_434_800_000, 1000)),
  'serial numbers beyond float32': withColumn(...counting(2 ** 24, 1, 40)),
  'dates as numbers': withColumn(...counting(20_260_301, 1)),
  'coordinates that differ in the seventh decimal': withColumn('48.2081741', '48.2081742', '48.2081743'),
  'large labels': withRows(...counting(1_772_434_800, 1).map((label, row) => `${row},1,${label}`)),
  'a last row of sums': withRows('1,2,0', '3,4,1', '4,6,1'),
  'a last row of zeros': withRows('1,2,1', '0,0,0'),
  semicolons: { content: 'a;b;label\n1,5;2;0\n-3;0,25;1\n' },
  tabs: { content: PLAIN.replaceAll(',', '\t') },
  'lines before the header': { content: `Exported by a logger\n\n${PLAIN}` },
  'a line of units': { content: `a,b,label\nkm/h,°C,-\n${ROWS}` },
  'repeated header': { content: PLAIN + PLAIN },
  'named columns, classes and categories': {
    content: 'wind,note,speed,label\nN,x,3,free\nS,y,1,jammed\n',
    settings: {
      featureColumns: ['speed', 'wind'],
      featureCategories: { wind: ['N', 'S'] },
      labelClasses: ['free', 'jammed'],
    },
  },
  'missing values': {
    ...withColumn('1', '', 'NA', '?'),
    settings: { featureColumns: ['a', 'b'], optionalColumns: ['a'], missing: ['?'] },
  },
  'windows over times': {
    content: `time,a,label\n${[3, 1, 2, 4].map((n) => `2026-03-01T00:0${n}:00Z,${n},${n % 2}\n`).join('')}`,
    settings: { time: { column: 'time' }, window: { rows: 2, order: 'RowsFirst' }, ahead: 1 },
  },
  'windows by column, of two devices': inWindows({ rows: 3, order: 'ColumnsFirst' }, 12),
  'windows by row, of two devices': inWindows({ rows: 3, order: 'RowsFirst' }, 12),
  'long windows that overlap less': inWindows({ rows: 32, order: 'RowsFirst', everySeconds: 8 }, 90),
  'JSON lines': {
    content: '{"a":1.5,"inner":{"b":2},"label":0}\n{"a":-3,"inner":{"b":0.25},"label":1}\n',
    file: 'samples.jsonl',
  },
  'JSON lines named .csv': { content: '{"a":1,"label":0}\n{"a":2,"label":1}\n' },
  Parquet: { content: readCorpusFile('samples.parquet'), file: 'samples.parquet' },
  'Parquet named .csv': { content: readCorpusFile('samples.parquet') },
  NumPy: { content: readCorpusFile('samples.npy'), file: 'samples.npy' },
  SQLite: { content: readCorpusFile('samples.sqlite'), file: 'samples.sqlite' },
  'a JSON array': { content: '[{"a":1.5,"label":0},\n{"a":-3,"label":1}]', file: 'samples.json' },
  Excel: { content: readCorpusFile('samples.xlsx'), file: 'samples.xlsx' },
  'a named sheet': {
    content: readCorpusFile('samples.xlsx'),
    file: 'samples.xlsx',
    settings: { sheet: 'Second' },
  },
  'a column of weights': { content: 'a,w,label\n1,2,0\n3,0.5,1\n', settings: { weightColumn: 'w' } },
  'a converted column': {
    ...withColumn('1', '2', '3'),
    settings: { columns: [{ name: 'a', scale: 2, offset: 1 }] },
  },
  'filtered rows': { ...withColumn('1', '2', '3'), settings: { where: { a: [1, 3] } } },
  'mapped values': {
    ...withColumn('low', '2', 'high'),
    settings: {
      columns: [
        {
          name: 'a',
          values: [
            { text: 'low', value: 1 },
            { text: 'high', value: 3 },
          ],
        },
      ],
    },
  },
  'an unknown category that counts as missing': {
    ...withColumn('N', 'W', 'S'),
    settings: {
      featureColumns: ['a', 'b'],
      featureCategories: { a: ['N', 'S'] },
      optionalColumns: ['a'],
      columns: [{ name: 'a', whenUnknown: 'Missing' }],
    },
  },
  // In Berlin, the first row is on a Saturday, and the clocks go forward before the last one.
  'calendar columns': {
    content: 'time,label\n2026-03-27T23:30:00Z,0\n2026-03-29T00:15:00Z,1\n2026-03-29T22:00:00Z,0\n',
    settings: {
      time: { column: 'time' },
      featureColumns: ['hour', 'day', 'free'],
      calendar: { hour: 'hour', weekday: 'day', weekend: 'free', timeZone: 'Europe/Berlin' },
    },
  },
  'labels from a log of events': {
    content: `time,pump,a\n${Array.from({ length: 16 }, (_, n) => `2026-03-01T0${n >> 1}:00:00Z,P${n % 2},${n}\n`).join('')}`,
    labelTable:
      'asset,opened,type\np0,2026-03-01T02:30:00Z,failure\nP1,2026-03-01T03:30:00Z,service\nP1,2026-03-01T05:30:00Z,failure\n',
    settings: {
      time: { column: 'time' },
      groupBy: ['pump'],
      featureColumns: ['a'],
      labelClasses: ['ok', 'fails'],
      labelsFrom: {
        table: {
          path: '{labelTable}',
          time: { column: 'opened' },
          groupBy: ['asset'],
          where: { type: ['failure'] },
          log: { completeFrom: '2026-03-01T00:00:00Z', completeUntil: '2026-03-01T07:00:00Z' },
        },
        withinSeconds: 7200,
        label: 'fails',
        otherwise: 'ok',
      },
    },
  },
  'a valid range': {
    ...withColumn('1', '900', '3'),
    settings: { columns: [{ name: 'a', validRange: { minimum: 0, maximum: 100 } }] },
  },
  'readings reduced to steps': {
    content: `time,a,b,label\n${counting(0, 20, 9)
      .map((second, n) => `${1_772_434_800 + Number(second)},${n},${n},1\n`)
      .join('')}`,
    settings: { time: { column: 'time' }, stepSeconds: 60, columns: [{ name: 'b', aggregate: 'Maximum' }] },
  },
  'padded lists': {
    content: '{"a":[1,2],"label":0}\n{"a":[3],"label":1}\n{"a":[4,5,6,7],"label":0}\n',
    file: 'samples.jsonl',
    settings: {
      featureColumns: ['a'],
      featureSizes: { a: 3 },
      padding: { a: { size: 3, value: -1, cut: true } },
    },
  },
  ...UNTIDY_TABLES,
  'only a header': withRows(),
  'no label column': withHeader('a,b,c'),
  'text in a cell': withColumn('1', 'fast', '3'),
}
