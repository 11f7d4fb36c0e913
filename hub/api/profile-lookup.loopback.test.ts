// Tests a collector that keeps running because its node missed the deletion of its pod. Uses a real hub and broker.
import { once } from 'node:events'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { status } from '@grpc/grpc-js'
import { connectAsync } from 'mqtt'
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import { PROFILE, readReadings, startCollector } from '#edge-agent/testing/collector-process.ts'
import { createTokenIssuer } from '#federation/coordinator/server/token-issuer.ts'
import type { ProfileFound, ProfileQuery } from '#federation/wire/generated/tributary.ts'
import { buildNodeConfig } from '#operator/device-profile/agent-access.ts'
import { aSensorProfile } from '#operator/device-profile/testing/builders.ts'
import { bearer, call } from '../testing/clients.ts'
import { podToken } from '../testing/fakes.ts'
import { collectorReport } from '../testing/reports.ts'
import { Scenario, until } from '../testing/scenario.ts'
import { createDeletionCheck } from './profile-lookup.ts'

const OWNER = { namespace: 'city', serviceAccount: 'default', pod: { name: 'old', uid: 'u', node: 'a' } }
const issuer = await createTokenIssuer('1h')
const YEAR_MS = 365 * 86_400_000

let scenario: Scenario
/** The profiles of the namespace `city`. Undefined while the API server is down. */
let profiles: string[] | undefined
let lookups = 0
let aheadMs = 0

beforeAll(async () => {
  // The test hub's TokenReview knows none of this issuer's tokens, as if their pods were deleted.
  scenario = await Scenario.start({
    clock: { now: () => Date.now() + aheadMs },
    tokenKeys: () => Promise.resolve(issuer.keys),
    listProfiles: (namespace) => {
      lookups += 1
      if (!profiles) return Promise.reject(new Error('the API server is down'))
      return Promise.resolve(namespace === 'city' ? profiles : [])
    },
  })
})
beforeEach(() => {
  profiles = [PROFILE]
  aheadMs = 0
})
afterAll(async () => scenario.stop())

async function find(profile: string, token: string): Promise<ProfileFound> {
  const { collection } = scenario.clients
  return call<ProfileQuery, ProfileFound>(collection.findProfile.bind(collection), { profile }, token)
}

it("looks only in the token's namespace, also if the token expired long ago", async () => {
  aheadMs = YEAR_MS
  const token = await issuer.issue(OWNER)
  expect(await find(PROFILE, token)).toEqual({ isGone: false })
  expect(await find('recreated', token)).toEqual({ isGone: true })
  expect(await find(PROFILE, await issuer.issue({ ...OWNER, namespace: 'village' }))).toEqual({
    isGone: true,
  })
})

it("gives no verdict for another cluster's token, or without the API server", async () => {
  const foreign = await (await createTokenIssuer()).issue(OWNER)
  await expect(find('any', foreign)).rejects.toMatchObject({ code: status.UNAUTHENTICATED })
  profiles = undefined
  await expect(find('any', await issuer.issue(OWNER))).rejects.toMatchObject({ code: status.UNAVAILABLE })
})

it('finds the deleted profile of a connected collector with one list a minute', async () => {
  let nowMs = 0
  const listProfiles = vi.fn(() => (profiles ? Promise.resolve(profiles) : Promise.reject(new Error('down'))))
  const isDeleted = createDeletionCheck({ listProfiles, clock: { now: () => nowMs } })
  const check = (atMs: number, uid: string, sinceMs = 0) => {
    nowMs = atMs
    return isDeleted({ namespace: 'city', uid }, sinceMs)
  }
  expect([await check(60_000, PROFILE), await check(61_000, 'deleted')]).toEqual([false, true])
  expect(await check(70_000, 'newer-than-the-list', 65_000)).toBe(false)
  expect(listProfiles).toHaveBeenCalledOnce()
  profiles = undefined
  await expect(check(120_000, PROFILE)).rejects.toThrow('down')
  profiles = []
  expect(await check(180_000, PROFILE)).toBe(true)
})

it('ends the stream of a collector whose profile is deleted while it is connected', async () => {
  const stream = scenario.clients.collection.report(bearer(podToken('a')))
  let ending: unknown
  stream.on('error', (error: Error) => (ending = error))
  stream.write(collectorReport({}))
  await once(stream, 'data')
  profiles = []
  aheadMs = 60_000
  await until(() => {
    if (!ending) stream.write(collectorReport({}))
    return ending !== undefined
  })
  expect(ending).toMatchObject({
    code: status.UNAUTHENTICATED,
    details: expect.stringContaining('no longer exists') as string,
  })
})

it('stops a collector only when its profile is gone, and keeps it stopped until the profile is back', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'orphaned-'))
  const broker = await Mosquitto.start()
  onTestFinished(async () => broker.remove())
  const mqtt = { address: `mqtt://127.0.0.1:${broker.port}`, topic: 'traffic/{device}/minute' }
  const device = await connectAsync(mqtt.address)
  onTestFinished(async () => device.endAsync(true))
  const profile = aSensorProfile({
    sensors: [{ name: 'road', mqtt, properties: [{ name: 'speed' }] }],
    actuators: [],
  })
  const { sensors } = JSON.parse(buildNodeConfig(profile, new Map())) as { sensors: object[] }
  const start = async (port: number) => {
    const hub = { ...scenario.endpoint, port, host: '127.0.0.1', readToken: () => issuer.issue(OWNER) }
    const collector = await startCollector(dir.path, { hub, sensors })
    onTestFinished(async () => {
      await collector.kill('SIGKILL')
    })
    return collector
  }
  const untilStored = async (name: string) =>
    until(async () => {
      await device.publishAsync(`traffic/${name}/minute`, '{"speed": 50}')
      return readReadings(dir.path, 'road').some((row) => row['device'] === name)
    })
  const untilAskedTwice = async (before = lookups) => until(() => Promise.resolve(lookups >= before + 2))

  const first = await start(scenario.endpoint.port)
  await untilAskedTwice()
  profiles = undefined
  await untilAskedTwice()
  await untilStored('while-rejected')

  profiles = []
  expect(await first.exited).toBe(143)

  // Restart the collector without a reachable hub: it gets the broker's port, where no hub answers.
  const offline = await start(broker.port)
  await until(() => Promise.resolve(offline.log().includes('failed to ask the hub')))
  expect(offline.log()).toContain('this collector is idle')
  expect(offline.log()).not.toContain('hub connection lost')
  expect(await offline.kill('SIGTERM')).toBe(143)

  profiles = [PROFILE]
  await start(scenario.endpoint.port)
  await untilStored('after-restore')
}, 120_000)
