import { beforeEach, expect, it } from 'vitest'

import { Intake } from './intake.ts'
import type { Row } from '../row.ts'
import { makeSensor } from '../testing/sensors.ts'

const NOON = Date.UTC(2026, 11, 22, 12)

let rows: Row[]
let intake: Intake
beforeEach(() => {
  rows = []
  intake = new Intake(makeSensor({ timestamp: 'time' }), 'edge-a', (row) => rows.push(row))
})

function take(payload: string, arrivedMs = NOON): void {
  intake.take({ topic: 'traffic/a1/minute', payload: Buffer.from(payload), arrivedMs })
}

it('rejects 10,000 invalid messages and still accepts the next valid reading', () => {
  const wrong = [
    '{"speed":',
    'secret',
    '{"speed":"secret","time":1}',
    '{"secret":1}',
    '[]',
    'null',
    '',
    '\0',
    '[['.repeat(9999),
  ]
  for (let sent = 0; sent < 10_000; sent++) take(wrong[sent % wrong.length] ?? '')
  expect(rows).toEqual([])
  expect(intake.counts).toEqual({ refused: 10_000, late: 0, dropped: 0 })
  take(`{"speed":1,"time":${NOON}}`)
  expect(rows).toHaveLength(1)
})

it('reports a problem when messages are rejected and no reading has arrived for minutes', () => {
  expect(intake.getProblem(NOON)?.message).toBeUndefined()
  take('{"speed":"secret","time":1}')
  expect(intake.getProblem(NOON)?.message).toBe(
    'messages contain no valid readings; last error: field speed is not a number',
  )
  take(`{"speed":1,"time":${NOON}}`)
  take('secret')
  expect(intake.getProblem(NOON)?.message).toBeUndefined()
  expect(intake.getProblem(NOON + 300_000)?.message).toContain('neither JSON nor a number')
})

it('reports a problem if all readings have implausible timestamps', () => {
  take(`{"speed":1,"time":${NOON + 120_000}}`)
  expect(intake.counts).toEqual({ refused: 0, late: 1, dropped: 0 })
  expect(intake.lastReadingMs).toBeUndefined()
  expect(intake.getProblem(NOON)?.message).toContain('compare the clocks')
  take(`{"speed":1,"time":${NOON}}`)
  expect(intake.lastReadingMs).toBe(NOON)
  expect(intake.getProblem(NOON)?.message).toBeUndefined()
})

it("counts backward clock jumps and gaps in a device's time steps", () => {
  intake = new Intake(makeSensor({ stepSeconds: 60 }), 'edge-a', () => undefined)
  for (const minute of [0, 1, 4, 5, 9, 2]) take('{"speed":1}', NOON + minute * 60_000)
  expect(intake.breaks).toEqual({ gaps: 2, clockSteps: 1 })
})

it('does not change the problem message while the share of dropped readings stays high', () => {
  const messages = new Set<string | undefined>()
  for (let second = 0; second < 900; second++) {
    const nowMs = NOON + second * 1000
    const isWrong = second < 400 && second % 3 === 0
    take(`{"speed":1,"time":${nowMs + (isWrong ? 120_000 : 0)}}`, nowMs)
    intake.closeDueSteps(nowMs)
    if (second > 20 && second < 400)
      messages.add(`${intake.getProblem(nowMs)?.reason} ${intake.getProblem(nowMs)?.message}`)
  }
  expect([...messages]).toEqual([expect.stringMatching(/^ReadingsDropped more than 10 % .* \(future\)/)])
  expect(intake.skipped).toEqual({ future: 134 })
  expect(intake.getProblem(NOON + 900_000)?.message).toBeUndefined()
})

it.each(['duplicate', 'invalidValue'])(
  'records the skip reason for %s without counting a lost reading',
  (reason) => {
    intake.skip(reason, '')
    expect(intake.skipped).toEqual({ [reason]: 1 })
    expect(intake.counts).toEqual({ refused: 0, late: 0, dropped: 0 })
  },
)

it.each([
  { fields: { timestamp: 'time' }, isQueued: undefined },
  { fields: {}, isQueued: true },
])('marks a row as queued only if its message has no timestamp: $fields', ({ fields, isQueued }) => {
  intake = new Intake(makeSensor(fields), 'edge-a', (row) => rows.push(row))
  const payload = Buffer.from(`{"speed":1,"time":${NOON}}`)
  intake.take({ topic: 'traffic/a1/minute', payload, arrivedMs: NOON, queuedSinceMs: NOON - 9_000 })
  expect(rows.map((row) => row.isQueued)).toEqual([isQueued])
})

it('reports no problem for a slow device that sent one bad message before its last reading', () => {
  take('booting')
  take(`{"speed":1,"time":${NOON}}`)
  expect(intake.getProblem(NOON + 600_000)?.message).toBeUndefined()
})

it('reports unrelated messages as a problem only after the carried values have expired', () => {
  const properties = [{ name: 'speed', carryForwardSeconds: 3600 }]
  intake = new Intake(makeSensor({ properties }), 'edge-a', () => undefined)
  take('{"speed":1}')
  take('{"other":1}')
  expect(intake.getProblem(NOON + 3_599_000)?.message).toBeUndefined()
  expect(intake.getProblem(NOON + 3_600_000)?.message).toContain('none of the properties (speed)')
})

it.each([
  { payload: '123', reason: undefined },
  { payload: 'wifi connected', reason: undefined },
  { payload: '{"speed":', reason: 'ReadingsDropped' },
])('reports $reason when $payload arrives between readings on a wildcard topic', ({ payload, reason }) => {
  const mqtt = { address: 'mqtt://127.0.0.1', topic: 'traffic/{device}/#' }
  intake = new Intake(
    makeSensor({ mqtt, properties: [{ name: 'speed' }, { name: 'density' }] }),
    'edge-a',
    () => undefined,
  )
  for (let sent = 0; sent < 20; sent++) take(sent % 2 === 0 ? '{"speed":1}' : payload)
  expect(intake.getProblem(NOON)?.reason).toBe(reason)
})

it('counts queued messages without timestamps after a restart, but reports no problem', () => {
  intake = new Intake(makeSensor({ stepSeconds: 1 }), 'edge-a', () => undefined)
  const message = { topic: 'traffic/a1/minute', payload: Buffer.from('1'), arrivedMs: NOON }
  for (let sent = 0; sent < 10; sent++) intake.take({ ...message, queuedSinceMs: NOON - 10_000 })
  expect([intake.skipped, intake.getProblem(NOON)]).toEqual([{ unknownTime: 10 }, undefined])
})
