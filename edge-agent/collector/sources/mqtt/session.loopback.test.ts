// Tests persistent sessions against a real broker. Each `start` simulates a collector restart with the same state.
import { type MqttClient, connectAsync } from 'mqtt'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { Mosquitto } from '#e2e/broker/mosquitto.ts'

import { SensorState } from '../../store/state.ts'
import { type PacketRule, PACKET, withoutVersion5, startProxy } from '../../testing/broker-proxy.ts'
import { MqttConnections } from './mqtt.ts'
import type { MqttSettings } from './settings.ts'
import type { ReceivedMessage } from '../source.ts'

let broker: Mosquitto
let device: MqttClient
let address: string
let disk: Map<string, unknown>
let controllers: AbortController[]
beforeEach(async () => {
  broker = await Mosquitto.start({ settings: ['set_tcp_nodelay true'] })
  address = `mqtt://127.0.0.1:${broker.port}`
  device = await connectAsync(address)
  disk = new Map()
  controllers = []
})
afterEach(async () => {
  for (const controller of controllers) controller.abort()
  await device.endAsync(true)
  await broker.remove()
})

interface Process {
  readonly node?: string
  readonly profile?: string
  readonly wantsRetained?: boolean
  /** Startup has finished once this text appears in the log. */
  readonly logs?: string
  /** Overrides persistence. Receives the real commit function as its argument. */
  readonly persist?: (commit: () => void) => Promise<void>
}

async function start(
  settings: Partial<MqttSettings> = {},
  { node = 'edge-a', profile = 'p', wantsRetained = false, logs = '"connected"', persist }: Process = {},
) {
  const controller = new AbortController()
  controllers.push(controller)
  const lines: string[] = []
  const log = pino({}, { write: (line) => lines.push(line) })
  const folders = { certificatesFolder: '', secretsFolder: '' }
  const brokers = new MqttConnections({
    ...folders,
    node,
    profile,
    log,
    random: () => 0,
    signal: controller.signal,
  })
  const state = new SensorState(disk)
  const commit = () => {
    for (const [key, json] of state.takeChanges()) {
      if (json === null) disk.delete(key)
      else disk.set(key, JSON.parse(json))
    }
  }
  const messages = [] as ReceivedMessage[]
  const skipped = [] as string[]
  const connection = brokers.subscribe(
    { address, topic: 'plant/{device}', ...settings },
    {
      name: 'counter',
      maximumBytes: 2 ** 30,
      state,
      wantsRetained,
      now: Date.now,
      sink: { take: (message) => messages.push(message), skip: (reason) => skipped.push(reason) },
      persist: async () => {
        await (persist ? persist(commit) : Promise.resolve().then(commit))
      },
    },
  )
  commit()
  await expect.poll(() => lines.join()).toContain(logs)
  const texts = () => messages.map(({ payload }) => Buffer.from(payload).toString())
  return {
    brokers,
    connection,
    messages,
    texts,
    skipped,
    lines,
    commit,
    stop: () => {
      controller.abort()
    },
  }
}

async function send(text: string, topic = 'plant/a', retain = false): Promise<void> {
  await device.publishAsync(topic, text, { qos: 1, retain })
}

const forever = new Promise<void>(() => {})

it("stores no duplicates after a crash during a slow commit, even if the burst exceeds the broker's queue", async () => {
  let commitNow = () => {}
  const persist = async (commit: () => void) => {
    commitNow = commit
    await forever
  }
  const first = await start({}, { persist })
  await Promise.all(
    Array.from({ length: 3000 }, async () => {
      await send('1')
    }),
  )
  await expect.poll(() => first.messages.length).toBe(3000)
  commitNow()
  first.stop()
  const second = await start()
  await expect.poll(() => second.skipped.length).toBe(3000)
  expect(second.messages).toEqual([])
})

it.each(['5', '3.1.1'])(
  'marks backlog messages as queued and later messages as live, with MQTT %s',
  async (version) => {
    if (version !== '5') address = await startProxy(broker.port, withoutVersion5)
    ;(await start()).stop()
    const queue = Array.from({ length: 900 }, (_, number) => String(number))
    await Promise.all(
      queue.map(async (text) => {
        await send(text)
      }),
    )
    const { messages, texts } = await start()
    await expect
      .poll(async () => {
        await send('live')
        return texts().at(-1) === 'live' && messages.at(-1)?.queuedSinceMs === undefined
      })
      .toBe(true)
    expect(texts().filter((text) => text !== 'live')).toEqual(queue)
    expect(
      messages.slice(0, queue.length).filter(({ queuedSinceMs }) => queuedSinceMs === undefined),
    ).toEqual([])
  },
)

