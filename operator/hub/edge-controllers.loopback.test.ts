// Two zones with edge controllers, over real connections. Each update counts once, regardless of its route, of
// restarts, and of controller failovers.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  LateUpdates,
  RoundState_Phase,
  type CampaignPlan,
  type ControllerReference,
  type TierNode,
} from '#federation/wire/generated/tributary.ts'
import { CAMPAIGN, campaignPlan, tierNode } from '#federation/coordinator/testing/plans.ts'
import { patch, sha256, TestParticipant, type Answer } from './testing/clients.ts'
import { bytesOf, reasonOf, sumOf, TestEdgeController, type SentUpdate } from './testing/edge-controller.ts'
import { podToken, TEST_KEYS } from './testing/fakes.ts'
import { Story, until } from './testing/story.ts'

const NODES = ['a', 'b', 'c', 'd']
const UPDATES: Readonly<Record<string, SentUpdate>> = Object.fromEntries(
  NODES.map((node, k) => [node, { node, samples: k + 1, values: [1, 2, 3, 4].map((v) => v * (k + 1)) }]),
)
const of = (...nodes: string[]): SentUpdate[] => nodes.map((node) => UPDATES[node]!)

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

let story: Story
/** Offset of the hub's fake clock from the start of the test. Real time does not advance it. */
let aheadMs: number
beforeEach(async () => {
  aheadMs = 0
  const beganMs = Date.now()
  story = await Story.begin({ clock: { now: () => beganMs + aheadMs } })
  await story.modelReady()
})
afterEach(async () => story.end())

async function begin(
  changes: Partial<TierNode> = {},
): Promise<{ east: TestEdgeController; west: TestEdgeController }> {
  await story.applyCampaign(plan(zones(changes)))
  const [east, west] = ['east', 'west'].map((zone) => new TestEdgeController(story, zone))
  await Promise.all([east!, west!].map(async (tier) => tier.told(({ basis }) => basis !== undefined)))
  return { east: east!, west: west! }
}

async function deliverFlat(node: string, values = UPDATES[node]!.values): Promise<Answer> {
  const { parameters } = await story
    .campaign()
    .then(async () => basisOf(new TestEdgeController(story, 'west')))
  const facts = { campaign: campaignPlan().uid, round: 1, participant: node, steps: 3, loss: 0.5 }
  const update = { ...facts, bytes: bytesOf({ values }), samples: UPDATES[node]!.samples, parameters }
  return patch(story.endpoint, update, { token: podToken(node) })
}

async function basisOf(controller: TestEdgeController): Promise<{ parameters: string }> {
  const { basis } = await controller.told((told) => told.basis !== undefined)
  controller.cancel()
  return { parameters: basis?.parameters?.digest ?? '' }
}

function titleOf({ body }: Answer): string {
  return (JSON.parse(body.toString()) as { title: string }).title
}

async function idleReason(pod: TestParticipant): Promise<string> {
  return (await pod.told('idle')).reason
}

