// Runs the commands as real processes, as in a pod, and kills and restarts them at arbitrary points.
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { status } from '@grpc/grpc-js'
import { UnsecuredJWT } from 'jose'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { blobPath, EXIT_REPLACE_POD, updatePath } from '#federation/wire/protocol.ts'
import { selfSignedCertificate } from '#federation/wire/testing/certificate.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { TestHub } from '#federation/wire/testing/test-hub.ts'
import { TestProxy } from '#federation/wire/testing/test-proxy.ts'

import { LOCAL, ScriptedCampaign, rowsAsCsv } from './testing/scripted-campaign.ts'
import { type EdgeProcess, PROGRAM, startEdgeProcess } from './testing/edge-process.ts'
import { SIGNING, publish } from './testing/published-models.ts'
import { ScriptedDistribution, probeServedVersion } from './testing/scripted-distribution.ts'

const CAMPAIGN = 'f0000000-0000-4000-8000-00000000000c'

let folder: string
let processes: EdgeProcess[]
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'edge-'))
  processes = []
})
afterEach(async () => {
  for (const running of processes) await running.kill('SIGKILL')
  await rm(folder, { recursive: true })
})

/** A recursive removal fails with ENOTEMPTY if the running process writes a file in the meantime. */
async function removeAtomically(path: string): Promise<void> {
  await rename(join(folder, path), join(folder, 'removed'))
}

