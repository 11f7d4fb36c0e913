// Tests what the hub does and remembers for the operator's planner, over real connections and across restarts.
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { RELEASE } from '#federation/releases.ts'
import { CAMPAIGN, campaignPlan } from '#federation/coordinator/testing/plans.ts'
import {
  LateUpdates,
  RoundState_Phase as Phase,
  type CampaignPlan,
  type NodeFacts,
  type RoundPlan,
} from '#federation/wire/generated/tributary.ts'
import { planNextRound } from '#operator/federated-round/next-round.ts'
import type { Observation } from '#operator/federated-round/types.ts'
import { aFleet, nameNodes } from '#operator/testing/planning.ts'
import { floats, patch, type TestParticipant } from '../../testing/clients.ts'
import { podToken } from '../../testing/fakes.ts'
import { readPlanning } from '../../testing/control.ts'
import { Scenario, until } from '../../testing/scenario.ts'

const NODES = ['a', 'b', 'c']
const START_MS = Date.parse('2026-01-01T10:30:00Z')

let scenario: Scenario
let seconds: number
/** Makes each plan differ from the last, so that the hub checks its deadlines. */
let plans: number
let pods: Map<string, TestParticipant>

beforeEach(async () => {
  ;[seconds, plans, pods] = [0, 0, new Map<string, TestParticipant>()]
  scenario = await Scenario.start({ clock: { now: () => START_MS + seconds * 1000 } })
  await scenario.modelReady()
})
afterEach(async () => scenario.stop())

async function plan(round: Partial<RoundPlan>, changes: Partial<CampaignPlan> = {}): Promise<void> {
  await scenario.applyCampaign({
    participants: NODES.map((node) => ({ node, pod: `pod-${node}` })),
    round: { ...campaignPlan().round!, participants: NODES, minimumUpdates: 1, rounds: 9, ...round },
    tracksNodes: true,
    evaluationDeadlineSeconds: 60 + (plans += 1),
    ...changes,
  })
  await until(async () => {
    const { current } = await scenario.campaign()
    return current?.round === (round.round ?? 1) && current.attempt === (round.attempt ?? 1)
  })
}

function getPod(node: string): TestParticipant {
  const pod = pods.get(node) ?? scenario.participant(node)
  pods.set(node, pod)
  return pod
}

const prepare = async (node: string) => scenario.buildUpdate(getPod(node), node, floats(1, 2, 3, 4), 7)

async function deliver(node: string, atSeconds: number): Promise<void> {
  const update = await prepare(node)
  seconds = atSeconds
  expect((await patch(scenario.endpoint, update, { token: podToken(node) })).status).toBe(201)
}

async function finish(...evaluators: string[]) {
  for (const node of evaluators) await scenario.evaluate(getPod(node), 1, { loss: 1 })
  return scenario.waitForPhase(Phase.DONE)
}

async function restart(whileDown?: () => Promise<void>): Promise<void> {
  pods.clear()
  await scenario.restart(whileDown)
}

async function readFacts<Field extends keyof NodeFacts>(field: Field) {
  const { planning } = await readPlanning(scenario.clients.control, CAMPAIGN)
  return Object.fromEntries((planning?.nodes ?? []).map((facts) => [facts.node, facts[field]]))
}

