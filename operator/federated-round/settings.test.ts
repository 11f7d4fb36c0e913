import { describe, expect, it } from 'vitest'
import { DEFAULTS_ANNOTATION } from '#crds/common/names.ts'
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec, type FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import {
  containerRound,
  type Manifest,
  minimalModel,
  minimalProfile,
  minimalRound,
} from '#crds/testing/manifests.ts'
import { Cache } from '#operator/kube/cache.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { aCampaign, aNode, anObservation, aPod, aProfile } from '#operator/testing/builders.ts'
import { buildCampaignCopy } from '../edge-model/campaign-copy.ts'
import type { FederatedRoundResource } from '../runtime/custom-resources.ts'
import type { EdgeModel, FederatedRound, NodeView } from '../runtime/types.ts'
import { getOperatorType } from './campaign-types/index.ts'
import { decide } from './decide.ts'
import { buildCampaignPlan } from './plan.ts'
import { identifyCampaign } from './restore/record.ts'
import { awaitFirstStatus, getRoundQuorum, resolveCampaign } from './settings.ts'
import { toSortedJson } from '#util/sorted-json.ts'

describe('an open quorum', () => {
  const campaign = aCampaign({ completion: {} })
  const open = {
    ...campaign,
    spec: { ...campaign.spec, completion: { ...campaign.spec.completion, minUpdates: undefined } },
  }
  const tainted = (key: string): Partial<NodeView> => ({ taints: [{ key, effect: 'NoSchedule' }] })
  const observe = (changes: Partial<NodeView>, pods: string[] = []) =>
    anObservation({
      campaign: open,
      nodes: [aNode('a'), ...['b', 'c', 'd'].map((name) => aNode(name, changes))],
      pods: pods.map((node) => aPod(node)),
    })

  it.each<[string, Partial<NodeView>, number]>([
    ['are ready', {}, 3],
    ['are offline', { ready: 'Unknown' }, 3],
    ['are cordoned', { unschedulable: true }, 3],
    ['have a full disk', tainted('node.kubernetes.io/disk-pressure'), 3],
    ['are servers', tainted('node-role.kubernetes.io/control-plane'), 1],
    ['run Windows', { labels: { site: 'north', 'kubernetes.io/os': 'windows' } }, 1],
    ['no longer match', { labels: {} }, 1],
  ])('of four nodes, of which three %s', (_name, changes, quorum) => {
    expect(getRoundQuorum(observe(changes))).toBe(quorum)
  })

  it('counts a node that was tainted after it got its pod', () => {
    expect(getRoundQuorum(observe(tainted('maintenance'), ['b', 'c', 'd']))).toBe(3)
  })

  it('keeps one node of four from starting a round, and shows in the status', () => {
    const { actions, status } = decide(observe({ ready: 'Unknown' }))
    expect(actions).toEqual([])
    expect(status).toMatchObject({ phase: 'Waiting', settings: { minUpdates: 3 } })
  })
})

function cacheOf<T extends KubeObject>(object: T): Cache<T> {
  const cache = new Cache<T>((error) => {
    throw error
  })
  cache.receive({ type: 'applied', object }, (whole: T) => whole)
  return cache
}

const SOURCES = {
  models: cacheOf({
    ...minimalModel(),
    spec: EdgeModelSpec.parse(minimalModel({ outputs: [{ column: 'state', classes: ['ok', 'worn'] }] }).spec),
  }),
  profiles: cacheOf({
    ...minimalProfile({}, 'gateway'),
    spec: DeviceProfileSpec.parse(minimalProfile().spec),
  }),
}

const toResource = (manifest: Manifest, status?: FederatedRoundStatus): FederatedRoundResource => ({
  ...manifest,
  spec: FederatedRoundSpec.parse(manifest.spec),
  status,
})

const toPlan = (campaign: FederatedRound) =>
  buildCampaignPlan(anObservation({ campaign }), { round: undefined, nodes: [], tiers: [] })

