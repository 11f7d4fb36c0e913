// Runs campaigns with nodes that only evaluate on a hub, with fake pods.
import { afterEach, beforeEach, expect, it } from 'vitest'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import {
  type CampaignState,
  type EvaluationResult,
  RoundState_Phase as Phase,
} from '#federation/wire/generated/tributary.ts'
import { floats, patch, TestParticipant } from '../testing/clients.ts'
import { podToken } from '../testing/fakes.ts'
import { Scenario, until } from '../testing/scenario.ts'

let nowMs: number
let scenario: Scenario
let trainer: TestParticipant
let vacantProfiles: string[]
beforeEach(async () => {
  vacantProfiles = []
  nowMs = 1_800_000_000_000
  scenario = await Scenario.start({ clock: { now: () => nowMs } })
  await scenario.modelReady()
})
afterEach(async () => scenario.stop())

const toPods = (nodes: string[]) => nodes.map((node) => ({ node, pod: `pod-${node}` }))

async function plan(round: number, evaluators = ['x'], attempt = 1): Promise<void> {
  await scenario.applyCampaign({
    participants: toPods(['a']),
    evaluators: { nodes: toPods(evaluators), chooseRound: true, mustImprove: false, vacantProfiles },
    round: {
      round,
      attempt,
      participants: ['a'],
      minimumUpdates: 1,
      deadlineSeconds: 60,
      rounds: 20,
      population: 1,
    },
    bestBy: 'loss',
    evaluationDeadlineSeconds: 100,
  })
}

const connect = (node: string, isEvaluator = true): TestParticipant =>
  new TestParticipant(scenario.clients.participation, podToken(node), CAMPAIGN, { isEvaluator })

/** Node a trains the round and evaluates it. Its held-out loss always favors the last round. */
async function train(round: number, evaluators?: string[]): Promise<void> {
  await plan(round, evaluators)
  if (round === 1) trainer = connect('a', false)
  await trainer.waitFor('train', round)
  await patch(scenario.endpoint, await scenario.buildUpdate(trainer, 'a', floats(1, 1, 1, 1)), {
    token: podToken('a'),
  })
  await trainer.waitFor('evaluate', round)
  await scenario.evaluate(trainer, 10, { loss: 1 / round })
  await trainer.waitFor('idle')
}

async function score(
  pod: TestParticipant,
  round: number,
  loss: number,
  others: Partial<EvaluationResult> = {},
) {
  const { parameters } = await pod.waitFor('evaluate', round)
  const value = {
    round,
    parametersDigest: parameters?.digest ?? '',
    samples: 30,
    metrics: { loss },
    ...others,
  }
  pod.send({ kind: { $case: 'evaluation', value } })
}

async function finish(round: number): Promise<CampaignState> {
  await until(async () => (await scenario.campaign()).history[0]?.round === round)
  return scenario.campaign()
}

/** A changed plan wakes the campaign, whose timers do not follow the test's clock. */
async function passDeadline(round: number, evaluators?: string[]): Promise<CampaignState> {
  nowMs += 101_000
  await plan(round, evaluators, 2)
  return finish(round)
}

it('pools the scores apart from the held-out metrics, and keeps them across a restart', async () => {
  await train(1, ['x', 'y'])
  const x = connect('x')
  expect((await x.waitFor('evaluate', 0)).training?.holdoutFraction).toBe(1)
  await score(x, 0, 4)
  await score(x, 1, 2, { data: { rows: 33, samples: 30, skipped: { invalidTime: 3 }, notes: [] } })
  await x.waitFor('idle')
  await scenario.restart()
  await plan(1, ['x', 'y'])
  const y = connect('y')
  await score(y, 0, 8, { samples: 10 })
  await score(y, 1, 6, { samples: 10 })
  const { current, participants } = await finish(1)
  expect(current).toMatchObject({ received: 1, evaluations: 1, metrics: { loss: 1 }, coverage: undefined })
  expect(current?.scores).toMatchObject({
    nodes: 2,
    expected: 2,
    samples: 40,
    metrics: { loss: 3 },
    base: { loss: 5 },
    issues: [],
    skipped: { invalidTime: 3 },
  })
  expect(participants.map(({ node }) => node)).toEqual(['a'])
})

it("rejects an evaluator's update", async () => {
  await plan(1)
  const update = await scenario.buildUpdate(connect('a', false), 'x', floats(1, 1, 1, 1))
  expect((await patch(scenario.endpoint, update, { token: podToken('x') })).status).toBeGreaterThanOrEqual(
    400,
  )
  expect((await scenario.campaign()).current).toMatchObject({ phase: Phase.COLLECTING, received: 0 })
})

it('keeps the best round by the scores publishable after its directory is deleted', async () => {
  await train(1)
  const x = connect('x')
  await score(x, 0, 9)
  for (let round = 1; round <= 13; round++) {
    if (round > 1) await train(round)
    await score(x, round, round === 2 ? 1 : 2)
    await finish(round)
  }
  expect(await scenario.campaign()).toMatchObject({
    bestByScores: true,
    best: { round: 2, metrics: { loss: 0.5 } },
  })
  expect((await scenario.publish(2)).round).toBe(2)
})

