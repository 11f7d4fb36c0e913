import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'

import { Random } from '#training/random.ts'
import { DatasetConfiguration, type LabelTable } from './configuration.ts'
import { readDataset } from './dataset.ts'
import { getNoteTexts } from './table/notes.ts'
import { splitAtTime } from './windows/time-split.ts'

const dir = mkdtempSync(join(tmpdir(), 'tributary-events-'))
afterAll(() => rmSync(dir, { recursive: true }))

const HOUR = 3_600_000
/** Berlin's clocks go back 49 hours later. */
const START = Date.UTC(2025, 9, 24)
const at = (hour: number): string => new Date(START + hour * HOUR).toISOString()
const inBerlin = (hour: number): string =>
  new Date(at(hour)).toLocaleString('sv', { timeZone: 'Europe/Berlin' })

function write(name: string, lines: readonly string[]): string {
  writeFileSync(join(dir, name), `${lines.join('\n')}\n`)
  return join(dir, name)
}

const HOURS = [...Array(100).keys()]
const READINGS = write('readings.csv', [
  'at,pump,hour,id',
  ...HOURS.flatMap((hour) => [1, 2].map((id) => `${at(hour)},P${id},${hour},${id}`)),
])

async function read(orders: readonly string[], table: Partial<LabelTable> = {}, writtenHour = 200) {
  const path = write('orders.csv', ['asset,opened,type', ...orders])
  utimesSync(path, new Date(at(writtenHour)), new Date(at(writtenHour)))
  const log = { path, time: { column: 'opened', timeZone: 'Europe/Berlin' }, groupBy: ['asset'], ...table }
  const data = await readDataset(
    DatasetConfiguration.parse({
      path: READINGS,
      time: { column: 'at' },
      groupBy: ['pump'],
      featureColumns: ['hour', 'id'],
      labelColumns: ['label'],
      labelClasses: ['ok', 'fails'],
      labelsFrom: { table: log, withinSeconds: 6 * 3600, label: 'fails', otherwise: 'ok' },
    }),
  )
  const samples = Array.from(data.labels, (label, row) => ({
    hour: data.features[2 * row]!,
    id: data.features[2 * row + 1]!,
    label,
  }))
  return { data, samples, notes: getNoteTexts(data.notes).join('\n') }
}

const order = (asset: string, hour: number, type = 'failure'): string => `${asset},${inBerlin(hour)},${type}`

it.each([1, 2, 3])(
  'labels as a forward search does, across a clock change, and trains on no later label (seed %i)',
  async (seed) => {
    const hours = new Random(seed).toShuffled(HOURS.filter((hour) => hour !== 48 && hour !== 49)).slice(0, 8)
    const events = [...hours, 52].map((hour, index) => ({ hour, id: 1 + (index % 2) }))
    const { data, samples } = await read(events.map(({ hour, id }) => order(`p${id}`, hour)))
    const findEvent = (hour: number, id: number): number =>
      Math.min(
        ...events
          .filter((each) => each.id === id && each.hour >= hour && each.hour <= hour + 6)
          .map((each) => each.hour),
      )
    const complete = HOURS.filter((hour) => hour + 6 <= Math.max(52, ...hours))
    expect(samples).toEqual(
      complete.flatMap((hour) =>
        [1, 2].map((id) => ({ hour, id, label: Number(findEvent(hour, id) < Infinity) })),
      ),
    )
    expect(data.skipped).toEqual({ noLabel: 200 - samples.length })
    const { training, border } = splitAtTime(data.spans!, 30)
    const isKnown = ({ hour, id }: (typeof samples)[number]) =>
      START + Math.min(findEvent(hour, id), hour + 6) * HOUR < border
    expect([...training]).toEqual(samples.flatMap((sample, index) => (isKnown(sample) ? index : [])))
  },
)

describe('the period that a log covers', () => {
  const orders = [order('P1', 30), order('P2', 60, 'service'), order('P1', 90, 'planned')]
  it.each<{ name: string; table?: Partial<LabelTable>; want: number[] }>([
    { name: 'the last row before the file was written', want: [0, 54] },
    { name: 'the last row that where keeps', table: { where: { type: ['failure'] } }, want: [0, 24] },
    { name: "the file's time", table: { log: { completeUntil: 'FileTime' } }, want: [0, 74] },
    {
      name: 'a lag before that',
      table: { log: { completeUntil: 'FileTime', lagSeconds: 36_000 } },
      want: [0, 64],
    },
    {
      name: 'a stated time',
      table: { log: { completeFrom: at(10), completeUntil: at(20) } },
      want: [10, 14],
    },
  ])('ends at $name', async ({ table, want }) => {
    const { samples, notes } = await read(orders, table, 80)
    expect([samples[0]?.hour, samples.at(-1)?.hour]).toEqual(want)
    expect(notes).toContain(`${200 - samples.length} samples are not used`)
  })

  it('may have no rows if it is stated', async () => {
    await expect(read([])).rejects.toThrow('the log is not known to be complete')
    const { samples, notes } = await read([], { log: { completeUntil: 'FileTime' } })
    expect(samples).toHaveLength(200)
    expect(notes).toContain('the log has no rows to use')
  })
})

it('counts rows of unknown devices without naming them, and doubts a log that begins late', async () => {
  const { notes } = await read([order('P1', 80), order('Secret', 90)])
  expect(notes).toContain('1 of 2 rows name a device that has no readings')
  expect(notes).toContain('log.completeFrom')
  expect(notes).not.toContain('Secret')
})

it("derives calendar columns in the data set's zone, in the model's order", async () => {
  const calendar = { hour: 'clock', weekday: 'day', weekend: 'free', timeZone: 'Europe/Berlin' }
  const { features } = await readDataset(
    DatasetConfiguration.parse({
      path: write('days.csv', ['at,x,y', ...[21.5, 22, 48, 49, 71].map((hour) => `${at(hour)},7,0`)]),
      time: { column: 'at' },
      calendar,
      featureColumns: ['free', 'x', 'clock', 'day'],
      featureCategories: { free: ['1', '0'] },
      labelColumns: ['y'],
    }),
  )
  expect([...features]).toEqual(
    [
      [1, 7, 23.5, 4],
      [0, 7, 0, 5],
      [0, 7, 2, 6],
      [0, 7, 2, 6],
      [1, 7, 0, 0],
    ].flat(),
  )
})
