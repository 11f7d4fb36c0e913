// Runs `serve` and `fetch` as separate processes that share a directory. Either process may start first or be killed at
// any time.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { status } from '@grpc/grpc-js'
import { UnsecuredJWT } from 'jose'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { encodeModelDelta } from '#federation/artifact/model-delta.ts'
import { computeDigest } from '#util/digest.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'

import { type EdgeProcess, startEdgeProcess, startServing } from '../testing/edge-process.ts'
import { SIGNING, largeModel, publish } from '../testing/published-models.ts'
import { ScriptedDistribution, probeServedVersion } from '../testing/scripted-distribution.ts'

let folder: string
let distribution: ScriptedDistribution
let port: number
let processes: EdgeProcess[]

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'agent-'))
  distribution = await ScriptedDistribution.start()
  port = await findStablePort()
  processes = []
})
afterEach(async () => {
  for (const running of processes) await running.kill('SIGKILL')
  distribution.hub.close()
  await rm(folder, { recursive: true })
})

function track(running: EdgeProcess): EdgeProcess {
  processes.push(running)
  return running
}

const stateFolder = () => join(folder, 'state')
const serve = () => track(startServing(stateFolder(), port))
const fetchModels = async () => {
  const flags = ['fetch', '--state-folder', stateFolder()]
  return track(await startEdgeProcess(folder, flags, { hub: distribution.hub.endpoint, environment: {} }))
}

const reported = () => distribution.reported?.version
const servedVersion = async () => await probeServedVersion(port)

