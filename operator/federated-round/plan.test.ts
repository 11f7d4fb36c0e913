// Checks that every setting in the manifest reaches the configurations sent to the hub.
import { describe, expect, it } from 'vitest'
import { readTransferConfiguration } from '#federation/codecs/configuration.ts'
import { readStrategyConfiguration } from '#federation/aggregation/configuration.ts'
import { NEWEST_REVISION } from '#federation/revision.ts'
import { LearningRateSchedule } from '#training/runtime/schedule.ts'
import { Personalization, TrainingConfiguration } from '#training/configuration.ts'
import { LateUpdates } from '#federation/wire/generated/tributary.ts'
import { aCampaign, aHubState, aNode, anObservation, aPod } from '#operator/testing/builders.ts'
import { buildCampaignPlan } from './plan.ts'

const regression = { loss: { type: 'MeanSquaredError' } }

function buildPlan(spec: object) {
  const plan = buildCampaignPlan(anObservation({ campaign: aCampaign(spec) }), {
    round: undefined,
    nodes: [],
    tiers: [],
  })
  const { training } = plan
  if (!training) throw new Error('unreachable: every plan has a training section')
  return { ...training, training: TrainingConfiguration.parse(JSON.parse(training.training)) }
}

it.each([
  { state: { known: false }, want: NEWEST_REVISION },
  { state: { known: true }, want: 0 },
  { state: { known: true, revision: 0 }, want: 0 },
  { state: { known: true, revision: 1 }, want: 1 },
])('plans revision $want if the hub reports $state', ({ state, want }) => {
  const observed = anObservation({ hub: aHubState(state) })
  expect(buildCampaignPlan(observed, { round: undefined, nodes: [], tiers: [] }).revision).toBe(want)
})

it.each([
  { offlineSeconds: 60, starting: ['pending', 'deleted', 'missing'] },
  { offlineSeconds: undefined, starting: [] },
])('marks $starting as starting if offlineSeconds is $offlineSeconds', ({ offlineSeconds, starting }) => {
  const ready = ['running', 'pending', 'deleted', 'missing']
  const observed = anObservation({
    campaign: aCampaign({ completion: { offlineSeconds } }),
    nodes: [...ready.map((name) => aNode(name)), aNode('lost', { ready: 'Unknown' })],
    pods: [
      aPod('running'),
      aPod('pending', { phase: 'Pending' }),
      aPod('deleted', { deleting: true }),
      aPod('lost', { phase: 'Pending' }),
    ],
  })
  const plan = buildCampaignPlan(observed, { round: undefined, nodes: [...ready, 'lost'], tiers: [] })
  expect(plan.offlineSeconds).toBe(offlineSeconds)
  expect(plan.participants.flatMap(({ node, isStarting }) => (isStarting ? node : []))).toEqual(starting)
})

describe('aggregation strategy in the plan', () => {
  it.each([
    { strategy: {}, want: { type: 'FedAvg' }, objective: { type: 'Plain' } },
    {
      strategy: { type: 'FedAdam', fedAdam: { serverLearningRate: 0.5 } },
      want: { type: 'FedAdam', serverLearningRate: 0.5, beta1: 0.9, beta2: 0.99, tau: 1e-3 },
      objective: { type: 'Plain' },
    },
    {
      strategy: { type: 'FedProx', fedProx: { mu: 0.1 } },
      want: { type: 'FedProx', mu: 0.1 },
      objective: { type: 'Proximal', mu: 0.1 },
    },
    {
      strategy: { type: 'Scaffold' },
      want: { type: 'Scaffold', serverLearningRate: 1 },
      objective: { type: 'Scaffold' },
    },
    {
      strategy: { type: 'FedDyn', fedDyn: { alpha: 0.2 } },
      want: { type: 'FedDyn', alpha: 0.2 },
      objective: { type: 'FedDyn', alpha: 0.2 },
    },
    {
      strategy: { type: 'FedBuff', fedBuff: { bufferSize: 4 } },
      want: { type: 'FedBuff', bufferSize: 4, maxStaleness: 20, serverLearningRate: 1 },
      objective: { type: 'Plain' },
    },
  ])('includes the strategy and its local objective: $want.type', ({ strategy, want, objective }) => {
    const plan = buildPlan({ aggregation: { strategy } })
    expect(readStrategyConfiguration(JSON.parse(plan.strategy))).toEqual(want)
    expect(plan.training.objective).toEqual(objective)
  })
})

it.each([
  { spec: {}, want: LateUpdates.DROP },
  { spec: { lateUpdates: 'Carry' }, want: LateUpdates.CARRY },
  { spec: { lateUpdates: 'Discount' }, want: LateUpdates.DISCOUNT },
])('maps the lateUpdates setting (spec: $spec, expected: $want)', ({ spec, want }) => {
  const { lateUpdates } = buildCampaignPlan(anObservation({ campaign: aCampaign(spec) }), {
    round: undefined,
    nodes: [],
    tiers: [],
  })
  expect(lateUpdates).toBe(want)
})

