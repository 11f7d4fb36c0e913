// The comparison with the base version, against a real hub with scripted training pods.
import { afterEach, beforeEach, expect, it } from 'vitest'
import { RETAINED_ROUNDS } from '#federation/coordinator/placement.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { type EvaluationResult, RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { floats, patch, type TestParticipant } from '#hub/testing/clients.ts'
import { podToken } from '#hub/testing/fakes.ts'
import { Scenario } from '#hub/testing/scenario.ts'

const NODES = ['a', 'b'] as const
let scenario: Scenario
let pods: TestParticipant[]

const plan = (round: number) =>
  scenario.applyCampaign({ round: { ...campaignPlan().round!, round, rounds: 20 } })
const score = (loss: number, samples = 30) => ({ samples, metrics: { loss } })

beforeEach(async () => {
  scenario = await Scenario.start()
  await scenario.modelReady()
  await plan(1)
  pods = NODES.map((node) => scenario.participant(node))
})
afterEach(async () => scenario.stop())

async function finish(round: number, ...results: Partial<EvaluationResult>[]) {
  await plan(round)
  for (const [at, node] of NODES.entries()) {
    await pods[at]!.waitFor('train', round)
    const update = await scenario.buildUpdate(pods[at]!, node, floats(1, 0, 0, 0))
    await patch(scenario.endpoint, update, { token: podToken(node) })
  }
  for (const [at, result] of results.entries()) {
    const { parameters } = await pods[at]!.waitFor('evaluate', round)
    const value = { round, parametersDigest: parameters!.digest, ...score(9), ...result }
    pods[at]!.send({ kind: { $case: 'evaluation', value } })
  }
  return (await scenario.waitForPhase(RoundState_Phase.DONE)).current?.comparison
}

const PAIRED = { ...score(2), comparison: { base: score(1) } }
const ONLY_A = { nodes: 1, samples: 30, metrics: { loss: 2 }, base: { loss: 1 } }

it.each<[string, Partial<EvaluationResult>, object]>([
  [
    'a part of its samples',
    { comparison: { base: score(5, 10), result: score(6, 10) } },
    { nodes: 2, samples: 40, metrics: { loss: 3 }, base: { loss: 2 } },
  ],
  ['no score of the base', {}, { ...ONLY_A, leftOut: { NoBaseScore: 1 } }],
  [
    'an invalid score',
    { comparison: { base: score(Number.NaN) } },
    { ...ONLY_A, leftOut: { NoBaseScore: 1 } },
  ],
  ['another count', { initial: score(5, 29) }, { ...ONLY_A, leftOut: { DataChanged: 1 } }],
  [
    'changed samples',
    { initial: score(5), heldOutChanged: true },
    { ...ONLY_A, leftOut: { DataChanged: 1 } },
  ],
  [
    'trained samples',
    { initial: { ...score(0), wasTrainedOn: true } },
    { ...ONLY_A, leftOut: { TrainedOn: 1 } },
  ],
])('pairs the nodes if one has %s', async (_name, result, expected) => {
  expect(await finish(1, PAIRED, result)).toMatchObject(expected)
})

it("compares an older pod with its initial evaluation after that round's files are gone", async () => {
  await finish(1, PAIRED, { initial: score(3) })
  for (let round = 2; round <= RETAINED_ROUNDS + 2; round++) await finish(round, PAIRED, {})
  expect(await finish(RETAINED_ROUNDS + 3, PAIRED, score(4))).toMatchObject({
    nodes: 2,
    metrics: { loss: 3 },
    base: { loss: 2 },
  })
})