describe('server and fetcher as separate processes', () => {
  it("reports the server's loaded version, or AgentSilent while the server is down", async () => {
    distribution.rollOut({ version: 1 })
    await fetchModels()
    const first = serve()
    await expect.poll(reported).toBe(1)
    expect(await servedVersion()).toBe(1)

    await first.kill('SIGKILL')
    await expect
      .poll(() => distribution.reported)
      .toMatchObject({ version: 0, digest: '', failureReason: 'AgentSilent', failedVersion: 1 })
    distribution.rollOut({ version: 2 })
    serve()
    await expect.poll(reported).toBe(2)
    expect(await servedVersion()).toBe(2)
  })

  it('serves after a restart, even if the hub, the token and the fetcher are missing', async () => {
    distribution.rollOut({ version: 1 })
    const fetching = await fetchModels()
    const first = serve()
    await expect.poll(reported).toBe(1)
    await fetching.kill('SIGKILL')
    expect(await servedVersion()).toBe(1)
    await first.kill('SIGKILL')
    await rm(join(folder, 'token'))
    const second = serve()
    await expect.poll(servedVersion).toBe(1)
    expect(await second.kill('SIGTERM')).toBe(143)
  })

  it('keeps serving when the fetcher exits because its token expired', async () => {
    distribution.rollOut({ version: 1 })
    const before = await fetchModels()
    serve()
    await expect.poll(reported).toBe(1)
    await before.kill('SIGKILL')
    const { hub } = distribution
    // The token is valid for one second, regardless of this machine's clock.
    const inAYear = Math.floor(Date.now() / 1000) + 31_536_000
    const token = new UnsecuredJWT({}).setAudience('tributary-hub').setIssuedAt(inAYear - 1)
    const readToken = async () => Promise.resolve(token.setExpirationTime(inAYear).encode())
    hub.endpoint = { ...hub.endpoint, readToken }
    distribution.streamError = { code: status.UNAUTHENTICATED, details: 'the token is not valid' }
    const fetching = await fetchModels()
    expect(await fetching.exited).toBe(1)
    expect(fetching.log()).toContain('was not renewed, and the hub rejects it; exiting')
    expect(await servedVersion()).toBe(1)
  })

  it('serves a complete version after both processes are killed during an update', async () => {
    distribution.rollOut({ version: 1 })
    let pair = [await fetchModels(), serve()]
    await expect.poll(reported).toBe(1)
    for (const version of [2, 3]) {
      distribution.rollOut({ version })
      await new Promise((resolve) => setTimeout(resolve, Math.random() * 400))
      for (const running of pair) await running.kill('SIGKILL')
      pair = [serve(), await fetchModels()]
      await expect.poll(servedVersion).toBeGreaterThanOrEqual(version - 1)
      await expect.poll(reported).toBe(version)
      expect(await servedVersion()).toBe(version)
    }
  })

  it('does not blame a new version for server restarts', async () => {
    distribution.rollOut({ version: 1 })
    const fetching = await fetchModels()
    let serving = serve()
    await expect.poll(reported).toBe(1)
    distribution.rollOut({ version: 2 })
    await expect.poll(reported).toBe(2)
    await fetching.kill('SIGKILL')
    for (const version of [2, 2, 2]) {
      await serving.kill('SIGKILL')
      serving = serve()
      await expect.poll(servedVersion).toBe(version)
    }
    distribution.reports.length = 0
    await fetchModels()
    await expect.poll(() => distribution.reported).toMatchObject({ version: 2, failureReason: '' })
  })

  it('reports a failed download and keeps serving the previous version', async () => {
    distribution.rollOut({ version: 1 })
    await fetchModels()
    serve()
    await expect.poll(reported).toBe(1)
    distribution.setDesired([publish({ version: 2 }).wanted])
    await expect
      .poll(() => distribution.reported)
      .toMatchObject({ version: 1, failureReason: 'DownloadFailed', failedVersion: 2 })
    expect(await servedVersion()).toBe(1)
  })

  it('builds a new version from the previous version when the hub offers a delta', async () => {
    const base = largeModel(1)
    const next = largeModel(2)
    distribution.rollOut({ version: 1, model: base })
    await fetchModels()
    serve()
    await expect.poll(reported).toBe(1)
    const { wanted, envelope } = publish({ version: 2, model: next })
    const delta = (await encodeModelDelta(base, next))!
    // The hub does not have the full model file.
    for (const blob of [envelope, delta]) distribution.hub.addBlob(blob)
    const blob = { digest: computeDigest(delta), size: delta.length }
    distribution.setDesired([{ ...wanted, deltas: [{ baseDigest: computeDigest(base), blob }] }])
    await expect.poll(reported).toBe(2)
    expect(await servedVersion()).toBe(2)
  })

  it("reports the previous version's request counts as soon as a new version is loaded", async () => {
    distribution.rollOut({ version: 1 })
    await fetchModels()
    serve()
    await expect.poll(reported).toBe(1)
    const before = performance.now()
    expect(await servedVersion()).toBe(1)
    const rules = { slowerThanSeconds: 0, comparedPercent: 0, shadowPercent: 0 }
    distribution.rollOut({ version: 2 }, { ...rules, confirm: false })
    await expect.poll(reported).toBe(2)
    const counts = [{ version: 1, metric: 'errorRate', bad: 0, total: 1 }]
    expect(distribution.reported).toMatchObject({ details: { counts } })
    const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
    const silence = /^tributary_agent_hub_silence_seconds (.+)$/m.exec(metrics)?.[1]
    // Only the fetcher talks to the hub. The server's time since the last hub contact can be this short only if the
    // fetcher reported that contact to the server.
    expect(Number(silence)).toBeLessThan((performance.now() - before) / 1000)
  })

  it('uses the same state directory format as the single-process agent', async () => {
    const flags = ['agent', '--state-folder', stateFolder(), '--port', String(port)]
    const { endpoint } = distribution.hub
    const startAgent = async () =>
      track(await startEdgeProcess(folder, flags, { hub: endpoint, environment: SIGNING }))
    distribution.rollOut({ version: 1 })
    const before = await startAgent()
    await expect.poll(reported).toBe(1)
    await before.kill('SIGKILL')
    const serving = serve()
    await expect.poll(servedVersion).toBe(1)
    await serving.kill('SIGKILL')
    await startAgent()
    await expect.poll(servedVersion).toBe(1)
  })
})
