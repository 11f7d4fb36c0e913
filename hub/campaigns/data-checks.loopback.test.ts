// Tests the order of the columns against a real hub with scripted training pods.
import { afterEach, beforeEach, expect, it } from 'vitest'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import {
  type CampaignState,
  type DataChecks,
  RoundState_Phase,
} from '#federation/wire/generated/tributary.ts'
import { floats, patch, TestParticipant } from '#hub/testing/clients.ts'
import { podToken } from '#hub/testing/fakes.ts'
import { Scenario } from '#hub/testing/scenario.ts'
import { computeDigest } from '#util/digest.ts'

const NODES = ['a', 'b', 'c']
const USUAL = computeDigest(Buffer.from('usual'))
const OTHER = computeDigest(Buffer.from('other'))

let scenario: Scenario
beforeEach(async () => {
  scenario = await Scenario.start()
  await scenario.modelReady()
})
afterEach(async () => scenario.stop())

/** Returns the checks that the pods were given, which they ignore like pods of 0.6.0. */
async function runRound(
  round: number,
  columns: readonly string[],
): Promise<{ checks: DataChecks | undefined; state: CampaignState }> {
  await scenario.applyCampaign({
    participants: NODES.map((node) => ({ node, pod: `pod-${node}` })),
    round: { ...campaignPlan().round!, round, rounds: 9, participants: NODES, population: 3 },
    bestBy: 'loss',
  })
  const pods = NODES.map((node) => scenario.participant(node))
  const { training } = await pods[0]!.waitFor('train', round)
  for (const [index, node] of NODES.entries()) {
    await pods[index]!.waitFor('train', round)
    const update = await scenario.buildUpdate(pods[index]!, node, floats(1, 0, 0, 0))
    await patch(scenario.endpoint, update, { token: podToken(node) })
  }
  for (const [index, pod] of pods.entries()) {
    const parametersDigest = (await pod.waitFor('evaluate', round)).parameters!.digest
    const value = { round, parametersDigest, samples: 5, metrics: { loss: round }, columns: columns[index] }
    pod.send({ kind: { $case: 'evaluation', value } })
  }
  return { checks: training?.checks, state: await scenario.waitForPhase(RoundState_Phase.DONE) }
}

it("keeps the majority's order across a restart, and hands it to the next campaign", async () => {
  const first = await runRound(1, [OTHER, USUAL, USUAL])
  expect(first.checks).toBeUndefined()
  expect(first.state).toMatchObject({ mixedRound: 1, best: undefined, outliers: { nodes: [{ node: 'a' }] } })
  await scenario.restart()
  const second = await runRound(2, [USUAL, USUAL, USUAL])
  expect(second).toMatchObject({ checks: { columns: USUAL }, state: { best: { round: 2 } } })
  await scenario.publish(2)
  const participants = [{ node: 'a', pod: 'pod-a' }]
  const round = { ...campaignPlan().round!, participants: ['a'], minimumUpdates: 1, population: 1 }
  await scenario.applyCampaign({ uid: 'next', participants, round })
  const pod = new TestParticipant(scenario.clients.participation, podToken('a'), 'next')
  expect((await pod.waitFor('train', 1)).training?.checks).toEqual({ columns: USUAL, limits: [] })
})

it('refuses to publish the round that merged another order', async () => {
  await runRound(1, [USUAL, USUAL, OTHER])
  await expect(scenario.publish(1)).rejects.toThrow('merged updates of nodes with other columns')
  expect(await scenario.campaign()).toMatchObject({ failureReason: 'MixedColumns' })
})

it('fails if nodes ignore the order, even if they are the majority', async () => {
  await runRound(1, [USUAL, USUAL, USUAL])
  const { state } = await runRound(2, [OTHER, OTHER, USUAL])
  expect(state.failureMessage).toMatch(/^the columns of a, b differ .* as on c;/)
  await expect(scenario.publish(2)).rejects.toThrow('other columns')
})