describe('a round with enoughUpdates', () => {
  it.each([LateUpdates.DROP, LateUpdates.CARRY])(
    'stops the other nodes without blame (%s)',
    async (lateUpdates) => {
      await plan({ enoughUpdates: 2 }, { lateUpdates })
      await getPod('c').waitFor('train')
      await deliver('a', 3)
      await deliver('b', 5)
      await getPod('c').waitForIdle('CutOff')
      const { current, participants } = await finish('a', 'b')
      expect(current).toMatchObject({
        received: 2,
        wanted: 2,
        cutOff: 1,
        evaluations: 2,
        late: { dropped: 0 },
      })
      expect(participants[2]).toMatchObject({ cutOff: true, failureReason: '', trainsFrom: 0 })
      expect(await readFacts('history')).toEqual({
        a: { seconds: [3], loss: 0.5, samples: 7, askedRound: 1, updateRound: 1, cutOffSeconds: 0 },
        b: expect.objectContaining({ seconds: [5] }) as unknown,
        c: { seconds: [], samples: 0, askedRound: 1, updateRound: 0, cutOffSeconds: 5 },
      })
    },
  )

  it('merges exactly that many of the updates that arrive at once', async () => {
    await plan({ enoughUpdates: 1 })
    const updates = await Promise.all(NODES.map(prepare))
    const send = updates.map(async (update) =>
      patch(scenario.endpoint, update, { token: podToken(update.participant) }),
    )
    expect((await Promise.all(send)).map(({ status }) => status).sort()).toEqual([201, 410, 410])
    const { current } = await scenario.waitForPhase(Phase.EVALUATING)
    expect(current).toMatchObject({ received: 1, cutOff: 2, late: { dropped: 0 } })
  })

  it('is rejected below the quorum', async () => {
    await expect(plan({ minimumUpdates: 2, enoughUpdates: 1 })).rejects.toThrow(
      'must be at least minimumUpdates',
    )
  })
})

it('knows the sizes before a survey, which cannot start without participants', async () => {
  const training = campaignPlan().training!
  const weighted = {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: 8,
    classWeights: 'Balanced',
  }
  const survey = { minimumSamples: 1, columns: 0, classes: 2 }
  const changes = { training: { ...training, training: JSON.stringify(weighted), survey } }
  await scenario.applyCampaign({ ...changes, tracksNodes: true, round: undefined })
  const read = async () => (await readPlanning(scenario.clients.control, CAMPAIGN)).planning?.sizes
  await expect.poll(read).toMatchObject({ parameterBytes: 16 })
  await plan({}, changes)
  expect((await scenario.campaign()).current?.phase).toBe(Phase.SURVEYING)
})

it('waits for a probe only as long as the plan says', async () => {
  const round = { probing: { nodes: ['c'], waitSeconds: 10 } }
  await plan(round)
  await deliver('a', 3)
  await deliver('b', 5)
  expect((await scenario.campaign()).current).toMatchObject({ phase: Phase.COLLECTING, wanted: 2, ...round })
  seconds = 10
  await plan(round)
  expect((await finish('a', 'b')).current).toMatchObject({ received: 2, cutOff: 1 })
  expect((await readFacts('history'))['c']).toMatchObject({ seconds: [], cutOffSeconds: 10 })
})

