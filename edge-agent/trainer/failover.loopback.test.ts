// Tests a training pod's failover between the hub and edge controllers, over real TLS. Training must continue. If one
// parent has accepted an update, the next parent must receive the same bytes. The tests speed up the pod's clock during
// outages.
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { Metadata, status } from '@grpc/grpc-js'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { tryReadRecord } from '#util/files/records.ts'
import type { Objective } from '#training/index.ts'
import { EPOCH_FENCED, REASON_TRAILER, updatePath } from '#federation/wire/protocol.ts'
import { selfSignedCertificate } from '#federation/wire/testing/certificate.ts'

import { LOCAL, ScriptedCampaign, rowsAsCsv } from '../testing/scripted-campaign.ts'
import { ENTRY } from '../testing/edge-process.ts'
import { AcceleratedClock } from '../testing/accelerated-clock.ts'
import { AcceptancesRecord } from './state-files.ts'
import { runTraining } from './trainer.ts'

const CAMPAIGN = 'f0000000-0000-4000-8000-00000000000d'
const log = pino({ level: process.env['EDGE_TEST_LOG'] ?? 'silent' })

let hub: ScriptedCampaign
let controller: ScriptedCampaign
let folder: string
let stop: AbortController
let clock: AcceleratedClock
let pods: Promise<unknown>[]

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'failover-'))
  await writeFile(join(folder, 'rows.csv'), rowsAsCsv(40))
  stop = new AbortController()
  pods = []
  clock = new AcceleratedClock(100)
  await startParents({ type: 'Plain' })
})

afterEach(async () => {
  await killPods()
  hub.hub.close()
  controller.hub.close()
  await rm(folder, { recursive: true })
})

async function startParents(objective: Objective): Promise<void> {
  hub = await ScriptedCampaign.start(objective)
  controller = await startController(objective)
}

async function startController(objective: Objective = { type: 'Plain' }): Promise<ScriptedCampaign> {
  return await ScriptedCampaign.start(objective, undefined, await selfSignedCertificate())
}

