// Restarts a collector while devices send QoS 1 readings, then compares what was stored with what was sent.
import { setTimeout as delay } from 'node:timers/promises'

import { readReadings } from './collector-process.ts'
import { COUNTER, type CollectorFixture } from './collector-fixture.ts'
import type { EdgeProcess } from './edge-process.ts'

export interface Restart {
  readonly signal: 'SIGTERM' | 'SIGKILL'
  /** How long the collector runs after it has stored a reading. */
  readonly afterMs: number
}

interface Errors {
  lost: number
  twice: number
}

export interface RestartResult {
  readonly sent: number
  /** Errors of a sensor that stores one row per reading. */
  readonly rows: Errors
  /** Errors of a sensor that sums the readings of each step. */
  readonly sums: Errors
}

const SEND_INTERVAL_MS = 3
const STEP_MS = 2_000
const DEVICES = 3
const TIMEOUT_MS = 90_000

export async function restartUnderTraffic(
  fixture: CollectorFixture,
  restarts: readonly Restart[],
): Promise<RestartResult> {
  const common = {
    ...COUNTER,
    mqtt: { address: `mqtt://127.0.0.1:${fixture.broker.port}`, topic: 'line/{device}' },
    timestamp: 'time',
  }
  const sensors = [
    { ...common, name: 'rows', properties: [{ name: 'id' }] },
    { ...common, name: 'sums', stepSeconds: STEP_MS / 1000, properties: [{ name: 'one', aggregate: 'Sum' }] },
  ]
  let collector = await fixture.startCollector(...sensors)
  // The broker queues messages only for subscriptions that exist.
  await waitUntil(() => countConnections(collector) >= sensors.length + 1)
  const traffic = new Traffic(fixture)
  const sending = setInterval(() => {
    traffic.send(Date.now())
  }, SEND_INTERVAL_MS)
  try {
    for (const { signal, afterMs } of restarts) {
      const stored = readReadings(fixture.folder, 'rows').length
      await waitUntil(() => readReadings(fixture.folder, 'rows').length > stored)
      await delay(afterMs)
      await collector.kill(signal)
      collector = await fixture.startCollector(...sensors)
    }
  } finally {
    clearInterval(sending)
  }
  traffic.closeSteps()
  await waitUntil(() => {
    const { rows, sums } = traffic.compare()
    return rows.lost + sums.lost === 0
  })
  await collector.kill('SIGTERM')
  return traffic.compare()
}

class Traffic {
  readonly #fixture: CollectorFixture
  /** Number of readings sent. `#ids` is keyed by reading ID, and `#steps` by device and step. */
  readonly #ids = new Map<string, number>()
  readonly #steps = new Map<string, number>()

  constructor(fixture: CollectorFixture) {
    this.#fixture = fixture
  }

  send(time: number): void {
    const id = this.#ids.size
    const device = `d${id % DEVICES}`
    const step = `${device} ${time - (time % STEP_MS)}`
    this.#ids.set(String(id), 1)
    this.#steps.set(step, (this.#steps.get(step) ?? 0) + 1)
    this.#publish(device, { time, id, one: 1 })
  }

  /** Closes the open steps: each device sends a reading with the value 0 in a later step. */
  closeSteps(): void {
    for (let device = 0; device < DEVICES; device++)
      this.#publish(`d${device}`, { time: Date.now() + STEP_MS, one: 0 })
  }

  compare(): RestartResult {
    const { folder } = this.#fixture
    const ids = readReadings(folder, 'rows').map(({ id }) => [String(id), 1] as const)
    const sums = readReadings(folder, 'sums').map(
      ({ device, time, one }) => [`${String(device)} ${String(time)}`, Number(one)] as const,
    )
    return { sent: this.#ids.size, rows: countErrors(this.#ids, ids), sums: countErrors(this.#steps, sums) }
  }

  #publish(device: string, reading: object): void {
    this.#fixture.device.publish(`line/${device}`, JSON.stringify(reading), { qos: 1 })
  }
}

function countErrors(
  sent: ReadonlyMap<string, number>,
  stored: readonly (readonly [string, number])[],
): Errors {
  const missing = new Map(sent)
  for (const [key, count] of stored) missing.set(key, (missing.get(key) ?? 0) - count)
  const errors = { lost: 0, twice: 0 }
  for (const count of missing.values()) errors[count > 0 ? 'lost' : 'twice'] += Math.abs(count)
  return errors
}

function countConnections(collector: EdgeProcess): number {
  return collector.log().split('"connected"').length - 1
}

/** Times out silently, because the final comparison shows what is missing. */
async function waitUntil(isDone: () => boolean): Promise<void> {
  const endMs = performance.now() + TIMEOUT_MS
  while (!isDone() && performance.now() < endMs) await delay(100)
}
