import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { serialize } from 'node:v8'

import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'

import { Collector } from './collector.ts'
import { makeSensor } from './testing/sensors.ts'
import { ENTRY } from '../testing/edge-process.ts'

const NOON = Date.UTC(2026, 11, 22, 12)

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'readings-'))
})
afterEach(() => {
  rmSync(folder, { recursive: true })
})

/** Runs a collector, sends it one value at `second` seconds after noon, and stops it. */
async function collect(second: number, value: number): Promise<void> {
  const nowMs = NOON + second * 1000
  const collector = new Collector({
    sensors: [makeSensor({ stepSeconds: 60, properties: [{ name: 'cars', aggregate: 'Sum' }] })],
    node: 'edge-a',
    folder,
    threadEntry: ENTRY,
    log: pino({ level: 'silent' }),
  })
  collector.resume(nowMs)
  collector
    .createSink(0)
    .take({ topic: 'traffic/a1/minute', payload: Buffer.from(String(value)), arrivedMs: nowMs })
  await collector.write(nowMs)
  await collector.close()
}

it('resumes an unfinished time step after a collector restart', async () => {
  await collect(10, 2)
  await collect(40, 3)
  await collect(70, 100)
  using database = new DatabaseSync(join(folder, 'segments.sqlite'))
  const rows = database.prepare('SELECT * FROM readings').all()
  expect(rows.map((row) => ({ ...row }))).toEqual([{ time: NOON, device: 'a1', cars: 5 }])
})

it('imports the unfinished time steps of a 0.2.0 collector exactly once', async () => {
  const cars = { count: 2, total: 7, smallest: 3, largest: 4, last: 4 }
  const file = join(folder, 'begun-steps')
  writeFileSync(file, serialize({ segments: [{ device: 'a1', beginMs: NOON, totals: { cars } }] }))
  await collect(30, 1)
  expect(existsSync(file)).toBe(false)
  await collect(70, 100)
  using database = new DatabaseSync(join(folder, 'segments.sqlite'))
  expect(
    database
      .prepare('SELECT cars FROM readings')
      .all()
      .map((row) => row['cars']),
  ).toEqual([8])
})

it.each([
  { edit: {}, carried: 20, logged: [] },
  { edit: { scale: 1.8 }, carried: null, logged: [{ properties: ['set'], steps: false }] },
  {
    edit: { values: [{ text: 'warm', value: 20 }] },
    carried: null,
    logged: [{ properties: ['set'], steps: false }],
  },
  { edit: { aggregate: 'Last' }, carried: 20, logged: [{ properties: [], steps: true }] },
])(
  'warns and stops carrying the affected values forward after a sensor is edited: $edit',
  async ({ edit, carried, logged }) => {
    const lines: unknown[] = []
    const rows: unknown[] = []
    const edited: unknown[] = []
    for (const [fields, payload] of [
      [{}, '{"set":20}'],
      [edit, '{"cars":1}'],
    ] as const) {
      const collector = new Collector({
        sensors: [
          makeSensor({ properties: [{ name: 'set', carryForwardSeconds: 60, ...fields }, { name: 'cars' }] }),
        ],
        node: 'edge-a',
        folder,
        threadEntry: ENTRY,
        log: pino({}, { write: (line) => lines.push(JSON.parse(line)) }),
        onRow: ({ values }) => rows.push(values),
      })
      collector.resume(NOON)
      collector
        .createSink(0)
        .take({ topic: 'traffic/a1/minute', payload: Buffer.from(payload), arrivedMs: NOON })
      await collector.write(NOON)
      edited.push(collector.report(NOON, [])[0]?.guessed['editedSensor'])
      await collector.close()
    }
    expect(rows.at(-1)).toEqual([carried, 1])
    expect(lines).toMatchObject(logged)
    expect(edited).toEqual([undefined, logged.length > 0 ? 1 : undefined])
  },
)
