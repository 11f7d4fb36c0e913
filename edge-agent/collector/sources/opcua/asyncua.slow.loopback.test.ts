// Interoperability tests against asyncua, an independent OPC UA server. They also cover server hangs and renumbered
// namespaces.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

import { SecurityPolicy } from 'node-opcua-client'
import { pino } from 'pino'
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest'

import { AsyncuaPlc, type Variable } from '../../testing/asyncua-plc.ts'
import { RecordingSink, makeOpcUaSensor } from '../../testing/opcua-sensor.ts'
import { createClient, resetConnection } from './client.ts'
import { OpcUaConnections } from './opcua.ts'
import { watchSensor } from './sensor.ts'
import type { OpcUaSettings } from './settings.ts'
import { createOpcUaTarget } from './target.ts'

const PRESS = 'nsu=urn:press;i=1001'
const SEVEN = { value: 7, type: 'Double' }
const STATUS = { goodLocalOverride: 0x96_0000, highLimit: 0x600, overflow: 0x480, uncertain: 0x4090_0000 }

let folder: string
let plc: AsyncuaPlc
let controller: AbortController
let servers: OpcUaConnections
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'asyncua-'))
  plc = await AsyncuaPlc.start(folder)
})
beforeEach(() => {
  controller = new AbortController()
  servers = new OpcUaConnections({
    node: 'edge-a',
    certificatesFolder: join(folder, 'own'),
    secretsFolder: folder,
    log: pino({ level: 'silent' }),
    random: () => 0.2,
    signal: controller.signal,
    retryMs: 200,
  })
})
afterEach(() => {
  plc.thaw()
  controller.abort()
})
afterAll(async () => {
  await plc.stop()
  await rm(folder, { recursive: true })
})

function watch(properties: object[], stepSeconds?: number, security: OpcUaSettings['security'] = 'None') {
  const sink = new RecordingSink()
  const context = { servers, sink, node: 'edge-a', now: Date.now }
  const sensor = makeOpcUaSensor(properties, { stepSeconds })
  return { sink, source: watchSensor(sensor, { address: plc.address, security }, context) }
}

function createTarget(nodeId: string, failSafe?: string) {
  const opcua = { address: plc.address, security: 'None', nodeId } as const
  const settings = failSafe === undefined ? {} : { failSafe: { afterSeconds: 5, payload: failSafe } }
  return createOpcUaTarget({ opcua, ...settings }, servers)
}

it('reads every data type, accepts every Good status, and reports a node that has no value yet', async () => {
  const array = await plc.add('Array', { value: [1.5, 2.5], type: 'Double' })
  const cases: [property: object, value: number | undefined][] = [
    [{ field: await plc.add('Uncertain', SEVEN) }, undefined],
    [{ field: 'ns=2;s=Later' }, undefined],
    [{ field: 'nsu=urn:none;i=1' }, undefined],
    [{ field: 'pressure' }, undefined],
    [{ field: await plc.add('Override', SEVEN) }, 7],
    [{ field: await plc.add('Limit', SEVEN) }, 7],
    [{ field: array, index: 0 }, 1.5],
    [{ field: array, index: 1, scale: 2 }, 5],
    [{ field: await plc.add('Longs', { value: [1, -5], type: 'Int64' }), index: 1 }, -5],
    [{ field: await plc.add('Long', { value: 2 ** 40, type: 'UInt64' }) }, 2 ** 40],
    [{ field: await plc.add('"DB1"."On"', { value: true, type: 'Boolean' }) }, 1],
    [
      { field: await plc.add('Mode', { value: 'RUN', type: 'String' }), values: [{ text: 'RUN', value: 2 }] },
      2,
    ],
    [{ field: 'nsu=urn:oven%3B1;i=1001' }, 240],
  ]
  await plc.set('Uncertain', [7], STATUS.uncertain)
  await plc.set('Override', [7], STATUS.goodLocalOverride)
  await plc.set('Limit', [7], STATUS.highLimit)
  const { sink, source } = watch(cases.map(([property]) => property))
  await expect.poll(() => sink.newest).toEqual(cases.map(([, value]) => value))
  await expect.poll(() => source.problem?.message).toContain('no value for 4 of 13 properties')
  expect(source.problem?.reason).toBe('ValuesUnavailable')
  await plc.add('Later', SEVEN)
  await plc.set('Uncertain', [8], STATUS.overflow)
  await expect.poll(() => sink.newest?.slice(0, 2)).toEqual([8, 7])
  await expect.poll(() => source.problem?.message).toContain('no value for 2 of 13 properties')
  expect(sink.skipped).toEqual(['badStatus', 'queueOverflow'])
})

it('detects a pulse that ends before the server publishes', async () => {
  const field = await plc.add('Pulse', { value: false, type: 'Boolean' })
  const { sink } = watch([{ field, aggregate: 'Maximum' }], 1)
  await expect.poll(() => sink.newest).toEqual([0])
  // Repeat the pulse: if the test machine stalls, the collector discards the current second's data.
  await expect
    .poll(
      async () => {
        await plc.set('Pulse', [true, false])
        return sink.readings.map(({ values }) => values[0])
      },
      { interval: 500 },
    )
    .toContain(1)
})

it.each(['SignAndEncrypt', 'Sign'] as const)('connects with %s and an Aes policy', async (security) => {
  const { sink } = watch([{ field: PRESS }], undefined, security)
  await expect.poll(() => sink.newest).toEqual([6])
})

