// Runs Mosquitto and a collector as separate processes, with a fake agent whose model echoes its input.
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { type Server, createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'

import { connectAsync } from 'mqtt'

import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import { startCollector } from '#edge-agent/testing/collector-process.ts'
import type { EdgeProcess } from '#edge-agent/testing/edge-process.ts'
import { TestHub } from '#federation/wire/testing/test-hub.ts'

export const HOLD_SECONDS = 2
/** Exceeds the longest command delay after a reconnect: hold time + 2 s (broker queue) + 3 s (device backlog). */
export const REPEAT_SECONDS = 8
export const FAIL_SAFE_SECONDS = 4

const START_TIMEOUT_MS = 120_000

export interface PlantOptions {
  readonly failSafe: string
  readonly hasTimestamps: boolean
}

interface Parts {
  readonly folder: string
  readonly broker: Mosquitto
  readonly hub: TestHub
  readonly agent: Server
}

export class Plant {
  readonly broker: Mosquitto
  readonly address: string
  readonly #options: PlantOptions
  readonly #parts: Parts
  #collector: EdgeProcess | undefined

  private constructor(options: PlantOptions, parts: Parts) {
    this.#options = options
    this.#parts = parts
    this.broker = parts.broker
    this.address = `mqtt://127.0.0.1:${parts.broker.port}`
  }

  static async create(options: PlantOptions): Promise<Plant> {
    const folder = await mkdtemp(join(tmpdir(), 'plant-'))
    const broker = await Mosquitto.start({ settings: ['set_tcp_nodelay true'] })
    return new Plant(options, { folder, broker, hub: await TestHub.start({}), agent: await startAgent() })
  }

  async startCollector(): Promise<void> {
    const { folder, hub, agent } = this.#parts
    const mqtt = (level: string) => ({ mqtt: { address: this.address, topic: `plant/{device}/${level}` } })
    const sensor = {
      name: 'levels',
      ...mqtt('level'),
      properties: [{ name: 'level' }],
      retentionSeconds: 3600,
      maximumBytes: 2 ** 24,
      ...(this.#options.hasTimestamps && { timestamp: 'time' }),
    }
    const model = { model: 'plant.identity', sensor: sensor.name, input: { columns: ['level'] } }
    const valves = {
      name: 'valves',
      ...mqtt('set'),
      ...model,
      on: { level: 8, payload: 'ON' },
      off: { level: 2, payload: 'OFF' },
      holdSeconds: HOLD_SECONDS,
      repeatSeconds: REPEAT_SECONDS,
      failSafe: { afterSeconds: FAIL_SAFE_SECONDS, payload: this.#options.failSafe },
    }
    const actuators = [valves, { name: 'answers', ...mqtt('answer'), ...model }]
    const { port: agentPort } = agent.address() as AddressInfo
    this.#collector = await startCollector(folder, {
      hub: hub.endpoint,
      sensors: [sensor],
      actuators,
      agentPort,
    })
  }

  async killCollector(): Promise<void> {
    await this.#collector?.kill('SIGKILL')
  }

  /** Resolves once the collector relays a probe message. Uses the `answers` actuator, which has no hold time. */
  async waitForCollector(): Promise<void> {
    const client = await connectAsync(this.address)
    const probing = setInterval(() => {
      client.publish('plant/probe/level', JSON.stringify({ level: 0, time: Date.now() }))
    }, 100)
    try {
      await client.subscribeAsync('plant/probe/answer')
      await once(client as unknown as NodeJS.EventEmitter, 'message', {
        signal: AbortSignal.timeout(START_TIMEOUT_MS),
      })
    } finally {
      clearInterval(probing)
      await client.endAsync(true)
    }
  }

  async remove(): Promise<void> {
    const { folder, hub, agent } = this.#parts
    await this.killCollector()
    await this.broker.remove()
    hub.close()
    agent.close()
    await rm(folder, { recursive: true })
  }
}

async function startAgent(): Promise<Server> {
  // After Node.js's default of 5 s, the server could close a connection just as the client reuses it.
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    const answer = (body: string) => {
      const { inputs } = JSON.parse(body || '{}') as { inputs?: unknown }
      response.end(JSON.stringify({ versions: ['1'], model_version: '1', outputs: inputs }))
    }
    text(request).then(answer, () => response.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return server
}
