// Runs seeded outage sequences. Devices share broker and collector outages, and also disconnect individually.
import { setTimeout as delay } from 'node:timers/promises'

import { Dice } from '../ledger/dice.ts'
import { Device, READING_MS } from './device.ts'
import { FAIL_SAFE_SECONDS, HOLD_SECONDS, Plant } from './plant.ts'

export interface Storm {
  readonly seed: number
  readonly devices: number
  readonly stormMs: number
  /** How long to keep observing after all devices have reached their expected state. */
  readonly watchMs: number
}

export interface History {
  readonly demanded: string
  readonly state: string | undefined
  /** Time to the device's last state change, from when it and the collector were online and the input was final. */
  readonly settleMs: number
  readonly changes: number
  /** Number of state changes within the hold time, not counting changes to the fail-safe state. */
  readonly early: number
}

const PATIENCE_MS = 60_000
/** Long enough to lose readings. Without device acknowledgments, a shorter outage is undetectable. */
const SHORTEST_OUTAGE_MS = 3 * READING_MS

export async function runHistories({ seed, devices: count, stormMs, watchMs }: Storm): Promise<History[]> {
  const dice = new Dice(`actuators/${seed}`)
  const options = { failSafe: seed % 3 === 0 ? 'OFF' : 'SAFE', hasTimestamps: seed % 2 === 0 }
  const plant = await Plant.create(options)
  const devices = Array.from({ length: count }, (_, place) => {
    const session = { isPersistent: dice.chance(0.5), reconnectMs: dice.between(200, 3_000) }
    return new Device({
      name: `d${place}`,
      address: plant.address,
      hasBacklog: options.hasTimestamps,
      ...session,
    })
  })
  const demandOf = ({ level }: Device) => (level === undefined ? options.failSafe : level > 5 ? 'ON' : 'OFF')
  const areSettled = () => devices.every((device) => device.isConnected && device.state === demandOf(device))
  try {
    await plant.startCollector()
    await waitUntil(areSettled)
    // A restarted collector only knows devices whose rows were persisted, so wait for a flush.
    await delay(2_000)
    const [backMs, ...decidedMs] = await Promise.all([
      disturbPlant(plant, dice.fork('plant'), stormMs),
      ...devices.map(async (device, place) => await disturbDevice(device, dice.fork(`d${place}`), stormMs)),
    ])
    await waitUntil(areSettled)
    await delay(watchMs)
    return devices.map((device, place) => {
      const demandedMs =
        device.level === undefined ? device.sentMs + FAIL_SAFE_SECONDS * 1000 : decidedMs[place]
      const startMs = Math.max(backMs, device.connectedMs, demandedMs ?? 0)
      return { demanded: demandOf(device), ...judge(device, startMs, options.failSafe) }
    })
  } finally {
    for (const device of devices) device.stop()
    await plant.remove()
  }
}

function judge({ changes, state }: Device, startMs: number, failSafe: string): Omit<History, 'demanded'> {
  const early = changes.filter(
    (change, place) =>
      change.state !== failSafe &&
      change.atMs - (changes[place - 1]?.atMs ?? -Infinity) < HOLD_SECONDS * 1000,
  )
  const settleMs = Math.max(0, (changes.at(-1)?.atMs ?? Infinity) - startMs)
  return { state, settleMs, changes: changes.length, early: early.length }
}

/** Kills and restarts broker and collector at random. Returns the time of the collector's last recovery. */
async function disturbPlant(plant: Plant, dice: Dice, stormMs: number): Promise<number> {
  for (let leftMs = stormMs; leftMs > 0;) {
    const [calmMs, awayMs] = [dice.between(0.1, 0.4) * stormMs, dice.between(0.05, 0.25) * stormMs]
    const away = dice.pick({ broker: 2, collector: 2, both: 1 })
    leftMs -= calmMs + awayMs
    await delay(calmMs)
    if (away !== 'broker') await plant.killCollector()
    if (away !== 'collector') await plant.broker.goAway()
    await delay(awayMs)
    if (away !== 'collector') await plant.broker.comeBack()
    if (away !== 'broker') await plant.startCollector()
    await plant.waitForCollector()
  }
  return performance.now()
}

/** Changes the level and disconnects at random; may end by going silent. Returns the time of the last level change. */
async function disturbDevice(device: Device, dice: Dice, stormMs: number): Promise<number> {
  const flip = () => (device.level = Number(dice.pick({ 0: 2, 5: 1, 9: 2 })))
  // Runs longer than the broker and collector outages, because their restarts take extra time.
  for (let leftMs = dice.between(1, 2) * stormMs; leftMs > 0;) {
    const isAway = dice.chance(0.3)
    const ms = isAway ? SHORTEST_OUTAGE_MS + dice.between(0, 0.25) * stormMs : dice.between(300, 3_000)
    leftMs -= ms
    if (isAway) device.goAway()
    flip()
    await delay(ms)
    if (isAway) device.comeBack()
  }
  const endsAway = dice.chance(0.5)
  if (endsAway) device.goAway()
  device.level = { on: 9, off: 0, silent: undefined }[dice.pick({ on: 1, off: 1, silent: 1 })]
  const decidedMs = performance.now()
  if (!endsAway) return decidedMs
  await delay(SHORTEST_OUTAGE_MS + dice.between(0, 0.3) * stormMs)
  device.comeBack()
  return decidedMs
}

/** Times out without throwing, so that the returned histories show what went wrong. */
async function waitUntil(isDone: () => boolean): Promise<void> {
  const endMs = performance.now() + PATIENCE_MS
  while (!isDone() && performance.now() < endMs) await delay(100)
}
