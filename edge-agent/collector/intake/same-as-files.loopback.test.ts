// Sends readings through Mosquitto and a collector process, and reads the same readings from files.
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

import { readSamples } from '#data-readers/testing/read-file.ts'
import { Random } from '#training/random.ts'
import { COUNTER, CollectorFixture } from '../../testing/collector-fixture.ts'
import { readReadings } from '../../testing/collector-process.ts'

const RULES = [
  { name: 'mean', carryForwardSeconds: 30, validRange: { minimum: 0 } },
  { name: 'state', aggregate: 'Last', carryForwardSeconds: 45, whenMissing: 'Hold' },
  { name: 'peak', aggregate: 'Maximum', carryForwardSeconds: 600 },
  { name: 'events', aggregate: 'Count', validRange: { minimum: 0 } },
  { name: 'total', aggregate: 'Sum' },
  { name: 'y', aggregate: 'Minimum', carryForwardSeconds: 90 },
]
const NAMES = RULES.map(({ name }) => name)
const SETTINGS = {
  featureColumns: NAMES.slice(0, -1),
  optionalColumns: ['total'],
  window: { rows: 2, order: 'RowsFirst' },
  time: { column: 'time', format: 'Milliseconds' },
  groupBy: ['device'],
  stepSeconds: 10,
}

it('gives the samples of a wide and of a long file', async () => {
  const random = new Random(1)
  let time = Math.floor(Date.now() / 10_000 - 1000) * 10_000
  const readings = Array.from({ length: 900 }, () => ({
    time: (time += 500 * (random.below(60) === 0 ? 70 : 1 + random.below(4))),
    name: NAMES[random.below(NAMES.length)]!,
    value: ['unavailable', -9999, 'on', 'NAN'][random.below(20)] ?? random.below(400) / 4,
  }))
  const stage = await CollectorFixture.create()
  onTestFinished(async () => await stage.dispose())
  const mqtt = { address: `mqtt://127.0.0.1:${stage.broker.port}`, topic: 'log/{device}' }
  await stage.startCollector({
    ...COUNTER,
    name: 'log',
    mqtt,
    timestamp: 'time',
    stepSeconds: 10,
    properties: RULES,
  })
  await expect
    .poll(() => {
      stage.device.publish('log/m', 'probe')
      return stage.report?.sensors[1]?.refused ?? 0
    })
    .toBeGreaterThan(0)
  // The last two messages close the last step, and give a row that is in no sample.
  const ends = [1, 2].map((hours) => ({ time: time + hours * 3_600_000, name: 'total', value: -1 }))
  for (const { time, name, value } of [...readings, ...ends])
    stage.device.publish('log/m', JSON.stringify({ time, [name]: value }))
  await expect.poll(() => readReadings(stage.folder, 'log').at(-1)).toMatchObject({ total: -1 })

  const path = join(stage.folder, 'readings', 'log.sqlite')
  const { x, y, times } = await readSamples('', {
    ...SETTINGS,
    path,
    collected: true,
    sqlite: { table: 'readings' },
  })
  expect(y.length).toBeGreaterThan(50)
  const settings = { ...SETTINGS, columns: RULES, missing: ['unavailable'], fillSteps: false }
  const wide = readings.map(
    ({ time, name, value }) => `${time},m,${NAMES.map((column) => (column === name ? value : '')).join()}\n`,
  )
  expect(await readSamples(`time,device,${NAMES.join()}\n${wide.join('')}`, settings)).toMatchObject({
    x,
    y,
    times,
  })
  const long = JSON.stringify(readings.map((reading) => ({ ...reading, device: 'm' })))
  expect(
    await readSamples(long, { ...settings, longForm: { tagColumn: 'name', valueColumn: 'value' } }),
  ).toMatchObject({ x, y, times })
})