it('closes a round without a lost evaluator, waits for it only once, and lets no such round be the best', async () => {
  const both = ['x', 'y']
  await train(1, both)
  const x = connect('x')
  const y = connect('y')
  for (const round of [0, 1]) for (const pod of [x, y]) await score(pod, round, 5)
  await finish(1)
  await train(2, both)
  await y.waitFor('evaluate', 2)
  y.cancel()
  await score(x, 2, 1)
  await x.waitFor('idle')
  expect((await scenario.campaign()).current?.phase).toBe(Phase.EVALUATING)
  const { current } = await passDeadline(2, both)
  expect(current).toMatchObject({
    metrics: { loss: 0.5 },
    scores: { nodes: 1, basis: '', issues: [{ node: 'y', reason: 'NoScore' }] },
  })
  await train(3, both)
  await score(x, 3, 1)
  expect(await finish(3)).toMatchObject({
    best: { round: 1 },
    current: { scores: { comparable: { count: 1 } } },
  })
  // Once the node is removed, only the rounds of the remaining evaluator are comparable.
  await train(4, ['x'])
  await score(x, 4, 7)
  expect((await finish(4)).best?.round).toBe(4)
  await train(5, ['x'])
  await score(x, 5, 8)
  expect((await finish(5)).current?.scores?.comparable?.count).toBe(2)
})

it.each([
  ['reports a change', { heldOutChanged: true }, 'DataChanged'],
  ['has other samples than before', { samples: 31 }, 'DataChanged'],
  ['has no samples', { samples: 0, metrics: {} }, 'NoSamples'],
  ['sends an unknown metric', { metrics: { gain: 1 } }, 'EvaluationRefused'],
])('compares nothing if an evaluator %s', async (_, others, reason) => {
  await train(1)
  const x = connect('x')
  await score(x, 0, 9)
  await score(x, 1, 1, others)
  const { current, best } = await finish(1)
  expect(current?.scores).toMatchObject({ basis: '', issues: [{ node: 'x', reason }] })
  expect([current?.scores?.base, best]).toEqual([{}, undefined])
})

it('asks again for the score of the base version in the round after a failure', async () => {
  await train(1)
  const x = connect('x')
  await x.waitFor('evaluate', 0)
  x.send({ kind: { $case: 'failure', value: { round: 0, reason: 'DatasetUnreadable', message: 'no file' } } })
  await score(x, 1, 3)
  const message = 'the base version has no score: no file'
  expect((await finish(1)).current?.scores?.issues).toEqual([
    { node: 'x', reason: 'DatasetUnreadable', message },
  ])
  await train(2)
  await score(x, 0, 9)
  await score(x, 2, 2)
  expect((await finish(2)).current?.scores).toMatchObject({ base: { loss: 9 }, issues: [] })
})

it('gives no work to a pod that does not know its role', async () => {
  await plan(1)
  await connect('x', false).waitForIdle('FailedInThisRound')
  await train(1)
  expect((await finish(1)).current?.scores?.issues).toMatchObject([{ node: 'x' }])
})

it('gives no work to an evaluator that is too old, and does not wait for it', async () => {
  await plan(1)
  const hello = { isEvaluator: true, softwareVersion: '0.5.0' }
  await new TestParticipant(scenario.clients.participation, podToken('x'), CAMPAIGN, hello).waitForIdle(
    'FailedInThisRound',
  )
  await train(1)
  expect((await finish(1)).current?.scores?.issues).toMatchObject([{ reason: 'ReleaseTooOld' }])
})

it('leaves out a metric that one evaluator lacks, which would be compared with that of both', async () => {
  await train(1, ['x', 'y'])
  const x = connect('x')
  const y = connect('y')
  for (const pod of [x, y]) await score(pod, 0, 5, { metrics: { loss: 5, accuracy: 0.5 } })
  await score(x, 1, 1, { metrics: { loss: 1, accuracy: 0.7 } })
  await score(y, 1, 1, { metrics: { accuracy: 0.9 } })
  const { current, best } = await finish(1)
  expect([current?.scores?.metrics, best]).toEqual([{ accuracy: 0.8 }, undefined])
  expect(current?.scores?.notes[0]).toContain('not every evaluator reported loss')
})

it('lets the other evaluators decide nothing while a profile has no node', async () => {
  vacantProfiles = ['hospital']
  await train(1)
  const x = connect('x')
  for (const round of [0, 1]) await score(x, round, 5)
  const issues = [{ node: 'hospital', reason: 'NoNode' }]
  expect((await finish(1)).current?.scores).toMatchObject({ metrics: { loss: 5 }, basis: '', issues })
})

it('counts no score of a node that has trained, even if its pod has forgotten that', async () => {
  await train(1, [])
  await finish(1)
  trainer.cancel()
  await scenario.applyCampaign({
    participants: toPods(['b']),
    evaluators: { nodes: toPods(['a']), chooseRound: true, mustImprove: false, vacantProfiles },
    round: {
      round: 2,
      attempt: 1,
      participants: ['b'],
      minimumUpdates: 1,
      deadlineSeconds: 60,
      rounds: 20,
      population: 1,
    },
    bestBy: 'loss',
    evaluationDeadlineSeconds: 100,
  })
  const b = connect('b', false)
  await b.waitFor('train', 2)
  await patch(scenario.endpoint, await scenario.buildUpdate(b, 'b', floats(1, 1, 1, 1)), {
    token: podToken('b'),
  })
  await b.waitFor('evaluate', 2)
  await scenario.evaluate(b, 10, { loss: 1 })
  const a = connect('a')
  for (const round of [0, 2]) await score(a, round, 5)
  const { current, best } = await finish(2)
  expect(current?.scores).toMatchObject({
    nodes: 0,
    basis: '',
    issues: [{ node: 'a', reason: 'EvaluatorHasTrained' }],
  })
  expect(best).toBeUndefined()
})