describe('the settings of immutable fields', () => {
  const settings = { split: 'Groups', loss: 'SoftmaxCrossEntropy' } as const

  it.each([
    { round: 0, hasPlan: false, split: 'Stratified' },
    { round: 0, hasPlan: true, split: 'Groups' },
    { round: 1, hasPlan: false, split: 'Groups' },
  ])('follow the profiles only until the campaign starts: %j', ({ round, hasPlan, split }) => {
    const resource = toResource(minimalRound(), { phase: 'Waiting', round, settings })
    expect(resolveCampaign(SOURCES, resource, hasPlan).spec.evaluation.split).toBe(split)
  })

  it('give the same plan when they are read from the status', () => {
    const manifest = minimalRound({ training: {} })
    const first = resolveCampaign(SOURCES, toResource(manifest))
    const { status } = decide(anObservation({ campaign: first }))
    expect(status?.settings).toEqual({
      minUpdates: 2,
      offlineSeconds: 60,
      split: 'Stratified',
      loss: 'SoftmaxCrossEntropy',
      gradientClipping: { type: 'Norm', maximum: 5 },
    })
    // The API server sorts the keys. A site's approval covers the plan's text.
    const stored = JSON.parse(toSortedJson(status)) as FederatedRoundStatus
    const withoutModel = { ...SOURCES, models: new Cache<never>(() => undefined) }
    expect(toPlan(resolveCampaign(withoutModel, toResource(manifest, stored), true))).toEqual(toPlan(first))
  })

  it('fail a campaign whose loss nothing decides', () => {
    const sources = {
      ...SOURCES,
      models: cacheOf({ ...minimalModel(), spec: EdgeModelSpec.parse(minimalModel().spec) }),
    }
    const campaign = resolveCampaign(sources, toResource(minimalRound({ training: {} })))
    const failed = decide(anObservation({ campaign })).status?.conditions?.find(
      ({ type }) => type === 'Failed',
    )
    expect(failed?.message).toContain('training.loss is not set')
  })
})

describe('a campaign of 0.6.0', () => {
  const stored = minimalRound({
    completion: { minUpdates: 1 },
    evaluation: { split: 'Tail' },
    training: {
      loss: { type: 'SoftmaxCrossEntropy' },
      optimizer: { learningRate: 0.01 },
      epochs: 1,
      batchSize: 32,
    },
  })
  const original = resolveCampaign(SOURCES, toResource(stored, { phase: 'Completed' }))

  it('is not told from a new one under an outdated CRD, until that has stored the first status', () => {
    const plan = (manifest: Manifest, status?: FederatedRoundStatus): string[] => {
      const observed = anObservation({ campaign: resolveCampaign(SOURCES, toResource(manifest, status)) })
      return awaitFirstStatus(observed, decide(observed)).actions.map(({ kind }) => kind)
    }
    expect(plan(stored)).toEqual(['addFinalizer'])
    expect(plan(stored, { phase: 'Training' })).toContain('applyCampaign')
    expect(plan(minimalRound())).toContain('applyCampaign')
  })

  it('passes its plan on to its retrainings', () => {
    const model = { ...aProfile(), namespace: 'default' } as unknown as EdgeModel
    const view = { ...original, hasEnded: true, copiedFor: undefined }
    const copy = buildCampaignCopy(view, model, {
      name: 'digits',
      reason: 'Schedule',
    }) as FederatedRoundResource
    expect(copy.metadata.annotations).toHaveProperty([DEFAULTS_ANNOTATION], '0.6')
    const campaign = resolveCampaign(SOURCES, copy)
    const { status } = decide(anObservation({ campaign }))
    for (const each of [campaign, resolveCampaign(SOURCES, { ...copy, status })])
      expect(toPlan(each)).toEqual(toPlan(original))
    expect(JSON.stringify(toPlan(original))).not.toMatch(/gradientClipping|offlineSeconds/)
  })

  it('keeps its plan and its completion record if the stored defaults are removed', () => {
    const replaced = resolveCampaign(SOURCES, toResource(minimalRound(), { phase: 'Completed' }))
    expect(JSON.stringify(toPlan(replaced))).toBe(JSON.stringify(toPlan(original)))
    const recreated = resolveCampaign(SOURCES, toResource(minimalRound()))
    expect(identifyCampaign(recreated)).toEqual(identifyCampaign(original))
  })
})

it.each([
  [{ seed: 7 }, ['learningRate', 'epochs', 'batchSize']],
  [{ epochs: 1, optimizer: { learningRate: 0.01 } }, ['batchSize']],
  [{ epochs: 1, optimizer: { learningRate: 0.01 }, batchSize: 32 }, undefined],
])('tells a container trainer what %j leaves out', (training, defaulted) => {
  const campaign = resolveCampaign(SOURCES, toResource(containerRound({ training })))
  const plan = getOperatorType(campaign.spec).planWork({ campaign, model: {} }, 1)
  expect((JSON.parse(plan.training?.local?.trainer ?? '') as { defaulted?: string[] }).defaulted).toEqual(
    defaulted,
  )
})
