// Tests updates that miss their zone's deadline. If carry-over is enabled, the edge controller still accepts and
// forwards such an update. The hub must merge it exactly once, even if the controller is killed before forwarding it.
import { mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { AttemptRecord } from '#federation/coordinator/store/records.ts'
import { computeDigest } from '#util/digest.ts'
import { LateUpdates, type RoundPlan, type RoundState } from '#federation/wire/generated/tributary.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { type UploadOutcome, uploadUpdate } from '#federation/wire/transfer/upload.ts'
import { readPlanning } from '#hub/testing/control.ts'

import { SETTINGS } from './testing/flat-model.ts'
import { CAMPAIGN, type CampaignSettings, NODES } from './testing/local-campaign.ts'
import { type Zone, Zones } from './testing/zones.ts'

const [FAST, SLOW, OTHER] = NODES
/** The hub's round deadline. Tests advance the clock instead of waiting for it. */
const DEADLINE_SECONDS = 600

let folder: string
let zones: Zones
let east: Zone
let west: Zone
/** Offset of the hub's clock from real time. */
let aheadMs: number

beforeEach(async () => {
  aheadMs = 0
  folder = await mkdtemp(join(tmpdir(), 'zone-late-'))
})
afterEach(async () => {
  await zones.end()
  await rm(folder, { recursive: true, force: true })
})

async function plan(
  number: number,
  changes: Partial<RoundPlan> = {},
  evaluationDeadlineSeconds = 5,
): Promise<void> {
  const { campaign } = zones
  const planned = campaign.buildPlan(number, { tiers: [east.node, west.node] })
  const round = { ...planned.round!, minimumUpdates: 2, deadlineSeconds: DEADLINE_SECONDS, ...changes }
  // The evaluation deadline is short, because the slow node has no pod and never reports an evaluation.
  await campaign.apply({ ...planned, round, evaluationDeadlineSeconds })
}

async function startZones(changes: Partial<CampaignSettings> = {}): Promise<void> {
  zones = await Zones.begin({ ...SETTINGS, ...changes }, { clock: { now: () => Date.now() + aheadMs } })
}

/**
 * Waits until the number of updates reaches `received`. Then closes round 1 by advancing the hub's clock past the
 * deadline.
 */
async function closeFirstRound(received: number, changes: Partial<RoundPlan> = {}): Promise<void> {
  const arrived = async (): Promise<unknown> => (await zones.campaign.state()).current?.received
  await expect.poll(arrived).toBe(received)
  aheadMs = 1000 * DEADLINE_SECONDS
  // A changed plan makes the hub check its deadlines.
  await plan(1, changes, 6)
  expect(await waitForRound(1)).toMatchObject({ received })
}

async function waitForRound(number: number): Promise<RoundState> {
  const find = async (): Promise<RoundState | undefined> =>
    (await zones.campaign.state()).history.find(({ round }) => round === number)
  await expect.poll(find).toBeDefined()
  return (await find())!
}

/** Uploads a synthetic round 1 update to the controller on behalf of the node. */
async function uploadLate(node: string = SLOW): Promise<UploadOutcome> {
  const record = join(zones.campaign.hub.directory, 'campaigns', CAMPAIGN, 'rounds', '1', 'plan.json')
  const { base } = AttemptRecord.parse(JSON.parse(await readFile(record, 'utf8')))
  const bytes = Buffer.from(new Float32Array(base.size / Float32Array.BYTES_PER_ELEMENT).fill(0.5).buffer)
  const path = join(folder, 'late.update')
  await writeFile(path, bytes)
  const http = new HubHttp(await east.endpointFor(node))
  const facts = { samples: 10, steps: 3, loss: 0.5, parameters: base.digest }
  try {
    return await uploadUpdate(
      {
        campaign: CAMPAIGN,
        round: 1,
        participant: node,
        digest: computeDigest(bytes),
        size: bytes.length,
        path,
        ...facts,
      },
      { http, signal: AbortSignal.timeout(90_000), random: Math.random },
    )
  } finally {
    http.destroy()
  }
}

/** Lists the update and sum files on the controller's disk. */
async function listStoredUpdates(): Promise<string[]> {
  const names = await readdir(join(east.folder, 'campaigns', CAMPAIGN, 'rounds'), { recursive: true })
  return names.filter((name) => /\.update$|[0-9a-f]{64}$/.test(name))
}

describe('an update that arrives after its zone has closed the round', () => {
  it('is carried over and merged once in the next round, even if the controller is killed', async () => {
    await startZones({ lateUpdates: LateUpdates.CARRY })
    // The deadline is long enough for the other two nodes on a busy machine. The slow node has no pod.
    east = zones.zone('east', [FAST, SLOW], { minimumUpdates: 1, deadlineSeconds: 30 })
    west = zones.zone('west', [OTHER])
    await plan(1)
    await Promise.all([east.startProcess(), west.startProcess()])
    await zones.startPods(FAST, OTHER)
    await closeFirstRound(2)
    expect(await uploadLate()).toEqual({ kind: 'accepted' })
    await east.kill()
    await east.startProcess()
    await plan(2)
    expect(await waitForRound(2)).toMatchObject({ received: 3, late: { counted: 1, dropped: 0 } })
    // The controller must delete forwarded updates without waiting for the hub to finalize their rounds. Otherwise the
    // updates would fill the disk.
    await expect.poll(listStoredUpdates).toEqual([])
    expect(await uploadLate()).toEqual({ kind: 'accepted' })
    await plan(3, { participants: [FAST, OTHER] })
    expect(await waitForRound(3)).toMatchObject({ received: 2, late: { counted: 0, dropped: 0 } })
  })

  it('is reported to the hub as dropped, along with any conflicting upload', async () => {
    await startZones()
    east = zones.zone('east', [FAST, SLOW], { minimumUpdates: 1, deadlineSeconds: 30 })
    west = zones.zone('west', [OTHER])
    await plan(1)
    await Promise.all([east.startProcess(), west.startProcess()])
    await zones.startPods(FAST, OTHER)
    await closeFirstRound(2)
    expect(await uploadLate()).toMatchObject({ kind: 'late' })
    expect(await uploadLate(FAST)).toMatchObject({ kind: 'refused', reason: 'OtherBytesAccepted' })
    const getReported = async (): Promise<unknown> => {
      const { history, conflicts, rejections } = await zones.campaign.state()
      const counts = rejections?.nodes.map(({ node, count }) => ({ node, count }))
      return [history[0]?.late, conflicts.map(({ round, node }) => ({ round, node })), counts]
    }
    const expected = [{ counted: 0, dropped: 1 }, [{ round: 1, node: FAST }], [{ node: FAST, count: 1 }]]
    await expect.poll(getReported).toEqual(expected)
    await east.kill()
    await east.startProcess()
    await uploadLate()
    await uploadLate(FAST)
    expect(await getReported()).toEqual(expected)
  })
})

describe('an update that only a lost controller has received when the round closes', () => {
  it("is resent to the hub and merged once, in addition to the node's next update", async () => {
    await startZones({ lateUpdates: LateUpdates.CARRY })
    east = zones.zone('east', [FAST, SLOW], { minimumUpdates: 2, deadlineSeconds: DEADLINE_SECONDS })
    west = zones.zone('west', [OTHER])
    await plan(1, { minimumUpdates: 1 })
    await Promise.all([east.startProcess(), west.startProcess()])
    await zones.startPods(FAST, OTHER)
    const accepted = async (): Promise<unknown> => (await zones.campaign.state()).tiers[0]?.received
    await expect.poll(accepted).toBe(1)
    // Stop the pods' clock. A node that failed over before round 2 opens would reuse its old update for round 2.
    zones.campaign.clock.stop()
    await east.kill()
    await closeFirstRound(1, { minimumUpdates: 1 })
    const next = { epoch: 2, pod: 'pod-of-east-2' }
    east = zones.zone('east', [FAST, SLOW], next)
    await plan(2, { participants: [FAST, OTHER] })
    await east.startProcess()
    zones.campaign.clock.accelerate()
    expect(await waitForRound(2)).toMatchObject({ received: 2, late: { counted: 0 } })
    await plan(3, { participants: [FAST, OTHER] })
    expect(await waitForRound(3)).toMatchObject({ received: 2, late: { counted: 1 } })
  })
})

describe('a round with enoughUpdates', () => {
  it('closes as soon as the zones hold that many, and the hub learns each time and transfer', async () => {
    await startZones({ lateUpdates: LateUpdates.CARRY })
    // No deadline passes in this test. The slow node has no pod; the controller of the east runs on it.
    east = zones.zone('east', [SLOW, FAST])
    west = zones.zone('west', [OTHER])
    const planned = zones.campaign.buildPlan(1, { tiers: [east.node, west.node], tracksNodes: true })
    const round = {
      ...planned.round!,
      minimumUpdates: 2,
      enoughUpdates: 2,
      deadlineSeconds: DEADLINE_SECONDS,
    }
    await zones.campaign.apply({ ...planned, round })
    await Promise.all([east.start(), west.start()])
    await zones.startPods(FAST, OTHER)
    expect(await waitForRound(1)).toMatchObject({
      received: 2,
      cutOff: 1,
      evaluations: 2,
      late: { dropped: 0 },
    })
    const { planning } = await readPlanning(zones.campaign.clients.control, CAMPAIGN)
    const [fast, slow] = [FAST, SLOW].map((name) => planning?.nodes.find(({ node }) => node === name))
    expect(fast?.history).toMatchObject({ seconds: [expect.any(Number)], updateRound: 1 })
    expect(slow?.history).toMatchObject({ seconds: [], askedRound: 1, updateRound: 0 })
    const { parameterBytes = 0, updateBytes = 0 } = planning?.sizes ?? {}
    const used = fast?.usage.reduce((sum, { bytes }) => sum + bytes, 0)
    expect(used).toBeGreaterThan(2 * parameterBytes + updateBytes)
  })
})
