// Runs the collector in a separate process, the way a pod does.
import { afterEach, beforeEach, expect, it } from 'vitest'

import { findStablePort } from '#federation/wire/testing/stable-port.ts'

import { PROFILE, readReadings } from '../testing/collector-process.ts'
import { COUNTER, CollectorFixture } from '../testing/collector-fixture.ts'
import { restartUnderTraffic } from '../testing/collector-restarts.ts'
import { fakeJpeg } from './testing/frames.ts'

let fixture: CollectorFixture
beforeEach(async () => {
  fixture = await CollectorFixture.create()
})
afterEach(async () => {
  await fixture.dispose()
})

/** Publishes increasing numbers until the collector has stored one. Returns the next unused number. */
async function publishUntilStored(next: number): Promise<number> {
  const first = next
  await expect
    .poll(async () => {
      await fixture.send(`{"count":${next++}}`)
      return (fixture.counts().at(-1) ?? -1) >= first
    })
    .toBe(true)
  return next
}

it('stores each reading exactly once across repeated kills', async () => {
  let next = 0
  for (const signal of ['SIGKILL', 'SIGTERM', 'SIGKILL'] as const) {
    const collector = await fixture.startCollector()
    next = await publishUntilStored(next)
    const before = fixture.counts()
    await collector.kill(signal)
    expect(fixture.counts().slice(0, before.length)).toEqual(before)
  }
  const stored = fixture.counts()
  expect(stored).toEqual([...new Set(stored)].toSorted((one, other) => one - other))
  expect(fixture.report).toMatchObject({
    profile: PROFILE,
    sensors: [{ name: 'counter', refused: 0, dropped: 0, problemReason: '' }],
  })
})

it('neither loses nor duplicates QoS 1 readings across restarts, with and without steps', async () => {
  const { sent, ...errors } = await restartUnderTraffic(fixture, [
    { signal: 'SIGKILL', afterMs: 150 },
    { signal: 'SIGTERM', afterMs: 50 },
    { signal: 'SIGKILL', afterMs: 0 },
  ])
  expect(sent).toBeGreaterThan(0)
  expect(errors).toEqual({ rows: { lost: 0, twice: 0 }, sums: { lost: 0, twice: 0 } })
})

it('reports unreachable sources and invalid messages to the hub', async () => {
  const problems = () => fixture.report?.sensors.map(({ problemReason }) => problemReason)
  const opcua = { address: `opc.tcp://127.0.0.1:${await findStablePort()}`, security: 'None' }
  await fixture.broker.kill()
  const collector = await fixture.startCollector({ ...COUNTER, name: 'plc', opcua })
  await expect.poll(problems).toEqual(['SourceUnreachable', 'SourceUnreachable'])
  expect(fixture.report?.sensors[1]?.problemMessage).toContain('cannot be established')
  await fixture.broker.launch()
  await expect
    .poll(async () => {
      await fixture.send('secret')
      return problems()
    })
    .toEqual(['MessagesRefused', 'SourceUnreachable'])
  expect(collector.log()).toContain('connected')
  expect(collector.log()).not.toContain('secret')
  expect(JSON.stringify(fixture.report)).not.toContain('secret')
})

it("stores Frigate's snapshots with camera and label, but not the retained one", async () => {
  const mqtt = {
    address: `mqtt://127.0.0.1:${fixture.broker.port}`,
    topic: 'frigate/{device}/{label}/snapshot',
  }
  await fixture.device.publishAsync('frigate/door/cat/snapshot', fakeJpeg('old'), { retain: true, qos: 1 })
  await fixture.startCollector({ ...COUNTER, name: 'objects', properties: undefined, frames: {}, mqtt })
  await expect
    .poll(async () => {
      await fixture.device.publishAsync('frigate/gate/car/snapshot', fakeJpeg('new'), { retain: true })
      return readReadings(fixture.folder, 'objects.frames-v1')
    })
    .toMatchObject([{ device: 'gate', label: 'car', jpeg: new Uint8Array(fakeJpeg('new')) }])
})
