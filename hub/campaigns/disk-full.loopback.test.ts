// Runs the hub on a real full disk. No accepted update is lost, the operator sees the reason, and the campaign resumes
// automatically when space is freed.
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { RoundState_Phase, type CampaignPlan } from '#federation/wire/generated/tributary.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { SmallDisk } from '#federation/coordinator/testing/small-disk.ts'
import { http, patch, uploadHeaders, type HttpResponse, type TestUpdate } from '../testing/clients.ts'
import { updatePath } from '#federation/wire/protocol.ts'
import { podToken, tinyModel } from '../testing/fakes.ts'
import { MODEL_URI } from '../testing/harness.ts'
import { Scenario, until } from '../testing/scenario.ts'

const MIB = 1024 * 1024
const VALUES = MIB / 4

let nowMs = 1_800_000_000_000
let disk: SmallDisk
let scenario: Scenario
beforeEach(async () => {
  disk = await SmallDisk.mount()
  scenario = await Scenario.start({ directory: disk.path, clock: { now: () => nowMs } })
  scenario.test.files.set(MODEL_URI, tinyModel(new Float32Array(VALUES)))
  await scenario.modelReady()
})
afterEach(async () => {
  await scenario.stop()
  await disk.unmount()
})

const plan = (minimumUpdates = 2): Partial<CampaignPlan> => {
  const { round } = campaignPlan()
  if (!round) throw new Error('unreachable')
  return { round: { ...round, minimumUpdates } }
}

async function buildUpdate(node: string, value: number): Promise<TestUpdate> {
  const bytes = new Uint8Array(new Float32Array(VALUES).fill(value).buffer)
  return scenario.buildUpdate(scenario.participant(node), node, bytes)
}

const send = (update: TestUpdate): Promise<HttpResponse> =>
  patch(scenario.endpoint, update, { token: podToken(update.participant) })

const reason = async (): Promise<string> => (await scenario.campaign()).current?.reason ?? ''

async function waitForMerge(): Promise<Float32Array> {
  const { current } = await scenario.waitForPhase(RoundState_Phase.EVALUATING)
  const { body } = await scenario.blob(current?.parametersDigest ?? '')
  return new Float32Array(Uint8Array.from(body).buffer)
}

describe('full disk', () => {
  it('rejects an update while there is still space for records, and reports the free and required space', async () => {
    await scenario.applyCampaign(plan())
    const a = await buildUpdate('a', 1)
    const b = await buildUpdate('b', 3)
    expect((await send(a)).status).toBe(201)
    await disk.fillLeaving(10.5 * MIB)
    const rejected = await send(b)
    expect(rejected).toMatchObject({ status: 507, headers: { 'retry-after': '5' } })
    const detail =
      'the disk has 10.5 MiB free; an update of 1.0 MiB must leave 10.0 MiB for records and merging'
    expect(JSON.parse(rejected.body.toString())).toMatchObject({ title: 'DiskFull', detail })
    expect((await scenario.campaign()).current).toMatchObject({
      reason: 'DiskFull',
      message: detail,
      received: 1,
    })
    // Records can still be written, for example a changed plan.
    await scenario.applyCampaign({ ...plan(), evaluationDeadlineSeconds: 61 })
    expect(await reason()).toBe('DiskFull')
    await disk.removeBallast()
    await until(async () => (await reason()) === '')
    expect((await send(b)).status).toBe(201)
    expect(await waitForMerge()).toEqual(new Float32Array(VALUES).fill(2))
  })

  it('closes and merges a round using the reserved space', async () => {
    await scenario.applyCampaign(plan(1))
    expect((await send(await buildUpdate('a', 1))).status).toBe(201)
    await disk.fillLeaving(10 * MIB)
    expect((await send(await buildUpdate('b', 3))).status).toBe(507)
    nowMs += 61_000
    await scenario.applyCampaign({ ...plan(1), evaluationDeadlineSeconds: 61 })
    expect(await waitForMerge()).toEqual(new Float32Array(VALUES).fill(1))
  })

  it('loses no accepted update when the hub restarts on a completely full disk', async () => {
    await scenario.applyCampaign(plan(1))
    const a = await buildUpdate('a', 1)
    expect((await send(a)).status).toBe(201)
    await disk.fillLeaving(0)
    expect(await disk.freeBytes()).toBe(0)
    nowMs += 61_000
    await scenario.restart()
    // The plan cannot be persisted, so the call fails and the hub keeps its previous plan.
    await expect(scenario.applyCampaign({ ...plan(1), evaluationDeadlineSeconds: 61 })).rejects.toThrow(
      /full/,
    )
    nowMs += 31_000
    // A new connection makes the hub check its deadlines.
    scenario.participant('a')
    await until(async () => (await reason()) === 'DiskFull')
    expect((await scenario.campaign()).current).toMatchObject({
      phase: RoundState_Phase.COLLECTING,
      received: 1,
      message: 'the disk has 0.0 MiB free; records and merging need 10.0 MiB',
    })
    const asked = { path: updatePath(a.campaign, 1, 'a'), token: podToken('a'), headers: uploadHeaders(a) }
    expect((await http(scenario.endpoint, { method: 'HEAD', ...asked })).headers).toMatchObject({
      'upload-complete': '?1',
    })
    await disk.removeBallast()
    expect(await waitForMerge()).toEqual(new Float32Array(VALUES).fill(1))
    expect(await reason()).toBe('')
  })

  it('leaves no partial files while a merge waits for disk space', async () => {
    await scenario.applyCampaign(plan(1))
    expect((await send(await buildUpdate('a', 1))).status).toBe(201)
    await disk.fillLeaving(0.5 * MIB)
    nowMs += 61_000
    await scenario.applyCampaign({ ...plan(1), evaluationDeadlineSeconds: 61 })
    await until(async () => (await reason()) === 'DiskFull')
    expect((await scenario.campaign()).current).toMatchObject({
      phase: RoundState_Phase.MERGING,
      received: 1,
    })
    await disk.removeBallast()
    expect(await waitForMerge()).toEqual(new Float32Array(VALUES).fill(1))
  })
})

