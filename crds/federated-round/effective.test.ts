import { describe, expect, it } from 'vitest'
import { DEFAULTS_ANNOTATION } from '../common/names.ts'
import { DeviceProfileSpec } from '../device-profile/device-profile.ts'
import { EdgeModelSpec } from '../edge-model/edge-model.ts'
import { minimalModel, minimalRound } from '../testing/manifests.ts'
import { validate } from '../validation/validate.ts'
import { type EffectiveSpec, findUndecided, getEffectiveSpec, resolveSpec } from './effective.ts'
import { FederatedRoundSpec, type FederatedRoundStatus } from './federated-round.ts'
import { getQuorum } from './quorum.ts'

type Fields = Record<string, unknown>

const CLASSES = { column: 'state', classes: ['ok', 'worn'] }
const SCALED = { column: 'wear', scale: { type: 'Standard' } }
const TIME = { time: { column: 'at' } }
const GROUPS = { groupBy: ['patient'] }
const guarantee = { epsilon: 8, delta: 1e-5, maxRounds: 10 }
const ROWS = {
  privacy: { guarantee: { ...guarantee, type: 'Rows', rows: { samplingRate: 0.1, maximumNorm: 1 } } },
}
const NODES = {
  privacy: { guarantee: { ...guarantee, type: 'Nodes' } },
  aggregation: { clipping: { type: 'Adaptive' } },
}
const MASKED = { privacy: { secureAggregation: {} }, aggregation: { maxSamples: 100 } }
const TREES = { trainer: { type: 'Trees' } }
const CONTAINER = { trainer: { type: 'Container', container: { image: 'registry.example/trainer:1' } } }
const EVALUATION = { task: { type: 'Evaluation' }, rounds: undefined }
const STATISTICS = {
  task: { type: 'Statistics', statistics: { columns: [{ name: 'age', binEdges: [0, 50, 100] }] } },
  rounds: undefined,
  modelRef: undefined,
}
const LOCAL = { personalization: { type: 'LocalParameters', localParameters: { names: ['head.*'] } } }
const withStrategy = (type: string, fields: Fields): Fields => ({
  aggregation: { strategy: { type, [type.replace(/^./, (first) => first.toLowerCase())]: fields } },
})
const perRound = (count: number): Fields => ({ participants: { profiles: ['gateway'], perRound: count } })

const toManifest = (spec: Fields): Fields =>
  JSON.parse(JSON.stringify(minimalRound({ training: undefined, ...spec }))) as Fields
const parse = (spec: Fields): FederatedRoundSpec => FederatedRoundSpec.parse(toManifest(spec)['spec'])

interface Case {
  spec?: Fields
  output?: Fields
  input?: Fields
  /** One for each profile. */
  datasets?: Fields[]
}

function resolve({ spec = {}, output = CLASSES, input, datasets = [{}] }: Case): EffectiveSpec {
  const inputs = input && [{ columns: [{ name: 'load' }], ...input }]
  const toProfile = (dataset: Fields) =>
    DeviceProfileSpec.parse({
      nodeSelector: {},
      datasets: [
        { name: 'digits', hostPath: '/srv/data', ...dataset },
        { name: 'other', hostPath: '/srv/other', ...TIME },
      ],
    })
  return resolveSpec(parse(spec), {
    model: EdgeModelSpec.parse(minimalModel({ inputs, outputs: [output] }).spec),
    profiles: datasets.map(toProfile),
  })
}

