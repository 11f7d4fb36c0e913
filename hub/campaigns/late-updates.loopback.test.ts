// Tests spec.lateUpdates over real TLS, including hub restarts. A late update is one that arrives after its round has
// closed.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  LateUpdates,
  RoundState_Phase,
  type CampaignPlan,
  type CampaignState,
  type TrainAssignment,
} from '#federation/wire/generated/tributary.ts'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import {
  floats,
  patch,
  sha256,
  type HttpResponse,
  type TestParticipant,
  type TestUpdate,
} from '../testing/clients.ts'
import { podToken } from '../testing/fakes.ts'
import { Scenario, until } from '../testing/scenario.ts'

const NODES = ['a', 'b', 'c']

function plan(lateUpdates: LateUpdates, round: number, minimumUpdates = 3): Partial<CampaignPlan> {
  return {
    lateUpdates,
    participants: NODES.map((node) => ({ node, pod: `pod-${node}` })),
    round: {
      round,
      attempt: 1,
      participants: NODES,
      minimumUpdates,
      deadlineSeconds: 60,
      rounds: 4,
      population: 3,
    },
  }
}

let nowMs = 1_800_000_000_000
let scenario: Scenario
beforeEach(async () => {
  scenario = await Scenario.start({ clock: { now: () => nowMs } })
  await scenario.modelReady()
})
afterEach(async () => scenario.stop())

const buildUpdate = ({ round, parameters }: TrainAssignment, node: string, value: number): TestUpdate => ({
  campaign: CAMPAIGN,
  round,
  participant: node,
  samples: 1,
  steps: 3,
  loss: 0.5,
  bytes: floats(value, value, value, value),
  parameters: parameters?.digest ?? '',
})

const deliver = (node: string, trained: TrainAssignment, value: number): Promise<HttpResponse> =>
  patch(scenario.endpoint, buildUpdate(trained, node, value), { token: podToken(node) })

async function submit(node: string, pod: TestParticipant, round: number, value: number): Promise<void> {
  expect(await deliver(node, await pod.waitFor('train', round), value)).toMatchObject({ status: 201 })
}

async function waitUntilDone(round: number): Promise<CampaignState> {
  await until(async () => {
    const { current } = await scenario.campaign()
    return current?.round === round && current.phase === RoundState_Phase.DONE
  })
  return scenario.campaign()
}

async function parametersAfter(round: number): Promise<number> {
  const { current } = await waitUntilDone(round)
  const { body } = await scenario.blob(current?.parametersDigest ?? '')
  return new Float32Array(Uint8Array.from(body).buffer)[0] ?? Number.NaN
}

async function evaluateAll(...pods: TestParticipant[]): Promise<void> {
  await Promise.all(pods.map(async (pod) => scenario.evaluate(pod, 1, { loss: 1 })))
}

/** Advances the hub's clock past the round's deadline and triggers a deadline check. */
async function closeRound(late: LateUpdates, round: number): Promise<void> {
  nowMs += 61_000
  // A plan change makes the hub check its deadlines.
  await scenario.applyCampaign({ ...plan(late, round, 1), evaluationDeadlineSeconds: 61 })
}

interface Pods {
  readonly a: TestParticipant
  readonly b: TestParticipant
  /** Node c's assignment for round 1. That round closed without an update from node c. */
  readonly old: TrainAssignment
  readonly c: TestParticipant
}

/** Completes round 1, in which nodes a and b move the model by 2 while node c is disconnected. */
async function firstRoundWithoutC(late: LateUpdates): Promise<Pods> {
  await scenario.applyCampaign(plan(late, 1, 1))
  const a = scenario.participant('a')
  const b = scenario.participant('b')
  const c = scenario.participant('c')
  const old = await c.waitFor('train', 1)
  c.cancel()
  await until(async () =>
    (await scenario.campaign()).participants.some((one) => one.node === 'c' && !one.connected),
  )
  await submit('a', a, 1, 1)
  await submit('b', b, 1, 3)
  await closeRound(late, 1)
  await Promise.all([a.waitFor('evaluate'), b.waitFor('evaluate')])
  nowMs += 31_000
  await evaluateAll(a, b)
  expect(await parametersAfter(1)).toBe(2)
  return { a, b, c, old }
}

describe('lateUpdates Drop', () => {
  it('rejects a late update permanently, discards its bytes and reports the drop once', async () => {
    const { old } = await firstRoundWithoutC(LateUpdates.DROP)
    await scenario.applyCampaign(plan(LateUpdates.DROP, 2))
    for (let turn = 0; turn < 2; turn++) {
      const late = await deliver('c', old, 8)
      expect(late.status).toBe(410)
      expect(JSON.parse(late.body.toString())).toMatchObject({ title: 'RoundClosed' })
    }
    expect((await scenario.campaign()).history).toMatchObject([
      { round: 1, late: { counted: 0, dropped: 1 } },
    ])
    expect(existsSync(spoolPath('c', 8))).toBe(false)
  })

  it('assigns the new round to a pod that reconnects with a late update, and reports the drop', async () => {
    await firstRoundWithoutC(LateUpdates.DROP)
    await scenario.applyCampaign(plan(LateUpdates.DROP, 2))
    await scenario.participant('c', 1).waitFor('train', 2)
    await until(async () => (await scenario.campaign()).history[0]?.late?.dropped === 1)
    await scenario.restart()
    expect((await scenario.campaign()).history).toMatchObject([
      { round: 1, late: { counted: 0, dropped: 1 } },
    ])
  })

  it('reports no drop for a pod that reconnects with an already accepted update', async () => {
    const { a } = await firstRoundWithoutC(LateUpdates.DROP)
    await scenario.applyCampaign(plan(LateUpdates.DROP, 2))
    a.cancel()
    await scenario.participant('a', 1).waitFor('train', 2)
    expect((await scenario.campaign()).history).toMatchObject([
      { round: 1, late: { counted: 0, dropped: 0 } },
    ])
  })
})

