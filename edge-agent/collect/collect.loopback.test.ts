// Tests the collector as a separate process, as it runs in a pod.
import { afterEach, beforeEach, expect, it } from 'vitest'

import { lastingPort } from '#federation/wire/testing/lasting-port.ts'

import { PROFILE } from '../testing/collector.ts'
import { COUNTER, CollectorStage } from '../testing/collector-stage.ts'
import { restartUnderTraffic } from '../testing/restarts.ts'

let stage: CollectorStage
beforeEach(async () => {
  stage = await CollectorStage.set()
})
afterEach(async () => {
  await stage.clear()
})

/** Publishes increasing numbers until the collector has stored one. @returns the next number */
async function countOn(next: number): Promise<number> {
  const first = next
  await expect
    .poll(async () => {
      await stage.send(`{"count":${next++}}`)
      return (stage.counts().at(-1) ?? -1) >= first
    })
    .toBe(true)
  return next
}

it('stores each reading once across repeated kills, and reports its sensors to the hub', async () => {
  let next = 0
  for (const signal of ['SIGKILL', 'SIGTERM', 'SIGKILL'] as const) {
    const collector = await stage.startCollector()
    next = await countOn(next)
    const before = stage.counts()
    await collector.kill(signal)
    expect(stage.counts().slice(0, before.length)).toEqual(before)
  }
  const kept = stage.counts()
  expect(kept).toEqual([...new Set(kept)].toSorted((one, other) => one - other))
  expect(stage.report).toMatchObject({
    profile: PROFILE,
    sensors: [{ name: 'counter', refused: 0, dropped: 0, problemReason: '' }],
  })
})

it('neither loses nor duplicates QoS 1 readings across restarts, with and without steps', async () => {
  const { sent, ...errors } = await restartUnderTraffic(stage, [
    { signal: 'SIGKILL', afterMs: 150 },
    { signal: 'SIGTERM', afterMs: 50 },
    { signal: 'SIGKILL', afterMs: 0 },
  ])
  expect(sent).toBeGreaterThan(0)
  expect(errors).toEqual({ rows: { lost: 0, twice: 0 }, sums: { lost: 0, twice: 0 } })
})

it('reports unreachable sources and invalid messages to the hub', async () => {
  const problems = () => stage.report?.sensors.map(({ problemReason }) => problemReason)
  const opcua = { address: `opc.tcp://127.0.0.1:${await lastingPort()}`, security: 'None' }
  await stage.broker.goAway()
  const collector = await stage.startCollector({ ...COUNTER, name: 'plc', opcua })
  await expect.poll(problems).toEqual(['SourceUnreachable', 'SourceUnreachable'])
  expect(stage.report?.sensors[1]?.problemMessage).toContain('cannot be established')
  await stage.broker.comeBack()
  await expect
    .poll(async () => {
      await stage.send('secret')
      return problems()
    })
    .toEqual(['MessagesRefused', 'SourceUnreachable'])
  expect(collector.log()).toContain('connected')
  expect(collector.log()).not.toContain('secret')
  expect(JSON.stringify(stage.report)).not.toContain('secret')
})
