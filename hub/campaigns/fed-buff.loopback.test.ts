// Tests FedBuff over real TLS. A round closes as soon as the buffer is full. A stale update, which was trained from an
// earlier round's parameters, is merged in a later round. This also holds across restarts.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  RoundState_Phase,
  type CampaignPlan,
  type ParticipantState,
  type RoundPlan,
  type TrainAssignment,
  type TrainingPlan,
} from '#federation/wire/generated/tributary.ts'
import {
  floats,
  http,
  patch,
  sha256,
  uploadHeaders,
  type HttpResponse,
  type TestParticipant,
} from '../testing/clients.ts'
import { updatePath } from '#federation/wire/protocol.ts'
import { podToken, tinyCompiler, tinyModel } from '../testing/fakes.ts'
import { MODEL_URI } from '../testing/harness.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { CAMPAIGN, campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { Scenario, until } from '../testing/scenario.ts'

const NODES = ['a', 'b', 'c']
const LAST = 4

interface PlanOptions extends Partial<RoundPlan> {
  readonly maxStaleness?: number
  readonly bufferSize?: number
}

/** A plan for three nodes; by default two updates trigger a merge. */
function plan({ maxStaleness = 2, bufferSize = 2, ...round }: PlanOptions): Partial<CampaignPlan> {
  const strategy = JSON.stringify({ type: 'FedBuff', bufferSize, maxStaleness })
  const planned: RoundPlan = {
    round: 1,
    attempt: 1,
    participants: NODES,
    minimumUpdates: 1,
    deadlineSeconds: 60,
    rounds: LAST,
    population: 3,
    ...round,
  }
  return {
    training: { ...(campaignPlan().training as TrainingPlan), strategy },
    participants: NODES.map((node) => ({ node, pod: `pod-${node}` })),
    round: planned,
  }
}

let scenario: Scenario
beforeEach(async () => {
  scenario = await Scenario.start()
  await scenario.modelReady()
})
afterEach(async () => scenario.stop())

const waitForTrain = (pod: TestParticipant, round: number): Promise<TrainAssignment> =>
  pod.waitFor('train', round)

async function deliver(
  node: string,
  { round, parameters }: TrainAssignment,
  value: number | readonly number[],
): Promise<HttpResponse> {
  const metadata = { campaign: CAMPAIGN, round, participant: node, samples: 1, steps: 3, loss: 0.5 }
  const bytes = floats(...(typeof value === 'number' ? [value, value, value, value] : value))
  const update = { ...metadata, bytes, parameters: parameters?.digest ?? '' }
  return patch(scenario.endpoint, update, { token: podToken(node) })
}

async function submit(node: string, pod: TestParticipant, round: number, value: number): Promise<void> {
  expect(await deliver(node, await waitForTrain(pod, round), value)).toMatchObject({ status: 201 })
}

async function evaluateAll(...pods: TestParticipant[]): Promise<void> {
  await Promise.all(pods.map(async (pod) => scenario.evaluate(pod, 1, { loss: 1 })))
}

async function waitForMerge(round: number): Promise<Float32Array> {
  await until(async () => {
    const { current } = await scenario.campaign()
    return current?.round === round && current.phase === RoundState_Phase.DONE
  })
  const { current } = await scenario.campaign()
  const { body } = await scenario.blob(current?.parametersDigest ?? '')
  return new Float32Array(Uint8Array.from(body).buffer)
}

function getTrainings({ assignments }: TestParticipant): TrainAssignment[] {
  return assignments.flatMap(({ kind }) => (kind?.$case === 'train' ? [kind.value] : []))
}

async function getNodeState(node: string): Promise<ParticipantState | undefined> {
  return (await scenario.campaign()).participants.find((state) => state.node === node)
}

