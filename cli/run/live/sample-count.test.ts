import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it } from 'vitest'
import { createFolder } from '#data-readers/folders/testing/folder.ts'
import type { Candidate } from '#operator/federated-round/participants/participants.ts'
import { countUpTo, countWithEvents } from './sample-count.ts'

const START_MS = Date.UTC(2021, 0, 1)
const TIME = { column: 'time', format: 'Milliseconds', timeZone: 'UTC' }
const COLLECTED = {
  hostPath: '/readings/pumps.sqlite',
  collected: true,
  sqlite: { table: 'readings' },
  time: TIME,
  groupBy: ['device'],
  featureColumns: ['a'],
  labelColumns: ['y'],
}

type Row = readonly [second: number, a: number | null, y: number | null]

function writeReadings(make: (row: number) => Row): string {
  const file = join(createFolder({}), 'pumps.sqlite')
  using database = new DatabaseSync(file)
  database.exec('CREATE TABLE readings (time INTEGER, device TEXT, a REAL, y REAL); BEGIN')
  const insert = database.prepare("INSERT INTO readings VALUES (?, 'p1', ?, ?)")
  for (let row = 0; row < 100; row++) {
    const [second, ...values] = make(row)
    insert.run(START_MS + 1000 * second, ...values)
  }
  database.exec('COMMIT')
  return file
}

it.each<[string, (row: number) => Row, object?]>([
  ['100 samples', (row) => [row, 1, 1]],
  ['14 samples (not used: 86 rows without a label)', (row) => [row, 1, row < 14 ? 1 : null]],
  [
    '79 samples (not used: 20 rows with a missing input, 1 row without a label)',
    (row) => [row, row < 20 ? null : 1, row === 50 ? null : 1],
  ],
  [
    '96 samples (not used: 2 rows with a gap in the window)',
    (row) => [row < 50 ? row : row + 60, 1, 1],
    { window: { rows: 3, order: 'RowsFirst', maximumGapSeconds: 5 } },
  ],
])('says that the rows make %s', async (...[text, make, settings]) => {
  const dataset = { ...COLLECTED, ...settings } as Candidate['dataset']
  expect(await countUpTo(writeReadings(make), dataset, { lastRow: 100, minSamples: 200 })).toEqual({
    samples: Number.parseInt(text),
    text,
  })
})

// A row's label says whether an event follows within 5 s. The event log ends at 60 s, so rows after 55 s get no label.
const UNCOVERED = '44 rows outside the period that the event log covers'

it.each([
  {
    events: [20, 60],
    samples: 51,
    text: `51 samples (not used: ${UNCOVERED}, 5 rows whose label reaches into the held-out period)`,
  },
  {
    events: [60],
    samples: 0,
    text: `56 samples (not used: ${UNCOVERED}), but those before the held-out period do not differ in their label yet`,
  },
])('says which rows a log with events at $events does not cover', async ({ events, ...expected }) => {
  const file = writeReadings((row) => [row, 1, null])
  const path = join(file, '../events.csv')
  writeFileSync(path, `time,device\n${events.map((second) => `${START_MS + 1000 * second},p1\n`).join('')}`)
  const table = { hostPath: '/readings/events.csv', time: TIME, groupBy: ['device'] }
  const dataset = { ...COLLECTED, labelsFrom: { table, withinSeconds: 5, label: '1', otherwise: '0' } }
  expect(await countWithEvents(file, dataset as Candidate['dataset'], 0.2)).toEqual(expected)
})