describe('an open split', () => {
  it.each<[string, Case, string]>([
    ['classes', {}, 'Stratified'],
    ['thresholds', { output: { column: 'speed', below: [0.5] } }, 'Stratified'],
    ['trees', { spec: TREES }, 'Stratified'],
    ['numbers', { output: SCALED }, 'Random'],
    ['classes that are learned as numbers', { spec: { training: { loss: { type: 'Huber' } } } }, 'Random'],
    ['masks', { datasets: [{ labels: { type: 'Masks' } }] }, 'Random'],
    ['labels that may be ignored', { output: { ...CLASSES, ignore: [-1] } }, 'Random'],
    ['groups', { datasets: [GROUPS] }, 'Groups'],
    ['groups in one of two profiles', { datasets: [{}, GROUPS] }, 'Groups'],
    ['times', { datasets: [TIME] }, 'Tail'],
    ['times in one of two profiles', { datasets: [{}, TIME] }, 'Tail'],
    ['groups with times', { datasets: [{ ...GROUPS, ...TIME }] }, 'Tail'],
    ['growing data', { datasets: [{ ...GROUPS, reread: 'EachRound' }] }, 'Tail'],
    ['a sensor', { datasets: [{ hostPath: undefined, sensor: 'pumps' }] }, 'Tail'],
    ['windows', { input: { window: { rows: 4, order: 'RowsFirst' } } }, 'Tail'],
    ['a forecast', { output: { ...SCALED, ahead: 1 } }, 'Tail'],
    ['a Rows guarantee', { spec: ROWS, datasets: [{ ...GROUPS, ...TIME }] }, 'Random'],
    ['a container trainer', { spec: CONTAINER, datasets: [GROUPS] }, 'Tail'],
    ['an Evaluation', { spec: EVALUATION, datasets: [GROUPS] }, 'Tail'],
    ['a written split', { spec: { evaluation: { split: 'Tail' } }, datasets: [GROUPS] }, 'Tail'],
  ])('suits %s', (_name, given, split) => {
    expect(resolve(given).evaluation.split).toBe(split)
  })
})

describe('an open loss', () => {
  it.each<[Fields, string | undefined]>([
    [CLASSES, 'SoftmaxCrossEntropy'],
    [{ column: 'speed', below: [0.5] }, 'SoftmaxCrossEntropy'],
    [SCALED, 'MeanSquaredError'],
    [{ column: 'wear', holds: 'Values' }, 'MeanSquaredError'],
    [{ reconstruct: true }, 'MeanSquaredError'],
    [{ column: 'wear' }, undefined],
    [{ column: 'wear', holds: 'Logits' }, undefined],
  ])('follows from the output %j', (output, loss) => {
    const spec = resolve({ output })
    expect(spec.training?.loss?.type).toBe(loss)
    expect(findUndecided(spec)?.includes('training.loss.type')).toBe(loss ? undefined : true)
  })

  it('is held against the metrics, as a written one is', () => {
    const spec = resolve({ output: SCALED, spec: { until: { metric: 'accuracy', patience: 2 } } })
    expect(findUndecided(spec)).toMatch(/accuracy does not match the loss MeanSquaredError/)
  })

  it('adds nothing to what a container trainer receives', () => {
    expect(resolve({ spec: CONTAINER }).training).toBeUndefined()
    const spec = { ...CONTAINER, training: { epochs: 3 } }
    expect(resolve({ spec }).training).toEqual(parse(spec).training)
  })
})

it.each<[string, Case, number | undefined]>([
  ['classes', {}, 5],
  ['scaled labels', { output: SCALED }, 5],
  ['a low rate for unscaled inputs', { spec: { training: { optimizer: { learningRate: 1e-4 } } } }, 500],
  [
    'a low rate for scaled inputs',
    {
      spec: { training: { optimizer: { learningRate: 1e-4 } } },
      input: { columns: [{ name: 'load', scale: SCALED.scale }] },
    },
    5,
  ],
  ['a written norm', { spec: { training: { gradientClipping: { type: 'Norm', maximum: 2 } } } }, 2],
  ['unscaled labels', { output: { column: 'wear', holds: 'Values' } }, undefined],
  ["the model's own loss", { spec: { training: { loss: { type: 'Model' } } } }, undefined],
  ['images', { input: { columns: undefined, image: {} } }, undefined],
  ['a Rows guarantee', { spec: ROWS }, undefined],
  ['trees', { spec: TREES }, undefined],
])('clips the gradients as suits %s', (_name, given, maximum) => {
  expect(resolve(given).training?.gradientClipping?.maximum).toBe(maximum)
})

it.each<[Fields, number | undefined]>([
  [{}, 60],
  [{ completion: { offlineSeconds: 604800 } }, 604800],
  [NODES, undefined],
])('gives %j the offlineSeconds %s', (spec, seconds) => {
  expect(resolve({ spec }).completion.offlineSeconds).toBe(seconds)
})