it.each([
  { name: 'again if it was not persisted', isStored: false, texts: ['1', '1'], skipped: [] },
  {
    name: 'only once if it was persisted, but accepts an identical new message',
    isStored: true,
    texts: ['1'],
    skipped: ['duplicate'],
  },
])('accepts an unacknowledged message ($name)', async ({ isStored, texts, skipped }) => {
  const persistCalled = Promise.withResolvers<undefined>()
  const persist = async (commit: () => void) => {
    if (isStored) commit()
    persistCalled.resolve(undefined)
    await forever
  }
  const first = await start({}, { persist })
  await send('1')
  await persistCalled.promise
  first.stop()
  const second = await start()
  await send('1')
  await send('end')
  await expect.poll(second.texts).toEqual([...texts, 'end'])
  expect(second.skipped).toEqual(skipped)
})

it("unsubscribes from the previous topic and skips that topic's queued messages", async () => {
  ;(await start()).stop()
  await send('queued')
  const { texts, skipped } = await start({ topic: 'hall/{device}' })
  await send('old')
  await send('new', 'hall/a')
  await expect.poll(texts).toEqual(['new'])
  expect(skipped).toEqual(['oldSubscription'])
})

it('removes the session of the previous client id', async () => {
  ;(await start({ clientId: 'old-{node}' })).stop()
  const old = await connectAsync(address, { clientId: 'old-edge-a', clean: false, reconnectPeriod: 0 })
  await start({ clientId: 'new-{node}' })
  await expect.poll(() => old.connected).toBe(false)
  await old.endAsync(true)
})

it('resumes the session after the DeviceProfile is recreated', async () => {
  ;(await start()).stop()
  await send('queued')
  const { texts } = await start({}, { profile: 'another' })
  await send('live')
  await expect.poll(texts).toEqual(['queued', 'live'])
})

it('queues nothing with sessionExpirySeconds 0', async () => {
  ;(await start({ sessionExpirySeconds: 0 })).stop()
  await send('missed')
  const { texts } = await start({ sessionExpirySeconds: 0 })
  await send('live')
  await expect.poll(texts).toEqual(['live'])
})

it.each([
  { wantsRetained: false, retained: [false] },
  { wantsRetained: true, retained: [true, false] },
])(
  'forwards retained messages only on request (wantsRetained: $wantsRetained)',
  async ({ wantsRetained, retained }) => {
    await send('old', 'plant/a', true)
    const { messages } = await start({}, { wantsRetained })
    await send('new', 'plant/a', true)
    await expect.poll(() => messages.map(({ isRetained }) => isRetained)).toEqual(retained)
  },
)

it('splits a $share subscription between nodes, each with its own session', async () => {
  const settings = { topic: '$share/collectors/plant/{device}' }
  const one = await start(settings)
  disk = new Map()
  const other = await start(settings, { node: 'edge-b' })
  for (const text of ['1', '2', '3', '4']) await send(text)
  await expect.poll(() => [one.texts().length, other.texts().length]).toEqual([2, 2])
  expect(one.messages[0]?.topic).toBe('plant/a')
})

it('keeps two connections with the same clientId working, and reports the conflict', async () => {
  const { brokers, connection, texts } = await start({ clientId: 'same' })
  const actuator = brokers.getPublisher({ address, clientId: 'same' })
  await expect.poll(() => actuator.connection).toBeDefined()
  await actuator.publish('plant/a', 'command')
  await expect.poll(texts).toEqual(['command'])
  expect(actuator.problem?.message).toContain('the same clientId')
  expect(connection.problem).toBeUndefined()
})

it('reports repeated session takeovers by another client', async () => {
  const { connection } = await start({ clientId: 'same' })
  const other = await connectAsync(address, { clientId: 'same', reconnectPeriod: 10 })
  await expect.poll(() => connection.problem?.message).toContain('the same client id')
  await other.endAsync(true)
})

