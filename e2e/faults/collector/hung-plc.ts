// Counts the short pulses that a collector detects on an OPC UA server. Then freezes the server, counts spurious rows
// and measures the fail-safe delay.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

import { connectAsync } from 'mqtt'

import { type Row, row } from '#build/report/rows.ts'
import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import { AsyncuaPlc } from '#edge-agent/collector/testing/asyncua-plc.ts'
import { readReadings, startCollector } from '#edge-agent/testing/collector-process.ts'
import { startEdgeProcess } from '#edge-agent/testing/edge-process.ts'
import { SIGNING } from '#edge-agent/testing/published-models.ts'
import { ScriptedDistribution } from '#edge-agent/testing/scripted-distribution.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { applyDataSettings } from '#training/data/data.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

/** In each case, a sensor's constant value switches an actuator on. */
const CASES = [
  { name: 'on-change', stepSeconds: undefined, afterSeconds: 5 },
  { name: 'short-steps', stepSeconds: 1, afterSeconds: 5 },
  { name: 'long-steps', stepSeconds: 10, afterSeconds: 15 },
]
/** The server is frozen at each of these offsets within a 10 s sampling interval. */
const PHASES_MS = [1_700, 5_300, 9_900]
/** Minimum freeze duration: long enough for every open sampling step to close. */
const FROZEN_MS = 18_000
const PULSES = 20
const PULSE_STEP_MS = 2_000
const WAIT_MS = 120_000

interface Fixture {
  readonly folder: string
  readonly plc: AsyncuaPlc
  /** Messages that the devices received, with Unix timestamps. */
  readonly received: { readonly topic: string; readonly payload: string; readonly atMs: number }[]
}

export async function measureHungPlc(): Promise<Row[]> {
  await using stack = new AsyncDisposableStack()
  const fixture = await createFixture(stack)
  await waitForAll(fixture, 'on')
  const healthyMs = Date.now()
  const pulses = await countPulses(fixture)
  const needless = fixture.received.filter(
    ({ payload, atMs }) => payload === 'safe' && atMs > healthyMs,
  ).length
  const freezes: Awaited<ReturnType<typeof freeze>>[] = []
  for (const phaseMs of PHASES_MS) freezes.push(await freeze(fixture, phaseMs))
  const spurious = freezes.reduce((sum, { rows }) => sum + rows, 0)
  const delays = CASES.map(
    (_, index) => Math.max(...freezes.map(({ lateMs }) => lateMs[index] ?? NaN)) / 1000,
  )
  const none = { goal: 0, direction: 'atMost' } as const
  return [
    row({ name: '400 ms pulses detected', value: pulses, goal: PULSES, unit: 'steps' }),
    row({ name: 'fail-safes triggered by a constant PLC value', value: needless, unit: 'messages', ...none }),
    row({ name: 'rows stored while the PLC is frozen', value: spurious, unit: 'rows', ...none }),
    row({
      name: 'longest fail-safe delay after the PLC freezes',
      value: Math.max(...delays),
      goal: 2,
      unit: 's',
      direction: 'atMost',
      note: CASES.map(({ name }, index) => `${name} ${delays[index]?.toFixed(2)} s`).join(', '),
    }),
  ]
}

async function createFixture(stack: AsyncDisposableStack): Promise<Fixture> {
  const folder = await mkdtemp(join(tmpdir(), 'hung-plc-'))
  stack.defer(async () => await rm(folder, { recursive: true }))
  const plc = stack.adopt(await AsyncuaPlc.start(folder), async (started) => await started.stop())
  await plc.add('Pressure', { value: 9, type: 'Double' })
  await plc.add('Pulse', { value: false, type: 'Boolean' })
  const broker = stack.adopt(await Mosquitto.start(), async (started) => await started.remove())
  const brokerAddress = `mqtt://127.0.0.1:${broker.port}`
  const device = stack.adopt(await connectAsync(brokerAddress), async (client) => await client.endAsync(true))
  const received: Fixture['received'] = []
  device.on('message', (topic, bytes) =>
    received.push({ topic, payload: bytes.toString(), atMs: Date.now() }),
  )
  await device.subscribeAsync('+')

  const distribution = stack.adopt(await ScriptedDistribution.start(), ({ hub }) => hub.close())
  const model = modelBytes({ nodes: [node('Identity', ['x'], 'y')], inputs: [x('batch', 1)] })
  distribution.rollOut({ model: applyDataSettings(model, JSON.stringify({ columns: [{ name: 'value' }] })) })
  const hub = distribution.hub.endpoint
  const agentPort = await findStablePort()
  const flags = ['--state-folder', join(folder, 'agent'), '--port', String(agentPort), '--host', '127.0.0.1']
  const agent = await startEdgeProcess(folder, ['agent', ...flags], { hub, environment: SIGNING })
  stack.defer(async () => {
    await agent.kill('SIGKILL')
  })
  const collector = await startCollector(folder, {
    hub,
    agentPort,
    ...buildCollectorSettings(plc.address, brokerAddress),
  })
  stack.defer(async () => {
    await collector.kill('SIGKILL')
  })
  return { folder, plc, received }
}

