// Measures the twins API over TLS on loopback: snapshots, the latency of changes, memory, and the delay that readers
// cause in the event loop, which rounds share. Reviews are answered in the process, and no collector is connected.
// node bench/twins/main.ts [--twins 100000] [--readers 100] [--seconds 10] [--out FILE]
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { report, row, type Row } from '#build/report/rows.ts'
import type { Endpoint } from '#hub/twins/testing/client.ts'
import type { Command, Usage } from './protocol.ts'
import { follow, openStalled } from './reader.ts'

const CHANGES_PER_SECOND = [1_000, 5_000]
/** Lets changes that are still on their way count. */
const DRAIN_MS = 3_000

const { values } = parseArgs({
  options: {
    twins: { type: 'string', default: '100000' },
    readers: { type: 'string', default: '100' },
    seconds: { type: 'string', default: '10' },
    out: { type: 'string' },
  },
})
const twins = `${Number(values.twins).toLocaleString('en')} twins`
const readers = Number(values.readers)
const server = fork(new URL('server/main.ts', import.meta.url), [values.twins], { execArgv: ['--expose-gc'] })
const rows: Row[] = []
const delays: Usage[] = []
let latencies: number[] = []

async function receive<Message>(command?: Command): Promise<Message> {
  if (command) server.send(command)
  return (await once(server, 'message', { signal: AbortSignal.timeout(120_000) }))[0] as Message
}

function record(name: string, value: number | undefined, goal: [number, string], note: string): void {
  rows.push(row({ name, value: value ?? null, goal: goal[0], unit: goal[1], direction: 'atMost', note }))
}

async function measureSnapshots(endpoint: Endpoint, count: number, goalSeconds: number): Promise<() => void> {
  const startedMs = performance.now()
  const responses = await Promise.all(
    Array.from({ length: count }, () => follow(endpoint, (ms) => latencies.push(ms))),
  )
  const seconds = (performance.now() - startedMs) / 1000
  const usage = await receive<Usage>('measure')
  delays.push(usage)
  const megabytes = responses.reduce((sum, { socket }) => sum + socket.bytesRead, 0) / 1e6
  const note = `${megabytes.toFixed(0)} MB, ${usage.cpuSeconds.toFixed(1)} s of CPU in the server`
  record(
    `snapshot of ${twins}, ${count === 1 ? 'one reader' : `${count} readers at once`}`,
    seconds,
    [goalSeconds, 's'],
    note,
  )
  return () => {
    for (const response of responses) response.destroy()
  }
}

async function measureChanges(changesPerSecond: number): Promise<Usage> {
  latencies = []
  server.send({ changesPerSecond })
  await setTimeout(Number(values.seconds) * 1000)
  const usage = await receive<Usage>('measure')
  await setTimeout(DRAIN_MS)
  delays.push(usage)
  latencies.sort((one, other) => one - other)
  const at = (share: number): number | undefined => latencies[Math.floor(share * latencies.length)]
  const load = Math.round((100 * usage.cpuSeconds) / Number(values.seconds))
  const name = `latency of ${changesPerSecond.toLocaleString('en')} changes per second to ${readers} readers, 99th percentile`
  record(name, at(0.99), [1_000, 'ms'], `median ${String(at(0.5))} ms, ${load} % of a core`)
  return usage
}

try {
  const endpoint = await receive<Endpoint>()
  const idle = await receive<Usage>('measure')
  const closeFirst = await measureSnapshots(endpoint, 1, 2)
  closeFirst()
  const closeAll = await measureSnapshots(endpoint, readers, 60)
  for (const rate of CHANGES_PER_SECOND) await measureChanges(rate)
  closeAll()
  const stalled = await Promise.all(Array.from({ length: readers }, () => openStalled(endpoint)))
  server.send({ changesPerSecond: 10_000 })
  await setTimeout(Number(values.seconds) * 1000)
  const last = await receive<Usage>('measure')
  for (const response of stalled) response.destroy()
  const resident = Math.max(...[...delays, last].map(({ residentMegabytes }) => residentMegabytes))
  record(
    `memory added by ${readers} stalled readers while ${twins} change`,
    last.retainedMegabytes - idle.retainedMegabytes,
    [64, 'MB'],
    `${idle.retainedMegabytes.toFixed(0)} MB of heap and buffers without readers; at most ${resident.toFixed(0)} MB resident`,
  )
  const longest = Math.max(...delays.map(({ delayMaxMs }) => delayMaxMs))
  const p99 = Math.max(...delays.map(({ delayP99Ms }) => delayP99Ms))
  record(
    'event-loop delay in the busiest phase, 99th percentile',
    p99,
    [20, 'ms'],
    `longest ${longest.toFixed(0)} ms`,
  )
  report({ rows })
} finally {
  server.kill()
}
