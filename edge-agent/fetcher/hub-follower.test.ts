import { once } from 'node:events'

import { pino } from 'pino'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'

import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import type { AgentReport, DesiredModels, Power, ServedModel } from '#federation/wire/generated/tributary.ts'
import type { keepStreamOpen, StreamOptions } from '#federation/wire/stream.ts'

import { HubFollower, type ModelServer } from './hub-follower.ts'

type Stream = StreamOptions<AgentReport, DesiredModels>

const MODEL = { namespace: 'city', name: 'traffic', version: 1 }
const told = new Error('stopped by test')

let sent: AgentReport[]
let deliver: Stream['onMessage']
let disconnect: Stream['onRetry']
let stop: AbortController

/** A fake stream that stays open until aborted. */
async function keepOpen({ onOpen, onMessage, onRetry, signal }: Stream): Promise<never> {
  deliver = onMessage
  disconnect = onRetry
  onOpen((report) => sent.push(report))
  await once(signal, 'abort')
  throw signal.reason
}

beforeEach(() => {
  sent = []
  stop = new AbortController()
  vi.useFakeTimers()
})
afterEach(() => {
  vi.useRealTimers()
})

async function follow(node: Partial<ModelServer>, getPower?: () => Power): Promise<never> {
  const follower = new HubFollower({
    power: { get: async () => Promise.resolve(getPower?.()) },
    hub: { authority: '' } as HubEndpoint,
    node: { report: async () => Promise.resolve([]), install: async () => Promise.resolve(true), ...node },
    softwareVersion: '0.7.0',
    log: pino({ level: 'silent' }),
    random: Math.random,
    signal: stop.signal,
    keepOpen: keepOpen as typeof keepStreamOpen,
  })
  return await follower.run()
}

it("reports the older of its own release and the server's, and again when the server is replaced", async () => {
  let release = '0.6.0'
  const running = follow({ getRelease: () => release })
  await vi.advanceTimersByTimeAsync(30_000)
  release = '0.8.0'
  await vi.advanceTimersByTimeAsync(30_000)
  expect(sent.map(({ softwareVersion }) => softwareVersion)).toEqual(['0.6.0', '0.7.0'])
  stop.abort(told)
  await expect(running).rejects.toBe(told)
})

it('reports the power with the first report, and again only when it changes', async () => {
  let chargePercent = 50
  const running = follow({}, () => ({ onMains: false, chargePercent }))
  await vi.advanceTimersByTimeAsync(30_000)
  chargePercent = 49
  await vi.advanceTimersByTimeAsync(30_000)
  expect(sent.map(({ power }) => power?.chargePercent)).toEqual([50, 49])
  stop.abort(told)
  await expect(running).rejects.toBe(told)
})

it('still reports when each poll takes longer than the poll interval', async () => {
  const report = async () =>
    new Promise<ServedModel[]>((resolve) => {
      setTimeout(() => resolve([MODEL as ServedModel]), 7_000)
    })
  const running = follow({ report })
  await vi.advanceTimersByTimeAsync(15_000)
  expect(sent).toMatchObject([{ softwareVersion: '0.7.0', models: [MODEL] }])
  stop.abort(told)
  await expect(running).rejects.toBe(told)
})

it('aborts a running install only when the desired state changes', async () => {
  const started: AbortSignal[] = []
  const install: ModelServer['install'] = async (_wanted, signal) => {
    started.push(signal)
    await once(signal, 'abort')
    throw signal.reason
  }
  const running = follow({ install })
  const want = async (version: number) => {
    deliver({
      models: [{ ...MODEL, version, manifest: { digest: `sha256:${version}`, size: 1 }, deltas: [] }],
    })
    await vi.advanceTimersByTimeAsync(1)
    return started.map(({ aborted }) => aborted)
  }
  expect(await want(1)).toEqual([false])
  expect(await want(1)).toEqual([false])
  expect(await want(2)).toEqual([true, false])
  stop.abort(told)
  await expect(running).rejects.toBe(told)
})

it('counts down the activation window without aborting the running install', async () => {
  const started: { window: unknown; signal: AbortSignal }[] = []
  let finish = (): void => undefined
  const install: ModelServer['install'] = async (wanted, signal) => {
    started.push({ window: wanted()[0]?.rules?.window, signal })
    await new Promise<void>((resolve) => (finish = resolve))
    return true
  }
  const running = follow({ install })
  const want = async (version: number, opensInSeconds: number, waitMs: number) => {
    const counting = { slowerThanSeconds: 0, comparedPercent: 0, shadowPercent: 0 }
    const rules = { ...counting, window: { opensInSeconds, lastsSeconds: 60 }, confirm: false }
    deliver({ models: [{ ...MODEL, version, manifest: { digest: 'sha256:1', size: 1 }, rules, deltas: [] }] })
    await vi.advanceTimersByTimeAsync(waitMs)
  }
  await want(1, 100, 1_000)
  await want(1, 99, 1_000)
  expect(started).toMatchObject([{ window: { opensInSeconds: 100 }, signal: { aborted: false } }])
  await want(2, 40, 31_000)
  finish()
  await vi.advanceTimersByTimeAsync(1)
  expect(started[1]?.window).toEqual({ opensInSeconds: expect.closeTo(9, 0) as number, lastsSeconds: 60 })
  stop.abort(told)
  finish()
  await expect(running).rejects.toBe(told)
})

it('tells the server how long ago the hub was last seen', async () => {
  const told: (number | undefined)[] = []
  const report: ModelServer['report'] = async (hubSeenSecondsAgo) => {
    told.push(hubSeenSecondsAgo)
    return Promise.resolve([])
  }
  const running = follow({ report })
  await vi.advanceTimersByTimeAsync(5_000)
  deliver({ models: [] })
  await vi.advanceTimersByTimeAsync(5_000)
  disconnect(new Error('connection lost'), 1)
  await vi.advanceTimersByTimeAsync(10_000)
  expect(told.slice(0, 2)).toEqual([undefined, undefined])
  expect(told.slice(-3)).toEqual([0, 5, 10])
  stop.abort(new Error('over'))
  await expect(running).rejects.toThrow('over')
})
