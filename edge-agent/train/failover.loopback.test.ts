// Tests a training pod's failover between the hub and edge controllers over real TLS. Training must continue, and an
// update that one parent accepted must reach the next byte for byte. The pod's clock is accelerated in outages.
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { Metadata, status } from '@grpc/grpc-js'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import type { Objective } from '#training/index.ts'
import { EPOCH_FENCED, REASON_TRAILER, updatePath } from '#federation/wire/names.ts'
import { selfSignedCertificate } from '#federation/wire/testing/certificate.ts'

import { LOCAL, ScriptedCampaign, rowsAsCsv } from '../testing/campaign.ts'
import { ENTRY } from '../testing/edge-process.ts'
import { HurriedClock } from '../testing/hurried-clock.ts'
import { runTraining } from './train.ts'

const CAMPAIGN = 'f0000000-0000-4000-8000-00000000000d'
const log = pino({ level: process.env['EDGE_TEST_LOG'] ?? 'silent' })

let hub: ScriptedCampaign
let controller: ScriptedCampaign
let folder: string
let stop: AbortController
let clock: HurriedClock
let pods: Promise<unknown>[]

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'failover-'))
  await writeFile(join(folder, 'rows.csv'), rowsAsCsv(40))
  stop = new AbortController()
  pods = []
  clock = new HurriedClock(100)
  await begin({ type: 'Plain' })
})

afterEach(async () => {
  await killPods()
  hub.hub.close()
  controller.hub.close()
  await rm(folder, { recursive: true })
})

async function begin(objective: Objective): Promise<void> {
  hub = await ScriptedCampaign.start(objective)
  controller = await startController(objective)
}

async function startController(objective: Objective = { type: 'Plain' }): Promise<ScriptedCampaign> {
  return await ScriptedCampaign.start(objective, undefined, await selfSignedCertificate())
}

function fallSilent(parent: ScriptedCampaign): void {
  parent.hub.close()
  clock.hurry()
}

function startPod(): void {
  const pod = runTraining({
    hub: hub.hub.endpoint,
    campaign: CAMPAIGN,
    node: 'edge-a',
    dataset: JSON.stringify({ path: join(folder, 'rows.csv'), labelColumns: ['target', 'other'] }),
    dataFolder: folder,
    workFolder: join(folder, 'work'),
    threadEntry: ENTRY,
    shardEntry: ENTRY,
    softwareVersion: '1.2.3',
    log,
    random: () => 0,
    now: () => clock.now(),
    signal: stop.signal,
  })
  pods.push(pod)
  pod.catch(() => {})
}

async function killPods(): Promise<void> {
  stop.abort(new Error('the pod is killed'))
  await Promise.allSettled(pods)
  stop = new AbortController()
}

async function accepted(by: ScriptedCampaign, round = 1): Promise<Buffer> {
  const upload = () => by.hub.uploads.get(updatePath(CAMPAIGN, round, 'edge-a'))
  await expect.poll(() => upload()?.accepted).toBe(true)
  return upload()!.received
}

const said = (kind: Parameters<ScriptedCampaign['said']>[0]) => [...hub.said(kind), ...controller.said(kind)]
const unsettled = async () => (await readdir(join(folder, 'work', 'unsettled'))).sort()
const arrived = async (at: ScriptedCampaign, streams = 1) =>
  await expect.poll(() => at.said('hello').length).toBe(streams)

