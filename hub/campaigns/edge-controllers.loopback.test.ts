// Tests two zones with edge controllers over real connections. Each update is merged exactly once, whichever route it
// takes. This also holds across restarts and controller failovers.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  LateUpdates,
  RoundState_Phase,
  type CampaignPlan,
  type ControllerReference,
  type TierNode,
} from '#federation/wire/generated/tributary.ts'
import { CAMPAIGN, campaignPlan, tierNode } from '#federation/coordinator/testing/plans.ts'
import { patch, sha256, TestParticipant, type HttpResponse } from '../testing/clients.ts'
import {
  encodeValues,
  getReason,
  sumUpdates,
  TestEdgeController,
  type SentUpdate,
} from '../testing/edge-controller.ts'
import { podToken, TEST_KEYS } from '../testing/fakes.ts'
import { Scenario, until } from '../testing/scenario.ts'

const NODES = ['a', 'b', 'c', 'd']
const UPDATES: Readonly<Record<string, SentUpdate>> = Object.fromEntries(
  NODES.map((node, k) => [node, { node, samples: k + 1, values: [1, 2, 3, 4].map((v) => v * (k + 1)) }]),
)
const updatesFrom = (...nodes: string[]): SentUpdate[] => nodes.map((node) => UPDATES[node]!)

function zones(changes: Partial<TierNode> = {}): TierNode[] {
  return [
    { ...tierNode('east', ['a', 'b']), ...changes },
    { ...tierNode('west', ['c', 'd']), ...changes },
  ]
}

function plan(tiers: TierNode[], changes: Partial<CampaignPlan> = {}): Partial<CampaignPlan> {
  const participants = NODES.map((node) => ({ node, pod: `pod-${node}` }))
  const round = { ...campaignPlan().round!, participants: NODES, minimumUpdates: 4, population: 4 }
  return { participants, round, tiers, ...changes }
}

let scenario: Scenario
/** Offset of the hub's fake clock from the start of the test. Real time does not advance it. */
let aheadMs: number
beforeEach(async () => {
  aheadMs = 0
  const startMs = Date.now()
  scenario = await Scenario.start({ clock: { now: () => startMs + aheadMs } })
  await scenario.modelReady()
})
afterEach(async () => scenario.stop())

async function startZones(
  changes: Partial<TierNode> = {},
): Promise<{ east: TestEdgeController; west: TestEdgeController }> {
  await scenario.applyCampaign(plan(zones(changes)))
  const [east, west] = ['east', 'west'].map((zone) => new TestEdgeController(scenario, zone))
  await Promise.all([east!, west!].map(async (tier) => tier.waitFor(({ basis }) => basis !== undefined)))
  return { east: east!, west: west! }
}

async function uploadDirectly(node: string, values = UPDATES[node]!.values): Promise<HttpResponse> {
  const { parameters } = await scenario
    .campaign()
    .then(async () => readBasis(new TestEdgeController(scenario, 'west')))
  const metadata = { campaign: campaignPlan().uid, round: 1, participant: node, steps: 3, loss: 0.5 }
  const update = { ...metadata, bytes: encodeValues({ values }), samples: UPDATES[node]!.samples, parameters }
  return patch(scenario.endpoint, update, { token: podToken(node) })
}

async function readBasis(controller: TestEdgeController): Promise<{ parameters: string }> {
  const { basis } = await controller.waitFor((received) => received.basis !== undefined)
  controller.cancel()
  return { parameters: basis?.parameters?.digest ?? '' }
}

function getTitle({ body }: HttpResponse): string {
  return (JSON.parse(body.toString()) as { title: string }).title
}

async function idleReason(pod: TestParticipant): Promise<string> {
  return (await pod.waitFor('idle')).reason
}

