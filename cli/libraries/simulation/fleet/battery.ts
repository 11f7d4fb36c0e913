// A virtual device's battery. It drains until it is plugged in, charges until it is full, and is unplugged again.
import type { Power } from '#federation/wire/generated/tributary.ts'
import { Random } from '#training/random.ts'
import { sampleUniform } from './distributions.ts'
import type { Battery } from './fleet.ts'

export type BatteryParts = Battery & { readonly charge: number }

const CHARGE_STREAM = 0x62_61_74_74
const HOUR_MS = 3_600_000
const FULL = 100

/** Without a given charge, a device starts anywhere on its way down. */
export function drawBattery(
  battery: Battery | undefined,
  seed: number,
  device: number,
): BatteryParts | undefined {
  if (!battery) return undefined
  const share = sampleUniform(new Random(seed + device * 2 ** 32, CHARGE_STREAM))
  return { ...battery, charge: battery.charge ?? battery.plugInAt + share * (FULL - battery.plugInAt) }
}

export class VirtualBattery {
  readonly #parts: BatteryParts
  #charge: number
  #onMains = false
  #atMs: number

  constructor(parts: BatteryParts, nowMs: number) {
    this.#parts = parts
    this.#charge = parts.charge
    this.#atMs = nowMs
  }

  read(nowMs: number): Power {
    this.#advance(nowMs)
    return { onMains: this.#onMains, chargePercent: Math.round(this.#charge) }
  }

  drainRound(nowMs: number): void {
    this.#advance(nowMs)
    if (!this.#onMains) this.#charge = Math.max(0, this.#charge - this.#parts.drainPerRound)
  }

  #advance(nowMs: number): void {
    const { drainPerHour, chargePerHour, plugInAt } = this.#parts
    let hours = (nowMs - this.#atMs) / HOUR_MS
    this.#atMs = nowMs
    for (;;) {
      const [rate, limit] = this.#onMains
        ? [chargePerHour, FULL]
        : [-drainPerHour, Math.min(plugInAt, this.#charge)]
      const hoursToLimit = (limit - this.#charge) / rate
      if (hours < hoursToLimit) {
        this.#charge += rate * hours
        return
      }
      hours -= hoursToLimit
      this.#charge = limit
      this.#onMains = !this.#onMains
    }
  }
}