it("writes values in each node's data type, and reports mismatched payloads on connect", async () => {
  const int16 = { value: 0, type: 'Int16' }
  const fitting: [variable: Variable, payload: string, written: string][] = [
    [int16, '2.7', '3'],
    [{ value: 0, type: 'Double' }, '{"device":"a","value":2.5}', '2.5'],
    [{ value: false, type: 'Boolean' }, '{"device":"a","value":1}', 'True'],
    [{ value: '', type: 'String' }, '{"value":1}', '{"value":1}'],
    [{ value: 0, type: 'Int64' }, '-5000000000', '-5000000000'],
    [{ value: 0.5, type: 'Double', declared: 'Number' }, '2.7', '2.7'],
    [{ value: 0, type: 'Int32', declared: 'ServerState' }, '4', '4'],
  ]
  const mismatched: [nodeId: string, failSafe: string, message: string][] = [
    [await plc.add('Whole', int16), '2.7', 'failSafe.payload "2.7" does not fit: Int16 requires an integer'],
    ['ns=2;s=Whole', '70000', 'Int16 requires -32768 to 32767'],
    [await plc.add('Locked', { ...int16, writable: false }), '0', 'node is read-only'],
    ['ns=2;s=Absent', '0', 'BadNodeIdUnknown'],
    ['nsu=urn:none;i=1', '0', 'the server has no such namespace'],
  ]
  for (const [place, [variable]] of fitting.entries()) await plc.add(`Out${place}`, variable)
  const good = fitting.map((_, place) => createTarget(`ns=2;s=Out${place}`))
  const bad = mismatched.map(([nodeId, failSafe]) => createTarget(nodeId, failSafe))
  await expect.poll(() => good[0]?.connection).toBeDefined()
  for (const [place, [, failSafe, message]] of mismatched.entries()) {
    expect(bad[place]?.problem?.reason).toBe('PayloadMismatch')
    expect(bad[place]?.problem?.message).toContain(message)
    await expect(bad[place]?.send('a', failSafe)).rejects.toThrow()
  }
  expect(await plc.get('Whole')).toBe('0')
  await expect(good[0]?.send('a', '40000.5')).rejects.toThrow("the model's output does not fit")
  expect(good[0]?.problem?.message).toMatch(
    /Out0: the model's output does not fit: Int16 requires -32768 to 32767$/,
  )
  for (const [place, [, payload, written]] of fitting.entries()) {
    await good[place]?.send('a', payload)
    expect([await plc.get(`Out${place}`), good[place]?.problem]).toEqual([written, undefined])
  }
})

it('neither invents readings nor applies stale writes when the server freezes', async () => {
  const target = createTarget(await plc.add('Valve', { value: 0, type: 'Int16' }))
  const stepped = watch([{ field: PRESS }], 1)
  const onChange = watch([{ field: PRESS }])
  await expect.poll(() => stepped.sink.readings.length).toBeGreaterThan(1)
  await expect.poll(() => onChange.sink.confirmations).toBeGreaterThan(1)
  await expect.poll(() => target.connection).toBeDefined()
  const { connection } = target

  plc.freeze()
  // Let a message that is already in flight arrive.
  await delay(50)
  const frozenMs = Date.now()
  const writes = Promise.allSettled([target.send('a', '1'), target.send('a', '2')])
  for (const { source } of [stepped, onChange])
    await expect.poll(() => source.problem?.message).toContain('the server has confirmed no values')
  const { confirmations } = onChange.sink
  expect((await writes).map(({ status }) => status)).toEqual(['rejected', 'rejected'])
  await expect.poll(() => target.problem?.message).toContain('the server did not respond within 5 s')
  expect(onChange.sink.confirmations).toBe(confirmations)

  const thawedMs = Date.now()
  plc.thaw()
  await expect.poll(() => ![undefined, connection].includes(target.connection)).toBe(true)
  await target.send('a', '3')
  await expect.poll(() => stepped.sink.readings.at(-1)?.timeMs).toBeGreaterThan(thawedMs)
  // Readings for seconds that fall entirely within the freeze.
  const invented = stepped.sink.readings.filter(
    ({ timeMs }) => timeMs > frozenMs && timeMs + 1000 <= thawedMs,
  )
  expect(invented).toEqual([])
  expect(await plc.get('Valve')).toBe('3')
})

it("resets the connection through the library's private socket", async () => {
  const options = { security: 'None', certificatesFolder: join(folder, 'own'), node: 'edge-a' } as const
  const client = await createClient(options, {}, SecurityPolicy.None)
  await client.connect(plc.address)
  resetConnection(client)
  await expect(client.getEndpoints()).rejects.toThrow()
  await client.disconnect()
})

it('finds a namespace after its index changes, and still confirms values when keep-alives are rare', async () => {
  const { sink } = watch([{ field: PRESS }, { field: 'ns=2;i=1001' }])
  const target = createTarget(PRESS)
  await expect.poll(() => sink.newest).toEqual([6, 6])
  await plc.stop()
  plc = await AsyncuaPlc.start(folder, { port: plc.port, options: ['shifted', 'slow'] })
  await expect.poll(() => sink.newest).toEqual([6, 240])
  await expect.poll(() => target.connection).toBeDefined()
  await target.send('a', '5')
  await expect.poll(() => sink.newest).toEqual([5, 240])
  const { confirmations } = sink
  await expect.poll(() => sink.confirmations).toBeGreaterThan(confirmations + 2)
})