describe('round with two zones', () => {
  it('merges one sum per zone and counts every member', async () => {
    const { east, west } = await startZones()
    expect((await east.deliver(updatesFrom('a', 'b'))).status).toBe(201)
    expect(await scenario.campaign()).toMatchObject({
      current: { received: 2, wanted: 4, samples: 3 },
      tiers: [
        { name: 'east', epoch: 1, connected: true, delivered: true, wanted: 2 },
        { name: 'west', delivered: false },
      ],
    })
    expect((await west.deliver(updatesFrom('c', 'd'))).status).toBe(201)
    const { current } = await scenario.waitForPhase(RoundState_Phase.EVALUATING)
    // Σ k·k·v / Σ k for k = 1 to 4.
    const merged = Float32Array.of(3, 6, 9, 12)
    expect(current).toMatchObject({ received: 4, samples: 10, trainingLoss: 0.5 })
    const { body } = await scenario.blob(current!.parametersDigest)
    expect(new Float32Array(Uint8Array.from(body).buffer)).toEqual(merged)
    const received = await east.waitFor((now) => now.merged?.round === 1)
    expect(received.merged).toMatchObject({ evaluators: ['a', 'b'], parameters: { digest: sha256(body) } })
    expect(received.settledRound).toBe(1)
  })

  it('sends each controller what it needs to run the round: zone plan, start record and token keys', async () => {
    const { west } = await startZones({ minimumUpdates: 2, deadlineSeconds: 20 })
    const received = await west.waitFor(({ tokenKeys }) => tokenKeys !== undefined)
    expect(received).toMatchObject({
      epoch: 1,
      plan: {
        participants: [
          { node: 'c', pod: 'pod-c' },
          { node: 'd', pod: 'pod-d' },
        ],
        round: { round: 1, attempt: 1, participants: ['c', 'd'], minimumUpdates: 2, deadlineSeconds: 20 },
        tiers: [],
      },
      start: { trainableCount: 4, baseVersion: 1, tensors: [{ dimensions: [4], trainable: true }] },
      basis: { round: 1, learningRate: 0.1, population: 4, counted: [] },
      settledRound: 0,
      tokenKeys: TEST_KEYS,
    })
    const parameters = await scenario.blob(received.start?.parameters?.digest ?? '', west.token)
    expect(parameters.status).toBe(200)
  })

  it('treats a message that a controller forwards as if the pod had sent it directly', async () => {
    const { east, west } = await startZones()
    const failure = { round: 1, reason: 'DatasetUnreadable', message: 'no such file' }
    west.send({ kind: { $case: 'failure', value: { node: 'd', failure } } })
    west.send({ kind: { $case: 'failure', value: { node: 'a', failure } } })
    await until(
      async () => (await scenario.campaign()).participants[3]?.failureReason === 'DatasetUnreadable',
    )
    expect((await scenario.campaign()).participants[0]?.failureReason).toBe('')
    await scenario.applyCampaign(
      plan(zones(), { round: { ...plan([]).round!, minimumUpdates: 3, attempt: 2 } }),
    )
    await west.waitFor((now) => now.plan?.round?.attempt === 2)
    // A failure that is resent on a new stream still belongs to attempt 1.
    west.send({ kind: { $case: 'failure', value: { node: 'd', failure, attempt: 1 } } })
    const problem = { problemReason: 'ToldAfterIt', problemMessage: '', givenUp: [] }
    west.send({ kind: { $case: 'report', value: { round: 1, attempt: 2, participants: [], ...problem } } })
    await until(async () => (await scenario.campaign()).tiers[1]?.problemReason === 'ToldAfterIt')
    expect((await scenario.campaign()).participants[3]?.failureReason).toBe('')
    await east.deliver(updatesFrom('a', 'b'))
    await west.deliver(updatesFrom('c'))
    west.send({ kind: { $case: 'failure', value: { node: 'd', failure, attempt: 2 } } })
    await scenario.waitForPhase(RoundState_Phase.EVALUATING)
    const merged = await west.waitFor((now) => now.merged?.round === 1)
    const result = {
      round: 1,
      parametersDigest: merged.merged?.parameters?.digest ?? '',
      samples: 5,
      metrics: { loss: 0.25 },
    }
    west.send({ kind: { $case: 'evaluation', value: { node: 'c', result } } })
    west.send({ kind: { $case: 'evaluation', value: { node: 'c', result } } })
    await until(async () => (await scenario.campaign()).current?.evaluations === 1)
  })

  it('reports each dropped or conflicting update once, even if a replacement controller reports it again', async () => {
    const { west } = await startZones()
    const [accepted, refused] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`)
    const reportRejections = (by: TestEdgeController, node: string): void => {
      const digests = { acceptedDigest: accepted!, refusedDigest: refused! }
      by.send({ kind: { $case: 'dropped', value: { node, round: 1 } } })
      by.send({ kind: { $case: 'conflict', value: { node, round: 1, ...digests } } })
    }
    const received = {
      current: { late: { dropped: 1, counted: 0 } },
      conflicts: [{ round: 1, node: 'c', acceptedDigest: accepted, refusedDigest: refused }],
    }
    reportRejections(west, 'a')
    reportRejections(west, 'c')
    await until(async () => (await scenario.campaign()).conflicts.length > 0)
    expect(await scenario.campaign()).toMatchObject(received)
    await scenario.restart()
    const [east, second] = zones()
    await scenario.applyCampaign(plan([east!, { ...second!, epoch: 2, pod: 'pod-of-west-2' }]))
    const next = new TestEdgeController(scenario, 'west', { epoch: 2 })
    reportRejections(next, 'c')
    reportRejections(next, 'd')
    await until(async () => (await scenario.campaign()).conflicts.length > 1)
    expect(await scenario.campaign()).toMatchObject({ current: { late: { dropped: 2 } } })
  })

  it('shows the pod states that a controller reports', async () => {
    const { west } = await startZones()
    const metadata = { round: 1, evaluated: false, failureReason: '', failureMessage: '', trainsFrom: 0 }
    const state = {
      ...metadata,
      connected: true,
      lastSeenUnixMs: 5,
      steps: 7,
      totalSteps: 9,
      countsNext: false,
      otherColumns: false,
    }
    const participants = ['c', 'a'].map((node) => ({ ...state, node, updateAccepted: true }))
    const problem = { problemReason: 'DiskFull', problemMessage: 'no room' }
    const value = { round: 1, attempt: 1, participants, givenUp: [], ...problem }
    west.send({ kind: { $case: 'report', value } })
    await until(async () => (await scenario.campaign()).tiers[1]?.received === 1)
    const seen = await scenario.campaign()
    expect(seen.tiers[1]).toMatchObject({ round: 1, received: 1, wanted: 2, ...problem })
    expect(seen.participants.map(({ connected }) => connected)).toEqual([false, false, true, false])
  })
})

describe('training pod that belongs to a zone but connects to the hub', () => {
  it("waits for the zone's controller and is redirected once the controller connects", async () => {
    await scenario.applyCampaign(plan(zones()))
    const pod = scenario.participant('a')
    expect(await idleReason(pod)).toBe('WaitingForController')
    const east = new TestEdgeController(scenario, 'east')
    const parent = await pod.waitFor('parent')
    expect(parent).toEqual({
      tier: 'east',
      epoch: 1,
      address: 'east.invalid:7443',
      certificate: scenario.test.authority,
    })
    east.cancel()
    await scenario.restart()
    // The restarted hub remembers the controller, although the controller has not reconnected yet.
    expect(await scenario.participant('a').waitFor('parent')).toEqual(parent)
  })

  it('trains directly with the hub until a controller connects, if the manifest allows it', async () => {
    await scenario.applyCampaign(plan(zones({ replacedWhenLost: false })))
    const pod = scenario.participant('a')
    await pod.waitFor('train')
    new TestEdgeController(scenario, 'east')
    await pod.waitFor('parent')
  })

  it('waits for the replacement controller once the plan names it', async () => {
    const { east } = await startZones()
    const pod = scenario.participant('a')
    await pod.waitFor('parent')
    const [first, second] = zones()
    await scenario.applyCampaign(plan([{ ...first!, epoch: 2, pod: 'pod-of-east-2' }, second!]))
    expect(await idleReason(pod)).toBe('WaitingForController')
    expect(getReason(await east.ended)).toBe('EpochFenced')
    new TestEdgeController(scenario, 'east', { epoch: 2 })
    expect((await pod.waitFor('parent')).epoch).toBe(2)
  })
})

describe('training pod that cannot reach its controller', () => {
  const LEFT = { tier: 'east', epoch: 1 }
  const fallBack = (left: ControllerReference = LEFT): TestParticipant =>
    new TestParticipant(scenario.clients.participation, podToken('a'), CAMPAIGN, { left })
  const problem = async (): Promise<string[]> => {
    const [east] = (await scenario.campaign()).tiers
    return [east?.problemReason ?? '', east?.problemMessage ?? '']
  }

  it('falls back to the hub, which reports the controller as unreachable', async () => {
    await startZones()
    aheadMs = 30_000
    await fallBack().waitFor('train')
    expect((await scenario.participant('b').waitFor('parent')).tier).toBe('east')
    const message = 'nodes that cannot reach east.invalid:7443 fell back to the hub: a'
    expect(await problem()).toEqual(['Unreachable', message])
  })

  it('is redirected to a controller that has recently connected or been replaced', async () => {
    const { east } = await startZones()
    aheadMs = 29_000
    await fallBack().waitFor('parent')
    aheadMs = 30_000
    await fallBack({ ...LEFT, epoch: 2 }).waitFor('parent')
    const pod = fallBack()
    await pod.waitFor('train')
    // The controller reconnects before the hub notices that its old stream is dead.
    const again = new TestEdgeController(scenario, 'east')
    await pod.waitFor('parent')
    expect(await problem()).toEqual(['', ''])
    for (const controller of [east, again]) controller.cancel()
  })

  it('does not get its update counted twice if the controller had already accepted that update', async () => {
    const { east } = await startZones()
    const sum = sumUpdates(updatesFrom('a', 'b'))
    const { offerDigest } = await east.offer(sum.members)
    aheadMs = 30_000
    const pod = fallBack()
    await pod.waitFor('train')
    expect((await uploadDirectly('a')).status).toBe(201)
    expect(await idleReason(pod)).toBe('UpdateAccepted')
    expect((await east.patch(sum, offerDigest)).status).toBe(409)
    expect((await east.deliver(updatesFrom('b'))).status).toBe(201)
    expect((await scenario.campaign()).current).toMatchObject({ received: 2, samples: 3 })
  })
})

describe('agent in a zone', () => {
  it("is given the zone's controller as a mirror while the controller is available", async () => {
    await scenario.applyCampaign(plan(zones()))
    const { desired } = scenario.follow('a')
    const newest = () => desired.at(-1)?.models[0]
    await until(() => newest() !== undefined)
    expect(newest()?.mirror).toBeUndefined()
    const east = new TestEdgeController(scenario, 'east')
    await until(() => newest()?.mirror !== undefined)
    expect(newest()?.mirror).toMatchObject({ tier: 'east', epoch: 1, address: 'east.invalid:7443' })
    const manifest = newest()?.manifest?.digest ?? ''
    expect((await scenario.blob(manifest, east.token)).status).toBe(200)
    const over = { round: undefined, finished: true, finishedReason: 'done' }
    await scenario.applyCampaign(plan(zones(), { ...over, controllersStay: true }))
    const other = scenario.follow('b')
    await until(() => other.desired.length > 0)
    expect(other.desired[0]?.models[0]?.mirror).toMatchObject({ tier: 'east', epoch: 1 })
    await scenario.applyCampaign(plan(zones(), over))
    await until(() => newest()?.mirror === undefined)
  })
})

describe('update deduplication', () => {
  it('counts an update once if the node uploads it before the zone makes its offer', async () => {
    const { east } = await startZones()
    expect((await uploadDirectly('a')).status).toBe(201)
    const { members } = sumUpdates(updatesFrom('a', 'b'))
    expect((await east.offer(members)).counted).toEqual(['a'])
    await east.waitFor(({ basis }) => basis?.counted.length === 1)
    expect((await east.deliver(updatesFrom('b'))).status).toBe(201)
    expect((await scenario.campaign()).current).toMatchObject({ received: 2, samples: 3 })
  })

  it("counts an update once if the node uploads it between the zone's offer and the zone's upload", async () => {
    const { east } = await startZones()
    const sum = sumUpdates(updatesFrom('a', 'b'))
    const { offerDigest } = await east.offer(sum.members)
    expect((await uploadDirectly('a')).status).toBe(201)
    const answer = await east.patch(sum, offerDigest)
    expect([answer.status, getTitle(answer)]).toEqual([409, 'MembersCounted'])
    expect((await scenario.campaign()).current?.received).toBe(1)
  })

  it('counts an update once if the node uploads it after the zone has delivered its sum', async () => {
    const { east } = await startZones()
    await east.deliver(updatesFrom('a', 'b'))
    expect((await uploadDirectly('a')).status).toBe(201)
    const other = await uploadDirectly('a', [9, 9, 9, 9])
    expect([other.status, getTitle(other)]).toEqual([409, 'OtherBytesAccepted'])
    expect((await scenario.campaign()).current).toMatchObject({ received: 2, samples: 3 })
  })

  it('counts a resent zone sum once and rejects different bytes for the same offer', async () => {
    const { east } = await startZones()
    const sum = sumUpdates(updatesFrom('a', 'b'))
    await east.deliver(updatesFrom('a', 'b'))
    const { counted, offerDigest } = await east.offer(sum.members)
    expect(counted).toEqual([])
    expect((await east.patch(sum, offerDigest)).status).toBe(201)
    const other = await east.patch({ ...sum, bytes: Buffer.alloc(16) }, offerDigest)
    expect([other.status, getTitle(other)]).toEqual([409, 'OtherBytesAccepted'])
    expect((await scenario.campaign()).current).toMatchObject({ received: 2, samples: 3 })
  })

  it('counts a zone sum once if the hub restarts during the upload', async () => {
    const { east } = await startZones()
    const sum = sumUpdates(updatesFrom('a', 'b'))
    const { offerDigest } = await east.offer(sum.members)
    await scenario.restart()
    const again = new TestEdgeController(scenario, 'east')
    expect((await again.patch(sum, offerDigest, { to: 6 })).status).toBe(204)
    await scenario.restart()
    const third = new TestEdgeController(scenario, 'east')
    expect((await third.head(sum, offerDigest)).headers['upload-offset']).toBe('6')
    expect((await third.patch(sum, offerDigest, { from: 6 })).status).toBe(201)
    await scenario.restart()
    const fourth = new TestEdgeController(scenario, 'east')
    expect((await fourth.head(sum, offerDigest)).headers['upload-complete']).toBe('?1')
    expect((await scenario.campaign()).current).toMatchObject({ received: 2, samples: 3 })
    const west = new TestEdgeController(scenario, 'west')
    await west.deliver(updatesFrom('c', 'd'))
    const { current } = await scenario.waitForPhase(RoundState_Phase.EVALUATING)
    const { body } = await scenario.blob(current!.parametersDigest)
    expect(new Float32Array(Uint8Array.from(body).buffer)).toEqual(Float32Array.of(3, 6, 9, 12))
  })
})

describe('controller failover during a round', () => {
  it('scales the zone deadline by the remaining fraction of the round', async () => {
    const { east } = await startZones({ deadlineSeconds: 20 })
    expect(
      (await east.waitFor(({ plan: now }) => now?.round !== undefined)).plan?.round?.deadlineSeconds,
    ).toBe(20)
    aheadMs = 30_000
    const [first, second] = zones({ deadlineSeconds: 20 })
    const tiers = [{ ...first!, epoch: 2, pod: 'pod-of-east-2' }, second!]
    await scenario.applyCampaign(plan(tiers))
    const next = new TestEdgeController(scenario, 'east', { epoch: 2 })
    const received = await next.waitFor(({ plan: now }) => now?.round !== undefined)
    expect(received.plan?.round?.deadlineSeconds).toBe(10)
    // Later plan changes do not move the deadline.
    aheadMs = 45_000
    await scenario.applyCampaign(plan(tiers, { evaluationDeadlineSeconds: 61 }))
    const later = await next.waitFor(({ plan: now }) => now?.evaluationDeadlineSeconds === 61)
    expect(later.plan?.round?.deadlineSeconds).toBe(10)
  })
})

describe('zone sum that arrives after its round has closed', () => {
  /** Plans `rounds` rounds and runs the first. That round closes at its deadline with only node c's update. */
  async function closeWithoutEast(
    lateUpdates: LateUpdates,
    rounds: number,
  ): Promise<{ east: TestEdgeController; west: TestEdgeController; offered: string }> {
    const round = { ...plan([]).round!, minimumUpdates: 1, rounds }
    await scenario.applyCampaign(plan(zones(), { lateUpdates, round }))
    const [east, west] = ['east', 'west'].map((zone) => new TestEdgeController(scenario, zone))
    await Promise.all([east!, west!].map(async (tier) => tier.waitFor(({ basis }) => basis !== undefined)))
    const { offerDigest } = await east!.offer(sumUpdates(updatesFrom('a', 'b')).members)
    await west!.deliver(updatesFrom('c'))
    aheadMs = 61_000
    // A plan change makes the hub check its deadlines.
    await scenario.applyCampaign(plan(zones(), { lateUpdates, round, evaluationDeadlineSeconds: 1 }))
    await scenario.waitForPhase(RoundState_Phase.EVALUATING)
    aheadMs = 63_000
    await scenario.applyCampaign(plan(zones(), { lateUpdates, round, evaluationDeadlineSeconds: 61 }))
    await scenario.waitForPhase(RoundState_Phase.DONE)
    return { east: east!, west: west!, offered: offerDigest }
  }

  it.each([
    { what: 'offered after the close', late: LateUpdates.DROP, rounds: 3, offers: true },
    { what: 'offered before the close', late: LateUpdates.DROP, rounds: 3, offers: false },
    { what: 'last round', late: LateUpdates.CARRY, rounds: 1, offers: true },
  ])('is dropped, and each member is reported once ($what)', async ({ late, rounds, offers }) => {
    const { east, offered } = await closeWithoutEast(late, rounds)
    for (let turn = 0; turn < 2; turn++) {
      if (offers)
        await expect(east.offer(sumUpdates(updatesFrom('a', 'b')).members).catch(getReason)).resolves.toBe(
          'RoundClosed',
        )
      else expect((await east.patch(sumUpdates(updatesFrom('a', 'b')), offered)).status).toBe(410)
    }
    const dropped = { received: 1, late: { counted: 0, dropped: 2 } }
    expect((await scenario.campaign()).current).toMatchObject(dropped)
    await scenario.restart()
    expect((await scenario.campaign()).current).toMatchObject(dropped)
  })

  it('is reported as dropped only for the members that belong to the zone', async () => {
    const { east } = await closeWithoutEast(LateUpdates.DROP, 3)
    expect((await east.offer(sumUpdates(updatesFrom('a', 'd')).members)).counted).toEqual(['d'])
    await expect(east.offer(sumUpdates(updatesFrom('a')).members).catch(getReason)).resolves.toBe(
      'RoundClosed',
    )
    expect((await scenario.campaign()).current).toMatchObject({ late: { dropped: 1 } })
  })

  it('is carried into the last round, except for members that already have an update there', async () => {
    const { east } = await closeWithoutEast(LateUpdates.CARRY, 2)
    const round = { ...plan([]).round!, round: 2, rounds: 2 }
    await scenario.applyCampaign(plan(zones(), { lateUpdates: LateUpdates.CARRY, round }))
    await until(async () => (await scenario.campaign()).current?.round === 2)
    expect((await east.deliver(updatesFrom('a'), 2)).status).toBe(201)
    expect((await east.offer(sumUpdates(updatesFrom('a', 'b')).members)).counted).toEqual(['a'])
    const { offerDigest } = await east.offer(sumUpdates(updatesFrom('b')).members)
    expect((await east.patch(sumUpdates(updatesFrom('b')), offerDigest)).status).toBe(201)
    expect(await scenario.campaign()).toMatchObject({
      history: [{ round: 1, late: { dropped: 1 } }],
      current: { round: 2, received: 2, late: { counted: 1 } },
    })
  })

  it('is merged once in the next round, even across restarts (lateUpdates: Carry)', async () => {
    const { east, offered } = await closeWithoutEast(LateUpdates.CARRY, 3)
    expect((await east.patch(sumUpdates(updatesFrom('a', 'b')), offered)).status).toBe(201)
    const round = { ...plan([]).round!, round: 2 }
    await scenario.applyCampaign(plan(zones(), { lateUpdates: LateUpdates.CARRY, round }))
    await scenario.restart()
    const [again, west] = ['east', 'west'].map((zone) => new TestEdgeController(scenario, zone))
    const received = await again!.waitFor(({ basis }) => basis?.round === 2)
    expect(received.basis?.counted).toEqual(['a', 'b'])
    // If the zone also trains for round 2, that sum is merged in round 3.
    expect((await again!.deliver(updatesFrom('a', 'b'), 2)).status).toBe(201)
    await west!.deliver(updatesFrom('c', 'd'), 2)
    const { current } = await scenario.waitForPhase(RoundState_Phase.EVALUATING)
    expect(current).toMatchObject({ round: 2, received: 4, samples: 10, late: { counted: 2, dropped: 0 } })
    const { body } = await scenario.blob(current!.parametersDigest)
    // Round 1 (node c) added 3·v; round 2 added Σ k·k·v / Σ k for k = 1 to 4.
    expect([...new Float32Array(Uint8Array.from(body).buffer)]).toEqual([6, 12, 18, 24])
  })
})

describe('zone sum validation', () => {
  it('fences a replaced controller immediately and permanently', async () => {
    const { east } = await startZones()
    const sum = sumUpdates(updatesFrom('a', 'b'))
    const { offerDigest } = await east.offer(sum.members)
    const [first, second] = zones()
    const replaced = plan([{ ...first!, epoch: 2, pod: 'pod-of-east-2' }, second!])
    await scenario.applyCampaign(replaced)
    await expect(east.offer(sum.members).catch(getReason)).resolves.toBe('EpochFenced')
    const answer = await east.patch(sum, offerDigest)
    expect([answer.status, getTitle(answer)]).toEqual([403, 'EpochFenced'])
    // An operator with a stale cache sends the old epoch again.
    await scenario.applyCampaign(plan(zones()))
    await scenario.restart()
    const old = new TestEdgeController(scenario, 'east')
    expect(getReason(await old.ended)).toBe('EpochFenced')
    const next = new TestEdgeController(scenario, 'east', { epoch: 2 })
    expect((await next.deliver(updatesFrom('a', 'b'))).status).toBe(201)
  })

  it('returns a retryable error to a controller pod that is not in the plan', async () => {
    await startZones()
    const early = new TestEdgeController(scenario, 'east', { epoch: 7 })
    const error = await early.ended
    expect([getReason(error), error?.code]).toEqual(['TierUnknown', 14])
  })

  it.each([
    { what: 'a node of another zone', members: updatesFrom('a', 'c'), counted: ['c'] },
    {
      what: 'a node that is not a participant',
      members: [...updatesFrom('a'), { ...updatesFrom('b')[0]!, node: 'z' }],
      counted: ['z'],
    },
  ])('asks the controller to exclude an ineligible member ($what)', async ({ members, counted }) => {
    const { east } = await startZones()
    expect((await east.offer(sumUpdates(members).members)).counted).toEqual(counted)
  })

  it('rejects a sum that is malformed or was not offered', async () => {
    const { east } = await startZones()
    const sum = sumUpdates(updatesFrom('a', 'b'))
    const unknown = await east.patch(sum, `sha256:${'0'.repeat(64)}`)
    expect([unknown.status, getTitle(unknown)]).toEqual([404, 'OfferUnknown'])
    const { offerDigest } = await east.offer(sum.members)
    const short = await east.patch({ ...sum, bytes: sum.bytes.subarray(4) }, offerDigest)
    expect([short.status, getTitle(short)]).toEqual([422, 'UpdateRefused'])
    const nonFinite = await east.patch(
      { ...sum, bytes: encodeValues({ values: [NaN, 1, 2, 3] }) },
      offerDigest,
    )
    expect([nonFinite.status, getTitle(nonFinite)]).toEqual([422, 'UpdateRefused'])
    expect((await scenario.campaign()).current?.received).toBe(0)
  })

  it('rejects a sum after the round was committed without it', async () => {
    const { east, west } = await startZones()
    const sum = sumUpdates(updatesFrom('a', 'b'))
    const { offerDigest } = await east.offer(sum.members)
    for (const node of ['a', 'b']) await uploadDirectly(node)
    await west.deliver(updatesFrom('c', 'd'))
    await scenario.waitForPhase(RoundState_Phase.EVALUATING)
    expect((await east.offer(sum.members)).counted).toEqual(['a', 'b'])
    const late = await east.patch(sum, offerDigest)
    expect([late.status, getTitle(late)]).toEqual([409, 'MembersCounted'])
  })
})