describe('chunked uploads that do not all fit on the disk', () => {
  const NODES = ['a', 'b', 'c']
  const HALF = { from: 0, to: 0.625 * MIB }
  const REST = { from: 0.625 * MIB }
  const sendPart = async (update: TestUpdate, range: { from?: number; to?: number }): Promise<number> =>
    (await patch(scenario.endpoint, update, { token: podToken(update.participant), ...range })).status

  let updates: TestUpdate[]
  beforeEach(async () => {
    const { round } = campaignPlan()
    if (!round) throw new Error('unreachable')
    const participants = NODES.map((node) => ({ node, pod: `pod-${node}` }))
    await scenario.applyCampaign({ participants, round: { ...round, participants: NODES } })
    updates = await Promise.all(NODES.map(async (node, i) => buildUpdate(node, i)))
  })

  it('starts only the uploads that have enough space to finish', async () => {
    const [a, b, c] = updates as [TestUpdate, TestUpdate, TestUpdate]
    await disk.fillLeaving(12.3 * MIB)
    expect([await sendPart(a, HALF), await sendPart(b, HALF), await sendPart(c, HALF)]).toEqual([
      204, 204, 507,
    ])
    expect([await sendPart(a, REST), await sendPart(b, REST)]).toEqual([201, 201])
  })

  it('makes space for a new upload by evicting an upload that has been idle for a minute', async () => {
    const [a, b] = updates as [TestUpdate, TestUpdate, TestUpdate]
    await disk.fillLeaving(11.5 * MIB)
    expect([await sendPart(a, HALF), await sendPart(b, HALF)]).toEqual([204, 507])
    nowMs += 59_000
    expect(await sendPart(b, HALF)).toBe(507)
    nowMs += 1_000
    expect(await sendPart(b, HALF)).toBe(204)
    expect([await sendPart(a, REST), await sendPart(b, REST)]).toEqual([409, 201])
  })
})

describe('full disk where deleting merged updates is the only way to free space', () => {
  beforeEach(async () => {
    await scenario.applyCampaign(plan())
    for (const update of [await buildUpdate('a', 1), await buildUpdate('b', 3)]) await send(update)
    await waitForMerge()
    nowMs += 61_000
    await scenario.applyCampaign({ ...plan(), evaluationDeadlineSeconds: 61 })
    await scenario.waitForPhase(RoundState_Phase.DONE)
    expect(await readdir(join(disk.path, 'spares'))).toHaveLength(2)
  })

  it('publishes the version of the last round', async () => {
    await disk.fillLeaving(0.5 * MIB)
    expect(await scenario.publish(1)).toMatchObject({ version: 2, round: 1 })
  })

  it('still writes records', async () => {
    await disk.fillLeaving(0)
    const changed = { ...plan(), evaluationDeadlineSeconds: 62 }
    expect(await scenario.applyCampaign(changed)).toMatchObject({ known: true })
  })
})