describe('train', () => {
  let campaign: ScriptedCampaign
  beforeEach(async () => {
    campaign = await ScriptedCampaign.start()
    await writeFile(join(folder, 'rows.csv'), rowsAsCsv(40))
  })
  afterEach(() => {
    campaign.hub.close()
  })

  async function startPod(hub = campaign.hub.endpoint, more = {}): Promise<EdgeProcess> {
    const dataset = { path: join(folder, 'rows.csv'), labelColumns: ['target', 'other'] }
    const environment = {
      TRIBUTARY_CAMPAIGN: CAMPAIGN,
      TRIBUTARY_NODE_NAME: 'edge-a',
      TRIBUTARY_DATASET: JSON.stringify(dataset),
      ...more,
    }
    const flags = ['train', '--data-folder', folder, '--work-folder', join(folder, 'work')]
    const pod = await startEdgeProcess(folder, flags, { hub, environment })
    processes.push(pod)
    return pod
  }

  const accepted = () => campaign.hub.uploads.get(updatePath(CAMPAIGN, 1, 'edge-a'))?.accepted === true

  it('uploads a finished update after the pod is killed and restarted, then exits with status 0', async () => {
    campaign.assignTraining()
    campaign.hub.verdict = { status: 503, title: 'Busy', detail: 'not now' }
    const first = await startPod()
    await expect.poll(() => first.log()).toContain('training finished')
    expect(await first.kill('SIGKILL')).toBe('SIGKILL')
    campaign.hub.verdict = undefined
    const second = await startPod()
    await expect.poll(accepted).toBe(true)
    expect(second.log()).not.toContain('training finished')
    campaign.finish()
    expect(await second.exited).toBe(0)
  })

  it('exits when the hub rejects its expired token, so that a restart picks up a fresh token', async () => {
    // The token is valid for one second, regardless of this machine's clock.
    const inAYear = Math.floor(Date.now() / 1000) + 31_536_000
    const token = new UnsecuredJWT({}).setAudience('tributary-hub').setIssuedAt(inAYear - 1)
    campaign.hub.endpoint = {
      ...campaign.hub.endpoint,
      readToken: async () => Promise.resolve(token.setExpirationTime(inAYear).encode()),
    }
    campaign.streamError = { code: status.UNAUTHENTICATED, details: 'the token is not valid' }
    const pod = await startPod()
    expect(await pod.exited).toBe(1)
    expect(pod.log()).toContain('was not renewed, and the hub rejects it; exiting')
  })

  it('reports a training job as failed and stops retrying after the job crashes the process twice', async () => {
    campaign.assignTraining({ training: { ...LOCAL, epochs: 1_000_000 } })
    for (let death = 1; death <= 2; death++) {
      campaign.messages.length = 0
      const pod = await startPod()
      await expect.poll(() => campaign.received('progress').length).toBeGreaterThan(0)
      await pod.kill('SIGKILL')
    }
    await startPod()
    const message = expect.stringContaining('raise spec.template.resources.limits.memory') as string
    await expect
      .poll(() => campaign.received('failure'))
      .toEqual([{ round: 1, reason: 'TrainerKilled', message }])
  })

  it('uses HTTPS_PROXY for the hub but not for an edge controller', async () => {
    const controller = await ScriptedCampaign.start(
      { type: 'Plain' },
      undefined,
      await selfSignedCertificate(),
    )
    const proxy = await TestProxy.start(campaign.hub.endpoint.port)
    try {
      campaign.introduce(controller)
      controller.assignTraining()
      const hub = { ...campaign.hub.endpoint, host: 'localhost', port: 1 }
      await startPod(hub, { HTTPS_PROXY: proxy.url.href })
      const path = updatePath(CAMPAIGN, 1, 'edge-a')
      await expect.poll(() => controller.hub.uploads.get(path)?.accepted).toBe(true)
      expect(new Set(proxy.targets)).toEqual(new Set(['localhost:1']))
    } finally {
      proxy.close()
      controller.hub.close()
    }
  })

  it('trains with several worker threads started from the same entry file', async () => {
    campaign.hub.close()
    campaign = await ScriptedCampaign.start({ type: 'Plain' }, undefined, undefined, 3)
    expect(campaign.compiled.manifest.shards).toBe(3)
    campaign.assignTraining()
    const pod = await startPod()
    await expect.poll(accepted).toBe(true)
    campaign.finish()
    expect(await pod.exited).toBe(0)
  })

  it('locks its work directory, and frees the lock for the next pod when the process is killed', async () => {
    const first = await startPod()
    await expect.poll(() => campaign.received('hello').length).toBe(1)
    const second = await startPod()
    await expect.poll(() => second.log()).toContain('in use by another pod')
    expect(campaign.received('hello')).toHaveLength(1)
    await first.kill('SIGKILL')
    await expect.poll(() => campaign.received('hello').length).toBe(2)
    campaign.finish()
    expect(await second.exited).toBe(0)
    expect(await readdir(join(folder, 'work'))).toEqual(['lock'])
  })

  it.each(['work', 'work/blobs'])('exits if %s is deleted, and trains after the restart', async (path) => {
    const first = await startPod()
    await expect.poll(() => campaign.received('hello').length).toBe(1)
    await removeAtomically(path)
    expect(await first.exited).toBe(1)
    await first.silent
    expect(first.log()).toContain("in the campaign's directory was deleted on the node")
    campaign.assignTraining()
    await startPod()
    await expect.poll(accepted).toBe(true)
  })

  it("makes itself the OOM killer's first choice before it trains", async () => {
    campaign.assignTraining()
    const { pid } = await startPod()
    await expect.poll(accepted).toBe(true)
    expect(await readFile(`/proc/${pid}/oom_score_adj`, 'utf8')).toBe('1000\n')
  })

  // Only root can create the root-owned directory that a container runtime leaves behind.
  it.runIf(process.getuid?.() === 0)(
    'asks for a new pod if only root can write to its directory',
    async () => {
      await mkdir(join(folder, 'work'), { mode: 0o755 })
      // A real change of user would depend on the permissions of the checkout.
      const NODE_OPTIONS = '--import=data:text/javascript,process.getuid=()=>65532'
      const pod = await startPod(undefined, { NODE_OPTIONS })
      expect(await pod.exited).toBe(EXIT_REPLACE_POD)
    },
  )

  it("prepare-folder creates the campaign's directory and rejects an invalid owner", async () => {
    const prepare = (owner: string, ...more: string[]) => {
      const args = [PROGRAM, 'prepare-folder', '--campaigns-folder', folder, `--owner=${owner}`, ...more]
      const environment = { TRIBUTARY_CAMPAIGN: CAMPAIGN, TRIBUTARY_DELETED_CAMPAIGNS: 'deleted-1,deleted-2' }
      return spawnSync(process.execPath, args, { env: environment, encoding: 'utf8' })
    }
    await mkdir(join(folder, 'deleted-2'))
    expect(prepare(String(process.getuid?.() ?? 0))).toMatchObject({ status: 0 })
    expect(await readdir(folder)).not.toContain('deleted-2')
    expect(await readdir(join(folder, CAMPAIGN))).toEqual([])
    prepare(String(process.getuid?.() ?? 0), '--folder', join(folder, 'readings'))
    expect(await readdir(folder)).toContain('readings')
    expect(prepare('nobody')).toMatchObject({
      status: 2,
      stdout: expect.stringContaining('--owner nobody: expected a number from 0') as string,
    })
  })

  it('exits promptly with status 143 on SIGTERM', async () => {
    const pod = await startPod()
    await expect.poll(() => campaign.received('hello').length).toBe(1)
    expect(await pod.kill('SIGTERM')).toBe(143)
  })

  it('reports missing settings in the log and in the termination log', async () => {
    const file = join(folder, 'termination-log')
    await writeFile(file, 'x'.repeat(2000))
    const flags = ['train', '--termination-log', file]
    const pod = await startEdgeProcess(folder, flags, { hub: campaign.hub.endpoint, environment: {} })
    expect(await pod.exited).toBe(2)
    expect(pod.log()).toContain('TRIBUTARY_CAMPAIGN: is not set')
    expect(await readFile(file, 'utf8')).toMatch(/^environment: TRIBUTARY_CAMPAIGN: is not set;[^;]*;[^;]*$/)
  })

  it.each([
    { args: ['train', '--termination-log', '/nowhere/file'], problem: 'expected a writable file' },
    { args: ['agent', '--host', 'localhost'], problem: 'expected an IP address of this machine' },
  ])('rejects $args', ({ args, problem }) => {
    const { status, stdout } = spawnSync(process.execPath, [PROGRAM, ...args], {
      env: {
        ...SIGNING,
        TRIBUTARY_HUB_ADDRESS: '127.0.0.1:1',
        TRIBUTARY_HUB_CA: campaign.hub.endpoint.authority,
      },
      encoding: 'utf8',
    })
    expect({ status, stdout }).toEqual({
      status: 2,
      stdout: expect.stringContaining(`${args.slice(1).join(' ')}: ${problem}`) as string,
    })
  })
})