it.each<[Fields, string | undefined]>([
  [LOCAL, 'Personalized'],
  [{ personalization: { ...LOCAL.personalization, serve: 'Global' } }, 'Global'],
  [{ ...LOCAL, publish: 'Never' }, undefined],
  [{ personalization: { type: 'Ditto' } }, undefined],
])('lets %j serve %s', (spec, serve) => {
  expect(resolve({ spec }).personalization?.serve).toBe(serve)
})

it.each<[Fields, number, number]>([
  [{}, 0, 1],
  [{}, 2, 2],
  [{}, 4, 3],
  [{}, 5, 3],
  [{}, 30_000, 10_000],
  [{ completion: { minUpdates: 1 } }, 4, 1],
  [perRound(10), 1000, 6],
  [perRound(10), 4, 3],
  [TREES, 2, 3],
  [TREES, 8, 5],
  [{ trainer: { type: 'Trees', trees: { histograms: 'Plain' } } }, 2, 2],
  [MASKED, 6, 5],
  [{ ...withStrategy('Krum', { byzantine: 2 }), ...perRound(8) }, 8, 7],
  [withStrategy('FedBuff', { bufferSize: 4 }), 100, 4],
])('gives %j with %i nodes a quorum of %i', (spec, nodes, quorum) => {
  expect(getQuorum(parse(spec), nodes)).toBe(quorum)
})

describe('the effective settings', () => {
  const parts = [
    [{}, TREES, CONTAINER, EVALUATION, STATISTICS],
    [
      {},
      ROWS,
      NODES,
      MASKED,
      withStrategy('Krum', { byzantine: 1 }),
      withStrategy('FedBuff', { bufferSize: 2 }),
    ],
    [{}, LOCAL, { ...LOCAL, publish: 'Never' }, { training: { epochs: 2 } }, perRound(2), perRound(5)],
  ]
  const specs = parts.reduce<Fields[]>(
    (all, next) => all.flatMap((spec) => next.map((part) => ({ ...spec, ...part }))),
    [{}],
  )
  const valid = specs.filter((spec) => validate(toManifest(spec)).details.length === 0)
  const surroundings: Case[] = [{}, { output: SCALED, datasets: [GROUPS] }, { datasets: [TIME] }]

  it('pass every rule of a written spec, and stay the same when they are resolved again', () => {
    expect(valid.length).toBeGreaterThan(40)
    for (const spec of valid)
      for (const [index, given] of surroundings.entries()) {
        const effective = resolve({ ...given, spec })
        const minUpdates = getQuorum(effective, [1, 4, 100][index] ?? 0)
        const written = { ...spec, ...effective, completion: { ...effective.completion, minUpdates } }
        expect(validate(toManifest(written)).errors, JSON.stringify(spec)).toEqual([])
        expect(resolve({ ...given, spec: { ...spec, ...effective } })).toEqual(effective)
      }
  })

  it('are the same object for the same decisions', () => {
    const spec = parse({})
    expect(resolveSpec(spec, { profiles: [] })).toBe(resolveSpec(spec, { profiles: [] }))
  })
})

describe('a stored campaign', () => {
  const stored = parse({
    ...LOCAL,
    completion: { minUpdates: 1 },
    evaluation: { split: 'Tail' },
    training: { loss: { type: 'Huber' }, optimizer: { learningRate: 0.01 }, epochs: 1, batchSize: 32 },
  })

  it.each<[string, { status?: FederatedRoundStatus; metadata?: { annotations: Record<string, string> } }]>([
    ['that 0.6.0 has seen', { status: { phase: 'Training' } }],
    ['that this release took over', { status: { phase: 'Training', settings: { defaultsOf: '0.6' } } }],
    ['that retrains such a campaign', { metadata: { annotations: { [DEFAULTS_ANNOTATION]: '0.6' } } }],
  ])('%s gets no new default', (_name, campaign) => {
    expect(getEffectiveSpec({ ...campaign, spec: stored })).toEqual(stored)
  })

  it('keeps the split and the loss of its status', () => {
    const status = { phase: 'Training', settings: { split: 'Groups', loss: 'MeanSquaredError' } } as const
    const { evaluation, training } = getEffectiveSpec({ spec: parse({}), status })
    expect([evaluation.split, training?.loss?.type]).toEqual(['Groups', 'MeanSquaredError'])
  })
})
