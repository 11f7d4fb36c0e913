// Runs campaigns with a container trainer on a hub, with fake pods and edge controllers.
import { readFile } from 'node:fs/promises'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { readStrategyConfiguration, STRATEGIES as ROWS } from '#federation/aggregation/configuration.ts'
import { encodeUpdate } from '#federation/codecs/codec.ts'
import { BIASED, CODECS, readTransferConfiguration } from '#federation/codecs/configuration.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { CAMPAIGN, campaignPlan, containerTraining, tierNode } from '#federation/coordinator/testing/plans.ts'
import {
  type CampaignPlan,
  type CampaignState,
  type EvaluationResult,
  LateUpdates,
  RoundState_Phase as Phase,
  type TrainAssignment,
  type TrainingPlan,
} from '#federation/wire/generated/tributary.ts'
import { floats, patch, TestParticipant, type TestUpdate } from '../testing/clients.ts'
import { TestEdgeController } from '../testing/edge-controller.ts'
import { podToken, tinyCompiler } from '../testing/fakes.ts'
import { STRATEGIES } from '../testing/formulas.ts'
import { Scenario, until } from '../testing/scenario.ts'

const DELTA = Buffer.of(1, 2, 3)
const compiler: ModelCompiler = {
  ...tinyCompiler,
  delta: async () => Promise.resolve(DELTA),
  quantize: async ({ next }) => ({
    parameters: await readFile(next),
    delta: DELTA,
    carry: floats(0, 0, 0, 0),
  }),
}

let nowMs = 1_800_000_000_000
let scenario: Scenario
beforeEach(async () => {
  scenario = await Scenario.start({ compiler, clock: { now: () => nowMs } })
  await scenario.modelReady()
})
afterEach(async () => scenario.stop())

function plan(round: number, changes: Partial<CampaignPlan> = {}, nodes = ['a', 'b']): Partial<CampaignPlan> {
  const attempt = { round, attempt: 1, participants: nodes, minimumUpdates: 1, deadlineSeconds: 60 }
  return {
    training: containerTraining(),
    participants: nodes.map((node) => ({ node, pod: `pod-${node}` })),
    round: { ...attempt, rounds: 3, population: nodes.length },
    evaluationDeadlineSeconds: 20,
    ...changes,
  }
}

function connect(node: string, campaign = CAMPAIGN): TestParticipant {
  return new TestParticipant(scenario.clients.participation, podToken(node), campaign)
}

const connectOld = (node: string): TestParticipant =>
  new TestParticipant(scenario.clients.participation, podToken(node), CAMPAIGN, { softwareVersion: '0.5.0' })

async function upload(
  node: string,
  assigned: TrainAssignment,
  changes: Partial<TestUpdate> = {},
): Promise<void> {
  const update = {
    campaign: CAMPAIGN,
    round: assigned.round,
    participant: node,
    samples: 1,
    steps: 3,
    loss: 0.5,
    bytes: floats(1, 1, 1, 1),
    parameters: assigned.parameters?.digest ?? '',
    ...changes,
  }
  expect((await patch(scenario.endpoint, update, { token: podToken(node) })).status).toBe(201)
}

async function respond(pod: TestParticipant, result: Partial<EvaluationResult> = {}): Promise<void> {
  const { round, parameters } = await pod.waitFor('evaluate')
  const value = {
    round,
    parametersDigest: parameters?.digest ?? '',
    samples: 10,
    metrics: { loss: 1 },
    ...result,
  }
  pod.send({ kind: { $case: 'evaluation', value } })
}

async function waitUntilDone(round: number, uid = CAMPAIGN): Promise<CampaignState> {
  await until(async () => {
    const { current } = await scenario.campaign(uid)
    return current?.round === round && current.phase === Phase.DONE
  })
  return scenario.campaign(uid)
}

async function firstParameter({ current }: CampaignState): Promise<number> {
  return (await scenario.blob(current?.parametersDigest ?? '')).body.readFloatLE(0)
}

