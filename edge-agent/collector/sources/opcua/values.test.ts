import { describe, expect, it } from 'vitest'

import { Intake } from '../../intake/intake.ts'
import type { Row } from '../../row.ts'
import { RecordingSink, makeOpcUaSensor } from '../../testing/opcua-sensor.ts'
import { type Change, SensorValues } from './values.ts'

const START_MS = 1_700_000_000_000
const FIELD = 'ns=2;s=P'

function createSensor(properties: readonly object[], stepSeconds?: number) {
  const sensor = makeOpcUaSensor(
    properties.map((property) => ({ field: FIELD, ...property })),
    { stepSeconds },
  )
  const sink = new RecordingSink()
  let nowMs = START_MS
  const values = new SensorValues(sensor, { sink, node: 'edge-a', now: () => nowMs })
  const confirm = (afterMs: number, ...changes: Partial<Change>[]) => {
    nowMs = START_MS + afterMs
    values.confirm(changes.map((change) => ({ node: 0, ageMs: 0, value: undefined, ...change })))
  }
  const rows = () => {
    const made: Row[] = []
    const intake = new Intake(sensor, 'edge-a', (row) => made.push(row))
    for (const reading of sink.readings) intake.takeReading(reading, reading.timeMs + 1000)
    intake.closeDueSteps(nowMs + 600_000)
    return made.map((row) => [row.timeMs - START_MS, ...row.values])
  }
  return { sink, values, confirm, rows }
}

const AGGREGATES = ['Mean', 'Sum', 'Minimum', 'Maximum', 'Last'].map((aggregate) => ({ aggregate }))

describe('an OPC UA sensor with steps', () => {
  it('reports a constant value exactly, and adds it to a Sum once per second', () => {
    const { confirm, rows } = createSensor(AGGREGATES, 2)
    confirm(0, { value: 0.1 })
    for (let ms = 370; ms < 4400; ms += 370) confirm(ms)
    expect(rows()).toEqual([0, 2000].map((ms) => [ms, 0.1, 0.2, 0.1, 0.1, 0.1]))
  })

  it('detects a 400 ms pulse in every step, and weights it by its duration', () => {
    const { confirm, rows } = createSensor(AGGREGATES, 2)
    confirm(0, { value: false })
    for (let step = 0; step < 20; step++) {
      const ageMs = 1900 - 70 * step
      confirm(2000 * (step + 1), { value: true, ageMs }, { value: false, ageMs: ageMs - 400 })
    }
    const expected = (step: number) =>
      [2000 * step, expect.closeTo(0.2), expect.closeTo(0.4), 0, 1, 0] as unknown
    expect(rows()).toEqual(Array.from({ length: 20 }, (_, step) => expected(step)))
  })

  it('does not weight a value by how often other nodes change', () => {
    const { confirm, rows } = createSensor([{}, { field: 'ns=2;s=Busy', aggregate: 'Last' }], 1)
    confirm(0, { value: 0 })
    const busy = [900, 800, 700, 600].map((ageMs) => ({ node: 1, value: ageMs, ageMs }))
    confirm(1000, { value: 8, ageMs: 250 }, ...busy)
    expect(rows()).toEqual([[0, 2, 600]])
  })

  it("preserves the order of a node's changes even if the timestamps run backward", () => {
    const { confirm, rows } = createSensor([{ aggregate: 'Last' }], 1)
    confirm(0, { value: 1 })
    confirm(1000, { value: 2, ageMs: 100 }, { value: 3, ageMs: 9e9 })
    expect(rows()).toEqual([[0, 3]])
  })

  it.each([
    { name: 'a server silence', resumeMs: 20_000, expected: [0, 20_000] },
    { name: 'a backward clock jump', resumeMs: -20_000, expected: [0, -20_000] },
  ])(
    'emits no readings for an interruption, and counts the unfinished second as skipped ($name)',
    ({ resumeMs, expected }) => {
      const { confirm, sink } = createSensor([{}], 1)
      confirm(0, { value: 9 })
      for (const ms of [1500, resumeMs, resumeMs + 1000]) confirm(ms)
      expect(sink.readings.map(({ timeMs }) => timeMs - START_MS)).toEqual(expected)
      expect(sink.skipped).toEqual(['unconfirmed'])
    },
  )

  it('discards current values when the connection ends', () => {
    const { confirm, values, rows } = createSensor([{}], 1)
    confirm(0, { value: 9 })
    confirm(1000)
    values.reset()
    for (const ms of [1500, 2500, 3500]) confirm(ms)
    expect(rows()).toEqual([[0, 9]])
  })
})

describe('an OPC UA sensor without steps', () => {
  it('emits a row on each change, and confirms the row while its value is good', () => {
    const { confirm, sink, rows, values } = createSensor([{ scale: 2, offset: 1 }])
    confirm(0)
    confirm(100, { value: 3 })
    confirm(600)
    confirm(1100, { badStatus: 'BadSensorFailure' })
    confirm(1600)
    expect(rows()).toEqual([[100, 7]])
    expect(sink).toMatchObject({ confirmations: 2, skipped: ['badStatus'] })
    expect(values.problem).toBe('no value for 1 of 1 properties: v0 (ns=2;s=P): status is BadSensorFailure')
    confirm(2100, { value: 3, isOverflow: true })
    expect(sink).toMatchObject({ confirmations: 3, skipped: ['badStatus', 'queueOverflow'] })
    expect(values.problem).toBeUndefined()
  })

  it.each([
    { property: {}, value: 'secret', cause: 'value is a string: map it with values' },
    { property: {}, value: NaN, cause: 'value is not a finite number' },
    { property: {}, value: new Date(0), cause: 'value is not a finite number' },
    { property: {}, value: undefined, cause: 'value is empty' },
    { property: {}, value: [1], cause: 'value is an array: set index' },
    { property: { index: 1 }, value: [1], cause: 'array has no element 1' },
    { property: { index: 0 }, value: 1, cause: 'value is not an array: remove index' },
  ])(
    'records only the affected property as missing, and reports the cause: $cause',
    ({ property, value, cause }) => {
      const { confirm, sink, values } = createSensor([property, { field: 'i=7' }])
      confirm(0, { value }, { node: 1, value: 5 })
      expect(sink).toMatchObject({ newest: [undefined, 5], skipped: ['invalidValue'] })
      expect(values.problem).toBe(`no value for 1 of 2 properties: v0 (${FIELD}): ${cause}`)
    },
  )
})
