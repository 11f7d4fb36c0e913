import { describe, expect, it } from 'vitest'
import {
  createOutageSchedule,
  getTransferEnd,
  NO_OUTAGE,
  drawSpeeds,
  type OutageSchedule,
} from './speeds-and-outages.ts'
import { readFleet, type Fleet } from './fleet.ts'
import { resolveDeviceLink } from './links.ts'

const draw = (source: string, devices: number) =>
  drawSpeeds(1, new Array<Fleet>(devices).fill(readFleet(source)))

describe('drawSpeeds', () => {
  it('gives a device 0.05 s a step and 1 MB/s by default', () => {
    const speed = draw('{}', 1)[0]!
    expect(speed.secondsPerStep).toBe(0.05)
    expect(resolveDeviceLink(speed, {}, false)).toEqual({
      downBytesPerSecond: 1e6,
      upBytesPerSecond: 1e6,
      latencySeconds: 0,
    })
  })

  it('spreads a range evenly on a logarithmic scale', () => {
    const rates = draw('bytesPerSecond: { min: 1k, max: 100k }', 4001).map((speed) => speed.bytesPerSecond!)
    expect(rates.filter((rate) => rate < 1000 || rate > 100_000)).toEqual([])
    expect(rates.filter((rate) => rate < 10_000).length / rates.length).toBeCloseTo(0.5, 1)
  })

  it('draws speeds that match the configured median and spread', () => {
    const speeds = draw('secondsPerStep: { median: 0.1, spread: 4 }', 4001).map(
      ({ secondsPerStep }) => secondsPerStep,
    )
    const sorted = speeds.toSorted((a, b) => a - b)
    expect(sorted[2000]).toBeCloseTo(0.1, 2)
    const near = speeds.filter((seconds) => seconds > 0.1 / 4 && seconds < 0.1 * 4)
    expect(near.length / speeds.length).toBeCloseTo(0.9, 1)
  })

  it('gives all devices the same speed if no spread is configured', () => {
    expect(new Set(draw('', 5).map(({ secondsPerStep }) => secondsPerStep)).size).toBe(1)
  })
})

describe('device outages', () => {
  const fleet = readFleet('offline: { share: 0.2, seconds: 60 }')

  it('matches the configured share of offline time and the configured outage duration', () => {
    const absences = createOutageSchedule(fleet, 3)
    let away = 0
    for (let second = 0; second < 30_000; second++) {
      const { from, until } = absences(second * 1000)
      expect(until - from).toBe(60_000)
      if (from <= second * 1000) away += 1
    }
    expect(away / 30_000).toBeCloseTo(0.2, 2)
  })

  it('schedules different outages for different devices', () => {
    expect(createOutageSchedule(fleet, 1)(0)).not.toEqual(createOutageSchedule(fleet, 2)(0))
  })

  it('pauses a transfer during an outage', () => {
    const all = [{ from: 10, until: 30 }, { from: 100, until: 200 }, NO_OUTAGE]
    const absences: OutageSchedule = (ms) => all.find(({ until }) => ms < until) ?? NO_OUTAGE
    expect(getTransferEnd(0, 10, absences)).toBe(10)
    expect(getTransferEnd(0, 15, absences)).toBe(35)
    expect(getTransferEnd(20, 0, absences)).toBe(30)
    expect(getTransferEnd(5, 80, absences)).toBe(205)
  })
})