describe('a training pod with an edge controller', () => {
  it('trains, uploads and evaluates only through the controller once it is introduced', async () => {
    hub.introduce(controller)
    controller.assignTraining()
    startPod()
    const update = await accepted(controller)
    controller.assignEvaluation({ parameters: controller.hub.addBlob(update) })
    await expect.poll(() => controller.said('evaluation')).toHaveLength(1)
    controller.finish()
    expect(await pods[0]).toBe('Completed')
    expect(hub.hub.requests).toEqual([])
    expect(hub.said('progress')).toEqual([])
    expect(controller.said('hello')).toEqual([
      { campaign: CAMPAIGN, softwareVersion: '1.2.3', round: 0, kept: { updates: [] } },
    ])
  })

  it('continues a training in progress when its parent changes', async () => {
    const training = { ...LOCAL, epochs: 12_000, learningRate: 1e-6 }
    hub.assignTraining({ training })
    startPod()
    await expect.poll(() => hub.said('progress').length).toBeGreaterThan(0)
    hub.introduce(controller)
    await arrived(controller)
    controller.assignTraining({ training, deadlineUnixMs: 5000 })
    await accepted(controller)
    const steps = said('progress').map((progress) => (progress as { steps: number }).steps)
    expect(controller.said('hello')).toMatchObject([{ round: 1 }])
    expect(steps.length).toBeGreaterThan(1)
    expect(steps).toEqual([...new Set(steps)].sort((a, b) => a - b))
  })

  it('does not upload to a controller that has not assigned the round yet', async () => {
    controller.hub.verdict = { status: 404, title: 'UnknownRound', detail: 'no plan yet' }
    hub.assignTraining({ training: { ...LOCAL, epochs: 6_000, learningRate: 1e-6 } })
    startPod()
    await expect.poll(() => hub.said('progress').length).toBeGreaterThan(0)
    hub.introduce(controller)
    const outbox = async () => await readdir(join(folder, 'work', 'outbox'))
    await expect.poll(outbox).toContain('update.json')
    // By the time the pod has reconnected, any premature request would have been sent.
    controller.hub.cutConnections()
    await arrived(controller, 2)
    controller.hub.verdict = undefined
    expect(controller.hub.requests).toEqual([])
    controller.assignTraining({ training: { ...LOCAL, epochs: 6_000, learningRate: 1e-6 } })
    await accepted(controller)
    expect(said('failure')).toEqual([])
  })

  it('falls back to the hub when the controller stops responding, and resends the same update', async () => {
    hub.introduce(controller)
    controller.assignTraining()
    startPod()
    const update = await accepted(controller)
    hub.assignTraining({ deadlineUnixMs: 9000 })
    fallSilent(controller)
    expect((await accepted(hub)).equals(update)).toBe(true)
    expect(hub.said('hello')).toHaveLength(2)
    expect(hub.said('progress')).toEqual([])
    const first = hub.hub.requests.find(({ path }) => path.includes('/updates/'))
    expect(first?.method).toBe('HEAD')
  })

  it("uploads nothing if the hub has already counted the lost controller's update", async () => {
    hub.introduce(controller)
    controller.assignTraining()
    startPod()
    const update = await accepted(controller)
    hub.hub.uploads.set(updatePath(CAMPAIGN, 1, 'edge-a'), { received: update, accepted: true, headers: {} })
    hub.assignTraining()
    fallSilent(controller)
    const asked = () => hub.hub.requests.map(({ method }) => method)
    await expect.poll(asked).toEqual(['HEAD'])
    hub.assignEvaluation()
    await expect.poll(() => hub.said('evaluation')).toHaveLength(1)
    expect(asked()).not.toContain('PATCH')
    expect(said('failure')).toEqual([])
  })

  it('resends the update to the next controller, even after a pod restart', async () => {
    hub.introduce(controller)
    controller.assignTraining()
    startPod()
    const update = await accepted(controller)
    await killPods()
    controller.hub.close()
    const next = await startController()
    hub.introduce(next, 2)
    next.assignTraining()
    startPod()
    expect((await accepted(next)).equals(update)).toBe(true)
    expect(next.said('progress')).toEqual([])
    expect(next.said('hello')).toMatchObject([{ round: 1 }])
    next.hub.close()
  })

  it('falls back to the hub immediately when the controller reports that it was replaced', async () => {
    hub.introduce(controller)
    const metadata = new Metadata()
    metadata.set(REASON_TRAILER, EPOCH_FENCED)
    controller.refusal = { code: status.FAILED_PRECONDITION, details: 'epoch 2 has taken over', metadata }
    startPod()
    await expect.poll(() => controller.streams).toBe(1)
    hub.assignTraining()
    await accepted(hub)
    expect(controller.streams).toBe(1)
  })

  it('reconnects to the controller after a restart while the hub is unreachable', async () => {
    hub.introduce(controller)
    startPod()
    await arrived(controller)
    await killPods()
    fallSilent(hub)
    startPod()
    await arrived(controller, 2)
    controller.assignTraining()
    await accepted(controller)
  })
})

