/*
 * Measures latency from sensor message to actuator message, with broker, collector and agent as separate processes.
 * node bench/devices/main.ts [--out FILE]
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

import { type MqttClient, connectAsync } from 'mqtt'

import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import { bundleImages, bundlePath } from '#build/images/bundle.ts'
import { startCollector } from '#edge-agent/testing/collector-process.ts'
import { type EdgeProcess, startEdgeProcess } from '#edge-agent/testing/edge-process.ts'
import { SIGNING } from '#edge-agent/testing/published-models.ts'
import { ScriptedDistribution } from '#edge-agent/testing/scripted-distribution.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { applyDataSettings } from '#training/data/data.ts'

import { cpuSeconds, readMemoryUsage } from '../processes.ts'
import { report, row } from '#build/report/rows.ts'

const MODEL = new URL('../../examples/traffic/model.onnx', import.meta.url)
const COLUMNS = Array.from({ length: 9 }, (_, column) => `c${column}`)
const ROWS = 10
const DEVICES = 20
const RATE = 100
const SECONDS = 60
/** Time for the first windows to fill and for the JIT to warm up. */
const WARM_UP_SECONDS = 10
/** Time to wait for the last predictions. */
const DRAIN_MS = 2_000
const GOAL_MS = 25

const folder = mkdtempSync(join(tmpdir(), 'tributary-devices-'))
// By default Mosquitto delays small packets by up to 40 ms (Nagle's algorithm).
const broker = await Mosquitto.start({ settings: ['set_tcp_nodelay true'] })
const distribution = await ScriptedDistribution.start()
const processes: EdgeProcess[] = []
try {
  const address = `mqtt://127.0.0.1:${broker.port}`
  await startPrograms(address)
  await delay(WARM_UP_SECONDS * 1000)
  const idle = readMemoryUsage([processes.at(-1)?.pid ?? NaN]).resident
  const client = await connectAsync(address)
  // Send immediately, as if each device had its own connection.
  if (client.stream instanceof Socket) client.stream.setNoDelay(true)
  const { latencies, processorMs } = await measureLatency(client)
  latencies.sort((a, b) => a - b)
  await client.endAsync()
  const percentile = (share: number): number => latencies[Math.ceil(share * latencies.length) - 1] ?? NaN
  const summary = [0.5, 0.9, 1].map((share) => `${percentile(share).toFixed(1)} ms`).join(', ')
  report({
    rows: [
      row({
        name: `sensor to actuator at ${RATE} messages per second, 99th percentile`,
        value: latencies.length === 0 ? null : percentile(0.99),
        unit: 'ms',
        goal: GOAL_MS,
        direction: 'atMost',
        note: `median, 90th percentile and maximum: ${summary}; ${latencies.length} of ${RATE * SECONDS} answered, ${processorMs.toFixed(1)} ms of CPU time each`,
      }),
      row({ name: 'memory of an idle collector', value: idle, unit: 'MB', goal: 110, direction: 'atMost' }),
    ],
  })
} finally {
  for (const running of processes) await running.kill('SIGKILL')
  distribution.hub.close()
  await broker.remove()
  rmSync(folder, { recursive: true })
}

async function startPrograms(address: string): Promise<void> {
  // Use the bundle, as the image does: running TypeScript directly loads a compiler into each thread.
  await bundleImages()
  const program = bundlePath('edge-agent')
  const window = { rows: ROWS, order: 'ColumnsFirst' }
  const data = JSON.stringify({ columns: COLUMNS.map((name) => ({ name })), window })
  distribution.rollOut({ model: applyDataSettings(readFileSync(MODEL), data) })
  const agentPort = await findStablePort()
  const flags = ['--state-folder', join(folder, 'agent'), '--host', '127.0.0.1', '--port', String(agentPort)]
  const hub = distribution.hub.endpoint
  processes.push(
    await startEdgeProcess(folder, ['agent', ...flags], { hub, environment: SIGNING, program: [program] }),
  )
  const sensor = {
    name: 'roads',
    mqtt: { address, topic: 'roads/{device}/values' },
    timestamp: 'time',
    properties: COLUMNS.map((name) => ({ name })),
    retentionSeconds: 3600,
    maximumBytes: 2 ** 28,
  }
  const actuator = {
    name: 'signals',
    mqtt: { address, topic: 'roads/{device}/plan' },
    model: 'city.traffic',
    sensor: sensor.name,
    input: { columns: COLUMNS, rows: ROWS },
  }
  const settings = { hub, sensors: [sensor], actuators: [actuator], agentPort, program }
  processes.push(await startCollector(folder, settings))
}

interface ExchangeResult {
  /** Latency of each prediction, in milliseconds. */
  readonly latencies: number[]
  /** CPU time that the child processes spend per message. */
  readonly processorMs: number
}

async function measureLatency(client: MqttClient): Promise<ExchangeResult> {
  /** Send times, keyed by the device and timestamp that the prediction echoes. */
  const sentMs = new Map<string, number>()
  const latencies: number[] = []
  client.on('message', (_topic, payload) => {
    const { device, time } = JSON.parse(payload.toString()) as { device: string; time: string }
    const startMs = sentMs.get(device + time)
    if (startMs !== undefined) latencies.push(performance.now() - startMs)
  })
  await client.subscribeAsync('roads/+/plan')
  // Wait until the agent and collector respond.
  while (latencies.length === 0) {
    send(client, 'first', sentMs)
    await delay(100)
  }
  const startMs = performance.now()
  let startSeconds = 0
  for (let count = 0; count < (WARM_UP_SECONDS + SECONDS) * RATE; count++) {
    await delay(Math.max(0, startMs + (count * 1000) / RATE - performance.now()))
    if (count === WARM_UP_SECONDS * RATE) {
      sentMs.clear()
      latencies.length = 0
      startSeconds = childCpuSeconds()
    }
    send(client, `d${count % DEVICES}`, sentMs)
  }
  await delay(DRAIN_MS)
  return { latencies, processorMs: (1000 * (childCpuSeconds() - startSeconds)) / (RATE * SECONDS) }
}

/** CPU seconds of all child processes. */
function childCpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  return cpuSeconds([process.pid]) - (user + system) / 1e6
}

function send(client: MqttClient, device: string, sentMs: Map<string, number>): void {
  const time = new Date().toISOString()
  const values = COLUMNS.map((name, column) => [name, Math.sin(sentMs.size + column)])
  sentMs.set(device + time, performance.now())
  client.publish(`roads/${device}/values`, JSON.stringify({ time, ...Object.fromEntries(values) }))
}