function buildCollectorSettings(plc: string, broker: string): { sensors: object[]; actuators: object[] } {
  const buildSensor = (name: string, stepSeconds: number | undefined, property: object) => ({
    name,
    stepSeconds,
    opcua: { address: plc, security: 'None' },
    properties: [{ name: 'value', ...property }],
    retentionSeconds: 3600,
    maximumBytes: 2 ** 24,
  })
  return {
    sensors: [
      ...CASES.map(({ name, stepSeconds }) => buildSensor(name, stepSeconds, { field: 'ns=2;s=Pressure' })),
      buildSensor('pulse', PULSE_STEP_MS / 1000, { field: 'ns=2;s=Pulse', aggregate: 'Maximum' }),
    ],
    actuators: CASES.map(({ name, afterSeconds }) => ({
      name,
      mqtt: { address: broker, topic: name },
      model: 'city.traffic',
      sensor: name,
      input: { columns: ['value'] },
      on: { level: 8, payload: 'on' },
      off: { level: 6, payload: 'off' },
      failSafe: { afterSeconds, payload: 'safe' },
    })),
  }
}

async function countPulses({ plc, folder }: Fixture): Promise<number> {
  const firstMs = Math.ceil(Date.now() / PULSE_STEP_MS) * PULSE_STEP_MS
  const steps = Array.from({ length: PULSES }, (_, step) => firstMs + step * PULSE_STEP_MS)
  for (const [step, beginMs] of steps.entries()) {
    await delay(Math.max(0, beginMs + 100 + 60 * step - Date.now()))
    await plc.set('Pulse', [true])
    await delay(400)
    await plc.set('Pulse', [false])
  }
  await delay(3 * PULSE_STEP_MS)
  return readReadings(folder, 'pulse').filter(
    ({ time, value }) => value === 1 && steps.includes(Number(time)),
  ).length
}

/** Freezes and resumes the PLC. `lateMs` is how late each fail-safe command arrived (negative if early). */
async function freeze(fixture: Fixture, phaseMs: number): Promise<{ rows: number; lateMs: number[] }> {
  const { plc, folder, received } = fixture
  await delay(10_000 - ((Date.now() - phaseMs) % 10_000))
  plc.freeze()
  const frozenMs = Date.now()
  await delay(FROZEN_MS)
  await waitForAll(fixture, 'safe')
  const thawedMs = Date.now()
  plc.thaw()
  await waitForAll(fixture, 'on')
  const spurious = CASES.flatMap(({ name, stepSeconds = 0 }) =>
    readReadings(folder, name).filter(
      ({ time }) => Number(time) > frozenMs && Number(time) + stepSeconds * 1000 < thawedMs,
    ),
  )
  // Use the last switch to the fail-safe state, because a late row may have switched the device on again.
  const lateMs = CASES.map(({ name, afterSeconds }) => {
    const own = received.filter(({ topic, atMs }) => topic === name && atMs <= thawedMs)
    const safe = own[own.findLastIndex(({ payload }) => payload !== 'safe') + 1]
    return (safe?.atMs ?? Infinity) - frozenMs - afterSeconds * 1000
  })
  return { rows: spurious.length, lateMs }
}

async function waitForAll({ received }: Fixture, payload: string): Promise<void> {
  const endMs = Date.now() + WAIT_MS
  const hasArrived = ({ name }: { name: string }) =>
    received.findLast(({ topic }) => topic === name)?.payload === payload
  while (!CASES.every(hasArrived)) {
    if (Date.now() > endMs)
      throw new Error(`not every device received "${payload}" within ${WAIT_MS / 1000} s`)
    await delay(100)
  }
}
