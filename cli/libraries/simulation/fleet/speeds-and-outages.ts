// Derives a virtual device's speed, bandwidth and outages. They depend only on the fleet and the device index.
import { Random } from '#training/random.ts'
import type { DeviceSettings, Fleet, Speed } from './fleet.ts'
import { sampleNormal, sampleUniform } from './distributions.ts'

export interface DeviceSpeed {
  readonly secondsPerStep: number
  /** Both are undefined if the fleet does not set them. */
  readonly bytesPerSecond: number | undefined
  readonly uploadBytesPerSecond: number | undefined
}

const DEFAULT_STEP = { median: 0.05, spread: 1 }

const SPEED_STREAM = 0x73_70_65_65
const RANGE_STREAM = 0x72_61_6e_67
const OUTAGE_STREAM = 0x61_77_61_79
/** 90% of a standard normal distribution lies within this distance of 0. */
const Z_90 = 1.6448536269514722

/** Every device takes the same random numbers whatever its settings, so one device's settings affect no other. */
export function drawSpeeds(seed: number, devices: readonly DeviceSettings[]): DeviceSpeed[] {
  const normals = new Random(seed, SPEED_STREAM)
  const uniforms = new Random(seed, RANGE_STREAM)
  const drawScale = () => {
    const normal = sampleNormal(normals)
    const uniform = sampleUniform(uniforms)
    return (speed: Speed): number =>
      'median' in speed
        ? speed.median * Math.exp((Math.log(speed.spread) / Z_90) * normal)
        : speed.min * (speed.max / speed.min) ** uniform
  }
  return devices.map(({ secondsPerStep = DEFAULT_STEP, bytesPerSecond, uploadBytesPerSecond }) => {
    const step = drawScale()
    // A link that is slow in one direction is slow in the other too.
    const link = drawScale()
    return {
      secondsPerStep: step(secondsPerStep),
      bytesPerSecond: bytesPerSecond && link(bytesPerSecond),
      uploadBytesPerSecond: uploadBytesPerSecond && link(uploadBytesPerSecond),
    }
  })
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
  let now = startMs
  let left = durationMs
  for (;;) {
    const { from, until } = outages(now)
    if (now < from && left <= from - now) return now + left
    left -= Math.max(0, from - now)
    now = until
  }
}
