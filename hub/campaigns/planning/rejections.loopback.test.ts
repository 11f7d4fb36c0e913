// Tests which rejected updates a real hub counts against a node, and that the counts last.
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { CAMPAIGN, campaignPlan, tierNode } from '#federation/coordinator/testing/plans.ts'
import { protectedTraining } from '#federation/coordinator/testing/protection.ts'
import { UPLOAD_HEADERS, updatePath } from '#federation/wire/protocol.ts'
import { failNext } from '#federation/wire/testing/failing-disk.ts'
import { call, floats, http, patch, sha256, uploadHeaders, type TestUpdate } from '../../testing/clients.ts'
import { TestEdgeController } from '../../testing/edge-controller.ts'
import { operatorToken, podToken } from '../../testing/fakes.ts'
import { MaskedMember } from '../../testing/masked-member.ts'
import { readPlanning } from '../../testing/control.ts'
import { Scenario } from '../../testing/scenario.ts'

const ROUND = { ...campaignPlan().round!, minimumUpdates: 1 }
const BAD = { bytes: floats(1, NaN, 1, 1) }

let scenario: Scenario
let update: TestUpdate
let aheadMs: number

beforeEach(async () => {
  aheadMs = 0
  scenario = await Scenario.start({ clock: { now: () => Date.now() + aheadMs } })
  await scenario.modelReady()
  await scenario.applyCampaign({ round: ROUND })
  update = await scenario.buildUpdate(scenario.participant('a'), 'a', floats(1, 1, 1, 1))
})
afterEach(async () => {
  vi.restoreAllMocks()
  await scenario.stop()
})

async function send(changes: Partial<TestUpdate> = {}, range = {}): Promise<number> {
  const token = podToken(changes.participant ?? 'a')
  return (await patch(scenario.endpoint, { ...update, ...changes }, { token, ...range })).status
}

async function sendHeader(name: string, value: string): Promise<number> {
  const headers = { ...uploadHeaders(update), [name]: value }
  const request = { method: 'PATCH', path: updatePath(CAMPAIGN, 1, 'a'), token: podToken('a'), headers }
  return (await http(scenario.endpoint, request, update.bytes)).status
}

const readRejections = async () => (await scenario.campaign()).rejections?.nodes ?? []

describe('rejected updates', () => {
  it('count with their reason if the node is at fault', async () => {
    const faults: [send: () => Promise<number>, status: number, reason: string, message: string][] = [
      [() => send(BAD), 422, 'UpdateRefused', 'value 1 is not a finite number'],
      [() => send({ bytes: floats(1) }), 422, 'UpdateRefused', 'the update has 4 bytes'],
      [() => send({ bytes: floats(2, 2, 2, 2), samples: 0 }), 422, 'UpdateRefused', 'update-samples is "0"'],
      [() => sendHeader(UPLOAD_HEADERS.digest, sha256(floats(9))), 422, 'UpdateRefused', 'has digest'],
      [() => sendHeader(UPLOAD_HEADERS.digest, '\u009b2J'), 400, 'HeaderInvalid', 'is "?2J"'],
      [() => sendHeader(UPLOAD_HEADERS.length, String(2 ** 50)), 413, 'UpdateTooLarge', 'the maximum is'],
      [
        () => send().then(() => send({ bytes: floats(3, 3, 3, 3) })),
        409,
        'OtherBytesAccepted',
        'was accepted',
      ],
    ]
    for (const [index, [act, status, reason, text]] of faults.entries()) {
      expect(await act()).toBe(status)
      const message = expect.stringContaining(text) as string
      expect(await readRejections()).toEqual([{ node: 'a', count: index + 1, round: 1, reason, message }])
    }
  })

  it('do not count for a full disk, a partial upload, a wrong offset, another pod or lateness', async () => {
    await failNext('datasync', 'ENOSPC')
    expect(await send({}, { to: 8 })).toBe(507)
    expect([await send({}, { to: 8 }), await send({}, { from: 12 })]).toEqual([204, 409])
    const forged = await patch(scenario.endpoint, { ...update, ...BAD }, { token: podToken('b') })
    expect(forged.status).toBe(403)
    expect(await send({ participant: 'b' })).toBe(201)
    aheadMs = 61_000
    // A changed plan makes the hub check its deadlines.
    await scenario.applyCampaign({ round: ROUND, evaluationDeadlineSeconds: 61 })
    await expect.poll(async () => (await scenario.campaign()).current?.parametersDigest).not.toBe('')
    expect(await send()).toBe(410)
    expect(await readRejections()).toEqual([])
  })

  it('count once however often they are sent, also across a restart, and outlive the pod', async () => {
    await Promise.all([send(BAD), send({ ...BAD, participant: 'b' })])
    await send(BAD)
    await scenario.restart()
    await send(BAD)
    await send({ bytes: floats(Infinity, 1, 1, 1) })
    const round = { ...ROUND, participants: ['b'] }
    await scenario.applyCampaign({ participants: [{ node: 'b', pod: 'pod-b' }], round })
    const { planning } = await readPlanning(scenario.clients.control, CAMPAIGN)
    const counts = planning?.nodes.map(({ node, rejections }) => `${node} ${rejections?.count}`)
    expect(counts?.sort()).toEqual(['a 2', 'b 1'])
  })

  it('count if they are masked', async () => {
    const { control } = scenario.clients
    await call(control.deleteCampaign.bind(control), { uid: CAMPAIGN }, operatorToken)
    const protection = { maxSamples: 10, secureAggregation: { minMembers: 3, maxChange: 1 } }
    const members = ['a', 'b', 'c'].map((node) => new MaskedMember(scenario, node, protection))
    await scenario.applyCampaign({
      training: protectedTraining(protection),
      participants: members.map(({ node, certificate }) => ({ node, pod: `pod-${node}`, certificate })),
      round: { ...ROUND, participants: ['a', 'b', 'c'], minimumUpdates: 3, population: 3 },
    })
    await Promise.all(members.map((member) => member.ready().then(() => member.share())))
    const upload = await members[0]!.mask({ values: new Float32Array(4), samples: 1 }, (words) =>
      words.slice(1),
    )
    expect((await upload()).status).toBe(422)
    const message = expect.stringContaining('the masked update has') as string
    expect(await readRejections()).toMatchObject([{ node: 'a', count: 1, message }])
  })

  it('count at most ten times in a round', async () => {
    for (let value = 0; value < 12; value++) await send({ bytes: floats(value) })
    expect(await readRejections()).toMatchObject([{ count: 10 }])
  })

  it("count from an edge controller only for its zone's nodes and known reasons", async () => {
    await scenario.applyCampaign({ round: ROUND, tiers: [tierNode('east', ['a'])] })
    const east = new TestEdgeController(scenario, 'east')
    const sound = {
      node: 'a',
      round: 1,
      digest: sha256(BAD.bytes),
      reason: 'UpdateRefused',
      message: 'first',
    }
    const last = { digest: '', message: 'x'.repeat(10_000) }
    for (const changes of [{}, {}, { node: 'b' }, { round: 2 }, { digest: 'x', reason: 'DiskFull' }, last])
      east.send({ kind: { $case: 'rejection', value: { ...sound, ...changes } } })
    await expect.poll(readRejections).toMatchObject([{ node: 'a', count: 2, message: 'x'.repeat(300) }])
  })
})