describe('an update accepted by an edge controller', () => {
  /** Runs two rounds at the controller without settling the first. */
  async function twoRounds(): Promise<[Buffer, Buffer]> {
    hub.introduce(controller)
    controller.assignTraining()
    startPod()
    const first = await accepted(controller)
    controller.assignTraining({ round: 2 })
    return [first, await accepted(controller, 2)]
  }

  it('is kept until its round is settled, and can be resent after a later round was trained', async () => {
    const [first, second] = await twoRounds()
    expect(await unsettled()).toEqual(['1.json', '1.update'])
    hub.assignTraining()
    fallSilent(controller)
    expect((await accepted(hub, 1)).equals(first)).toBe(true)
    const acceptedBy = { tier: 'north', epoch: 1 }
    const updates = [1, 2].map((round) => ({ round, acceptedBy }))
    expect(hub.said('hello').at(-1)).toMatchObject({ round: 2, kept: { updates } })
    hub.assignTraining({ round: 2 })
    expect((await accepted(hub, 2)).equals(second)).toBe(true)
    expect(hub.said('progress')).toEqual([])
  })

  it('is reported to the hub with the accepting controller, even after a pod restart', async () => {
    await twoRounds()
    await killPods()
    startPod()
    const acceptedBy = { tier: 'north', epoch: 1 }
    const updates = [1, 2].map((round) => ({ round, acceptedBy }))
    await expect.poll(() => hub.said('hello').at(-1)).toMatchObject({ round: 2, kept: { updates } })
  })

  it('is resent to the hub on request while the node trains at the next controller', async () => {
    const [first, second] = await twoRounds()
    const next = await startController()
    next.assignTraining({ round: 3 })
    const parent = next.hub.parent('north', 2)
    hub.assign({ kind: { $case: 'parent', value: parent }, wanted: { rounds: [1, 2] } })
    fallSilent(controller)
    expect((await accepted(hub, 1)).equals(first)).toBe(true)
    expect((await accepted(hub, 2)).equals(second)).toBe(true)
    await accepted(next, 3)
    expect(next.hub.uploads.size).toBe(1)
    next.hub.close()
  })

  it('is deleted once its round is settled', async () => {
    await twoRounds()
    expect(await unsettled()).toHaveLength(2)
    controller.assign({ kind: { $case: 'idle', value: { reason: 'RoundDone' } }, settledRound: 1 })
    await expect.poll(unsettled).toEqual([])
  })

  it("advances the node's state only once, even if another parent accepts it again", async () => {
    hub.hub.close()
    controller.hub.close()
    await begin({ type: 'FedDyn', alpha: 0.5 })
    const [, , calm] = [...(await twoRounds()), await thirdRound(controller)]
    await killPods()
    await rm(join(folder, 'work'), { recursive: true })
    hub.hub.uploads.clear()
    controller.hub.uploads.clear()
    await twoRounds()
    hub.assignTraining()
    fallSilent(controller)
    await accepted(hub, 1)
    hub.assignTraining({ round: 2 })
    await accepted(hub, 2)
    expect((await thirdRound(hub)).equals(calm)).toBe(true)
  })

  async function thirdRound(at: ScriptedCampaign): Promise<Buffer> {
    at.assignTraining({ round: 3 })
    return await accepted(at, 3)
  }
})