it("publishes in order and within the broker's Receive Maximum", async () => {
  await broker.remove()
  broker = await Mosquitto.start({ settings: ['max_inflight_messages 2', 'set_tcp_nodelay true'] })
  let unacknowledged = 0
  let peak = 0
  const count: PacketRule = ({ type }) => {
    if (type === PACKET.publish) peak = Math.max(peak, ++unacknowledged)
    return undefined
  }
  const counted = await startProxy(broker.port, count, ({ type }) => {
    if (type === PACKET.puback) unacknowledged -= 1
  })
  address = `mqtt://127.0.0.1:${broker.port}`
  const { brokers, texts } = await start()
  const actuator = brokers.getPublisher({ address: counted })
  await expect.poll(() => actuator.connection).toBeDefined()
  const commands = Array.from({ length: 50 }, (_, number) => String(number))
  const publishAll = () =>
    commands.map(async (text) => {
      await actuator.publish('plant/a', text)
    })
  await Promise.all(publishAll())
  await expect.poll(texts).toEqual(commands)
  expect(peak).toBe(2)
  // Queued publishes must fail when the connection ends.
  await broker.kill()
  const outcomes = await Promise.allSettled(publishAll())
  expect(outcomes.filter(({ status }) => status === 'fulfilled')).toEqual([])
})

it('detects the end of the backlog even if there is always an uncommitted message', async () => {
  ;(await start()).stop()
  // The next message is sent as soon as the previous one is about to be acknowledged.
  const persist = async () => {
    setTimeout(() => device.publish('plant/a', 'live', { qos: 1 }), 15)
  }
  await send('queued')
  const { messages } = await start({}, { persist })
  await expect.poll(() => messages.some(({ queuedSinceMs }) => queuedSinceMs === undefined)).toBe(true)
})

it('forwards an oversized message so that it can be counted as skipped', async () => {
  const { messages } = await start()
  await send('1'.repeat(2 ** 21))
  await expect.poll(() => messages[0]?.payload.byteLength).toBe(2 ** 21)
})

it('keeps running and skips the old topic if the broker rejects the unsubscribe', async () => {
  address = await startProxy(broker.port, ({ type, bytes }) =>
    type === PACKET.unsubscribe ? { reply: [0xb0, 4, ...bytes.subarray(2, 4), 0, 0x87] } : undefined,
  )
  ;(await start()).stop()
  for (const text of ['1', '2']) {
    const { texts, skipped, messages, commit, stop } = await start({ topic: 'hall/{device}' })
    await send('old')
    await expect
      .poll(async () => {
        await send(text, 'hall/a')
        return texts().at(-1) === text && messages.at(-1)?.queuedSinceMs === undefined
      })
      .toBe(true)
    expect(skipped).toContain('oldSubscription')
    expect(texts()).not.toContain('old')
    commit()
    stop()
  }
})

describe.each<{ name: string; rule: PacketRule }>([
  {
    name: 'closes the connection for a persistent session',
    rule: ({ type, bytes }) =>
      type === PACKET.connect && ((bytes[9] ?? 0) & 2) === 0 ? { reply: [], closes: true } : undefined,
  },
  {
    name: 'does not authorize a subscription with QoS 1',
    rule: ({ type, bytes }) =>
      type === PACKET.subscribe && ((bytes.at(-1) ?? 0) & 3) === 1
        ? { reply: [0x90, 4, ...bytes.subarray(2, 4), 0, 0x87] }
        : undefined,
  },
])('a broker that $name', ({ rule }) => {
  it('gets a clean session and QoS 0', async () => {
    address = await startProxy(broker.port, rule)
    const { texts, connection, lines } = await start()
    await send('1')
    await expect.poll(texts).toEqual(['1'])
    expect(connection.problem).toBeUndefined()
    expect(lines.join()).toContain('using a clean session')
    expect(connection.guessed).toEqual({ cleanSession: 1 })
  })

  it('is reported as a problem if sessionExpirySeconds is set', async () => {
    address = await startProxy(broker.port, rule)
    const { connection } = await start({ sessionExpirySeconds: 60 }, { logs: 'connection failed' })
    expect(connection.problem?.reason).toBe('SourceUnreachable')
  })

  it('keeps the existing session if the rejection is temporary', async () => {
    let isRejecting = false
    address = await startProxy(broker.port, (packet) => (isRejecting ? rule(packet) : undefined))
    const first = await start()
    first.commit()
    first.stop()
    isRejecting = true
    await send('queued')
    const { texts } = await start({}, { logs: 'connection failed' })
    isRejecting = false
    await expect.poll(texts).toContain('queued')
  })
})

it('does not wait for a batch to fill if the broker allows only one unacknowledged message', async () => {
  await broker.remove()
  broker = await Mosquitto.start({ settings: ['max_inflight_messages 1', 'set_tcp_nodelay true'] })
  address = await startProxy(broker.port, withoutVersion5)
  const { messages } = await start()
  const publisher = await connectAsync(address)
  // If each message waited for a whole batch interval, the test would time out.
  for (let sent = 0; sent < 950; sent++) publisher.publish('plant/a', '1', { qos: 1 })
  await expect.poll(() => messages.length).toBe(950)
  await publisher.endAsync(true)
})
