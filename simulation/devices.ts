// Derives each virtual device's compute speed, bandwidth and outages deterministically from the fleet and the device's
// index.
import { Random } from '#training/runtime/random.ts'
import type { Fleet, Speed } from './fleet.ts'
import { normal } from './random-numbers.ts'

export interface DeviceSpeed {
  readonly secondsPerStep: number
  readonly bytesPerSecond: number
}

const SPEED_STREAM = 0x73_70_65_65
const AWAY_STREAM = 0x61_77_61_79
/** 90% of a standard normal distribution lies within this distance of 0. */
const NINE_OF_TEN = 1.6448536269514722

export function speedsOf({ secondsPerStep, bytesPerSecond, seed }: Fleet, devices: number): DeviceSpeed[] {
  const random = new Random(seed, SPEED_STREAM)
  const draw = ({ median, spread }: Speed): number =>
    median * Math.exp((Math.log(spread) / NINE_OF_TEN) * normal(random))
  return Array.from({ length: devices }, () => ({
    secondsPerStep: draw(secondsPerStep),
    bytesPerSecond: draw(bytesPerSecond),
  }))
}

export interface Absence {
  readonly from: number
  readonly until: number
}

/** Returns the outage in progress at the given time, or else the next one. */
export type Absences = (ms: number) => Absence

export const NEVER: Absence = { from: Infinity, until: Infinity }

/** Divides time into equal periods and places one outage at a random offset in each. */
export function absencesOf({ offline, seed }: Fleet, device: number): Absences {
  if (!offline || offline.share === 0) return () => NEVER
  const length = offline.seconds * 1000
  const span = length / offline.share
  const inSpan = (number: number): Absence => {
    const random = new Random(seed + device * 2 ** 32, AWAY_STREAM + number)
    const from = number * span + Math.floor(((span - length) * random.uint32()) / 2 ** 32)
    return { from, until: from + length }
  }
  return (ms) => {
    const number = Math.floor(ms / span)
    const absence = inSpan(number)
    return ms < absence.until ? absence : inSpan(number + 1)
  }
}

/** Returns the end time of a transfer of the given duration. The transfer pauses during outages. */
export function doneAt(startMs: number, durationMs: number, absences: Absences): number {
  let [now, left] = [startMs, durationMs]
  for (;;) {
    const { from, until } = absences(now)
    if (now < from && left <= from - now) return now + left
    left -= Math.max(0, from - now)
    now = until
  }
}