/** Completes round 1 without node c, which keeps training from round 1's parameters. */
async function firstRoundWithoutC(
  options: PlanOptions = {},
): Promise<Record<'a' | 'b' | 'c', TestParticipant>> {
  await scenario.applyCampaign(plan(options))
  const a = scenario.participant('a')
  const b = scenario.participant('b')
  const c = scenario.participant('c')
  await waitForTrain(c, 1)
  await submit('a', a, 1, 1)
  await submit('b', b, 1, 3)
  await evaluateAll(a, b)
  expect(await waitForMerge(1)).toEqual(Float32Array.of(2, 2, 2, 2))
  return { a, b, c }
}

describe('FedBuff round', () => {
  it('merges as soon as the buffer is full, and discounts a stale update in a later round', async () => {
    const { a, b, c } = await firstRoundWithoutC()
    expect(getTrainings(c)).toHaveLength(1)
    expect(c.assignments.at(-1)?.kind).toMatchObject({ $case: 'train', value: { round: 1 } })
    const { current } = await scenario.campaign()
    expect(current).toMatchObject({ received: 2, wanted: 2, evaluations: 2 })
    expect(await getNodeState('c')).toMatchObject({ trainsFrom: 1, updateAccepted: false })

    await scenario.applyCampaign(plan({ round: 2 }))
    await waitForTrain(b, 2)
    await submit('c', c, 1, 8)
    // Node c is assigned the newest parameters immediately, while the round is still open.
    await waitForTrain(c, 2)
    expect(await getNodeState('c')).toMatchObject({ trainsFrom: 2, updateAccepted: true })
    await submit('a', a, 2, 4)
    await evaluateAll(a, c)
    const merged = Math.fround(2 + (4 + 8 / Math.sqrt(2)) / 2)
    expect(await waitForMerge(2)).toEqual(Float32Array.of(merged, merged, merged, merged))
    expect(b.assignments.at(-1)?.kind).toMatchObject({ $case: 'train', value: { round: 2 } })
  })

  it('accepts a stale update during evaluation and counts it once in the next round', async () => {
    await scenario.applyCampaign(plan({}))
    const a = scenario.participant('a')
    const b = scenario.participant('b')
    const c = scenario.participant('c')
    const old = await waitForTrain(c, 1)
    await submit('a', a, 1, 1)
    await submit('b', b, 1, 3)
    await Promise.all([a.waitFor('evaluate'), b.waitFor('evaluate')])
    for (let turn = 0; turn < 2; turn++) expect((await deliver('c', old, 8)).status).toBe(201)
    expect((await deliver('c', old, 9)).status).toBe(409)
    expect((await scenario.campaign()).current).toMatchObject({ round: 1, received: 2 })
    expect(await getNodeState('c')).toMatchObject({ updateAccepted: false, countsNext: true })
    expect(await getNodeState('a')).toMatchObject({ updateAccepted: true, countsNext: false })
    await evaluateAll(a, b)
    await waitForMerge(1)
    await scenario.applyCampaign(plan({ round: 2 }))
    await until(async () => (await scenario.campaign()).current?.round === 2)
    expect((await scenario.campaign()).current).toMatchObject({ received: 1, wanted: 2 })
  })

  it("defers a node's second update to the next round", async () => {
    const { a, b, c } = await firstRoundWithoutC()
    await scenario.applyCampaign(plan({ round: 2 }))
    await submit('c', c, 1, 8)
    await submit('c', c, 2, 16)
    expect((await scenario.campaign()).current).toMatchObject({ round: 2, received: 1 })
    await submit('a', a, 2, 4)
    await evaluateAll(a, c)
    const second = await waitForMerge(2)
    await scenario.applyCampaign(plan({ round: 3 }))
    await until(async () => (await scenario.campaign()).current?.received === 1)
    expect(await getNodeState('c')).toMatchObject({ round: 3, updateAccepted: true })
    await submit('b', b, 2, 2)
    await evaluateAll(b, c)
    const third = Math.fround((second[0] ?? 0) + (2 + 16) / Math.sqrt(2) / 2)
    expect(await waitForMerge(3)).toEqual(Float32Array.of(third, third, third, third))
  })

  it('drops an update that is older than maxStaleness, and restarts the node from the newest parameters', async () => {
    const { a, b, c } = await firstRoundWithoutC({ maxStaleness: 0 })
    await c.waitFor('idle')
    const [old] = getTrainings(c) as [TrainAssignment]
    expect(await getNodeState('c')).toMatchObject({ trainsFrom: 0 })
    await scenario.applyCampaign(plan({ maxStaleness: 0, round: 2 }))
    await waitForTrain(c, 2)
    const late = await deliver('c', old, 8)
    expect(late.status).toBe(410)
    expect(JSON.parse(late.body.toString())).toMatchObject({
      title: 'RoundClosed',
      detail: 'the update of c to round 1 cannot count in any round up to 1, because maxStaleness is 0',
    })
    await submit('a', a, 2, 4)
    await submit('b', b, 2, 4)
    await evaluateAll(a, b)
    expect(await waitForMerge(2)).toEqual(Float32Array.of(6, 6, 6, 6))
  })

  it('accepts a stale update from a round that would have been deleted under the default retention', async () => {
    const maxStaleness = 12
    const rounds = 20
    const { a, b, c } = await firstRoundWithoutC({ maxStaleness, rounds })
    for (let round = 2; round <= 12; round++) {
      await scenario.applyCampaign(plan({ maxStaleness, rounds, round }))
      await submit('a', a, round, 0)
      await submit('b', b, round, 0)
      await evaluateAll(a, b)
      await waitForMerge(round)
    }
    await scenario.restart()
    await scenario.applyCampaign(plan({ maxStaleness, rounds, round: 13 }))
    const again = scenario.participant('c', 1)
    await submit('c', again, 1, 8)
    const also = scenario.participant('a')
    await submit('a', also, 13, 0)
    await evaluateAll(also, again)
    const merged = Math.fround(2 + 8 / Math.sqrt(13) / 2)
    expect(await waitForMerge(13)).toEqual(Float32Array.of(merged, merged, merged, merged))
    c.cancel()
  })

  it('stops all training in the last round and asks every node to evaluate', async () => {
    const { a, b, c } = await firstRoundWithoutC({ rounds: 2 })
    await scenario.applyCampaign(plan({ round: 2, rounds: 2 }))
    await submit('a', a, 2, 4)
    await a.waitForIdle('UpdateAccepted')
    await submit('b', b, 2, 4)
    await evaluateAll(a, b, c)
    await waitForMerge(2)
    expect((await scenario.campaign()).current).toMatchObject({ evaluations: 3 })
  })

  it('skips a node for the rest of the round after its training fails', async () => {
    const { a, b, c } = await firstRoundWithoutC({ bufferSize: 2 })
    await scenario.applyCampaign(plan({ round: 2 }))
    await waitForTrain(b, 2)
    c.send({ kind: { $case: 'failure', value: { round: 1, reason: 'TrainingDiverged', message: 'x' } } })
    await waitForTrain(c, 2)
    c.send({ kind: { $case: 'failure', value: { round: 2, reason: 'TrainingDiverged', message: 'x' } } })
    await c.waitForIdle('FailedInThisRound')
    expect(await getNodeState('c')).toMatchObject({ trainsFrom: 0, failureReason: 'TrainingDiverged' })
    await submit('a', a, 2, 4)
    await submit('b', b, 2, 4)
    await evaluateAll(a, b)
    await waitForMerge(2)
  })
})

