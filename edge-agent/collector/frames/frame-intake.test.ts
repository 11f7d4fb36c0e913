import { describe, expect, it } from 'vitest'

import type { Row } from '../row.ts'
import type { ReceivedMessage } from '../sources/source.ts'
import { fakeJpeg, makeCamera, segment } from '../testing/frames.ts'
import { FrameIntake, MAX_CAMERAS } from './frame-intake.ts'

const FRIGATE = { mqtt: { address: 'mqtt://127.0.0.1', topic: 'frigate/{device}/{label}/snapshot' } }

function createIntake(fields?: object) {
  const stored: Row[] = []
  const acted: Row[] = []
  const listeners = { store: (row: Row) => stored.push(row), act: (row: Row) => acted.push(row) }
  const intake = new FrameIntake(makeCamera(fields), 'edge-a', listeners)
  const send = (
    arrivedMs: number,
    payload = fakeJpeg(`${arrivedMs}`),
    more: Partial<ReceivedMessage> = {},
  ) => {
    intake.take({ topic: 'frigate/door/car/snapshot', payload, arrivedMs, ...more })
  }
  return { intake, stored, acted, send }
}

const listTimes = (rows: Row[]) => rows.map(({ timeMs }) => timeMs)

describe('FrameIntake', () => {
  it.each([
    ['the node', {}, 'edge-a', undefined],
    ['the configured device', { device: 'north' }, 'north', undefined],
    ["Frigate's camera and label", FRIGATE, 'door', 'car'],
  ])('stores a frame without its padding under %s', (_, fields, device, label) => {
    const { stored, send } = createIntake(fields)
    send(5, Buffer.concat([fakeJpeg('a'), Buffer.alloc(9)]))
    const frame = { jpeg: new Uint8Array(fakeJpeg('a')), label }
    expect(stored).toEqual([{ sensor: 'gate', device, timeMs: 5, values: [], frame }])
  })

  it.each([
    ['notJpeg', Buffer.from('ON'), 'is not a JPEG'],
    ['brokenFrame', fakeJpeg('a').subarray(0, -1), 'incomplete JPEG'],
    ['tooLarge', fakeJpeg('a'.repeat(1000)), "more than 1000 bytes: lower the camera's resolution"],
  ])('counts and reports %s', (reason, payload, text) => {
    const { intake, stored, acted, send } = createIntake({ maximumBytes: 20_000 })
    send(0, payload)
    expect([stored, acted, intake.skipped]).toEqual([[], [], { [reason]: 1 }])
    expect(intake.getProblem(0)?.message).toContain(text)
  })

  it('thins a stream to perSecond, and stores fewer frames than actuators get', () => {
    const { intake, stored, acted, send } = createIntake({ frames: { perSecond: 1, storeEverySeconds: 2 } })
    for (let timeMs = 0; timeMs < 5000; timeMs += 100) send(timeMs)
    expect(listTimes(acted)).toEqual([0, 500, 1500, 2500, 3500, 4500])
    expect(listTimes(stored)).toEqual([0, 2500, 4500])
    expect(intake.skipped).toEqual({ frameRate: 44, storeRate: 3 })
    expect(intake.getProblem(5000)).toBeUndefined()
  })

  it('takes every snapshot despite jitter and a clock that is set back', () => {
    const { intake, acted, send } = createIntake({ frames: { perSecond: 1 } })
    const times = [100_400, 101_000, 102_400, 103_000, 104_010, 5000, 6000]
    for (const timeMs of times) send(timeMs)
    expect(listTimes(acted)).toEqual(times)
    expect(intake.breaks.clockSteps).toBe(1)
  })

  it('notices a frozen camera although its metadata changes, and its recovery', () => {
    const { intake, stored, acted, send } = createIntake({ frames: { frozenAfterSeconds: 3 } })
    const repeat = (timeMs: number) => {
      send(timeMs, fakeJpeg('same', segment(0xfe, `${timeMs}`)))
    }
    for (const timeMs of [0, 1000, 2000]) repeat(timeMs)
    expect(intake.getProblem(2000)).toBeUndefined()
    repeat(3000)
    expect(intake.getProblem(3000)?.reason).toBe('CameraFrozen')
    send(4000)
    expect(intake.getProblem(4000)).toBeUndefined()
    expect(listTimes(acted)).toEqual([0, 1000, 2000, 4000])
    expect(listTimes(stored)).toEqual([0, 4000])
    expect(intake.skipped).toEqual({ repeatedFrame: 3 })
  })

  it.each([
    ['HTTP', {}],
    ['MQTT', FRIGATE],
  ])('acts on repeated images over %s with frozenAfterSeconds 0', (_, fields) => {
    const { intake, acted, send } = createIntake({ ...fields, frames: { frozenAfterSeconds: 0 } })
    for (const timeMs of [0, 1, 2, 1e6]) send(timeMs, fakeJpeg('same'))
    expect([acted.length, intake.getProblem(1e6)]).toEqual([4, undefined])
  })

  it('neither acts on nor reports the snapshot that Frigate repeats when an object leaves', () => {
    const { intake, stored, acted, send } = createIntake(FRIGATE)
    send(0, fakeJpeg('car'))
    send(1000, fakeJpeg('person'), { topic: 'frigate/door/person/snapshot' })
    send(2000, fakeJpeg('car'))
    send(90_000, fakeJpeg('car'))
    expect([stored, acted].map(listTimes)).toEqual([
      [0, 1000],
      [0, 1000],
    ])
    expect(intake.getProblem(90_000)).toBeUndefined()
  })

  it.each([
    ['frigate/{device}/{label}/snapshot', 1, {}, { queuedWithoutTime: 1 }],
    ['frigate/{device}/+/snapshot', 0, { unknownTime: 1 }, {}],
  ])('stores a queued frame of %s only if it has its own label', (topic, count, skipped, guessed) => {
    const { intake, stored, acted, send } = createIntake({ mqtt: { ...FRIGATE.mqtt, topic } })
    send(9, undefined, { queuedSinceMs: 0 })
    expect([stored.length, intake.skipped, intake.guessed]).toEqual([count, skipped, guessed])
    expect(acted).toMatchObject([{ isQueued: true }])
  })

  it('limits the number of cameras', () => {
    const { intake, send } = createIntake(FRIGATE)
    for (let camera = 0; camera <= MAX_CAMERAS; camera++)
      send(0, undefined, { topic: `frigate/${camera}/car` })
    expect([intake.countDevices(0), intake.skipped]).toEqual([MAX_CAMERAS, { tooManyDevices: 1 }])
    send(3_600_000)
    expect(intake.countDevices(3_600_000)).toBe(1)
  })
})
