// Gives a safetensors version to a released agent, and then upgrades the agent.
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'

import { expect, it, onTestFinished } from 'vitest'

import { publishWeights } from '#edge-agent/testing/published-models.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'

import { BEFORE_PRIVACY, ensureSources, hasCommit, PRESENT } from '../release.ts'
import { Site } from '../testing/site.ts'

it.skipIf(!(await hasCommit(BEFORE_PRIVACY)))(
  'reports an agent of 0.2.0 as outdated; once upgraded, it provides the version and restores it to an empty hub',
  { timeout: 15 * 60_000 },
  async () => {
    const [released, site, port] = await Promise.all([
      ensureSources(BEFORE_PRIVACY),
      Site.open(),
      findStablePort(),
    ])
    onTestFinished(async () => await site.close())
    const { model } = publishWeights(1)
    const hub = await site.startHub(PRESENT)
    await site.applyModel(undefined, { storageUri: site.addModel('weights', model) })
    const old = await site.startAgent(released, port)
    const getAgent = async () => (await site.model()).agents[0]
    await site.until(async () => ((await getAgent())?.failedVersion ?? 0) > 0, 'the agent to fail')
    expect(await getAgent()).toMatchObject({
      failureReason: 'AgentOutdated',
      failureMessage: expect.stringContaining('upgrade the agent') as string,
    })
    expect([old.isRunning, (await fetch(`http://127.0.0.1:${port}/v2/health/live`)).status]).toEqual([
      true,
      200,
    ])

    await site.startAgent(PRESENT, port)
    await site.waitForAgent(1)
    const provided = join(site.folder, 'agent/weights/city/traffic/current/model.safetensors')
    expect((await readFile(provided)).equals(model)).toBe(true)

    const { history, versions } = await site.model()
    const listed = versions.map(({ version, digest, createdUnixMs }) => ({
      version,
      digest,
      createdMs: createdUnixMs,
    }))
    const status = { uid: history?.uid, revision: history?.revision, highestVersion: 1, versions: listed }
    await hub.kill()
    await rm(join(site.folder, 'hub'), { recursive: true })
    await site.startHub(PRESENT)
    await site.applyModel(undefined, {
      storageUri: 'configmap://deleted/model',
      history: JSON.stringify(status),
    })
    await site.until(async () => (await site.model()).versions.length > 0, 'the recovery')
    expect(await site.model()).toMatchObject({ format: 'safetensors', versions })
  },
)
