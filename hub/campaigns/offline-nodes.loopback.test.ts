// Tests `offlineSeconds` at a real hub with a virtual clock. The quorum is two of three nodes, and node c leaves.
import { afterEach, describe, expect, it } from 'vitest'
import { CAMPAIGN, campaignPlan, tierNode } from '#federation/coordinator/testing/plans.ts'
import {
  LateUpdates,
  RoundState_Phase as Phase,
  TierReport,
  type CampaignPlan,
  type CampaignState,
  type RoundPlan,
} from '#federation/wire/generated/tributary.ts'
import { Link } from '#federation/wire/testing/link.ts'
import type { HubOptions } from '../options.ts'
import { createClients, floats, patch, TestParticipant, type TestUpdate } from '../testing/clients.ts'
import { TestEdgeController } from '../testing/edge-controller.ts'
import { podToken } from '../testing/fakes.ts'
import { MaskedCampaign } from '../testing/masked-campaign.ts'
import { MaskedMember } from '../testing/masked-member.ts'
import { Scenario, until } from '../testing/scenario.ts'

const START_MS = 1_800_000_000_000
const NODES = ['a', 'b', 'c']
const at = (seconds: number): number => START_MS + seconds * 1000

let scenario: Scenario
let nowMs: number
const timers = new Map<() => void, number>()

afterEach(async () => {
  await scenario.stop()
  timers.clear()
})

async function startHub(options: Partial<HubOptions> = {}): Promise<void> {
  nowMs = START_MS
  const after = (delayMs: number, callback: () => void) => {
    timers.set(callback, nowMs + delayMs)
    return () => void timers.delete(callback)
  }
  scenario = await Scenario.start({ clock: { now: () => nowMs, after }, ...options })
  await scenario.modelReady()
}

/** Waits until the hub has set a timer for exactly this time, and moves the clock there. */
async function wakeAt(seconds: number): Promise<void> {
  await until(() => [...timers.values()].includes(at(seconds)))
  nowMs = at(seconds)
  for (const [callback, dueMs] of [...timers]) if (dueMs <= nowMs && timers.delete(callback)) callback()
}

async function apply(changes: Partial<CampaignPlan> = {}, round: Partial<RoundPlan> = {}): Promise<void> {
  await scenario.applyCampaign({
    participants: NODES.map((node) => ({ node, pod: `pod-${node}` })),
    round: { ...campaignPlan().round!, participants: NODES, population: 3, deadlineSeconds: 600, ...round },
    offlineSeconds: 40,
    ...changes,
  })
}

async function waitForState(condition: (state: CampaignState) => boolean): Promise<CampaignState> {
  await until(async () => condition(await scenario.campaign()))
  return scenario.campaign()
}

const isConnected = ({ participants }: CampaignState, name: string): boolean =>
  participants.some(({ node, connected }) => node === name && connected)

async function leave(pod: TestParticipant, node = 'c'): Promise<void> {
  await waitForState((state) => isConnected(state, node))
  pod.cancel()
  await waitForState((state) => !isConnected(state, node))
}

const train = async (pod: TestParticipant, node: string) =>
  scenario.buildUpdate(pod, node, floats(1, 1, 1, 1))
const upload = async (update: TestUpdate, to?: number) =>
  patch(scenario.endpoint, update, { token: podToken(update.participant), ...(to && { to }) })

async function deliver(...nodes: string[]): Promise<TestParticipant[]> {
  const pods = nodes.map((node) => scenario.participant(node))
  for (const [index, pod] of pods.entries()) await upload(await train(pod, nodes[index]!))
  return pods
}

/** Node c gets its assignment, and disconnects when the clock shows `seconds`. Returns its unsent update. */
async function trainAndLeave(seconds = 0): Promise<TestUpdate> {
  const pod = scenario.participant('c')
  const update = await train(pod, 'c')
  nowMs = at(seconds)
  await leave(pod)
  return update
}

async function expectWait(seconds: number, { nodes = ['c'], areNeeded = false } = {}): Promise<void> {
  const { disconnected } = await scenario.campaign()
  expect(disconnected).toEqual({ nodes, count: nodes.length, untilUnixMs: at(seconds), areNeeded })
}

async function finishRound(pods: readonly TestParticipant[]): Promise<CampaignState> {
  await Promise.all(pods.map(async (pod) => scenario.evaluate(pod, 10, { loss: 1 })))
  return scenario.waitForPhase(Phase.DONE)
}

