// Tests the results of training campaigns against a real hub with scripted training pods.
import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { PublishParts } from '#federation/coordinator/compiler.ts'
import { RETAINED_ROUNDS } from '#federation/coordinator/placement.ts'
import { CAMPAIGN, campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { StatisticsAccumulator } from '#federation/metrics/accumulator.ts'
import {
  RoundState_Phase,
  type CampaignPlan,
  type CampaignState,
  type EvaluationResult,
  type Statistics,
} from '#federation/wire/generated/tributary.ts'
import { floats, patch, type TestParticipant } from '#hub/testing/clients.ts'
import { podToken, tinyCompiler, tinyModel } from '#hub/testing/fakes.ts'
import { Scenario, until } from '#hub/testing/scenario.ts'

const SETTINGS = { minimumSamples: 2, anomalyQuantile: 0.5 }
const NODES = ['a', 'b'] as const
const { training, round: firstRound } = campaignPlan()

let scenario: Scenario
let pods: TestParticipant[]
let published: PublishParts[]

beforeEach(async () => {
  published = []
  const publish = async (parts: PublishParts) => {
    published.push(parts)
    return tinyCompiler.publish(parts)
  }
  const compile: typeof tinyCompiler.compile = async (...args) => {
    const warnings = Array.from({ length: 10 }, (_, i) => `warning ${i}`)
    return { ...(await tinyCompiler.compile(...args)), warnings }
  }
  scenario = await Scenario.start({ compiler: { ...tinyCompiler, compile, publish } })
  await scenario.modelReady()
  await plan(1)
  connect()
})
afterEach(async () => scenario.stop())

function connect(): void {
  pods = NODES.map((node) => scenario.participant(node))
}

async function plan(round: number, changes: Partial<CampaignPlan> = {}): Promise<void> {
  await scenario.applyCampaign({
    training: { ...training!, local: { ...training!.local!, evaluation: JSON.stringify(SETTINGS) } },
    round: { ...firstRound!, round, rounds: 20 },
    bestBy: 'loss',
    ...changes,
  })
}

/** Every label is off by `error`, and has that anomaly score. */
function evaluate(
  labels: number[],
  error: number,
): Pick<EvaluationResult, 'samples' | 'metrics'> & { statistics: Statistics } {
  const total = new StatisticsAccumulator(
    { kind: 'Numbers', size: 1, isMask: false, ignores: false },
    SETTINGS,
  )
  const predictions = Float32Array.from(labels, (label) => label + error)
  const scores = Float32Array.from(labels, () => error)
  total.add({ rows: labels.length, labels: Float32Array.from(labels), predictions, scores })
  return { samples: labels.length, metrics: { loss: error ** 2 }, statistics: total.finish() }
}

async function upload(round: number, values = [1, 1], loss = [0.5, 0.5]): Promise<void> {
  for (const [i, node] of NODES.entries()) {
    await pods[i]!.waitFor('train', round)
    const update = await scenario.buildUpdate(pods[i]!, node, floats(values[i]!, 0, 0, 0))
    await patch(scenario.endpoint, { ...update, loss: loss[i]! }, { token: podToken(node) })
  }
}

async function respond(round: number, ...results: Partial<EvaluationResult>[]): Promise<void> {
  for (const [i, result] of results.entries()) {
    const { parameters } = await pods[i]!.waitFor('evaluate', round)
    const value = { round, parametersDigest: parameters!.digest, samples: 0, metrics: {}, ...result }
    pods[i]!.send({ kind: { $case: 'evaluation', value } })
  }
}

async function finish(round: number, ...results: Partial<EvaluationResult>[]): Promise<CampaignState> {
  await upload(round)
  await respond(round, ...results)
  return scenario.waitForPhase(RoundState_Phase.DONE)
}

/** Only the first node evaluates. Needs a third node, which is added to the round and fails to evaluate. */
async function finishPartly(round: number, loss: number): Promise<CampaignState> {
  const nodes = [...NODES, 'c']
  const participants = nodes.map((node) => ({ node, pod: `pod-${node}` }))
  await plan(round, {
    participants,
    round: { ...firstRound!, round, rounds: 20, participants: nodes, population: 3 },
  })
  const third = scenario.participant('c')
  await third.waitFor('train', round)
  await patch(scenario.endpoint, await scenario.buildUpdate(third, 'c', floats(1, 0, 0, 0)), {
    token: podToken('c'),
  })
  await upload(round)
  await respond(round, { samples: 5, metrics: { loss } })
  for (const pod of [pods[1]!, third]) {
    await pod.waitFor('evaluate', round)
    pod.send({ kind: { $case: 'failure', value: { round, reason: 'DatasetUnreadable', message: '' } } })
  }
  return scenario.waitForPhase(RoundState_Phase.DONE)
}

it('counts the nodes behind a metric and names those that never counted, also after a restart', async () => {
  const participants = [...NODES, 'slow'].map((node) => ({ node, pod: `pod-${node}` }))
  const asked = { participants: [...NODES, 'slow'], enoughUpdates: 2, population: 4 }
  const withheld = { samples: 0, statistics: { values: {}, withheld: 'TooFewSamples' } }
  expect((await finish(1, evaluate([0, 2], 2), evaluate([0, 2], 2))).current?.coverage).toBeUndefined()
  const named = []
  for (const round of [2, 3, 4]) {
    await plan(round, { participants, round: { ...firstRound!, round, rounds: 20, ...asked } })
    named.push((await finish(round, evaluate([0, 2], 1), withheld)).uncounted?.nodes)
    await scenario.restart()
    connect()
  }
  expect(named).toEqual([undefined, undefined, ['slow']])
  const coverage = { nodes: 1, eligible: 4 }
  expect(await scenario.campaign()).toMatchObject({
    current: { evaluations: 2, coverage },
    best: { round: 2, coverage },
    uncounted: { nodes: ['slow'], isEarly: false },
  })
  expect(await scenario.publish(4)).toMatchObject({ coverage })
})

describe('statistics with initial evaluations', () => {
  const first = { ...evaluate([0, 2], 1), initial: evaluate([0, 2], 4) }
  const areStored = (): boolean =>
    existsSync(join(scenario.test.directory, 'campaigns', CAMPAIGN, 'rounds', '1', 'statistics'))

  it('are deleted when the campaign finishes, but not before its last round closes', async () => {
    await upload(1)
    await respond(1, first)
    await until(async () => (await scenario.campaign()).current?.evaluations === 1)
    const { parameters } = await pods[1]!.waitFor('evaluate', 1)
    await plan(1, { round: undefined, finished: true, finishedReason: 'DeadlineExceeded' })
    const value = { round: 1, parametersDigest: parameters!.digest, ...first }
    pods[1]!.send({ kind: { $case: 'evaluation', value } })
    const { initial } = await scenario.waitForPhase(RoundState_Phase.DONE)
    expect(initial).toMatchObject({ metrics: { loss: 16 }, details: { nodes: 2 } })
    await expect.poll(areStored).toBe(false)
  })

  it('are deleted when the campaign fails', async () => {
    await upload(1, [3e38, 3e38])
    await respond(1, first, first)
    await scenario.waitForPhase(RoundState_Phase.DONE)
    await plan(2)
    expect(areStored()).toBe(true)
    await upload(2, [3e38, 3e38])
    await expect.poll(areStored).toBe(false)
  })
})

describe("a round's metrics", () => {
  it('include statistics that arrived before a restart, and survive the deletion of their files', async () => {
    await upload(1)
    await respond(1, evaluate([0, 2], 1))
    await until(async () => (await scenario.campaign()).current?.evaluations === 1)
    await scenario.restart()
    connect()
    pods.reverse()
    await respond(1, evaluate([4, 6], 3))
    const { current } = await scenario.waitForPhase(RoundState_Phase.DONE)
    // Both the squared error and the variance of the pooled labels are 5.
    expect(current?.metrics['r2']).toBeCloseTo(0, 9)
    expect(current?.details).toMatchObject({ nodes: 2, samples: 4, withheld: {} })
    await scenario.restart()
    expect((await scenario.campaign()).current).toEqual(current)
    const files = await readdir(join(scenario.test.directory, 'campaigns', CAMPAIGN, 'rounds', '1'))
    expect(files).not.toContain('statistics')
  })

  it('count a pod that sends no statistics, and have details only in the newest round', async () => {
    await finish(1, evaluate([0, 2], 1), evaluate([4, 6], 1))
    await plan(2)
    const { history } = await finish(2, evaluate([0, 2], 1), { samples: 2, metrics: { loss: 3 } })
    expect(history[0]).toMatchObject({
      metrics: { loss: 2 },
      details: { nodes: 1, withheld: { NotSupported: 1 } },
    })
    expect(history[1]?.details).toBeUndefined()
  })

  it('include an initial evaluation that comes a round late, and outlast an invalid one', async () => {
    const invalid = { samples: 2, metrics: { loss: Number.NaN } }
    await finish(1, { ...evaluate([0, 2], 1), initial: evaluate([0, 2], 4) }, evaluate([4, 6], 1))
    await plan(2)
    const late = { ...evaluate([4, 6], 1), initial: evaluate([4, 6], 2) }
    const { initial, current } = await finish(2, { ...evaluate([0, 2], 1), initial: invalid }, late)
    expect(initial).toMatchObject({ round: 0, evaluations: 2, metrics: { loss: 10 }, details: { nodes: 2 } })
    expect(current?.evaluations).toBe(2)
  })

  it('are missing with a reason if no node evaluates', async () => {
    await upload(1)
    await respond(1, {})
    await pods[1]!.waitFor('evaluate')
    pods[1]!.send({
      kind: { $case: 'failure', value: { round: 1, reason: 'DatasetMismatch', message: 'no fit' } },
    })
    const { current, best } = await scenario.waitForPhase(RoundState_Phase.DONE)
    expect(current?.noMetrics).toBe(
      '1 node failed to evaluate (b: DatasetMismatch: no fit); 1 node had no held-out samples',
    )
    expect(best).toBeUndefined()
  })

  it('may be as large as the squared error of float32 labels', async () => {
    await upload(1, [1, 1], [4e77, 4e77])
    await respond(1, ...NODES.map(() => ({ samples: 1e9, metrics: { loss: 4e77 } })))
    const { current } = await scenario.waitForPhase(RoundState_Phase.DONE)
    expect([current!.trainingLoss / 4e77, current!.metrics['loss']! / 4e77]).toEqual([
      1,
      expect.closeTo(1, 9),
    ])
  })
})

it('tells a node whether an earlier round has its update', async () => {
  await plan(1)
  expect((await pods[0]!.waitFor('train', 1)).hasContributed).toBeUndefined()
  const result = evaluate([0, 1, 2, 3], 8)
  await finish(1, result, result)
  await plan(2)
  expect((await pods[0]!.waitFor('train', 2)).hasContributed).toBe(true)
})

describe('the best round', () => {
  it('is published with its own metrics and threshold after it has left the history', async () => {
    const last = RETAINED_ROUNDS + 3
    for (let round = 1; round <= last; round++) {
      await plan(round)
      const result = evaluate([0, 1, 2, 3], round === 2 || round === 3 ? 0.5 : 8)
      await finish(round, { ...result, initial: round === 1 ? result : undefined }, result)
    }
    await plan(last + 1)
    expect((await pods[0]!.waitFor('train', last + 1)).bestRound).toBe(2)
    await scenario.restart()
    const { best, history, initial } = await scenario.campaign()
    expect(history.map(({ round }) => round)).not.toContain(2)
    expect([best?.round, initial?.metrics['loss']]).toEqual([2, 64])
    await expect(scenario.publish(3)).rejects.toThrow('round 3')
    const version = await scenario.publish(2)
    expect(version).toMatchObject({
      round: 2,
      participants: 2,
      metrics: { loss: 0.25, rootMeanSquaredError: 0.5 },
    })
    expect((await scenario.blob(version.digest)).body).toEqual(tinyModel(Float32Array.of(2, 0, 0, 0)))
    expect(published[0]?.anomalyThreshold).toBeCloseTo(0.5, 1)
    expect((await scenario.campaign()).publishedRound).toBe(2)
  })

  it('is one that few nodes evaluated only while there is no other', async () => {
    const evaluated = { samples: 5, metrics: { loss: 1 } }
    await finish(1, {}, {})
    expect(await finishPartly(2, 0)).toMatchObject({ best: { round: 2 }, current: { partlyEvaluated: true } })
    await plan(3)
    const { best, current } = await finish(3, evaluated, evaluated)
    expect([best?.round, current?.partlyEvaluated]).toEqual([3, undefined])
  })

  it.each([
    { name: 'reports changed samples', second: { samples: 5, heldOutChanged: true } },
    { name: 'evaluates another number of samples', second: { samples: 6 } },
  ])('is absent for good once a node $name', async ({ second }) => {
    const usual = { samples: 5, metrics: { loss: 1 } }
    expect((await finish(1, usual, usual)).best?.round).toBe(1)
    await plan(2)
    // Skipping an evaluation is no change.
    expect((await finish(2, usual, {})).heldOutChangedIn).toBeUndefined()
    await plan(3)
    await upload(3)
    await respond(3, usual, { ...usual, ...second })
    await scenario.waitForPhase(RoundState_Phase.DONE)
    await scenario.restart()
    connect()
    await plan(4)
    expect((await pods[0]!.waitFor('train', 4)).bestRound).toBeUndefined()
    const { best, heldOutChangedIn } = await finish(4, usual, {})
    expect([best, heldOutChangedIn]).toEqual([undefined, 3])
  })

  it('follows a change of the metric, in its direction', async () => {
    await finish(1, ...NODES.map(() => ({ samples: 5, metrics: { loss: 1, accuracy: 0.5 } })))
    await plan(2)
    const state = await finish(2, ...NODES.map(() => ({ samples: 5, metrics: { loss: 2, accuracy: 0.75 } })))
    await plan(2, { bestBy: 'accuracy' })
    expect([state.best?.round, (await scenario.campaign()).best?.round]).toEqual([1, 2])
    expect([state.bestBy, (await scenario.campaign()).bestBy]).toEqual(['loss', 'accuracy'])
  })
})

describe('a model that is not finite', () => {
  const finite = { samples: 5, metrics: { loss: 1 } }

  /** The first node fails to evaluate. */
  async function fail(round: number, reason: string, second = {}): Promise<CampaignState> {
    await plan(round)
    await upload(round)
    await pods[0]!.waitFor('evaluate', round)
    pods[0]!.send({ kind: { $case: 'failure', value: { round, reason, message: '' } } })
    const { parameters } = await pods[1]!.waitFor('evaluate', round)
    const value = { round, parametersDigest: parameters!.digest, samples: 0, metrics: {}, ...second }
    pods[1]!.send({ kind: { $case: 'evaluation', value } })
    return scenario.waitForPhase(RoundState_Phase.DONE)
  }

  it('is never published, but the last finite round is, after it has left the history', async () => {
    await finish(1, finite, finite)
    await fail(2, 'TrainingDiverged', { ...finite, metrics: { loss: 2 } })
    await fail(3, 'TrainingDiverged')
    await expect(scenario.publish(3)).rejects.toThrow('the model of round 3 is not finite')
    const last = RETAINED_ROUNDS + 4
    for (let round = 4; round <= last; round++) await fail(round, 'TrainerFailed')
    await scenario.restart()
    const { divergence, history } = await scenario.campaign()
    expect(history.map(({ round }) => round)).not.toContain(2)
    expect(divergence).toMatchObject({ sinceRound: 3, lastFinite: { round: 2, metrics: { loss: 2 } } })
    await expect(scenario.publish(last)).rejects.toThrow('not finite')
    const version = await scenario.publish(2)
    expect((await scenario.blob(version.digest)).body).toEqual(tinyModel(Float32Array.of(2, 0, 0, 0)))
  })

  it('differs from one that was not evaluated, and can recover', async () => {
    expect((await fail(1, 'DatasetUnreadable')).divergence).toBeUndefined()
    expect((await fail(2, 'TrainingDiverged')).divergence).toEqual({ sinceRound: 2 })
    await plan(3)
    expect((await finish(3, finite, {})).divergence).toBeUndefined()
    expect((await scenario.publish(3)).round).toBe(3)
  })
})

describe('outliers', () => {
  it('stay in the state in later rounds and after a restart', async () => {
    await upload(1, [1, 500])
    await respond(1, {}, {})
    await scenario.waitForPhase(RoundState_Phase.DONE)
    await plan(2)
    await finish(2, {}, {})
    await scenario.restart()
    const message = 'its update norm is 500, against 1 on the other nodes'
    expect((await scenario.campaign()).outliers?.nodes).toEqual([{ node: 'b', round: 1, message }])
  })

  it.each([
    { samples: 1, named: undefined },
    { samples: 2, named: ['b'] },
  ])('are $named for a high loss on $samples samples', async ({ samples, named }) => {
    const { outliers } = await finish(
      1,
      { samples: 5, metrics: { loss: 1 } },
      { samples, metrics: { loss: 1e6 } },
    )
    expect(outliers?.nodes.map(({ node }) => node)).toEqual(named)
  })

  it('name the node that makes a merge diverge', async () => {
    await upload(1, [3e38, 3e38])
    await respond(1, {}, {})
    await scenario.waitForPhase(RoundState_Phase.DONE)
    await plan(2)
    await upload(2, [1, 3.3e38], [1, 1e20])
    await until(async () => (await scenario.campaign()).failureReason === 'MergeDiverged')
    const { failureMessage, outliers } = await scenario.campaign()
    expect(failureMessage).toContain('the largest update is from b, with a norm of 3.3e+38')
    expect(outliers?.nodes).toMatchObject([{ node: 'b', round: 2 }])
  })

  it('name a node whose divergence makes the round miss its quorum', async () => {
    await patch(scenario.endpoint, await scenario.buildUpdate(pods[0]!, 'a', floats(1, 1, 1, 1)), {
      token: podToken('a'),
    })
    pods[1]!.send({
      kind: { $case: 'failure', value: { round: 1, reason: 'TrainingDiverged', message: '' } },
    })
    const { outliers } = await scenario.waitForPhase(RoundState_Phase.SHORT)
    expect(outliers?.nodes).toMatchObject([
      { node: 'b', message: 'its training diverged, but not that of 1 other node' },
    ])
  })
})

describe('a running campaign', () => {
  it('accepts plans with and without the fields of a newer operator', async () => {
    expect((await pods[0]!.waitFor('train')).training?.evaluation).toContain('minimumSamples')
    await expect(plan(1, { training, bestBy: undefined })).resolves.toBeUndefined()
    await expect(plan(1)).resolves.toBeUndefined()
    const changed = { ...training!, local: { ...training!.local!, epochs: 2 } }
    await expect(plan(1, { training: changed })).rejects.toThrow('cannot change')
  })

  it("shows the compiler's first warnings and counts the others", async () => {
    await pods[0]!.waitFor('train')
    await scenario.restart()
    const messages = (await scenario.campaign()).warnings?.messages
    expect(messages?.slice(6)).toEqual(['warning 6', "3 more warnings: see the hub's log"])
  })
})
