import { connectAsync, type MqttClient } from 'mqtt'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import { MINUTE_MS } from '../messages.ts'
import { NODES } from '../nodes.ts'
import { replay } from './replay.ts'

let broker: Mosquitto
let client: MqttClient
let address: string
/** The timestamps of one road, and what the signals confirm. */
const times: number[] = []
const states: string[] = []

beforeAll(async () => {
  broker = await Mosquitto.start({ settings: ['set_tcp_nodelay true'] })
  address = `mqtt://127.0.0.1:${broker.port}`
  client = await connectAsync(address)
  client.on('error', () => {})
  client.on('message', (topic, payload) => {
    if (topic.endsWith('/state')) states.push(`${topic} ${payload.toString()}`)
    else times.push(...[JSON.parse(payload.toString()) as { time: number }].flat().map(({ time }) => time))
  })
  await client.subscribeAsync(['city/edge-b1/roadside/A0A1', 'city/signals/+/state'], { qos: 1 })
})

afterAll(async () => {
  await client.endAsync(true)
  await broker.remove()
})

function start(): { lines: string[] } & AsyncDisposable {
  const lines = [] as string[]
  const stop = new AbortController()
  const done = replay({ broker: address, nodes: NODES, signal: stop.signal, log: (line) => lines.push(line) })
  return {
    lines,
    [Symbol.asyncDispose]: () => {
      stop.abort()
      return done
    },
  }
}

it('sends the history and then the live day, in order and never ahead of the clock', async () => {
  await using _replay = start()
  await expect.poll(() => times.length).toBeGreaterThan(3 * 720 + 10)
  expect(times).toEqual([...new Set(times)].sort((a, b) => a - b))
  expect(times.at(-1)! - times.at(-2)!).toBe(MINUTE_MS)
  expect(times.at(-1)).toBeLessThanOrEqual(Date.now())
})

it('continues the day after a restart, confirms changes of plan, and stops while the broker is away', async () => {
  const before = times.length
  await using running = start()
  await expect.poll(() => times.length).toBeGreaterThan(before)
  expect(running.lines[0]).toContain('continuing an earlier replay')
  expect(times).toEqual([...new Set(times)].sort((a, b) => a - b))
  expect((times.at(-1)! - times[0]!) % MINUTE_MS).toBe(0)

  // A0A1 ends at a junction without a signal.
  for (const command of ['A0A1 relief', 'B3B4 relief', 'B3B4 relief', 'B3B4 party', 'B3B4 normal']) {
    const [road = '', plan = ''] = command.split(' ')
    await client.publishAsync(`city/signals/${road}/plan`, plan, { qos: 1 })
  }
  await expect
    .poll(() => states)
    .toEqual(['city/signals/B3B4/state relief', 'city/signals/B3B4/state normal'])

  await broker.kill()
  await expect.poll(() => running.lines).toContain('lost the broker; reconnecting')
})

it('names a broker that it cannot reach', async () => {
  await broker.kill()
  await expect(start()[Symbol.asyncDispose]()).rejects.toThrow(
    `cannot connect to the MQTT broker at 127.0.0.1:${broker.port}`,
  )
})