it('aggregate listens only on the address given by --host, and ends its epoch if its directory is deleted', async () => {
  const hub = await TestHub.start()
  try {
    const environment = {
      TRIBUTARY_CAMPAIGN: CAMPAIGN,
      TRIBUTARY_TIER: 'north',
      TRIBUTARY_NODE_ADDRESS: '127.0.0.1',
      TRIBUTARY_PORT: '0',
    }
    const flags = ['aggregate', '--state-folder', join(folder, 'zone'), '--host', '127.0.0.1']
    const controller = await startEdgeProcess(folder, flags, { hub: hub.endpoint, environment })
    processes.push(controller)
    const port = () => Number(/"address":"127\.0\.0\.1:(\d+)"/.exec(controller.log())?.[1])
    await expect.poll(port).toBeGreaterThan(0)
    expect([
      await acceptsConnections('127.0.0.1', port()),
      await acceptsConnections('127.0.0.2', port()),
    ]).toEqual([true, false])
    await removeAtomically('zone')
    expect(await controller.exited).toBe(0)
  } finally {
    hub.close()
  }
})

async function acceptsConnections(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port })
  try {
    await once(socket, 'connect')
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}

describe('agent', () => {
  let distribution: ScriptedDistribution
  let hub: TestHub

  beforeEach(async () => {
    distribution = await ScriptedDistribution.start()
    hub = distribution.hub
  })
  afterEach(() => {
    hub.close()
  })

  const want = (version: number) => distribution.rollOut({ version })

  async function startAgent(port: number): Promise<EdgeProcess> {
    const flags = ['agent', '--state-folder', join(folder, 'state'), '--port', String(port)]
    const agent = await startEdgeProcess(folder, flags, { hub: hub.endpoint, environment: SIGNING })
    processes.push(agent)
    return agent
  }

  const reported = () => distribution.reported?.version

  it('serves a complete, verified version after every kill and never downgrades', async () => {
    const port = await findStablePort()
    want(1)
    let agent = await startAgent(port)
    await expect.poll(reported).toBe(1)
    let least = 1
    for (const version of [2, 3, 4]) {
      want(version)
      await new Promise((resolve) => setTimeout(resolve, Math.random() * 400))
      await agent.kill('SIGKILL')
      distribution.setDesired([publish({ version: 1 }).wanted])
      agent = await startAgent(port)
      await expect.poll(async () => await probeServedVersion(port)).toBeGreaterThanOrEqual(least)
      least = (await probeServedVersion(port)) ?? Infinity
      expect(least).toBeLessThanOrEqual(version)
    }
  })

  it('exits promptly on SIGTERM, serves while the hub is down, and reconnects when the hub returns', async () => {
    const port = await findStablePort()
    want(1)
    const first = await startAgent(port)
    await expect.poll(reported).toBe(1)
    expect(await first.kill('SIGTERM')).toBe(143)
    const { endpoint } = hub
    hub.endpoint = { ...endpoint, port: 1 }
    const offline = await startAgent(port)
    await expect.poll(async () => await probeServedVersion(port)).toBe(1)
    // The agent serves each model as soon as it has loaded it, and reports readiness only afterward.
    await expect.poll(async () => (await fetch(`http://127.0.0.1:${port}/v2/health/ready`)).status).toBe(200)
    expect((await fetch(`http://127.0.0.1:${port}/healthz`)).status).toBe(200)
    expect(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()).toContain(
      'tributary_agent_model_version',
    )
    await offline.kill('SIGKILL')

    hub.endpoint = endpoint
    await startAgent(port)
    await expect.poll(async () => await probeServedVersion(port)).toBe(1)
    hub.cutConnections()
    want(2)
    await expect.poll(async () => await probeServedVersion(port)).toBe(2)
  })

  it("downloads models from the edge controller, but from the hub if the controller's copy is corrupt", async () => {
    const controller = await TestHub.start({}, await selfSignedCertificate())
    try {
      const mirror = controller.parent('north', 1)
      const port = await findStablePort()
      const first = publish({ version: 1 })
      const second = publish({ version: 2 })
      for (const bytes of [first.envelope, first.model, second.envelope, second.model])
        controller.addBlob(bytes)
      distribution.setDesired([{ ...first.wanted, mirror }])
      const agent = await startAgent(port)
      await expect.poll(reported).toBe(1)
      expect(hub.requests).toEqual([])

      // The signed manifest is valid; the model has the right length but different bytes.
      controller.blobs.set(blobPath(second.manifest.model.digest), Buffer.from(second.model).fill(1, 20, 30))
      for (const bytes of [second.envelope, second.model]) hub.addBlob(bytes)
      distribution.setDesired([{ ...second.wanted, mirror }])
      await expect.poll(async () => await probeServedVersion(port)).toBe(2)
      expect(hub.requests.map(({ path }) => path)).toContain(blobPath(second.manifest.model.digest))
      expect(agent.log()).toContain('download from edge controller failed; falling back to the hub')
    } finally {
      controller.close()
    }
  })

  it('keeps its version and reports VersionRollback when the hub requests an older version', async () => {
    const port = await findStablePort()
    want(2)
    await startAgent(port)
    await expect.poll(reported).toBe(2)
    want(1)
    await expect
      .poll(() => distribution.reported)
      .toMatchObject({
        version: 2,
        failureReason: 'VersionRollback',
        failedVersion: 1,
      })
    expect(await probeServedVersion(port)).toBe(2)
  })
})
