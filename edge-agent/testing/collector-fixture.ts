// Test fixture: a collector process, a real MQTT broker, a device that publishes a counter, and a test hub.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { type MqttClient, connectAsync } from 'mqtt'

import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import type { CollectorReport } from '#federation/wire/generated/tributary.ts'
import { TestHub } from '#federation/wire/testing/test-hub.ts'

import { readReadings, startCollector } from './collector-process.ts'
import type { EdgeProcess } from './edge-process.ts'

export const COUNTER = {
  name: 'counter',
  properties: [{ name: 'count' }],
  retentionSeconds: 86_400,
  maximumBytes: 2 ** 30,
}

export class CollectorFixture {
  readonly folder: string
  readonly broker: Mosquitto
  readonly device: MqttClient
  readonly #hub: TestHub
  readonly #reports: CollectorReport[]
  #collector: EdgeProcess | undefined

  private constructor(
    folder: string,
    broker: Mosquitto,
    device: MqttClient,
    hub: [TestHub, CollectorReport[]],
  ) {
    this.folder = folder
    this.broker = broker
    this.device = device
    ;[this.#hub, this.#reports] = hub
  }

  /** `settings` are Mosquitto options. By default the queue is unlimited, so that no message is dropped. */
  static async create(settings: readonly string[] = ['max_queued_messages 0']): Promise<CollectorFixture> {
    const folder = await mkdtemp(join(tmpdir(), 'collector-'))
    const broker = await Mosquitto.start({ settings })
    const device = await connectAsync(`mqtt://127.0.0.1:${broker.port}`, { reconnectPeriod: 100 })
    const reports: CollectorReport[] = []
    const hub = await TestHub.start({
      collection: {
        report: (stream) => {
          stream.on('data', (report: CollectorReport) => {
            reports.push(report)
            stream.write({})
          })
          stream.on('error', () => {})
        },
      },
    })
    return new CollectorFixture(folder, broker, device, [hub, reports])
  }

  get report(): CollectorReport | undefined {
    return this.#reports.at(-1)
  }

  /** @param more sensors besides the counter, in the format that the operator generates */
  async startCollector(...more: object[]): Promise<EdgeProcess> {
    const mqtt = { address: `mqtt://127.0.0.1:${this.broker.port}`, topic: 'plant/{device}/count' }
    const sensors = [{ ...COUNTER, mqtt }, ...more]
    this.#collector = await startCollector(this.folder, { hub: this.#hub.endpoint, sensors })
    return this.#collector
  }

  async send(payload: string): Promise<void> {
    await this.device.publishAsync('plant/press/count', payload)
  }

  /** The number of messages that the collector has processed, according to its latest report. */
  get processedCount(): number {
    const { rows = 0, refused = 0, late = 0, dropped = 0 } = this.report?.sensors[0] ?? {}
    return rows + refused + late + dropped
  }

  /** The counter values stored on disk. */
  counts(): number[] {
    return readReadings(this.folder, COUNTER.name).map(({ count }) => Number(count))
  }

  async dispose(): Promise<void> {
    await this.#collector?.kill('SIGKILL')
    await this.device.endAsync(true)
    await this.broker.remove()
    this.#hub.close()
    await rm(this.folder, { recursive: true })
  }
}