describe('a round with offlineSeconds', () => {
  it('still names a node that never counted after the operator has stopped asking it', async () => {
    await startHub()
    await apply()
    await trainAndLeave()
    const pods = await deliver('a', 'b')
    await wakeAt(40)
    await finishRound(pods)
    await apply({}, { round: 2, participants: ['a', 'b'] })
    for (const [index, pod] of pods.entries()) {
      await pod.waitFor('train', 2)
      await upload(await train(pod, NODES[index]!))
    }
    expect((await finishRound(pods)).uncounted).toMatchObject({ nodes: ['c'], rounds: 2 })
  })

  it('counts a download as contact', async () => {
    await startHub()
    await apply()
    const pod = scenario.participant('c')
    const { parameters } = await pod.waitFor('train')
    await leave(pod)
    await deliver('a', 'b')
    nowMs = at(39)
    await scenario.blob(parameters?.digest ?? '', podToken('c'))
    await expectWait(79)
  })

  it('stops waiting for a silent node in every phase and later round, and reports it as missing', async () => {
    await startHub()
    await apply()
    await trainAndLeave(5)
    const pods = await deliver('a', 'b')
    await expectWait(45)
    await wakeAt(45)
    await finishRound(pods)
    await apply({}, { round: 2 })
    for (const [index, pod] of pods.entries()) {
      await pod.waitFor('train', 2)
      await upload(await train(pod, NODES[index]!))
    }
    const { current, uncounted, disconnected } = await finishRound(pods)
    expect(current).toMatchObject({ round: 2, closedUnixMs: at(45), coverage: { nodes: 2, eligible: 3 } })
    expect([uncounted?.nodes, disconnected]).toEqual([['c'], undefined])
  })

  it.each([
    { lateUpdates: LateUpdates.DROP, round: {}, status: 410, dropped: 1 },
    { lateUpdates: LateUpdates.CARRY, round: {}, status: 201, dropped: 0 },
    { lateUpdates: LateUpdates.DROP, round: { enoughUpdates: 3 }, status: 410, dropped: 1 },
  ])(
    'treats the node as late, with $lateUpdates and $round',
    async ({ lateUpdates, round, status, dropped }) => {
      await startHub()
      await apply({ lateUpdates }, round)
      const update = await trainAndLeave()
      await deliver('a', 'b')
      await wakeAt(40)
      await scenario.waitForPhase(Phase.EVALUATING)
      expect((await upload(update)).status).toBe(status)
      const { current, participants } = await scenario.campaign()
      expect(current).toMatchObject({ received: 2, cutOff: undefined, late: { dropped } })
      expect(participants[2]?.countsNext).toBe(dropped === 0)
    },
  )

  it('waits for an offline node that its quorum needs', async () => {
    await startHub()
    await apply({}, { minimumUpdates: 3 })
    const update = await trainAndLeave()
    await deliver('a', 'b')
    await wakeAt(40)
    await expectWait(600, { areNeeded: true })
    await upload(update)
    expect((await scenario.waitForPhase(Phase.EVALUATING)).current).toMatchObject({ attempt: 1, received: 3 })
  })

  it('waits until its deadline without the field, and continues once the field is set', async () => {
    await startHub()
    await apply({ offlineSeconds: undefined })
    await trainAndLeave()
    await deliver('a', 'b')
    await wakeAt(60)
    await expectWait(600)
    await apply()
    await scenario.waitForPhase(Phase.EVALUATING)
  })

  it('counts the bytes of an upload as contact', async () => {
    await startHub()
    await apply()
    const update = await trainAndLeave()
    await deliver('a', 'b')
    nowMs = at(35)
    await upload(update, 8)
    await expectWait(75)
  })

  it('waits for a starting pod, and counts its silence from when it runs', async () => {
    await startHub()
    await apply({
      participants: NODES.map((node) => ({ node, pod: `pod-${node}`, isStarting: node === 'c' })),
    })
    await deliver('a', 'b')
    await wakeAt(60)
    expect(await scenario.campaign()).toMatchObject({
      current: { phase: Phase.COLLECTING },
      disconnected: undefined,
    })
    await apply()
    await expectWait(100)
  })

  it('gives a node that joins the plan its whole time', async () => {
    await startHub()
    await apply({ participants: campaignPlan().participants, round: undefined })
    nowMs = at(100)
    await apply()
    await deliver('a', 'b')
    await expectWait(140)
  })

  it('does not count an outage of the hub as silence', async () => {
    await startHub()
    await apply()
    await trainAndLeave()
    await deliver('a', 'b')
    await scenario.restart(async () => Promise.resolve(void (nowMs = at(200))))
    await expectWait(240)
    await wakeAt(240)
    await scenario.waitForPhase(Phase.DONE)
  })

  it('counts the time that the hub needed to notice a cut link as silence', async () => {
    await startHub({ keepaliveMs: 1_000 })
    await apply()
    const link = await Link.open({ port: scenario.endpoint.port })
    const clients = createClients({ ...scenario.endpoint, port: link.port })
    await new TestParticipant(clients.participation, podToken('c'), CAMPAIGN).waitFor('train')
    await deliver('a', 'b')
    nowMs = at(10)
    link.silence()
    await waitForState((state) => !isConnected(state, 'c'))
    await expectWait(10 - 2 + 40)
    clients.close()
    link.close()
  })

  it('shortens the wait for the evaluation of a node that left earlier', async () => {
    await startHub()
    await apply()
    const [early] = await deliver('c')
    await leave(early!)
    nowMs = at(25)
    const pods = await deliver('a', 'b')
    await scenario.waitForPhase(Phase.EVALUATING)
    await expectWait(40)
    await Promise.all(pods.map(async (pod) => scenario.evaluate(pod, 10, { loss: 1 })))
    await wakeAt(40)
    await scenario.waitForPhase(Phase.DONE)
  })

  it('ends the survey', async () => {
    await startHub()
    const survey = { minimumSamples: 1, columns: 0, classes: 2 }
    const planned = campaignPlan().training!
    const training = JSON.stringify({
      ...(JSON.parse(planned.training) as object),
      loss: { type: 'SoftmaxCrossEntropy' },
      classWeights: 'Balanced',
    })
    await apply({ training: { ...planned, training, survey } })
    for (const pod of ['a', 'b'].map((node) => scenario.participant(node))) {
      await pod.waitFor('survey')
      pod.send({ kind: { $case: 'summary', value: { round: 1, samples: 4, columns: [], classes: [1, 3] } } })
    }
    await waitForState(({ current }) => current?.received === 2)
    await expectWait(40)
    await wakeAt(40)
    expect((await scenario.waitForPhase(Phase.COLLECTING)).survey?.nodes).toBe(2)
  })

  it('ends a task', async () => {
    await startHub()
    await apply({ task: { kind: { $case: 'evaluation', value: { version: 0 } } } })
    for (const node of ['a', 'b']) await scenario.evaluate(scenario.participant(node), 10, { loss: 1 })
    await waitForState(({ current }) => current?.received === 2)
    await expectWait(40)
    await wakeAt(40)
    expect((await scenario.waitForPhase(Phase.DONE)).current?.coverage).toEqual({ nodes: 2, eligible: 3 })
  })
})

