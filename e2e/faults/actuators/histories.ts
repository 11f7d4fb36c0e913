// Runs seeded outage sequences. Broker and collector outages affect all devices. Each device also goes offline.
import { setTimeout as delay } from 'node:timers/promises'

import { Rng } from '../ledger/rng.ts'
import { Device, READING_MS } from './device.ts'
import { FAIL_SAFE_SECONDS, HOLD_SECONDS, Plant } from './plant.ts'

export interface OutageSettings {
  readonly seed: number
  readonly devices: number
  readonly stormMs: number
  /** How long to keep observing after all devices have reached their expected state. */
  readonly watchMs: number
}

export interface History {
  readonly demanded: string
  readonly state: string | undefined
  /** Time until the device's last state change, measured from the last reconnect or input change. */
  readonly settleMs: number
  readonly changes: number
  /** Number of state changes less than HOLD_SECONDS after the previous change. Excludes fail-safe changes. */
  readonly early: number
}

const TIMEOUT_MS = 60_000
/** Long enough for readings to be lost. Devices send no acknowledgments, so shorter outages are undetectable. */
const MIN_OUTAGE_MS = 3 * READING_MS

export async function runHistories({
  seed,
  devices: count,
  stormMs,
  watchMs,
}: OutageSettings): Promise<History[]> {
  const rng = new Rng(`actuators/${seed}`)
  const options = { failSafe: seed % 3 === 0 ? 'OFF' : 'SAFE', hasTimestamps: seed % 2 === 0 }
  const plant = await Plant.create(options)
  const devices = Array.from({ length: count }, (_, index) => {
    const session = { isPersistent: rng.chance(0.5), reconnectMs: rng.between(200, 3_000) }
    return new Device({
      name: `d${index}`,
      address: plant.address,
      hasBacklog: options.hasTimestamps,
      ...session,
    })
  })
  const expectedState = ({ level }: Device) =>
    level === undefined ? options.failSafe : level > 5 ? 'ON' : 'OFF'
  const allInExpectedState = () =>
    devices.every((device) => device.isConnected && device.state === expectedState(device))
  try {
    await plant.startCollector()
    await waitUntil(allInExpectedState)
    // Wait until the rows are on disk, because a restarted collector only knows devices that have stored rows.
    await delay(2_000)
    const [recoveredAt, ...decidedMs] = await Promise.all([
      injectPlantOutages(plant, rng.fork('plant'), stormMs),
      ...devices.map(
        async (device, index) => await injectDeviceOutages(device, rng.fork(`d${index}`), stormMs),
      ),
    ])
    await waitUntil(allInExpectedState)
    await delay(watchMs)
    return devices.map((device, index) => {
      const demandedMs =
        device.level === undefined ? device.sentMs + FAIL_SAFE_SECONDS * 1000 : decidedMs[index]
      const startMs = Math.max(recoveredAt, device.connectedMs, demandedMs ?? 0)
      return { demanded: expectedState(device), ...evaluateDevice(device, startMs, options.failSafe) }
    })
  } finally {
    for (const device of devices) device.stop()
    await plant.remove()
  }
}

function evaluateDevice(
  { changes, state }: Device,
  startMs: number,
  failSafe: string,
): Omit<History, 'demanded'> {
  const early = changes.filter(
    (change, index) =>
      change.state !== failSafe &&
      change.atMs - (changes[index - 1]?.atMs ?? -Infinity) < HOLD_SECONDS * 1000,
  )
  const settleMs = Math.max(0, (changes.at(-1)?.atMs ?? Infinity) - startMs)
  return { state, settleMs, changes: changes.length, early: early.length }
}

/** Kills and restarts broker and collector at random. Returns the time of the collector's last recovery. */
async function injectPlantOutages(plant: Plant, rng: Rng, stormMs: number): Promise<number> {
  for (let leftMs = stormMs; leftMs > 0;) {
    const uptimeMs = rng.between(0.1, 0.4) * stormMs
    const outageMs = rng.between(0.05, 0.25) * stormMs
    const away = rng.pick({ broker: 2, collector: 2, both: 1 })
    leftMs -= uptimeMs + outageMs
    await delay(uptimeMs)
    if (away !== 'broker') await plant.killCollector()
    if (away !== 'collector') await plant.broker.kill()
    await delay(outageMs)
    if (away !== 'collector') await plant.broker.launch()
    if (away !== 'broker') await plant.startCollector()
    await plant.waitForCollector()
  }
  return performance.now()
}

/** At random times, changes the device's level or disconnects it. Returns the time of the last level change. */
async function injectDeviceOutages(device: Device, rng: Rng, stormMs: number): Promise<number> {
  const flip = () => (device.level = Number(rng.pick({ 0: 2, 5: 1, 9: 2 })))
  // Run longer than the broker and collector outages, because restarting those processes takes extra time.
  for (let leftMs = rng.between(1, 2) * stormMs; leftMs > 0;) {
    const isOffline = rng.chance(0.3)
    const ms = isOffline ? MIN_OUTAGE_MS + rng.between(0, 0.25) * stormMs : rng.between(300, 3_000)
    leftMs -= ms
    if (isOffline) device.disconnect()
    flip()
    await delay(ms)
    if (isOffline) device.connect()
  }
  const endsOffline = rng.chance(0.5)
  if (endsOffline) device.disconnect()
  device.level = { on: 9, off: 0, silent: undefined }[rng.pick({ on: 1, off: 1, silent: 1 })]
  const decidedMs = performance.now()
  if (!endsOffline) return decidedMs
  await delay(MIN_OUTAGE_MS + rng.between(0, 0.3) * stormMs)
  device.connect()
  return decidedMs
}

/** Does not throw on timeout, so that the histories can still show what went wrong. */
async function waitUntil(isDone: () => boolean): Promise<void> {
  const endMs = performance.now() + TIMEOUT_MS
  while (!isDone() && performance.now() < endMs) await delay(100)
}
