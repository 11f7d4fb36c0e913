// Derives a virtual device's speed, bandwidth and outages. They depend only on the fleet and the device index.
import { Random } from '#training/random.ts'
import type { Fleet, Speed } from './fleet.ts'
import { sampleNormal } from './distributions.ts'

export interface DeviceSpeed {
  readonly secondsPerStep: number
  readonly bytesPerSecond: number
}

const SPEED_STREAM = 0x73_70_65_65
const OUTAGE_STREAM = 0x61_77_61_79
/** 90% of a standard normal distribution lies within this distance of 0. */
const Z_90 = 1.6448536269514722

export function drawSpeeds({ secondsPerStep, bytesPerSecond, seed }: Fleet, devices: number): DeviceSpeed[] {
  const random = new Random(seed, SPEED_STREAM)
  const draw = ({ median, spread }: Speed): number =>
    median * Math.exp((Math.log(spread) / Z_90) * sampleNormal(random))
  return Array.from({ length: devices }, () => ({
    secondsPerStep: draw(secondsPerStep),
    bytesPerSecond: draw(bytesPerSecond),
  }))
}

export interface Outage {
  readonly from: number
  readonly until: number
}

/** Returns the outage in progress at the given time, or else the next one. */
export type OutageSchedule = (ms: number) => Outage

export const NO_OUTAGE: Outage = { from: Infinity, until: Infinity }

/** Divides time into equal periods and places one outage at a random offset in each. */
export function createOutageSchedule({ offline, seed }: Fleet, device: number): OutageSchedule {
  if (!offline || offline.share === 0) return () => NO_OUTAGE
  const length = offline.seconds * 1000
  const span = length / offline.share
  const inSpan = (number: number): Outage => {
    const random = new Random(seed + device * 2 ** 32, OUTAGE_STREAM + number)
    const from = number * span + Math.floor(((span - length) * random.uint32()) / 2 ** 32)
    return { from, until: from + length }
  }
  return (ms) => {
    const number = Math.floor(ms / span)
    const outage = inSpan(number)
    return ms < outage.until ? outage : inSpan(number + 1)
  }
}

/** Returns the end time of a transfer of the given duration. The transfer pauses during outages. */
export function getTransferEnd(startMs: number, durationMs: number, outages: OutageSchedule): number {
  let [now, left] = [startMs, durationMs]
  for (;;) {
    const { from, until } = outages(now)
    if (now < from && left <= from - now) return now + left
    left -= Math.max(0, from - now)
    now = until
  }
}