async function waitForFailure(node: string) {
  const find = async () => (await scenario.campaign()).participants.find((each) => each.node === node)
  await until(async () => (await find())?.failureReason !== '')
  return find()
}

describe('assignments', () => {
  it('announces its support, even for an unknown campaign', async () => {
    expect(await scenario.campaign()).toMatchObject({ known: false, supportsTrainers: true })
    expect(await scenario.applyCampaign(plan(1))).toMatchObject({ known: true, supportsTrainers: true })
  })

  it('carries the settings, the rounds and the deadline, and no graphs', async () => {
    const training = containerTraining({ runningState: ['bn.*'] })
    await scenario.applyCampaign(plan(1, { training }, ['a']))
    const a = connect('a')
    const train = await a.waitFor('train')
    expect(train.training).toMatchObject({ rounds: 3, deadlineSeconds: 60 })
    expect(JSON.parse(train.training?.trainer ?? '')).toMatchObject({ runningState: ['bn.*'] })
    const { manifest, base, ...others } = train.graphs ?? {}
    expect(Object.values(others).filter(Boolean)).toEqual([])
    // The fake compiler's descriptor repeats the settings that it was given.
    expect(String((await scenario.blob(manifest?.digest ?? '', podToken('a'))).body)).toBe(
      '{"runningState":["bn.*"]}',
    )
    expect((await scenario.blob(base?.digest ?? '', podToken('a'))).status).toBe(200)
    await upload('a', train)
    expect((await a.waitFor('evaluate')).training).toMatchObject({ rounds: 3, deadlineSeconds: 20 })
  })

  it('keeps them the same through a pause and a restart', async () => {
    await scenario.applyCampaign(plan(1))
    const before = await connect('a').waitFor('train')
    await scenario.applyCampaign(plan(1, { round: undefined }))
    nowMs += 3_600_000
    await scenario.restart()
    await scenario.applyCampaign(plan(1))
    expect((await connect('a').waitFor('train')).training).toEqual(before.training)
  })

  it('adds nothing for the built-in engine', async () => {
    await scenario.applyCampaign()
    const { training } = await connect('a').waitFor('train')
    expect(training).toEqual(campaignPlan().training?.local)
  })
})

describe('older programs', () => {
  const evaluation = { task: { kind: { $case: 'evaluation', value: { version: 0 } } } } as const

  it.each([
    { name: 'training', changes: {} },
    { name: 'an Evaluation task', changes: evaluation },
  ])('gives a pod that is too old no work in $name, and fails it in every attempt', async ({ changes }) => {
    const first = plan(1, changes, ['a'])
    await scenario.applyCampaign(first)
    const old = connectOld('a')
    for (const attempt of [1, 2]) {
      await scenario.applyCampaign({ ...first, round: first.round && { ...first.round, attempt } })
      await until(async () => {
        const { current } = await scenario.campaign()
        return current?.attempt === attempt && current.reason === 'QuorumOutOfReach'
      })
      expect(await waitForFailure('a')).toMatchObject({
        failureReason: 'ReleaseTooOld',
        failureMessage: expect.stringContaining('runs release 0.5.0') as unknown,
      })
    }
    expect(new Set(old.assignments.map(({ kind }) => kind?.$case))).toEqual(new Set(['idle']))
  })

  it('does not wait for the evaluation of a pod that was downgraded', async () => {
    await scenario.applyCampaign(plan(1, {}, ['a']))
    const a = connect('a')
    await upload('a', await a.waitFor('train'))
    await a.waitFor('evaluate')
    connectOld('a')
    expect((await waitUntilDone(1)).current?.noMetrics).toContain('ReleaseTooOld')
  })

  it('gives an older edge controller no plan, and serves its nodes until it is upgraded', async () => {
    const zone = tierNode('east', ['a', 'b'])
    await scenario.applyCampaign(plan(1, { tiers: [zone] }))
    const a = connect('a')
    const b = connect('b')
    await Promise.all([a, b].map((pod) => pod.waitForIdle('WaitingForController')))
    const old = new TestEdgeController(scenario, 'east', { softwareVersion: '0.5.0' })
    await Promise.all([a, b].map((pod) => pod.waitFor('train')))
    expect((await scenario.campaign()).tiers).toMatchObject([
      { connected: true, problemReason: 'ReleaseTooOld' },
    ])
    await scenario.applyCampaign(plan(1, { tiers: [{ ...zone, epoch: 2, pod: 'pod-of-east-2' }] }))
    await old.ended
    expect(old.assignments).toEqual([])
    await connect('b').waitFor('train')
    await new TestEdgeController(scenario, 'east', { epoch: 2 }).waitFor(({ basis }) => basis !== undefined)
    expect(await a.waitFor('parent')).toMatchObject({ epoch: 2 })
    expect((await scenario.campaign()).tiers).toMatchObject([{ problemReason: '' }])
  })
})