describe('masked groups', () => {
  const protection = { maxSamples: 10, secureAggregation: { minMembers: 3, maxChange: 1 } }
  const each = async (members: MaskedMember[], step: (member: MaskedMember) => Promise<unknown>) =>
    Promise.all(members.map(step))

  async function startMembers(count: number) {
    await startHub()
    const members = Array.from(
      'abcdef'.slice(0, count),
      (node) => new MaskedMember(scenario, node, protection),
    )
    const certificates = new Map(members.map(({ node, certificate }) => [node, certificate]))
    const { directory } = scenario.test
    const campaign = new MaskedCampaign({
      endpoint: () => scenario.endpoint,
      directory,
      protection,
      certificates,
    })
    const plan = async (offlineSeconds?: number) => {
      await campaign.apply({ minimumUpdates: 3 }, { offlineSeconds })
      campaign.close()
    }
    return { members, plan }
  }

  async function sendAndUnmask(members: MaskedMember[]): Promise<void> {
    const update = { samples: 1, values: Float32Array.of(0, 0, 0, 1) }
    await each(members, async (member) => (await member.mask(update))())
    await each(members, async (member) => member.waitFor('unmask'))
    await each(members, async (member) => member.unmask())
  }

  it.each(['before', 'after'])('continue without a node that left %s they formed', async (when) => {
    const { members, plan } = await startMembers(4)
    const [gone, ...others] = members as [MaskedMember, ...MaskedMember[]]
    await plan()
    await gone.ready()
    if (when === 'after') await each(others, async (member) => member.ready())
    if (when === 'after') await each(others, async (member) => member.share())
    await leave(gone.pod, 'a')
    if (when === 'before') await each(others, async (member) => member.ready())
    await expectWait(when === 'before' ? 300 : 30, { nodes: ['a'] })
    await plan(20)
    await expectWait(20, { nodes: ['a'] })
    await wakeAt(20)
    if (when === 'before') await each(others, async (member) => member.share())
    await sendAndUnmask(others)
    expect((await scenario.waitForPhase(Phase.EVALUATING)).current?.received).toBe(3)
  })

  it('do not wait for connected nodes that are too few for a group without an offline one', async () => {
    const { members, plan } = await startMembers(6)
    const first = members.slice(0, 3)
    await plan()
    for (const { pod } of members) await pod.waitFor('train')
    await each(first, async (member) => member.ready())
    await waitForState(({ current }) => current?.masking?.ready === 3)
    for (const seconds of [60, 120, 180, 240, 300]) await wakeAt(seconds)
    await each(first, async (member) => member.share())
    await sendAndUnmask(first)
    await waitForState(({ current }) => current?.received === 3)
    await leave(members[5]!.pod, 'f')
    await plan(40)
    await wakeAt(340)
    await scenario.waitForPhase(Phase.EVALUATING)
  })
})

