// Campaigns with clipping or privacy: their plans, pods and statuses, and what keeps them from starting.
import { describe, expect, it } from 'vitest'
import { buildRecord } from '#crds/campaign-record/build.ts'
import { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { formatWithError } from '#crds/common/with-error.ts'
import { PROTECTIONS, withSamplingRate } from '#crds/testing/invalid-privacy.ts'
import { containerRound, minimalModel } from '#crds/testing/manifests.ts'
import { parseTraining, parseTransfer, validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { readProtection } from '#federation/privacy/settings.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { CampaignPlan, CampaignState, RoundState } from '#federation/wire/generated/tributary.ts'
import {
  aCampaign,
  aHubState,
  aNode,
  anObservation,
  aPod,
  aProfile,
  aRoundState,
  T0,
} from '../testing/builders.ts'
import { decide } from './decide.ts'
import { getRevision } from './revision.ts'
import { buildCampaignPlan } from './plan.ts'
import { deriveEvents } from './status/events.ts'
import { getModelDataConfig, getSurveyShape } from './training-pod/dataset-config.ts'
import { buildTrainingPod, type PodSettings } from './training-pod/training-pod.ts'
import type { Decision, Observation } from './types.ts'

const { hostile, Nodes, Rows, masked } = PROTECTIONS
const clipped = { aggregation: hostile.aggregation }
const nodes = ['a', 'b', 'c', 'd', 'e'].map((name) => aNode(name))
const withGuarantee = (fields: object) => ({
  ...Nodes,
  privacy: { guarantee: { type: 'Nodes', epsilon: 8, delta: 1e-6, maxRounds: 20, ...fields } },
})

function observe(spec: object, state: Partial<CampaignState> = {}, others: Partial<Observation> = {}) {
  const hub = aHubState({
    revision: 1,
    ...state,
  })
  return anObservation({ campaign: aCampaign(spec), nodes, hub, ...others })
}

const findCondition = ({ status }: Decision, type: string) =>
  status?.conditions?.find((each) => each.type === type)
const listKinds = ({ actions }: Decision): string[] => actions.map(({ kind }) => kind)
const buildPlan = (observed: Observation): CampaignPlan =>
  buildCampaignPlan(observed, { round: undefined, nodes: [], tiers: [] })

function getPodArgs({ campaign, hub }: Observation): readonly string[] {
  const settings = { campaignsFolder: '/campaigns', revision: getRevision({ hub }) } as PodSettings
  const pod = { name: 'pod', node: 'a', dataset: { hostPath: '/srv/a.csv', labelColumns: [] } }
  return buildTrainingPod(campaign, pod, settings).spec?.containers?.[0]?.args ?? []
}

describe('plan and pods', () => {
  it('are those of earlier releases without the new fields', () => {
    const observed = observe({})
    const { training, bestBy } = buildPlan(observed)
    expect(getPodArgs(observed)).toEqual(['train'])
    expect([training?.transfer, training?.training, bestBy]).toEqual([
      '{"upload":{"codec":{"type":"Float32"},"errorFeedback":false},"download":{"type":"Full"}}',
      '{"loss":{"type":"SoftmaxCrossEntropy"},"optimizer":{"type":"SGD"},"batchSize":32,"objective":{"type":"Plain"}}',
      'loss',
    ])
  })

  it.each(Object.entries(PROTECTIONS))('have the same settings with %s', (_, spec) => {
    const observed = observe(spec)
    const [, flag, json = ''] = getPodArgs(observed)
    expect(flag).toBe('--protection')
    expect(parseTransfer(validateCampaignPlan(buildPlan(observed)).training).protection).toEqual(
      readProtection(json),
    )
  })

  // A release that changes these texts fails every running campaign with a guarantee.
  it.each([
    [
      Nodes,
      '{"clipping":{"type":"Adaptive","initialNorm":0.1,"quantile":0.5},"guarantee":{"type":"Nodes","dataset":"digits","epsilon":8,"delta":0.000001,"maxRounds":20,"metric":{"name":"accuracy","maximum":1},"noiseMultiplier":3.109375}}',
    ],
    [
      Rows,
      '{"clipping":{"type":"Adaptive","initialNorm":0.1,"quantile":0.5},"guarantee":{"type":"Rows","dataset":"digits","epsilon":8,"delta":0.000001,"maxRounds":20,"metric":{"name":"accuracy","maximum":1},"noiseMultiplier":0.78125,"metricNoiseMultiplier":3.109375,"maximumNorm":1,"samplingRate":0.016,"batchSize":32,"epochs":1,"holdoutFraction":0.2,"split":"Random","seed":0,"independentRows":true}}',
    ],
  ])('keep their settings in every release', (spec, text) => {
    const observed = observe(spec, { protection: text })
    expect(getPodArgs(observed)[2]).toBe(text)
    expect(parseTransfer(validateCampaignPlan(buildPlan(observed)).training).protection).toEqual(
      JSON.parse(text),
    )
    expect(findCondition(decide(observed), 'Failed')?.status).not.toBe('True')
  })

  it('keep their settings after a restore and after edits of mutable fields', () => {
    const edited = { ...Rows, rounds: 20, until: { metric: 'accuracy', atLeast: 0.9 } }
    const restored = observe(edited, {}, { campaign: aCampaign(edited, { uid: 'uid-restored' }) })
    expect(getPodArgs(restored)).toEqual(getPodArgs(observe(Rows)))
  })

  it('compile DP-SGD only for Rows, and rank rounds by the released metric', () => {
    const forRows = buildPlan(observe(Rows))
    const forNodes = buildPlan(observe(Nodes))
    expect(parseTraining(validateCampaignPlan(forRows).training).privacy).toMatchObject({ clippingNorm: 1 })
    expect(forNodes.training?.training).not.toContain('privacy')
    expect(forNodes.bestBy).toBe('accuracy')
    expect(buildPlan(observe(withGuarantee({ maxMetric: 5 }))).bestBy).toBe('loss')
  })
})

describe('PrivacyConflict', () => {
  const columns = [{ name: 'a' }]
  const withSecond = (input: object) => ({
    inputs: [
      { name: 'x', columns },
      { name: 'y', ...input },
    ],
  })
  const withModel = (fields: Record<string, unknown>): Partial<Observation> => {
    const spec = EdgeModelSpec.parse(minimalModel(fields).spec)
    const described = { data: getModelDataConfig(spec), survey: getSurveyShape(spec) }
    return { model: { uid: 'uid-model', admitted: 'Yes', message: '', agents: [], ...described } }
  }

  it.each([
    [Nodes, { inputs: [{ columns: [{ name: 'a', scale: { type: 'Standard' } }] }] }, 'fixed scales'],
    [masked, { outputs: [{ column: 'b', scale: { type: 'Standard' } }] }, 'a fixed scale'],
    [Rows, { outputs: [{ reconstruct: true }] }, 'anomaly threshold'],
    [Rows, { inputs: [{ columns, window: { rows: 4, order: 'RowsFirst' } }] }, 'several samples'],
    [Rows, withSecond({ columns, window: { rows: 4, order: 'RowsFirst' } }), 'has inputs[1].window'],
    [Nodes, withSecond({ columns: [{ name: 'a', missing: { type: 'Mean' } }] }), 'fixed scales'],
    [Rows, { inputs: [{ columns }], outputs: [{ column: 'a', ahead: 1 }] }, 'several samples'],
    [withGuarantee({ epsilon: 0.0001 }), {}, 'no amount of noise'],
  ])('fails a campaign before it starts (%#)', (spec, model, words) => {
    const decision = decide(observe(spec, { known: false }, withModel(model)))
    expect(decision.actions).toEqual([])
    expect(findCondition(decision, 'Failed')).toMatchObject({
      status: 'True',
      reason: 'PrivacyConflict',
      message: expect.stringContaining(words) as unknown,
    })
  })

  it.each([
    [Nodes, { inputs: [{ columns, window: { rows: 4, order: 'RowsFirst' } }] }],
    [clipped, { inputs: [{ columns: [{ name: 'a', scale: { type: 'Standard' } }] }] }],
  ])('does not apply where the protection holds (%#)', (spec, model) => {
    expect(listKinds(decide(observe(spec, { known: false }, withModel(model))))).toContain('applyCampaign')
  })

  it('waits while a data set grows under Rows, because the profile can be edited', () => {
    const { spec } = aProfile()
    const datasets = spec.datasets.map((dataset) => ({ ...dataset, reread: 'EachRound' as const }))
    const profiles = [aProfile({ spec: { ...spec, datasets } })]
    const decision = decide(observe(Rows, { known: false }, { profiles }))
    expect([decision.status?.phase, decision.actions]).toEqual(['Waiting', []])
    expect(findCondition(decision, 'ParticipantsAvailable')?.reason).toBe('PrivacyConflict')
  })

  it('stops a campaign that an older operator started without protection, and claims no guarantee', () => {
    const state = { current: aRoundState(), protection: '{}' }
    const decision = decide(observe(Nodes, state, { pods: [aPod('a')] }))
    expect(listKinds(decision)).toEqual(['deletePod'])
    expect(findCondition(decision, 'Failed')?.message).toContain('without the clipping and privacy settings')
    expect(decision.status?.privacy).toBeUndefined()
    const protection = getPodArgs(observe(Nodes))[2]
    expect(decide(observe(Nodes, { ...state, protection })).status?.phase).toBe('Training')
  })
})

describe('the status', () => {
  const done = (changes: Partial<RoundState>): RoundState =>
    aRoundState({ phase: Phase.DONE, received: 3, evaluations: 3, trainingLoss: NaN, ...changes })
  const getStatus = (spec: object, current: RoundState) =>
    FederatedRoundStatus.parse(decide(observe({ rounds: 20, ...spec }, { current })).status)

  it.each([
    [Nodes, 1, Phase.COLLECTING, 0],
    [Nodes, 3, Phase.SHORT, 2],
    [Nodes, 3, Phase.MERGING, 3],
    [Rows, 1, Phase.COLLECTING, 1],
    [Rows, 3, Phase.SHORT, 3],
  ])('counts the rounds that released something (%#)', (spec, round, phase, spentRounds) => {
    const { guarantee } = getStatus(spec, aRoundState({ round, phase })).privacy ?? {}
    expect(guarantee?.spentRounds).toBe(spentRounds)
    expect(guarantee?.spentEpsilon === 0).toBe(spentRounds === 0)
  })

  it.each([Nodes, Rows])('spends nearly all of epsilon in maxRounds rounds, and no more', (spec) => {
    const { spentEpsilon } = getStatus(spec, done({ round: 20 })).privacy?.guarantee ?? {}
    expect(spentEpsilon).toBeGreaterThan(7.6)
    expect(spentEpsilon).toBeLessThanOrEqual(8)
  })

  it('shows a noised metric with its error, also in the event and the record', () => {
    const round = done({ metrics: { accuracy: 0.8712 }, metricError: 0.0312, clipping: { norm: 0.25 } })
    const status = getStatus(Nodes, round)
    expect(status).toMatchObject({ metric: '0.87 ± 0.03', evaluation: { metricError: 0.0312 } })
    expect(status.conditions?.map(({ type }) => type)).not.toContain('Evaluated')
    expect(deriveEvents(undefined, status).map(({ note }) => note)).toContain(
      'round 1: merged 3 of 3 updates; accuracy 0.87 ± 0.03',
    )
    const campaign = { metadata: { name: 'digits' }, spec: aCampaign(Nodes).spec, status }
    expect(CampaignRecordSpec.parse(buildRecord(campaign, { nowMs: T0, rounds: [] }))).toMatchObject({
      metric: '0.87 ± 0.03',
      guarantee: status.privacy?.guarantee,
      rounds: [{ metricError: 0.0312, clipping: { norm: 0.25 } }],
    })
  })

  it('has the metrics of a masked round, which has no details', () => {
    expect(getStatus(masked, done({ metrics: { loss: 0.5 } })).evaluation?.metrics).toEqual({ loss: 0.5 })
  })

  it('counts clipped updates and capped weights', () => {
    const status = getStatus(clipped, done({ clipping: { norm: 0.5, clipped: 2, capped: 1 } }))
    expect(status.history?.[0]?.clipping).toEqual({ norm: 0.5, clipped: 2, capped: 1 })
  })

  it('shows the groups and what they wait for', () => {
    const groups = [{ state: 'Unmasking', members: 5, counted: 0 }]
    const status = getStatus(
      masked,
      aRoundState({ masking: { groups, ready: 1, message: 'awaiting shares', openMembers: [] } }),
    )
    expect(status.privacy).toEqual({ secureAggregation: { groups, ungrouped: 1 } })
    expect(findCondition({ actions: [], status }, 'Progressing')?.message).toMatch(/; awaiting shares$/)
  })

  it.each([
    [0.8712, 0.0096, '0.87 ± 0.01'],
    [0.8712, 0.004, '0.871 ± 0.004'],
    [-12.3, 41.5, '-12 ± 42'],
  ])('formats %d with an error of %d as %s', (value, error, text) => {
    expect(formatWithError(value, error)).toBe(text)
  })
})

describe('warnings', () => {
  it.each([
    [
      'fewer nodes than match',
      masked,
      4,
      /^participants.perRound is 4 of 5 nodes, so the masked groups change/,
    ],
    ['every node', masked, 5, /^$/],
    ['no limit', masked, undefined, /^$/],
    [
      'a guarantee',
      {
        ...masked,
        privacy: { ...withGuarantee({}).privacy, secureAggregation: {} },
        aggregation: Nodes.aggregation,
      },
      4,
      /^$/,
    ],
    ['no masks', {}, 4, /^$/],
  ])('say when perRound changes masked groups: %s', (_, spec, perRound, message) => {
    const decision = decide(observe({ ...spec, participants: { profiles: ['gateway'], perRound } }))
    expect(findCondition(decision, 'UpdatesHidden')?.message ?? '').toMatch(message)
  })

  it.each([
    [Nodes, undefined, /need at least 2\d updates per round with this guarantee, and a round has 5;/],
    [Nodes, 100, /^$/],
    [{ ...withSamplingRate(), training: { batchSize: 300 } }, undefined, /^$/],
    [
      withSamplingRate({ groupBy: ['id'] }),
      1,
      /has 1970 trained parameters.* 213 training groups .*; use a smaller model/,
    ],
  ])('say when noise drowns learning (%#)', (spec, received, message) => {
    const current = received === undefined ? undefined : aRoundState({ phase: Phase.DONE, received })
    const decision = decide(observe(spec, { trainableCount: 1970, current }))
    expect(findCondition(decision, 'NoiseTolerable')?.message ?? '').toMatch(message)
  })

  it.each([
    [{ ...Nodes, training: { loss: { type: 'MeanSquaredError' } } }, 'set privacy.guarantee.maxMetric'],
    [containerRound(Nodes).spec, 'does not declare'],
  ])('say at once that the released metric will be missing (%#)', (spec, words) => {
    expect(findCondition(decide(observe(spec)), 'Evaluated')?.message).toContain(words)
  })
})
