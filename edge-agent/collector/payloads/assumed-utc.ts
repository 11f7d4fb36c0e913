// Counts timestamps that lack an offset and are read as UTC. Uses arrival times to detect another time zone.
import { LruMap } from '#util/lru-map.ts'

const MINUTE_MS = 60_000
/** Time zones differ from UTC by 1 to 14 hours, in multiples of 15 minutes. */
const OFFSET_MS = { step: 15 * MINUTE_MS, min: 60 * MINUTE_MS, max: 14 * 60 * MINUTE_MS }
const TOLERANCE_MS = 3 * MINUTE_MS

export class AssumedUtcTracker {
  count = 0
  /** Devices whose clock has matched UTC before. Old timestamps from them indicate a backlog, not a time zone. */
  readonly #confirmed = new LruMap<true>()

  /** @returns whether the timestamp appears to be in another time zone */
  add(device: string, timeMs: number, arrivedMs: number): boolean {
    this.count += 1
    const distanceMs = Math.abs(timeMs - arrivedMs)
    if (distanceMs <= TOLERANCE_MS) this.#confirmed.set(device, true)
    const offsetMs = Math.round(distanceMs / OFFSET_MS.step) * OFFSET_MS.step
    const isOffset =
      offsetMs >= OFFSET_MS.min &&
      offsetMs <= OFFSET_MS.max &&
      Math.abs(distanceMs - offsetMs) <= TOLERANCE_MS
    return isOffset && (timeMs > arrivedMs || this.#confirmed.get(device) === undefined)
  }
}
