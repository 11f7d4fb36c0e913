// Runs two agents as processes on one port and one state directory, as a rolling update with `agent.surge` does.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { Agent, get, type IncomingMessage } from 'node:http'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { findStablePort } from '#federation/wire/testing/stable-port.ts'

import { type EdgeProcess, startServing } from '../../testing/edge-process.ts'
import { publish } from '../../testing/published-models.ts'
import { probeServedVersion } from '../../testing/scripted-distribution.ts'
import { ModelStore } from '../store/store.ts'
import { getSocketPath } from '../sync-protocol.ts'
import { isListening } from '../unix-socket.ts'
import { awaitReadySignal } from './ready-signal.ts'

let folder: string
let store: ModelStore
let port: number
let processes: EdgeProcess[]

async function install(version: number): Promise<string> {
  const { manifest, envelope, model } = publish({ version })
  await writeFile(join(folder, 'download'), model)
  await store.stage(manifest, envelope, join(folder, 'download'))
  await store.activate(manifest, envelope)
  return store.modelFile((await store.find(manifest))!, manifest)
}

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'surge-'))
  store = new ModelStore(join(folder, 'models'))
  port = await findStablePort()
  processes = []
})
afterEach(async () => {
  for (const running of processes) await running.kill('SIGKILL')
  await rm(folder, { recursive: true })
})

function start(surge = true) {
  const pod = randomUUID()
  const running = startServing(folder, port, { TRIBUTARY_SURGE: String(surge), TRIBUTARY_POD_UID: pod })
  processes.push(running)
  return { ...running, isReady: async () => await awaitReadySignal(pod) }
}

async function request(agent: Agent | false): Promise<IncomingMessage> {
  const outgoing = get({ host: '127.0.0.1', port, path: '/v2/models/traffic/ready', agent })
  const [response] = (await once(outgoing, 'response')) as [IncomingMessage]
  await once(response.resume(), 'end')
  return response
}

const hasSocket = async () => await isListening(getSocketPath(folder))

it('hands over the port without a failed request, but only to an agent that loads the same version', async () => {
  await install(1)
  const file = await install(2)
  const old = start()
  expect(await old.isReady()).toBe(true)
  await expect(once(createServer().listen({ port, reusePort: true }), 'listening')).rejects.toThrow(
    'EADDRINUSE',
  )

  await writeFile(file, 'damaged')
  const bad = start()
  expect(await bad.exited).toBe(2)
  await bad.silent
  expect(bad.log()).toContain('cannot load city/traffic, so the old agent keeps serving')
  expect(await probeServedVersion(port)).toBe(2)
  await writeFile(file, publish({ version: 2 }).model)

  const idle = new Agent({ keepAlive: true })
  await request(idle)
  const next = start()
  const statuses = new Set<number | undefined>()
  const runClient = async (agent: Agent | false) => {
    while (!old.log().includes('handed over')) statuses.add((await request(agent)).statusCode)
  }
  const clients = [false as const, false as const, new Agent({ keepAlive: true })].map(runClient)
  const [isReady] = await Promise.all([next.isReady(), ...clients])
  expect([isReady, ...statuses]).toEqual([true, 200])
  const stopping = old.kill('SIGTERM')
  expect((await request(idle)).headers.connection).toBe('close')
  expect(await stopping).toBe(143)
  expect((await request(false)).statusCode).toBe(200)
  await expect.poll(hasSocket).toBe(true)
})

it('waits for the port of an agent without surge, and restarts if its own successor exits', async () => {
  await install(1)
  const old = start(false)
  await expect.poll(hasSocket).toBe(true)
  expect((await fetch(`http://127.0.0.1:${port}/v2/health/ready?scope=pod`)).status).toBe(200)
  const next = start()
  expect(await next.isReady()).toBe(true)
  await install(2)
  await old.kill('SIGTERM')
  await expect.poll(hasSocket).toBe(true)
  expect(await probeServedVersion(port)).toBe(2)

  const last = start()
  await expect.poll(next.log).toContain('handed over')
  await last.kill('SIGKILL')
  expect(await next.exited).toBe(1)
})