describe('transfer settings in the plan', () => {
  it.each([
    { upload: {}, want: { codec: { type: 'Float32' }, errorFeedback: false } },
    {
      upload: { codec: { type: 'Int4', int4: { rank: 8 } }, errorFeedback: true },
      want: { codec: { type: 'Int4', rank: 8 }, errorFeedback: true },
    },
    {
      upload: { codec: { type: 'TopK', topK: { fraction: 0.1 } }, errorFeedback: true },
      want: { codec: { type: 'TopK', fraction: 0.1 }, errorFeedback: true },
    },
  ])('encodes updates as $want.codec.type', ({ upload, want }) => {
    const plan = buildPlan({ transfer: { upload } })
    expect(readTransferConfiguration(JSON.parse(plan.transfer)).upload).toEqual(want)
  })
})

describe('personalization in the plan', () => {
  it.each([
    {
      personalization: { type: 'LocalParameters', localParameters: { names: ['head.*', '*bn*'] } },
      want: { type: 'LocalParameters', names: ['head.*', '*bn*'] },
    },
    { personalization: { type: 'Ditto', ditto: { lambda: 0.1 } }, want: { type: 'Ditto', lambda: 0.1 } },
  ])('includes the method and its parameters: $want.type', ({ personalization, want }) => {
    const plan = buildPlan({ personalization })
    expect(Personalization.parse(JSON.parse(plan.personalization ?? ''))).toEqual(want)
  })

  it('is omitted when the manifest does not set it', () => {
    expect(buildPlan({}).personalization).toBeUndefined()
  })

  it("keeps the strategy's objective for the global model", () => {
    const plan = buildPlan({
      aggregation: { strategy: { type: 'FedDyn', fedDyn: { alpha: 0.2 } } },
      personalization: { type: 'Ditto', ditto: { lambda: 0.1 } },
    })
    expect(plan.training.objective).toEqual({ type: 'FedDyn', alpha: 0.2 })
  })
})

describe('learning rate schedule in the plan', () => {
  it.each([
    { schedule: {}, want: { type: 'Constant', warmupRounds: 0 } },
    {
      schedule: { type: 'Step', warmupRounds: 2, step: { everyRounds: 3, factor: 0.5 } },
      want: { type: 'Step', warmupRounds: 2, everyRounds: 3, factor: 0.5 },
    },
    { schedule: { type: 'Cosine' }, want: { type: 'Cosine', warmupRounds: 0, minimumFactor: 0 } },
  ])('includes the schedule and its parameters: $want.type', ({ schedule, want }) => {
    const plan = buildPlan({ training: { ...regression, schedule } })
    expect(LearningRateSchedule.parse(JSON.parse(plan.schedule))).toEqual(want)
  })
})

describe('training configuration in the plan', () => {
  it.each([
    {
      name: 'the optimizer parameters',
      training: { optimizer: { type: 'SGD', sgd: { momentum: 0.9, nesterov: true } } },
      want: { optimizer: { type: 'SGD', momentum: 0.9, nesterov: true, weightDecay: 0 } },
    },
    {
      name: 'the parameters of RMSProp, whose field is spelled rmsProp',
      training: { optimizer: { type: 'RMSProp', rmsProp: { centered: true } } },
      want: { optimizer: { type: 'RMSProp', centered: true, alpha: 0.99 } },
    },
    {
      name: 'the loss parameters',
      training: { loss: { type: 'Huber', huber: { delta: 2 } } },
      want: { loss: { type: 'Huber', delta: 2 } },
    },
    {
      name: 'gradient clipping',
      training: { gradientClipping: { type: 'Value', maximum: 0.5 } },
      want: { gradientClipping: { type: 'Value', maximum: 0.5 } },
    },
    {
      name: 'the output to train',
      training: { output: 'probabilities' },
      want: { output: 'probabilities' },
    },
    {
      name: 'the frozen parameters',
      training: { frozenParameters: ['features.*'] },
      want: { frozen: ['features.*'] },
    },
    {
      name: 'the memory limit in bytes',
      training: { memoryLimit: '64Mi' },
      want: { memoryLimitBytes: 67_108_864 },
    },
    { name: 'the thread count', training: { threads: 4 }, want: { threads: 4 } },
    { name: 'the batch size', training: { batchSize: 7 }, want: { batchSize: 7 } },
  ])('includes $name', ({ training, want }) => {
    expect(buildPlan({ training: { ...regression, ...training } }).training).toMatchObject(want)
  })

  it('omits the thread count when it is 1, as older releases did', () => {
    const campaign = aCampaign({ training: { ...regression, threads: 1 } })
    const { training } = buildCampaignPlan(anObservation({ campaign }), {
      round: undefined,
      nodes: [],
      tiers: [],
    })
    expect(training?.training).not.toContain('threads')
  })
})