describe('results', () => {
  const declaring = (as: string, better: 'Higher' | 'Lower' = 'Higher') =>
    containerTraining({ metrics: [{ name: 'score', as, better }] })
  const ratio = (sum: number, count: number) => ({
    metrics: { bleu: sum / count },
    statistics: { values: {}, withheld: 'NotSent', ratios: { values: { bleu: { sum, count } } } },
  })

  async function trainAll(pods: Record<string, TestParticipant>, round = 1): Promise<void> {
    for (const [node, pod] of Object.entries(pods)) await upload(node, await pod.waitFor('train', round))
  }

  it.each([
    { losses: [0, 0, 0], expected: Number.NaN },
    { losses: [0, 0, 500], expected: 500 },
  ])('shows the training loss $expected and no outlier for $losses', async ({ losses, expected }) => {
    const nodes = ['a', 'b', 'c']
    await scenario.applyCampaign(plan(1, {}, nodes))
    const pods = nodes.map((node) => connect(node))
    for (const [at, pod] of pods.entries())
      await upload(nodes[at]!, await pod.waitFor('train'), { loss: losses[at]! })
    for (const pod of pods) await respond(pod)
    const { current, outliers } = await waitUntilDone(1)
    expect([current?.trainingLoss, current?.samples, outliers]).toEqual([expected, 3, undefined])
  })

  it('pools ratios across a restart, before and after the round closes', async () => {
    await scenario.applyCampaign(plan(1, { training: declaring('bleu') }, ['a', 'b', 'c']))
    const pods = { a: connect('a'), b: connect('b'), c: connect('c') }
    await trainAll(pods)
    await respond(pods.a, { ...ratio(1, 1), initial: { samples: 10, ...ratio(2, 2) } })
    await respond(pods.b, { ...ratio(0, 3), initial: { samples: 10, ...ratio(0, 18) } })
    await until(async () => (await scenario.campaign()).current?.evaluations === 2)
    await scenario.restart()
    expect((await scenario.campaign()).current?.metrics).toEqual({ bleu: 0.25 })
    await respond(connect('c'), ratio(0, 4))
    const { current, initial } = await waitUntilDone(1)
    expect([current?.metrics, initial?.metrics, current?.details?.notes]).toEqual([
      { bleu: 0.125 },
      { bleu: 0.1 },
      [],
    ])
  })

  it("averages the declared metrics of a round's own updates, and keeps warnings across rounds and restarts", async () => {
    const changes = { training: declaring('bleu') }
    await scenario.applyCampaign(plan(1, changes))
    const pods = { a: connect('a'), b: connect('b') }
    const report = (round: number, sum: number, count: number, warnings: string[] = []) => {
      const received = { bleu: { sum: 2 * sum, count }, secret: { sum, count } }
      return { metrics: {}, trainer: { round, training: { bleu: { sum, count } }, received, warnings } }
    }
    await trainAll(pods)
    const keys = Array.from({ length: 16 }, (_, index) => `KeyNotSent:key${index}`)
    await respond(pods.a, report(1, 1, 1, keys))
    await respond(pods.b, report(1, 0, 3, ['MissedFirstRound', 'secret', 'KeyNotSent:oneTooMany']))
    const warnings = { MissedFirstRound: 'b', ...Object.fromEntries(keys.map((key) => [key, 'a'])) }
    const first = { training: { bleu: 0.25 }, received: { bleu: 0.5 }, warnings }
    expect((await waitUntilDone(1)).current).toMatchObject({ metrics: {}, trainer: first })
    await scenario.restart()
    await scenario.applyCampaign(plan(2, changes))
    const again = { a: connect('a'), b: connect('b') }
    await trainAll(again, 2)
    await respond(again.a, report(2, 3, 1))
    await respond(again.b, report(1, 0, 3))
    const { current, history } = await waitUntilDone(2)
    expect(current?.trainer).toEqual({ training: { bleu: 3 }, received: { bleu: 6 }, warnings })
    expect(history.find(({ round }) => round === 1)?.trainer).toEqual(first)
  })

  it('rejects undeclared names, even its own, and leaves out an initial evaluation that has one', async () => {
    await scenario.applyCampaign(plan(1, { training: declaring('bleu') }))
    const pods = { a: connect('a'), b: connect('b') }
    await trainAll(pods)
    await respond(pods.a, { metrics: { loss: 1 } })
    await respond(pods.b, { metrics: { bleu: 1 }, initial: { samples: 1, metrics: { secret: 1 } } })
    const { current, initial } = await waitUntilDone(1)
    expect([current?.metrics, initial?.metrics]).toEqual([{ bleu: 1 }, {}])
    expect(await waitForFailure('a')).toMatchObject({ failureReason: 'EvaluationRefused' })
  })

  it.each([
    { samples: 10, cause: /^1 node reported no value .* trainer.container.metrics .* trainer's log$/ },
    { samples: 0, cause: /^1 node had a trainer that reported no evaluation: .*its log/ },
  ])('explains an evaluation of $samples samples without metrics', async ({ samples, cause }) => {
    await scenario.applyCampaign(plan(1, {}, ['a']))
    const a = connect('a')
    await trainAll({ a })
    await respond(a, { samples, metrics: {} })
    expect((await waitUntilDone(1)).current?.noMetrics).toMatch(cause)
  })

  it.each([
    { name: 'mAP@0.5', better: 'Higher', best: 2 },
    { name: 'constructor', better: 'Lower', best: 3 },
    { name: 'toString', better: 'Higher', best: 2 },
  ] as const)('selects and publishes the best round by $name ($better)', async ({ name, better, best }) => {
    const rounds = [{}, { [name]: 5 }, { [name]: 4 }]
    const changes = { training: declaring(name, better), bestBy: name }
    await scenario.applyCampaign(plan(1, changes, ['a']))
    const a = connect('a')
    for (const [at, metrics] of rounds.entries()) {
      await scenario.applyCampaign(plan(at + 1, changes, ['a']))
      await trainAll({ a }, at + 1)
      await respond(a, { metrics })
      await waitUntilDone(at + 1)
    }
    expect(Object.entries((await scenario.publish(best)).metrics)).toEqual(Object.entries(rounds[best - 1]!))
    await scenario.restart()
    expect((await scenario.campaign()).best?.round).toBe(best)
  })

  it('runs an Evaluation task', async () => {
    const task = { kind: { $case: 'evaluation', value: { version: 0 } } } as const
    await scenario.applyCampaign(plan(1, { task, training: declaring('bleu') }))
    const a = connect('a')
    const b = connect('b')
    const { training } = await a.waitFor('evaluate')
    expect(training).toMatchObject({
      trainer: expect.stringContaining('bleu') as unknown,
      deadlineSeconds: 60,
    })
    await respond(a, ratio(1, 4))
    await respond(b, { metrics: {} })
    expect((await waitUntilDone(1)).current?.metrics).toEqual({ bleu: 0.25 })
    expect((await waitForFailure('b'))?.failureMessage).toContain('none of the metrics')
  })
})

describe('evaluators', () => {
  const failure = (reason: string) => ({ round: 1, reason, message: '' })

  it.each([
    { reason: 'TrainerFailed', loss: 50.5 },
    { reason: 'TrainerResultInvalid', loss: 50.5 },
    { reason: 'TrainingDiverged', loss: 50.5 },
    { reason: 'TrainerHung', loss: 1 },
  ])('gives the loss $loss if the harder node fails its training with $reason', async ({ reason, loss }) => {
    await scenario.applyCampaign(plan(1))
    const a = connect('a')
    const b = connect('b')
    await b.waitFor('train')
    b.send({ kind: { $case: 'failure', value: failure(reason) } })
    await upload('a', await a.waitFor('train'))
    await respond(a)
    if (loss > 1) await respond(b, { metrics: { loss: 100 } })
    const { current, participants } = await waitUntilDone(1)
    expect([current?.metrics, participants[1]?.failureReason]).toEqual([{ loss }, reason])
  })

  it('does not wait for a trainer that missed the deadline', async () => {
    await scenario.applyCampaign(plan(1))
    const a = connect('a')
    const b = connect('b')
    await b.waitFor('train')
    await upload('a', await a.waitFor('train'))
    nowMs += 61_000
    // A plan change makes the hub check its deadlines.
    await scenario.applyCampaign(plan(1, { evaluationDeadlineSeconds: 21 }))
    await respond(a)
    await waitUntilDone(1)
    expect(b.assignments.map(({ kind }) => kind?.$case)).not.toContain('evaluate')
  })

  it('keeps a trainer free to evaluate until FedBuff has merged its stale update', async () => {
    const training = containerTraining({}, { strategy: JSON.stringify({ type: 'FedBuff', bufferSize: 2 }) })
    const open = async (round: number) =>
      await scenario.applyCampaign(plan(round, { training }, ['a', 'b', 'c']))
    await open(1)
    const a = connect('a')
    const b = connect('b')
    const c = connect('c')
    const stale = await c.waitFor('train')
    await upload('a', await a.waitFor('train'))
    await upload('b', await b.waitFor('train'))
    await Promise.all([respond(a), respond(b)])
    await waitUntilDone(1)
    await open(2)
    const fresh = await a.waitFor('train', 2)
    await upload('c', stale)
    await upload('a', fresh)
    await Promise.all([respond(a), respond(c)])
    await waitUntilDone(2)
    await open(3)
    await c.waitFor('train', 3)
    const trained = c.assignments.flatMap(({ kind }) => (kind?.$case === 'train' ? [kind.value.round] : []))
    expect(new Set(trained)).toEqual(new Set([1, 3]))
  })

  it("asks a zone's failed node, and keeps its training failure if the evaluation fails too", async () => {
    await scenario.applyCampaign(plan(1, { tiers: [tierNode('east', ['a', 'b'])] }))
    const controller = new TestEdgeController(scenario, 'east')
    const report = (node: string, reason: string, attempt?: number) =>
      controller.send({ kind: { $case: 'failure', value: { node, failure: failure(reason), attempt } } })
    await controller.waitFor(({ basis }) => basis !== undefined)
    report('b', 'TrainerFailed', 1)
    await controller.deliver([{ node: 'a', samples: 1, values: [4, 0, 0, 0] }])
    await controller.waitFor(({ merged }) => merged?.evaluators.join() === 'a,b')
    // A new stream repeats the training failure, which does not answer the evaluation.
    report('b', 'TrainerFailed', 1)
    report('a', 'TrainerFailed')
    await controller.waitFor(({ merged }) => merged?.evaluators.join() === 'b')
    report('b', 'TrainingDiverged')
    expect((await waitUntilDone(1)).current?.noMetrics).toContain('2 nodes failed to evaluate')
    await scenario.restart()
    expect((await waitForFailure('b'))?.failureReason).toBe('TrainerFailed')
  })
})

describe('merging', () => {
  const NODES = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
  const LAYOUT = updateLayout([{ shape: [4], trainable: true }], [])
  const strategies = STRATEGIES.filter((each) => !ROWS[readStrategyConfiguration(each).type].objective)
  const transfers = [
    ...Object.keys(CODECS).map((type) => ({
      upload: { codec: { type }, errorFeedback: BIASED.includes(type) },
    })),
    ...['Delta', 'Int8', 'Int4'].map((type) => ({ download: { type } })),
  ]

  /** Runs one round, and returns what the nodes are asked to evaluate. */
  async function merge(uid: string, training: TrainingPlan, nodes: string[]) {
    const { round, ...planned } = plan(1, { uid, training }, nodes)
    await scenario.applyCampaign({ ...planned, round: round && { ...round, minimumUpdates: nodes.length } })
    const pod = connect('a', uid)
    const assigned = await pod.waitFor('train')
    const { codec } = readTransferConfiguration(JSON.parse(assigned.transfer)).upload
    const uploads = nodes.map(async (node, at) => {
      const bytes = encodeUpdate(Float32Array.of(at + 1, -at, 0.5, at % 3), LAYOUT, codec, at)
      const initial = assigned.measureInitialLoss && { initialLoss: 1 + at }
      await upload(node, assigned, { campaign: uid, bytes, samples: 10 + at, steps: 2 + at, ...initial })
    })
    await Promise.all(uploads)
    const { parameters, deltas } = await pod.waitFor('evaluate')
    expect(parameters).not.toEqual(assigned.parameters)
    return { parameters, deltas }
  }

  it.each([
    ...strategies.map((each) => ({ changes: { strategy: JSON.stringify(each) }, nodes: NODES })),
    ...transfers.map((each) => ({ changes: { transfer: JSON.stringify(each) }, nodes: ['a', 'b'] })),
  ])(
    'gives the same bits and deltas as for the built-in engine with $changes',
    async ({ changes, nodes }) => {
      const builtin = await merge('builtin', { ...campaignPlan().training!, ...changes }, nodes)
      expect(await merge(CAMPAIGN, containerTraining({}, changes), nodes)).toEqual(builtin)
      expect(builtin.deltas).toHaveLength(JSON.stringify(changes).includes('download') ? 1 : 0)
    },
  )

  it.each([
    { name: 'Carry', changes: { lateUpdates: LateUpdates.CARRY }, closesEarly: false },
    { name: 'Discount', changes: { lateUpdates: LateUpdates.DISCOUNT }, closesEarly: false },
    {
      name: 'FedBuff',
      changes: { training: containerTraining({}, { strategy: '{"type":"FedBuff","bufferSize":1}' }) },
      closesEarly: true,
    },
  ])('counts a late update with $name', async ({ changes, closesEarly }) => {
    await scenario.applyCampaign(plan(1, changes))
    const a = connect('a')
    const b = connect('b')
    const stale = await b.waitFor('train', 1)
    await upload('a', await a.waitFor('train', 1))
    if (!closesEarly) nowMs += 61_000
    // A plan change makes the hub check its deadlines.
    await scenario.applyCampaign(plan(1, { ...changes, evaluationDeadlineSeconds: 21 }))
    await respond(a)
    await waitUntilDone(1)
    await scenario.applyCampaign(plan(2, changes))
    await a.waitFor('train', 2)
    expect((await b.waitFor('train')).training).toEqual(stale.training)
    await upload('b', stale)
    expect((await scenario.campaign()).current).toMatchObject({ round: 2, late: { counted: 1 } })
  })

  it("merges a zone's sum", async () => {
    await scenario.applyCampaign(plan(1, { tiers: [tierNode('east', ['a', 'b'])] }))
    const controller = new TestEdgeController(scenario, 'east')
    await controller.deliver([
      { node: 'a', samples: 1, values: [4, 0, 0, 0] },
      { node: 'b', samples: 3, values: [8, 0, 0, 0] },
    ])
    expect((await controller.waitFor(({ merged }) => merged !== undefined)).merged?.rounds).toBe(3)
    expect(await firstParameter(await scenario.campaign())).toBe(7)
  })
})