it('keeps variances non-negative when it merges stale running statistics', async () => {
  await scenario.stop()
  const compile: ModelCompiler['compile'] = async (...given) => ({
    ...(await tinyCompiler.compile(...given)),
    trainableCount: 2,
    tensors: [true, false].map((trainable) => ({ shape: [2], trainable })),
  })
  scenario = await Scenario.start({ compiler: { ...tinyCompiler, compile } })
  scenario.test.files.set(MODEL_URI, tinyModel(Float32Array.of(0, 0, 1, 1)))
  await scenario.modelReady()
  await scenario.applyCampaign(plan({}))
  const a = scenario.participant('a')
  const b = scenario.participant('b')
  const c = scenario.participant('c')
  const old = await waitForTrain(c, 1)
  // Every node measures variances of 0.25 and 0.5.
  const found = [1, 1, -0.75, -0.5]
  await deliver('a', await waitForTrain(a, 1), found)
  await deliver('b', await waitForTrain(b, 1), found)
  await evaluateAll(a, b)
  expect(await waitForMerge(1)).toEqual(Float32Array.of(1, 1, 0.25, 0.5))
  await scenario.applyCampaign(plan({ round: 2 }))
  await deliver('c', old, found)
  await deliver('a', await waitForTrain(a, 2), [0, 0, 0, 0])
  await evaluateAll(a, c)
  const trained = Math.fround(1 + Math.SQRT1_2 / 2)
  expect(await waitForMerge(2)).toEqual(Float32Array.of(trained, trained, 0.25, 0.5))
})