describe('a zone', () => {
  const sent = (node: string) => ({ node, samples: 1, values: [1, 1, 1, 1] })
  const tiers = [{ ...tierNode('east', ['b', 'c']), deadlineSeconds: 480 }]

  /** Starts a round in which the zone of b and c has received only b's update. Node a is in no zone. */
  async function startZone(
    milliseconds: Record<string, number> | undefined,
    changes: Partial<CampaignPlan> = {},
  ) {
    await startHub()
    await apply({ tiers, ...changes })
    const east = new TestEdgeController(scenario, 'east')
    await east.waitFor(({ basis }) => basis !== undefined)
    nowMs = at(50)
    const participants = ['b', 'c'].map((node) => ({ node, round: 1, updateAccepted: node === 'b' }))
    const silences = milliseconds && { milliseconds }
    east.send({
      kind: {
        $case: 'report',
        value: TierReport.fromPartial({ round: 1, attempt: 1, participants, silences }),
      },
    })
    await waitForState(({ tiers: [zone] }) => zone?.received === 1)
    return east
  }

  it('is told to deliver once the whole round can close, and its sum is awaited', async () => {
    const east = await startZone({ b: 45_000, c: 30_000 }, { lateUpdates: LateUpdates.CARRY })
    await deliver('a')
    await expectWait(60)
    expect((await east.waitFor(() => true)).plan?.offlineSeconds).toBeUndefined()
    await wakeAt(60)
    const { basis } = await east.waitFor(({ plan }) => plan?.offlineSeconds === 40)
    expect(basis?.hasEnough).toBeUndefined()
    await east.deliver([sent('b')])
    expect((await scenario.waitForPhase(Phase.EVALUATING)).current?.received).toBe(2)
  })

  it('is told to deliver if it alone has enough updates for an over-provisioned round', async () => {
    const round = {
      ...campaignPlan().round!,
      participants: NODES,
      minimumUpdates: 1,
      enoughUpdates: 1,
      deadlineSeconds: 600,
    }
    const east = await startZone({}, { round, offlineSeconds: undefined })
    const { basis } = await east.waitFor(({ basis }) => basis?.hasEnough === true)
    expect(basis?.hasEnough).toBe(true)
  })

  it('is reported to wait until the deadline for a node that its own quorum needs', async () => {
    await startZone({ c: 0 }, { tiers: [{ ...tiers[0]!, minimumUpdates: 2 }] })
    await deliver('a')
    await expectWait(600, { areNeeded: true })
  })

  it('is not awaited once its controller is offline', async () => {
    const east = await startZone(
      {},
      { round: { ...campaignPlan().round!, participants: NODES, minimumUpdates: 1, deadlineSeconds: 600 } },
    )
    await deliver('a')
    nowMs = at(55)
    east.cancel()
    await waitForState(({ tiers: [zone] }) => zone?.connected === false)
    await expectWait(95, { nodes: ['b', 'c'] })
    await wakeAt(95)
    expect((await scenario.waitForPhase(Phase.EVALUATING)).current?.received).toBe(1)
  })
})