function takeDown(parent: ScriptedCampaign): void {
  parent.hub.close()
  clock.accelerate()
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

async function waitForAccepted(by: ScriptedCampaign, round = 1): Promise<Buffer> {
  const upload = () => by.hub.uploads.get(updatePath(CAMPAIGN, round, 'edge-a'))
  await expect.poll(() => upload()?.accepted).toBe(true)
  return upload()!.received
}

const received = (kind: Parameters<ScriptedCampaign['received']>[0]) => [
  ...hub.received(kind),
  ...controller.received(kind),
]
const unsettled = async () => (await readdir(join(folder, 'work', 'unsettled'))).sort()
const readAcceptedRounds = async () => {
  const record = await tryReadRecord(join(folder, 'work', 'acceptances.json'), AcceptancesRecord)
  return (record ?? []).map(([round]) => round)
}
const waitForHello = async (at: ScriptedCampaign, streams = 1) =>
  await expect.poll(() => at.received('hello').length).toBe(streams)

describe('a training pod with an edge controller', () => {
  it('trains, uploads and evaluates only through the controller once the hub has introduced that controller', async () => {
    hub.introduce(controller)
    controller.assignTraining()
    startPod()
    const update = await waitForAccepted(controller)
    controller.assignEvaluation({ parameters: controller.hub.addBlob(update) })
    await expect.poll(() => controller.received('evaluation')).toHaveLength(1)
    controller.finish()
    expect(await pods[0]).toBe('Completed')
    expect(hub.hub.requests).toEqual([])
    expect(hub.received('progress')).toEqual([])
    expect(controller.received('hello')).toEqual([
      {
        campaign: CAMPAIGN,
        softwareVersion: '1.2.3',
        round: 0,
        runsTasks: true,
        growsTrees: true,
        kept: { updates: [] },
      },
    ])
  })

  it('keeps training when it switches from the hub to the controller', async () => {
    const training = { ...LOCAL, epochs: 12_000, learningRate: 1e-6 }
    hub.assignTraining({ training })
    startPod()
    await expect.poll(() => hub.received('progress').length).toBeGreaterThan(0)
    hub.introduce(controller)
    await waitForHello(controller)
    controller.assignTraining({ training, deadlineUnixMs: 5000 })
    await waitForAccepted(controller)
    const steps = received('progress').map((progress) => (progress as { steps: number }).steps)
    expect(controller.received('hello')).toMatchObject([{ round: 1 }])
    expect(steps.length).toBeGreaterThan(1)
    expect(steps).toEqual([...new Set(steps)].sort((a, b) => a - b))
  })

  it('does not upload to a controller that has not assigned the round yet', async () => {
    controller.hub.verdict = { status: 404, title: 'UnknownRound', detail: 'no plan yet' }
    hub.assignTraining({ training: { ...LOCAL, epochs: 6_000, learningRate: 1e-6 } })
    startPod()
    await expect.poll(() => hub.received('progress').length).toBeGreaterThan(0)
    hub.introduce(controller)
    const outbox = async () => await readdir(join(folder, 'work', 'outbox'))
    await expect.poll(outbox).toContain('update.json')
    // By the time the pod has reconnected, any premature request would have been sent.
    controller.hub.cutConnections()
    await waitForHello(controller, 2)
    controller.hub.verdict = undefined
    expect(controller.hub.requests).toEqual([])
    controller.assignTraining({ training: { ...LOCAL, epochs: 6_000, learningRate: 1e-6 } })
    await waitForAccepted(controller)
    expect(received('failure')).toEqual([])
  })

  it('falls back to the hub when the controller stops responding, and resends the same update', async () => {
    hub.introduce(controller)
    controller.assignTraining()
    startPod()
    const update = await waitForAccepted(controller)
    hub.assignTraining({ deadlineUnixMs: 9000 })
    takeDown(controller)
    expect((await waitForAccepted(hub)).equals(update)).toBe(true)
    expect(hub.received('hello')).toHaveLength(2)
    expect(hub.received('progress')).toEqual([])
    const first = hub.hub.requests.find(({ path }) => path.includes('/updates/'))
    expect(first?.method).toBe('HEAD')
  })

  it("uploads nothing after losing the controller if the hub has already counted the pod's update", async () => {
    hub.introduce(controller)
    controller.assignTraining()
    startPod()
    const update = await waitForAccepted(controller)
    hub.hub.uploads.set(updatePath(CAMPAIGN, 1, 'edge-a'), { received: update, accepted: true, headers: {} })
    hub.assignTraining()
    takeDown(controller)
    const asked = () => hub.hub.requests.map(({ method }) => method)
    await expect.poll(asked).toEqual(['HEAD'])
    hub.assignEvaluation()
    await expect.poll(() => hub.received('evaluation')).toHaveLength(1)
    expect(asked()).not.toContain('PATCH')
    expect(received('failure')).toEqual([])
  })

  it('resends the update to the next controller, even after a pod restart', async () => {
    hub.introduce(controller)
    controller.assignTraining()
    startPod()
    const update = await waitForAccepted(controller)
    await killPods()
    controller.hub.close()
    const next = await startController()
    hub.introduce(next, 2)
    next.assignTraining()
    startPod()
    expect((await waitForAccepted(next)).equals(update)).toBe(true)
    expect(next.received('progress')).toEqual([])
    expect(next.received('hello')).toMatchObject([{ round: 1 }])
    next.hub.close()
  })

  it('falls back to the hub immediately when the controller reports that it was replaced', async () => {
    hub.introduce(controller)
    const metadata = new Metadata()
    metadata.set(REASON_TRAILER, EPOCH_FENCED)
    controller.streamError = { code: status.FAILED_PRECONDITION, details: 'epoch 2 has taken over', metadata }
    startPod()
    await expect.poll(() => controller.streams).toBe(1)
    hub.assignTraining()
    await waitForAccepted(hub)
    expect(controller.streams).toBe(1)
  })

  it('reconnects to the controller after a pod restart, even if the hub is unreachable', async () => {
    hub.introduce(controller)
    startPod()
    await waitForHello(controller)
    await killPods()
    takeDown(hub)
    startPod()
    await waitForHello(controller, 2)
    controller.assignTraining()
    await waitForAccepted(controller)
  })
})

describe('an update accepted by an edge controller', () => {
  /** The pod learns of the acceptance later than the test. A kill or a new round in between would lose the reply. */
  async function waitForReply(round: number): Promise<Buffer> {
    await expect.poll(readAcceptedRounds).toContain(round)
    return await waitForAccepted(controller, round)
  }

  /** Runs two rounds through the controller. The hub does not finalize the first round in the meantime. */
  async function twoRounds(): Promise<[Buffer, Buffer]> {
    hub.introduce(controller)
    controller.assignTraining()
    startPod()
    const first = await waitForReply(1)
    controller.assignTraining({ round: 2 })
    return [first, await waitForReply(2)]
  }

  it('can be resent to the hub after a later round was trained', async () => {
    const [first, second] = await twoRounds()
    expect(await unsettled()).toEqual(['1.json', '1.update'])
    hub.assignTraining()
    takeDown(controller)
    expect((await waitForAccepted(hub, 1)).equals(first)).toBe(true)
    const acceptedBy = { tier: 'north', epoch: 1 }
    const updates = [1, 2].map((round) => ({ round, acceptedBy }))
    expect(hub.received('hello').at(-1)).toMatchObject({ round: 2, kept: { updates } })
    hub.assignTraining({ round: 2 })
    expect((await waitForAccepted(hub, 2)).equals(second)).toBe(true)
    expect(hub.received('progress')).toEqual([])
  })

  it('is listed with its controller in the hello message, even after a pod restart', async () => {
    await twoRounds()
    await killPods()
    startPod()
    const acceptedBy = { tier: 'north', epoch: 1 }
    const updates = [1, 2].map((round) => ({ round, acceptedBy }))
    await expect.poll(() => hub.received('hello').at(-1)).toMatchObject({ round: 2, kept: { updates } })
  })

  it('is resent to the hub on request, even if the node has moved to the next controller', async () => {
    const [first, second] = await twoRounds()
    const next = await startController()
    next.assignTraining({ round: 3 })
    const parent = next.hub.parent('north', 2)
    hub.assign({ kind: { $case: 'parent', value: parent }, wanted: { rounds: [1, 2] } })
    takeDown(controller)
    expect((await waitForAccepted(hub, 1)).equals(first)).toBe(true)
    expect((await waitForAccepted(hub, 2)).equals(second)).toBe(true)
    await waitForAccepted(next, 3)
    expect(next.hub.uploads.size).toBe(1)
    next.hub.close()
  })

  it('is deleted once the hub has finalized its round', async () => {
    await twoRounds()
    expect(await unsettled()).toHaveLength(2)
    controller.assign({ kind: { $case: 'idle', value: { reason: 'RoundDone' } }, settledRound: 1 })
    await expect.poll(unsettled).toEqual([])
  })

  it("advances the node's state only once, even if a second parent also accepts the update", async () => {
    hub.hub.close()
    controller.hub.close()
    await startParents({ type: 'FedDyn', alpha: 0.5 })
    await twoRounds()
    const baseline = await thirdRound(controller)
    await killPods()
    await rm(join(folder, 'work'), { recursive: true })
    hub.hub.uploads.clear()
    controller.hub.uploads.clear()
    await twoRounds()
    hub.assignTraining()
    takeDown(controller)
    await waitForAccepted(hub, 1)
    hub.assignTraining({ round: 2 })
    await waitForAccepted(hub, 2)
    expect((await thirdRound(hub)).equals(baseline)).toBe(true)
  })

  async function thirdRound(at: ScriptedCampaign): Promise<Buffer> {
    at.assignTraining({ round: 3 })
    return await waitForAccepted(at, 3)
  }
})
