// The Collection service: which pods may report on a profile, and what the operator receives.
import type { ServiceError } from '@grpc/grpc-js'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import {
  Change_Kind,
  type Change,
  type CollectionRequest,
  type CollectionState,
  type CollectorReport,
} from '#federation/wire/generated/tributary.ts'
import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import { PROFILE as COLLECTOR, startCollector } from '#edge-agent/testing/collector-process.ts'
import { buildNodeConfig } from '#operator/device-profile/agent-access.ts'
import { aSensorProfile } from '#operator/device-profile/testing/builders.ts'
import { bearer, call } from '../testing/clients.ts'
import { operatorToken, podToken } from '../testing/fakes.ts'
import { collectorReport, PROFILE } from '../testing/reports.ts'
import { Scenario, until } from '../testing/scenario.ts'

let scenario: Scenario
beforeAll(async () => {
  scenario = await Scenario.start()
})
afterAll(async () => scenario.stop())

const readState = async (profile: string, namespace: string): Promise<CollectionState> => {
  const { control } = scenario.clients
  const read = control.readCollection.bind(control)
  return call<CollectionRequest, CollectionState>(read, { profile, namespace }, operatorToken)
}
const readProfileState = async (namespace: string): Promise<CollectionState> => readState(PROFILE, namespace)

/** Opens a collector stream and waits until the hub acknowledges the first report. */
async function openCollectorStream(token: string, first: CollectorReport) {
  const stream = scenario.clients.collection.report(bearer(token))
  const acknowledged = new Promise((resolve, reject: (error: ServiceError) => void) => {
    stream.once('data', resolve)
    stream.on('error', reject)
  })
  stream.write(first)
  await acknowledged
  stream.on('error', () => undefined)
  return stream
}

it('notifies the operator of collector changes and serves the new state', async () => {
  const changes: Change[] = []
  const watch = scenario.clients.control.watch({}, bearer(operatorToken))
  watch.on('error', () => undefined).on('data', (change: Change) => changes.push(change))
  const stream = await openCollectorStream(podToken('a'), collectorReport({ devices: 3 }))
  expect(await readProfileState('city')).toMatchObject({ collectors: 1, devices: 3, troubled: 0 })
  await until(async () => Promise.resolve(changes.some(({ kind }) => kind === Change_Kind.PROFILE)))
  expect(changes).toContainEqual({ kind: Change_Kind.PROFILE, namespace: 'city', name: '', uid: PROFILE })
  stream.write(collectorReport({ devices: 3, problemReason: 'DiskFull' }))
  await until(async () => (await readProfileState('city')).troubled === 1)
  stream.end()
  await until(async () => (await readProfileState('city')).collectors === 0)
  watch.cancel()
})

it('receives reports from a real collector whose configuration the operator generated', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'collector-'))
  const broker = await Mosquitto.start()
  const hub = { ...scenario.endpoint, host: '127.0.0.1', readToken: () => Promise.resolve(podToken('d')) }
  const mqtt = { address: `mqtt://127.0.0.1:${broker.port}`, topic: 'traffic/{device}/minute' }
  const sensors = [{ name: 'segments', mqtt, properties: [{ name: 'speed' }] }]
  const text = buildNodeConfig(aSensorProfile({ sensors, actuators: [] }), new Map())
  const running = await startCollector(dir, { hub, ...(JSON.parse(text) as { sensors: object[] }) })
  try {
    await until(async () => (await readState(COLLECTOR, 'city')).collectors === 1)
    expect(await readState(COLLECTOR, 'city')).toMatchObject({ devices: 0, problems: [] })
  } finally {
    await running.kill('SIGKILL')
    await broker.remove()
    await rm(dir, { recursive: true })
  }
})

it('keeps the reports of different namespaces apart, and rejects a token that names no node', async () => {
  const foreign = await openCollectorStream(
    podToken('b', 'pod-b', 'village'),
    collectorReport({ devices: 9 }),
  )
  expect((await readProfileState('city')).devices).toBe(0)
  foreign.cancel()
  await expect(openCollectorStream(operatorToken, collectorReport())).rejects.toThrow('names no node')
})

it('closes a stream that switches profile or sends an invalid report', async () => {
  const getStreamError = async (second: CollectorReport): Promise<string> => {
    const stream = await openCollectorStream(podToken('c'), collectorReport())
    const reason = new Promise<string>((resolve) => {
      stream.once('error', (error: ServiceError) => resolve(error.details))
    })
    stream.write(second)
    return reason
  }
  expect(await getStreamError(collectorReport({}, { profile: 'other' }))).toContain(
    'open a new stream for other',
  )
  expect(await getStreamError(collectorReport({ name: '' }))).toContain('collector report: sensors.0.name')
})