describe('FedBuff after a hub restart', () => {
  it('resends the old assignment to a pod that is still training, but assigns the newest round to an idle pod', async () => {
    await firstRoundWithoutC()
    await scenario.restart()
    await scenario.applyCampaign(plan({ round: 2 }))
    const c = scenario.participant('c', 1)
    const old = await waitForTrain(c, 1)
    await waitForTrain(scenario.participant('a'), 2)
    c.cancel()
    await until(async () => (await getNodeState('c'))?.connected === false)
    await waitForTrain(scenario.participant('c'), 2)
    expect((await deliver('c', old, 8)).status).toBe(201)
  })

  it.each([
    { name: 'an unknown round', round: 7 },
    { name: 'a round that it has already delivered', round: 1 },
  ])('assigns the newest round to a reconnecting pod (the pod reports $name)', async ({ round }) => {
    await firstRoundWithoutC()
    await scenario.restart()
    await scenario.applyCampaign(plan({ round: 2 }))
    await waitForTrain(scenario.participant('a', round), 2)
  })

  it('resumes the partial upload of a stale update and keeps the file until the merge', async () => {
    const { c } = await firstRoundWithoutC()
    const spool = (node: string): string =>
      join(scenario.test.directory, 'campaigns', CAMPAIGN, 'rounds', '1', 'updates', node)
    const old = await waitForTrain(c, 1)
    const bytes = floats(8, 8, 8, 8)
    const file = (node: string, content: Uint8Array): string =>
      join(spool(node), `${sha256(content).slice('sha256:'.length)}.update`)
    expect(existsSync(file('a', floats(1, 1, 1, 1)))).toBe(false)
    const metadata = { campaign: CAMPAIGN, round: 1, participant: 'c', samples: 1, steps: 3, loss: 0.5 }
    const update = { ...metadata, bytes, parameters: old.parameters?.digest ?? '' }
    expect(await patch(scenario.endpoint, update, { token: podToken('c'), to: 8 })).toMatchObject({
      status: 204,
    })
    await scenario.restart()
    await scenario.applyCampaign(plan({ round: 2 }))
    const rest = await patch(scenario.endpoint, update, { token: podToken('c'), from: 8 })
    expect(rest.status).toBe(201)
    await scenario.restart()
    const head = await http(scenario.endpoint, {
      method: 'HEAD',
      path: updatePath(CAMPAIGN, 1, 'c'),
      token: podToken('c'),
      headers: uploadHeaders(update),
    })
    expect(head.headers).toMatchObject({ 'upload-complete': '?1' })
    expect(existsSync(file('c', bytes))).toBe(true)
    const a = scenario.participant('a')
    await submit('a', a, 2, 4)
    await evaluateAll(a, scenario.participant('c'))
    await waitForMerge(2)
    expect(existsSync(file('c', bytes))).toBe(false)
  })
})