describe("a node's history", () => {
  it('has the last three times, and a missed deadline once, whenever the hub restarts', async () => {
    for (const round of [1, 2, 3, 4]) {
      const settings = { round, participants: ['a', 'b'] }
      const openedAt = seconds
      await plan(settings)
      await deliver('a', openedAt + round)
      seconds = openedAt + 70
      await plan(settings)
      await scenario.evaluate(getPod('a'), 1, { loss: 1 })
      await finish('b')
      seconds += 1
      const before = await readFacts('history')
      const file = join(scenario.test.directory, 'campaigns', CAMPAIGN, 'nodes.json')
      // Without its file, the hub is in the state of a crash right after round 1.
      await restart(async () => (round === 1 ? rm(file, { force: true }) : undefined))
      expect(await readFacts('history')).toEqual(before)
    }
    expect(await readFacts('history')).toMatchObject({
      a: { seconds: [2, 3, 4], askedRound: 4, updateRound: 4 },
      b: { seconds: [60, 60, 60], askedRound: 4, updateRound: 0 },
    })
  })

  it('replaces a miss with the whole time of an update that arrives in the next attempt', async () => {
    await plan({ participants: ['a'] })
    seconds = 60
    await plan({ participants: ['a'] })
    await scenario.waitForPhase(Phase.SHORT)
    expect((await readFacts('history'))['a']?.seconds).toEqual([60])
    seconds = 70
    await plan({ participants: ['a'], attempt: 2 })
    await deliver('a', 75)
    await finish('a')
    expect((await readFacts('history'))['a']?.seconds).toEqual([75])
  })

  it('loses loss and samples when the node fails', async () => {
    await plan({ participants: ['a'] })
    await deliver('a', 1)
    await finish('a')
    await plan({ participants: ['a'], round: 2 })
    const { round } = await getPod('a').waitFor('train')
    getPod('a').send({
      kind: { $case: 'failure', value: { round, reason: 'DatasetUnreadable', message: '' } },
    })
    await scenario.waitForPhase(Phase.SHORT)
    const history = { seconds: [1], samples: 0, askedRound: 2, updateRound: 1, cutOffSeconds: 0 }
    expect((await readFacts('history'))['a']).toEqual(history)
  })

  it('gives the same Utility draw after each restart in the middle of a campaign', async () => {
    const participants = { perRound: 1, selection: { type: 'Utility' } }
    const fleet = aFleet({ participants, spec: { completion: { minUpdates: 1 } } })
    const draw = async (done: number, planning: Observation['planning']) => {
      const hub = { kind: 'known', state: await scenario.campaign() } as const
      // One draw could be the same by chance.
      return nameNodes(30).map((uid) => {
        const next = planNextRound({ ...fleet, campaign: { ...fleet.campaign, uid }, hub, planning })
        expect(next.round).toBe(done + 1)
        return next.participants[0] ?? ''
      })
    }
    const read = async () => (await readPlanning(scenario.clients.control, CAMPAIGN)).planning
    let [node = ''] = await draw(0, { nodes: [] })
    for (const round of [1, 2, 3]) {
      await plan({ round, participants: [node] })
      await deliver(node, seconds + round ** 2)
      await finish(node)
      const before = await draw(round, await read())
      seconds += 1
      await restart()
      expect(await draw(round, await read())).toEqual(before)
      expect(await draw(round, { nodes: [] })).not.toEqual(before)
      node = before[0] ?? ''
    }
  })

  it('has no times from an attempt during which the hub was down', async () => {
    await plan({ participants: ['a', 'b'] })
    seconds = 500
    await restart()
    await deliver('a', 505)
    seconds = 600
    await plan({ participants: ['a', 'b'] })
    await scenario.waitForPhase(Phase.EVALUATING)
    expect(await readFacts('history')).toMatchObject({ a: { seconds: [], samples: 7 }, b: { seconds: [] } })
  })
})

it("remembers each node's bytes and power after its campaign is gone, and sends only changes", async () => {
  await plan({ participants: ['a'] }, { tracksNodes: false })
  const { parameters } = await getPod('a').waitFor('train')
  await scenario.blob(parameters!.digest, podToken('a'))
  await deliver('a', 3600)
  const power = { onMains: false, chargePercent: 35 }
  const { version } = await readPlanning(scenario.clients.control, CAMPAIGN)
  scenario.follow('b').stream.write({ softwareVersion: RELEASE, models: [], power })
  // Reading another campaign leaves this one's version alone.
  await until(
    async () => (await readPlanning(scenario.clients.control, 'other')).planning?.nodes.length === 2,
  )
  const changes = await readPlanning(scenario.clients.control, CAMPAIGN, version)
  expect(changes).toMatchObject({ whole: false, planning: { nodes: [{ node: 'b', power }] } })
  expect(changes.planning?.sizes).toMatchObject({ parameterBytes: 16, updateBytes: 16, stateBytes: 0 })
  await restart(async () => rm(join(scenario.test.directory, 'campaigns', CAMPAIGN), { recursive: true }))
  expect(await readFacts('power')).toEqual({ a: undefined, b: power })
  expect((await readFacts('usage'))['a']).toEqual([
    { bytes: 16, expiresUnixMs: Date.parse('2026-01-02T11:00:00Z') },
    { bytes: 16, expiresUnixMs: Date.parse('2026-01-02T12:00:00Z') },
  ])
})

it.each(['nodes.json', `campaigns/${CAMPAIGN}/nodes.json`])('refuses a newer format of %s', async (file) => {
  await plan({ participants: ['a'] })
  await deliver('a', 1)
  await finish('a')
  await plan({ participants: ['a'], round: 2 })
  const path = join(scenario.test.directory, file)
  const mark = async () =>
    writeFile(path, (await readFile(path, 'utf8')).replace('"formatVersion":1', '"formatVersion":2'))
  await expect(restart(mark)).rejects.toThrow(/nodes.json: format version 2 /)
})