describe('round with two zones', () => {
  it('merges one update per zone and counts every member', async () => {
    const { east, west } = await begin()
    expect((await east.deliver(of('a', 'b'))).status).toBe(201)
    expect(await story.campaign()).toMatchObject({
      current: { received: 2, wanted: 4, samples: 3 },
      tiers: [
        { name: 'east', epoch: 1, connected: true, delivered: true, wanted: 2 },
        { name: 'west', delivered: false },
      ],
    })
    expect((await west.deliver(of('c', 'd'))).status).toBe(201)
    const { current } = await story.phase(RoundState_Phase.EVALUATING)
    // Σ k·k·v / Σ k for k = 1 to 4.
    const merged = Float32Array.of(3, 6, 9, 12)
    expect(current).toMatchObject({ received: 4, samples: 10, trainingLoss: 0.5 })
    const { body } = await story.blob(current!.parametersDigest)
    expect(new Float32Array(Uint8Array.from(body).buffer)).toEqual(merged)
    const told = await east.told((now) => now.merged?.round === 1)
    expect(told.merged).toMatchObject({ evaluators: ['a', 'b'], parameters: { digest: sha256(body) } })
    expect(told.settledRound).toBe(1)
  })

  it("sends each controller its zone's plan and all it needs to run the round autonomously", async () => {
    const { west } = await begin({ minimumUpdates: 2, deadlineSeconds: 20 })
    const told = await west.told(({ tokenKeys }) => tokenKeys !== undefined)
    expect(told).toMatchObject({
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
    const parameters = await story.blob(told.start?.parameters?.digest ?? '', west.token)
    expect(parameters.status).toBe(200)
  })

  it('treats messages forwarded by a controller as coming from its pods', async () => {
    const { east, west } = await begin()
    const failure = { round: 1, reason: 'DatasetUnreadable', message: 'no such file' }
    west.send({ kind: { $case: 'failure', value: { node: 'd', failure } } })
    west.send({ kind: { $case: 'failure', value: { node: 'a', failure } } })
    await until(async () => (await story.campaign()).participants[3]?.failureReason === 'DatasetUnreadable')
    expect((await story.campaign()).participants[0]?.failureReason).toBe('')
    await story.applyCampaign(plan(zones(), { round: { ...plan([]).round!, minimumUpdates: 3, attempt: 2 } }))
    await west.told((now) => now.plan?.round?.attempt === 2)
    // A failure that is resent on a new stream still belongs to attempt 1.
    west.send({ kind: { $case: 'failure', value: { node: 'd', failure, attempt: 1 } } })
    const problem = { problemReason: 'ToldAfterIt', problemMessage: '', givenUp: [] }
    west.send({ kind: { $case: 'report', value: { round: 1, attempt: 2, participants: [], ...problem } } })
    await until(async () => (await story.campaign()).tiers[1]?.problemReason === 'ToldAfterIt')
    expect((await story.campaign()).participants[3]?.failureReason).toBe('')
    await east.deliver(of('a', 'b'))
    await west.deliver(of('c'))
    west.send({ kind: { $case: 'failure', value: { node: 'd', failure, attempt: 2 } } })
    await story.phase(RoundState_Phase.EVALUATING)
    const merged = await west.told((now) => now.merged?.round === 1)
    const result = {
      round: 1,
      parametersDigest: merged.merged?.parameters?.digest ?? '',
      samples: 5,
      metrics: { loss: 0.25 },
    }
    west.send({ kind: { $case: 'evaluation', value: { node: 'c', result } } })
    west.send({ kind: { $case: 'evaluation', value: { node: 'c', result } } })
    await until(async () => (await story.campaign()).current?.evaluations === 1)
  })

  it("reports a controller's dropped and conflicting updates once, even if its successor repeats them", async () => {
    const { west } = await begin()
    const [accepted, refused] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`)
    const refuse = (by: TestEdgeController, node: string): void => {
      const digests = { acceptedDigest: accepted!, refusedDigest: refused! }
      by.send({ kind: { $case: 'dropped', value: { node, round: 1 } } })
      by.send({ kind: { $case: 'conflict', value: { node, round: 1, ...digests } } })
    }
    const told = {
      current: { late: { dropped: 1, counted: 0 } },
      conflicts: [{ round: 1, node: 'c', acceptedDigest: accepted, refusedDigest: refused }],
    }
    refuse(west, 'a')
    refuse(west, 'c')
    await until(async () => (await story.campaign()).conflicts.length > 0)
    expect(await story.campaign()).toMatchObject(told)
    await story.restart()
    const [east, second] = zones()
    await story.applyCampaign(plan([east!, { ...second!, epoch: 2, pod: 'pod-of-west-2' }]))
    const next = new TestEdgeController(story, 'west', { epoch: 2 })
    refuse(next, 'c')
    refuse(next, 'd')
    await until(async () => (await story.campaign()).conflicts.length > 1)
    expect(await story.campaign()).toMatchObject({ current: { late: { dropped: 2 } } })
  })

  it('shows the pod states that a controller reports', async () => {
    const { west } = await begin()
    const facts = { round: 1, evaluated: false, failureReason: '', failureMessage: '', trainsFrom: 0 }
    const state = {
      ...facts,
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
    await until(async () => (await story.campaign()).tiers[1]?.received === 1)
    const seen = await story.campaign()
    expect(seen.tiers[1]).toMatchObject({ round: 1, received: 1, wanted: 2, ...problem })
    expect(seen.participants.map(({ connected, steps }) => `${connected} ${steps}`)).toEqual([
      'false 0',
      'false 0',
      'true 7',
      'false 0',
    ])
  })
})

describe('training pod of a zone that connects to the hub', () => {
  it("waits for the zone's controller and is redirected once the controller connects", async () => {
    await story.applyCampaign(plan(zones()))
    const pod = story.participant('a')
    expect(await idleReason(pod)).toBe('WaitingForController')
    const east = new TestEdgeController(story, 'east')
    const parent = await pod.told('parent')
    expect(parent).toEqual({
      tier: 'east',
      epoch: 1,
      address: 'east.invalid:7443',
      certificate: story.test.authority,
    })
    east.cancel()
    await story.restart()
    // The hub remembers the controller across the restart, before the controller reconnects.
    expect(await story.participant('a').told('parent')).toEqual(parent)
  })

  it('trains directly with the hub until a controller connects, if the manifest allows it', async () => {
    await story.applyCampaign(plan(zones({ replacedWhenLost: false })))
    const pod = story.participant('a')
    await pod.told('train')
    new TestEdgeController(story, 'east')
    await pod.told('parent')
  })

  it('waits for the replacement controller once the plan names it', async () => {
    const { east } = await begin()
    const pod = story.participant('a')
    await pod.told('parent')
    const [first, second] = zones()
    await story.applyCampaign(plan([{ ...first!, epoch: 2, pod: 'pod-of-east-2' }, second!]))
    expect(await idleReason(pod)).toBe('WaitingForController')
    expect(reasonOf(await east.ended)).toBe('EpochFenced')
    new TestEdgeController(story, 'east', { epoch: 2 })
    expect((await pod.told('parent')).epoch).toBe(2)
  })
})

describe('training pod that cannot reach its controller', () => {
  const LEFT = { tier: 'east', epoch: 1 }
  const back = (left: ControllerReference = LEFT): TestParticipant =>
    new TestParticipant(story.clients.participation, podToken('a'), CAMPAIGN, { left })
  const problem = async (): Promise<string[]> => {
    const [east] = (await story.campaign()).tiers
    return [east?.problemReason ?? '', east?.problemMessage ?? '']
  }

  it('falls back to the hub, which reports the controller as unreachable', async () => {
    await begin()
    aheadMs = 30_000
    await back().told('train')
    expect((await story.participant('b').told('parent')).tier).toBe('east')
    const message = 'nodes that cannot reach east.invalid:7443 fell back to the hub: a'
    expect(await problem()).toEqual(['Unreachable', message])
  })

  it('is redirected to a controller that has recently connected or been replaced', async () => {
    const { east } = await begin()
    aheadMs = 29_000
    await back().told('parent')
    aheadMs = 30_000
    await back({ ...LEFT, epoch: 2 }).told('parent')
    const pod = back()
    await pod.told('train')
    // The controller reconnects before the hub notices that its old stream is dead.
    const again = new TestEdgeController(story, 'east')
    await pod.told('parent')
    expect(await problem()).toEqual(['', ''])
    for (const controller of [east, again]) controller.cancel()
  })

  it('counts once even if the controller accepted its update before becoming unreachable', async () => {
    const { east } = await begin()
    const sum = sumOf(of('a', 'b'))
    const { offerDigest } = await east.offer(sum.members)
    aheadMs = 30_000
    const pod = back()
    await pod.told('train')
    expect((await deliverFlat('a')).status).toBe(201)
    expect(await idleReason(pod)).toBe('UpdateAccepted')
    expect((await east.patch(sum, offerDigest)).status).toBe(409)
    expect((await east.deliver(of('b'))).status).toBe(201)
    expect((await story.campaign()).current).toMatchObject({ received: 2, samples: 3 })
  })
})

describe('agent in a zone', () => {
  it("is given the zone's controller as a mirror while the controller is available", async () => {
    await story.applyCampaign(plan(zones()))
    const { desired } = story.follow('a')
    const newest = () => desired.at(-1)?.models[0]
    await until(() => newest() !== undefined)
    expect(newest()?.mirror).toBeUndefined()
    const east = new TestEdgeController(story, 'east')
    await until(() => newest()?.mirror !== undefined)
    expect(newest()?.mirror).toMatchObject({ tier: 'east', epoch: 1, address: 'east.invalid:7443' })
    const manifest = newest()?.manifest?.digest ?? ''
    expect((await story.blob(manifest, east.token)).status).toBe(200)
    const over = { round: undefined, finished: true, finishedReason: 'done' }
    await story.applyCampaign(plan(zones(), { ...over, controllersStay: true }))
    const other = story.follow('b')
    await until(() => other.desired.length > 0)
    expect(other.desired[0]?.models[0]?.mirror).toMatchObject({ tier: 'east', epoch: 1 })
    await story.applyCampaign(plan(zones(), over))
    await until(() => newest()?.mirror === undefined)
  })
})

describe('update deduplication', () => {
  it('counts an update once if the node uploads it before its zone offers it', async () => {
    const { east } = await begin()
    expect((await deliverFlat('a')).status).toBe(201)
    const { members } = sumOf(of('a', 'b'))
    expect((await east.offer(members)).counted).toEqual(['a'])
    await east.told(({ basis }) => basis?.counted.length === 1)
    expect((await east.deliver(of('b'))).status).toBe(201)
    expect((await story.campaign()).current).toMatchObject({ received: 2, samples: 3 })
  })

  it("counts an update once if the node uploads it between the zone's offer and upload", async () => {
    const { east } = await begin()
    const sum = sumOf(of('a', 'b'))
    const { offerDigest } = await east.offer(sum.members)
    expect((await deliverFlat('a')).status).toBe(201)
    const answer = await east.patch(sum, offerDigest)
    expect([answer.status, titleOf(answer)]).toEqual([409, 'MembersCounted'])
    expect((await story.campaign()).current?.received).toBe(1)
  })

  it('counts an update once if the node uploads it after its zone', async () => {
    const { east } = await begin()
    await east.deliver(of('a', 'b'))
    expect((await deliverFlat('a')).status).toBe(201)
    const other = await deliverFlat('a', [9, 9, 9, 9])
    expect([other.status, titleOf(other)]).toEqual([409, 'OtherBytesAccepted'])
    expect((await story.campaign()).current).toMatchObject({ received: 2, samples: 3 })
  })

  it('counts a resent zone sum once and rejects different bytes for the same offer', async () => {
    const { east } = await begin()
    const sum = sumOf(of('a', 'b'))
    await east.deliver(of('a', 'b'))
    const { counted, offerDigest } = await east.offer(sum.members)
    expect(counted).toEqual([])
    expect((await east.patch(sum, offerDigest)).status).toBe(201)
    const other = await east.patch({ ...sum, bytes: Buffer.alloc(16) }, offerDigest)
    expect([other.status, titleOf(other)]).toEqual([409, 'OtherBytesAccepted'])
    expect((await story.campaign()).current).toMatchObject({ received: 2, samples: 3 })
  })

  it('counts a zone sum once across restarts during its upload', async () => {
    const { east } = await begin()
    const sum = sumOf(of('a', 'b'))
    const { offerDigest } = await east.offer(sum.members)
    await story.restart()
    const again = new TestEdgeController(story, 'east')
    expect((await again.patch(sum, offerDigest, { to: 6 })).status).toBe(204)
    await story.restart()
    const third = new TestEdgeController(story, 'east')
    expect((await third.head(sum, offerDigest)).headers['upload-offset']).toBe('6')
    expect((await third.patch(sum, offerDigest, { from: 6 })).status).toBe(201)
    await story.restart()
    const fourth = new TestEdgeController(story, 'east')
    expect((await fourth.head(sum, offerDigest)).headers['upload-complete']).toBe('?1')
    expect((await story.campaign()).current).toMatchObject({ received: 2, samples: 3 })
    const west = new TestEdgeController(story, 'west')
    await west.deliver(of('c', 'd'))
    const { current } = await story.phase(RoundState_Phase.EVALUATING)
    const { body } = await story.blob(current!.parametersDigest)
    expect(new Float32Array(Uint8Array.from(body).buffer)).toEqual(Float32Array.of(3, 6, 9, 12))
  })
})

describe('controller failover during a round', () => {
  it('scales the zone deadline by the remaining fraction of the round', async () => {
    const { east } = await begin({ deadlineSeconds: 20 })
    expect((await east.told(({ plan: now }) => now?.round !== undefined)).plan?.round?.deadlineSeconds).toBe(
      20,
    )
    aheadMs = 30_000
    const [first, second] = zones({ deadlineSeconds: 20 })
    const tiers = [{ ...first!, epoch: 2, pod: 'pod-of-east-2' }, second!]
    await story.applyCampaign(plan(tiers))
    const next = new TestEdgeController(story, 'east', { epoch: 2 })
    const told = await next.told(({ plan: now }) => now?.round !== undefined)
    expect(told.plan?.round?.deadlineSeconds).toBe(10)
    // Later plan changes do not move the deadline.
    aheadMs = 45_000
    await story.applyCampaign(plan(tiers, { evaluationDeadlineSeconds: 61 }))
    const later = await next.told(({ plan: now }) => now?.evaluationDeadlineSeconds === 61)
    expect(later.plan?.round?.deadlineSeconds).toBe(10)
  })
})

describe('zone sum that arrives after its round has closed', () => {
  /** Runs round 1 of `rounds` until it closes at its deadline with only node c's update. */
  async function closedWithoutEast(
    lateUpdates: LateUpdates,
    rounds: number,
  ): Promise<{ east: TestEdgeController; west: TestEdgeController; offered: string }> {
    const round = { ...plan([]).round!, minimumUpdates: 1, rounds }
    await story.applyCampaign(plan(zones(), { lateUpdates, round }))
    const [east, west] = ['east', 'west'].map((zone) => new TestEdgeController(story, zone))
    await Promise.all([east!, west!].map(async (tier) => tier.told(({ basis }) => basis !== undefined)))
    const { offerDigest } = await east!.offer(sumOf(of('a', 'b')).members)
    await west!.deliver(of('c'))
    aheadMs = 61_000
    // A plan change makes the hub check its deadlines.
    await story.applyCampaign(plan(zones(), { lateUpdates, round, evaluationDeadlineSeconds: 1 }))
    await story.phase(RoundState_Phase.EVALUATING)
    aheadMs = 63_000
    await story.applyCampaign(plan(zones(), { lateUpdates, round, evaluationDeadlineSeconds: 61 }))
    await story.phase(RoundState_Phase.DONE)
    return { east: east!, west: west!, offered: offerDigest }
  }

  it.each([
    { what: 'offered after the close', late: LateUpdates.DROP, rounds: 3, offers: true },
    { what: 'offered before the close', late: LateUpdates.DROP, rounds: 3, offers: false },
    { what: 'last round', late: LateUpdates.CARRY, rounds: 1, offers: true },
  ])('is dropped, and each member is reported once: $what', async ({ late, rounds, offers }) => {
    const { east, offered } = await closedWithoutEast(late, rounds)
    for (let turn = 0; turn < 2; turn++) {
      if (offers)
        await expect(east.offer(sumOf(of('a', 'b')).members).catch(reasonOf)).resolves.toBe('RoundClosed')
      else expect((await east.patch(sumOf(of('a', 'b')), offered)).status).toBe(410)
    }
    const dropped = { received: 1, late: { counted: 0, dropped: 2 } }
    expect((await story.campaign()).current).toMatchObject(dropped)
    await story.restart()
    expect((await story.campaign()).current).toMatchObject(dropped)
  })

  it("is reported as dropped only for the zone's own nodes", async () => {
    const { east } = await closedWithoutEast(LateUpdates.DROP, 3)
    expect((await east.offer(sumOf(of('a', 'd')).members)).counted).toEqual(['d'])
    await expect(east.offer(sumOf(of('a')).members).catch(reasonOf)).resolves.toBe('RoundClosed')
    expect((await story.campaign()).current).toMatchObject({ late: { dropped: 1 } })
  })

  it('counts in the last round, dropping members that already have an update in that round', async () => {
    const { east } = await closedWithoutEast(LateUpdates.CARRY, 2)
    const round = { ...plan([]).round!, round: 2, rounds: 2 }
    await story.applyCampaign(plan(zones(), { lateUpdates: LateUpdates.CARRY, round }))
    await until(async () => (await story.campaign()).current?.round === 2)
    expect((await east.deliver(of('a'), 2)).status).toBe(201)
    expect((await east.offer(sumOf(of('a', 'b')).members)).counted).toEqual(['a'])
    const { offerDigest } = await east.offer(sumOf(of('b')).members)
    expect((await east.patch(sumOf(of('b')), offerDigest)).status).toBe(201)
    expect(await story.campaign()).toMatchObject({
      history: [{ round: 1, late: { dropped: 1 } }],
      current: { round: 2, received: 2, late: { counted: 1 } },
    })
  })

  it('counts once in the next round with lateUpdates Carry, across restarts', async () => {
    const { east, offered } = await closedWithoutEast(LateUpdates.CARRY, 3)
    expect((await east.patch(sumOf(of('a', 'b')), offered)).status).toBe(201)
    const round = { ...plan([]).round!, round: 2 }
    await story.applyCampaign(plan(zones(), { lateUpdates: LateUpdates.CARRY, round }))
    await story.restart()
    const [again, west] = ['east', 'west'].map((zone) => new TestEdgeController(story, zone))
    const told = await again!.told(({ basis }) => basis?.round === 2)
    expect(told.basis?.counted).toEqual(['a', 'b'])
    // If the zone also trains for round 2, that sum counts in round 3.
    expect((await again!.deliver(of('a', 'b'), 2)).status).toBe(201)
    await west!.deliver(of('c', 'd'), 2)
    const { current } = await story.phase(RoundState_Phase.EVALUATING)
    expect(current).toMatchObject({ round: 2, received: 4, samples: 10, late: { counted: 2, dropped: 0 } })
    const { body } = await story.blob(current!.parametersDigest)
    // Round 1 (node c) added 3·v; round 2 added Σ k·k·v / Σ k for k = 1 to 4.
    expect([...new Float32Array(Uint8Array.from(body).buffer)]).toEqual([6, 12, 18, 24])
  })
})

describe('zone sum validation', () => {
  it('fences a replaced controller immediately and permanently', async () => {
    const { east } = await begin()
    const sum = sumOf(of('a', 'b'))
    const { offerDigest } = await east.offer(sum.members)
    const [first, second] = zones()
    const replaced = plan([{ ...first!, epoch: 2, pod: 'pod-of-east-2' }, second!])
    await story.applyCampaign(replaced)
    await expect(east.offer(sum.members).catch(reasonOf)).resolves.toBe('EpochFenced')
    const answer = await east.patch(sum, offerDigest)
    expect([answer.status, titleOf(answer)]).toEqual([403, 'EpochFenced'])
    // An operator with a stale cache sends the old epoch again.
    await story.applyCampaign(plan(zones()))
    await story.restart()
    const old = new TestEdgeController(story, 'east')
    expect(reasonOf(await old.ended)).toBe('EpochFenced')
    const next = new TestEdgeController(story, 'east', { epoch: 2 })
    expect((await next.deliver(of('a', 'b'))).status).toBe(201)
  })

  it('rejects a controller pod that is not in the plan, with a retryable error', async () => {
    await begin()
    const early = new TestEdgeController(story, 'east', { epoch: 7 })
    const error = await early.ended
    expect([reasonOf(error), error?.code]).toEqual(['TierUnknown', 14])
  })

  it.each([
    { what: 'a node of another zone', members: of('a', 'c'), counted: ['c'] },
    {
      what: 'a node that is not a participant',
      members: [...of('a'), { ...of('b')[0]!, node: 'z' }],
      counted: ['z'],
    },
  ])('asks the controller to exclude $what', async ({ members, counted }) => {
    const { east } = await begin()
    expect((await east.offer(sumOf(members).members)).counted).toEqual(counted)
  })

  it('rejects a sum that is malformed or was not offered', async () => {
    const { east } = await begin()
    const sum = sumOf(of('a', 'b'))
    const unknown = await east.patch(sum, `sha256:${'0'.repeat(64)}`)
    expect([unknown.status, titleOf(unknown)]).toEqual([404, 'OfferUnknown'])
    const { offerDigest } = await east.offer(sum.members)
    const short = await east.patch({ ...sum, bytes: sum.bytes.subarray(4) }, offerDigest)
    expect([short.status, titleOf(short)]).toEqual([422, 'UpdateRefused'])
    const wild = await east.patch({ ...sum, bytes: bytesOf({ values: [NaN, 1, 2, 3] }) }, offerDigest)
    expect([wild.status, titleOf(wild)]).toEqual([422, 'UpdateRefused'])
    expect((await story.campaign()).current?.received).toBe(0)
  })

  it('rejects a sum after the round was committed without it', async () => {
    const { east, west } = await begin()
    const sum = sumOf(of('a', 'b'))
    const { offerDigest } = await east.offer(sum.members)
    for (const node of ['a', 'b']) await deliverFlat(node)
    await west.deliver(of('c', 'd'))
    await story.phase(RoundState_Phase.EVALUATING)
    expect((await east.offer(sum.members)).counted).toEqual(['a', 'b'])
    const late = await east.patch(sum, offerDigest)
    expect([late.status, titleOf(late)]).toEqual([409, 'MembersCounted'])
  })
})