const spoolPath = (node: string, value: number): string =>
  join(
    scenario.test.directory,
    'campaigns',
    CAMPAIGN,
    'rounds',
    '1',
    'updates',
    node,
    `${sha256(floats(value, value, value, value)).slice('sha256:'.length)}.update`,
  )

describe.each([
  { late: LateUpdates.CARRY, weight: 1 },
  { late: LateUpdates.DISCOUNT, weight: Math.SQRT1_2 },
])('lateUpdates $late', ({ late, weight }) => {
  it("merges a reconnecting pod's late update once in the next round, even across restarts", async () => {
    const { old } = await firstRoundWithoutC(late)
    await scenario.applyCampaign(plan(late, 2))
    const c = scenario.participant('c', 1)
    await submit('c', c, 1, 8)
    expect(existsSync(spoolPath('c', 8))).toBe(true)
    await c.waitForIdle('UpdateAccepted')
    await scenario.restart()
    expect((await deliver('c', old, 8)).status).toBe(201)
    expect((await deliver('c', old, 9)).status).toBe(409)
    expect((await scenario.campaign()).current).toMatchObject({ round: 2, received: 1, wanted: 3 })
    const a = scenario.participant('a')
    const b = scenario.participant('b')
    await submit('a', a, 2, 4)
    await submit('b', b, 2, 6)
    await evaluateAll(a, b, scenario.participant('c', 1))
    expect(await parametersAfter(2)).toBe(Math.fround(2 + (4 + 6 + 8 * weight) / 3))
    expect((await scenario.campaign()).current).toMatchObject({
      received: 3,
      late: { counted: 1, dropped: 0 },
    })
    expect(existsSync(spoolPath('c', 8))).toBe(false)
  })

  it('asks a pod to re-upload the unmerged updates that it had sent to a lost controller', async () => {
    const { old } = await firstRoundWithoutC(late)
    await scenario.applyCampaign(plan(late, 2))
    await until(async () => (await scenario.campaign()).current?.round === 2)
    const c = scenario.participant('c', 2, [1, 2])
    await submit('c', c, 2, 4)
    expect(await c.waitForRequests()).toEqual([1])
    expect(await deliver('c', old, 8)).toMatchObject({ status: 201 })
    await c.waitForIdle('UpdateAccepted')
    await until(() => Promise.resolve(c.assignments.at(-1)?.wanted === undefined))
    expect((await scenario.campaign()).participants[2]).toMatchObject({
      updateAccepted: true,
      countsNext: true,
    })
  })

  it('lets a slow pod keep training after its round closes, without asking it to evaluate', async () => {
    await scenario.applyCampaign(plan(late, 1, 1))
    const a = scenario.participant('a')
    const b = scenario.participant('b')
    const c = scenario.participant('c')
    await c.waitFor('train', 1)
    await submit('a', a, 1, 1)
    await submit('b', b, 1, 3)
    await closeRound(late, 1)
    await evaluateAll(a, b)
    await waitUntilDone(1)
    await submit('c', c, 1, 8)
    const kinds = c.assignments.map(({ kind }) => kind?.$case)
    expect(kinds).toEqual(expect.not.arrayContaining(['evaluate']))
    // No round was open, so the update was assigned to the next round.
    await scenario.applyCampaign(plan(late, 2))
    await until(async () => (await scenario.campaign()).current?.round === 2)
    expect((await scenario.campaign()).current).toMatchObject({ received: 1, late: { counted: 1 } })
  })

  it("places a node's first update in the current round and its second update in the next round", async () => {
    const { a, b, old } = await firstRoundWithoutC(late)
    await scenario.applyCampaign(plan(late, 2))
    const fresh = await scenario.participant('c').waitFor('train', 2)
    expect((await deliver('c', old, 8)).status).toBe(201)
    expect((await deliver('c', fresh, 16)).status).toBe(201)
    expect((await scenario.campaign()).current).toMatchObject({ round: 2, received: 1 })
    await submit('a', a, 2, 4)
    await submit('b', b, 2, 6)
    await evaluateAll(a, b, scenario.participant('c'))
    const second = await parametersAfter(2)
    expect(second).toBe(Math.fround(2 + (4 + 6 + 8 * weight) / 3))
    await scenario.applyCampaign(plan(late, 3))
    await a.waitFor('train', 3)
    const c = scenario.participant('c')
    await c.waitForIdle('UpdateAccepted')
    await submit('a', a, 3, 1)
    await submit('b', b, 3, 1)
    await evaluateAll(a, b, c)
    expect(await parametersAfter(3)).toBe(Math.fround(second + (1 + 1 + 16 * weight) / 3))
  })

  it('drops an update that arrives after the last round has closed', async () => {
    await scenario.applyCampaign({ ...plan(late, 1, 1), round: { ...plan(late, 1, 1).round!, rounds: 1 } })
    const a = scenario.participant('a')
    const c = scenario.participant('c')
    const old = await c.waitFor('train', 1)
    await submit('a', a, 1, 1)
    nowMs += 61_000
    const last = { ...plan(late, 1, 1), round: { ...plan(late, 1, 1).round!, rounds: 1 } }
    await scenario.applyCampaign({ ...last, evaluationDeadlineSeconds: 61 })
    await Promise.all([a.waitFor('evaluate'), c.waitFor('evaluate')])
    expect((await deliver('c', old, 8)).status).toBe(410)
    expect((await scenario.campaign()).current).toMatchObject({ late: { counted: 0, dropped: 1 } })
  })
})
