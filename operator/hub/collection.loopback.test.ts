// Collectors and the operator at a hub: who may speak for a profile, and what the operator hears of it.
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
import { PROFILE as COLLECTOR, startCollector } from '#edge-agent/testing/collector.ts'
import { textOfCollection } from '#operator/device-profile/collection.ts'
import { aListeningProfile } from '#operator/device-profile/testing/listening.ts'
import { bearer, call } from './testing/clients.ts'
import { operatorToken, podToken } from './testing/fakes.ts'
import { collectorReport, PROFILE } from './testing/reports.ts'
import { Story, until } from './testing/story.ts'

let story: Story
beforeAll(async () => {
  story = await Story.begin()
})
afterAll(async () => story.end())

const stateOf = async (profile: string, namespace: string): Promise<CollectionState> => {
  const { control } = story.clients
  const read = control.readCollection.bind(control)
  return call<CollectionRequest, CollectionState>(read, { profile, namespace }, operatorToken)
}
const stateFor = async (namespace: string): Promise<CollectionState> => stateOf(PROFILE, namespace)

/** A collector's stream, once the hub has taken its first report. */
async function collector(token: string, first: CollectorReport) {
  const stream = story.clients.collection.report(bearer(token))
  const taken = new Promise((resolve, reject: (error: ServiceError) => void) => {
    stream.once('data', resolve)
    stream.on('error', reject)
  })
  stream.write(first)
  await taken
  stream.on('error', () => undefined)
  return stream
}

it('the operator reads what the collectors of a profile say, and is told of news', async () => {
  const told: Change[] = []
  const watch = story.clients.control.watch({}, bearer(operatorToken))
  watch.on('error', () => undefined).on('data', (change: Change) => told.push(change))
  const stream = await collector(podToken('a'), collectorReport({ devices: 3 }))
  expect(await stateFor('city')).toMatchObject({ collectors: 1, devices: 3, troubled: 0 })
  await until(async () => Promise.resolve(told.some(({ kind }) => kind === Change_Kind.PROFILE)))
  expect(told).toContainEqual({ kind: Change_Kind.PROFILE, namespace: 'city', name: '', uid: PROFILE })
  stream.write(collectorReport({ devices: 3, problemReason: 'DiskFull' }))
  await until(async () => (await stateFor('city')).troubled === 1)
  stream.end()
  await until(async () => (await stateFor('city')).collectors === 0)
  watch.cancel()
})

it('a real collector is heard, and told where its sensors are by the operator', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'collector-'))
  const broker = await Mosquitto.start()
  const hub = { ...story.endpoint, host: '127.0.0.1', readToken: () => Promise.resolve(podToken('d')) }
  const mqtt = { address: `mqtt://127.0.0.1:${broker.port}`, topic: 'traffic/{device}/minute' }
  const sensors = [{ name: 'segments', mqtt, properties: [{ name: 'speed' }] }]
  const text = textOfCollection(aListeningProfile({ sensors, actuators: [] }), new Map())
  const running = await startCollector(folder, { hub, ...(JSON.parse(text) as { sensors: object[] }) })
  try {
    await until(async () => (await stateOf(COLLECTOR, 'city')).collectors === 1)
    expect(await stateOf(COLLECTOR, 'city')).toMatchObject({ devices: 0, problems: [] })
  } finally {
    await running.kill('SIGKILL')
    await broker.remove()
    await rm(folder, { recursive: true })
  }
})

it('a pod of another namespace says nothing of the profile, and one without a node nothing at all', async () => {
  const foreign = await collector(podToken('b', 'pod-b', 'village'), collectorReport({ devices: 9 }))
  expect((await stateFor('city')).devices).toBe(0)
  foreign.cancel()
  await expect(collector(operatorToken, collectorReport())).rejects.toThrow('names no node')
})

it('a stream is of one profile, and its reports are checked', async () => {
  const ended = async (second: CollectorReport): Promise<string> => {
    const stream = await collector(podToken('c'), collectorReport())
    const reason = new Promise<string>((resolve) => {
      stream.once('error', (error: ServiceError) => resolve(error.details))
    })
    stream.write(second)
    return reason
  }
  expect(await ended(collectorReport({}, { profile: 'other' }))).toContain('open another one for other')
  expect(await ended(collectorReport({ name: '' }))).toContain('collector report: sensors.0.name')
})
