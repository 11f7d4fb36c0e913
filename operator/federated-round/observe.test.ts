import { describe, expect, it } from 'vitest'

import { API_VERSION, COMPONENTS, LABELS } from '#crds/common/names.ts'
import { Cache } from '#operator/kube/cache.ts'
import type { Pod } from '#operator/kube/resources.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import type { EdgeModelResource, FederatedRoundResource } from '../runtime/custom-resources.ts'
import { ScriptedHub } from '#operator/testing/scripted-hub.ts'
import type { Observation } from './types.ts'
import { observe, type Sources } from './observe.ts'

const ref = { namespace: 'n', name: 'digits' }
const whole = <T>(object: T): T => object

const round = {
  apiVersion: API_VERSION,
  kind: 'FederatedRound',
  metadata: { ...ref, uid: 'uid', resourceVersion: '1' },
  spec: { participants: { profiles: [] }, modelRef: { name: 'digits' }, evaluation: {}, completion: {} },
  status: {
    tiers: [
      { zone: 'east', epoch: 2, node: 'a', pod: 'digits-2', podUid: 'uid-digits-2' },
      { zone: 'west', epoch: 1, node: 'b', pod: 'digits-1' },
    ],
  },
} as unknown as FederatedRoundResource

function controller(name: string): Pod {
  const labels = {
    [LABELS.federatedRound]: 'uid',
    [LABELS.component]: COMPONENTS.controller,
    [LABELS.zone]: 'east',
    [LABELS.epoch]: '2',
  }
  const metadata = { namespace: 'n', name, uid: `uid-${name}`, resourceVersion: '1', labels }
  return { apiVersion: 'v1', kind: 'Pod', metadata }
}

const cacheOf = <T extends KubeObject>(...objects: T[]): Cache<T> => {
  const cache = new Cache<T>((error) => {
    throw error
  })
  for (const object of objects) cache.receive({ type: 'applied', object }, whole)
  return cache
}

/** @returns the names of the observed controllers, and the number of API server queries */
async function observeControllers(cached: Pod[], live: Pod[]): Promise<{ names: string[]; asked: number }> {
  let asked = 0
  const sources: Sources = {
    campaigns: cacheOf(round),
    models: cacheOf(),
    profiles: cacheOf(),
    nodes: cacheOf(),
    pods: cacheOf(...cached),
    hub: new ScriptedHub(),
    now: () => 0,
    listPods: async ({ labelSelector }) => {
      expect(labelSelector).toBe(`${LABELS.federatedRound}=uid`)
      asked += 1
      return Promise.resolve(live)
    },
  }
  const observed = await observe(sources, ref)
  return { names: observed?.edgeControllers.map(({ name }) => name) ?? [], asked }
}

describe('observing edge controller pods', () => {
  it.each([
    {
      what: 'uses only the cache when it has every pod that the status lists',
      cached: ['digits-2'],
      live: [],
      wanted: { names: ['digits-2'], asked: 0 },
    },
    {
      what: 'queries the API server for a pod that the status lists but the cache lacks',
      cached: [],
      live: ['digits-2', 'digits-9'],
      wanted: { names: ['digits-2'], asked: 1 },
    },
    {
      what: 'omits a pod that the API server no longer has',
      cached: ['digits-1'],
      live: [],
      wanted: { names: ['digits-1'], asked: 1 },
    },
  ])('$what', async ({ cached, live, wanted }) => {
    expect(await observeControllers(cached.map(controller), live.map(controller))).toEqual(wanted)
  })
})

async function observeWith(spec: object, outputs?: object[]): Promise<Observation | undefined> {
  const campaign = { ...round, spec: { ...round.spec, ...spec }, status: undefined }
  const model = { ...round, kind: 'EdgeModel', spec: { outputs }, status: undefined } as EdgeModelResource
  const hub = Object.assign(new ScriptedHub(), { getCompletion: () => Promise.resolve('') })
  const caches = { profiles: cacheOf<never>(), nodes: cacheOf<never>(), pods: cacheOf<never>() }
  const others = { hub, now: () => 0, listPods: () => Promise.resolve([]) }
  return observe(
    { campaigns: cacheOf<FederatedRoundResource>(campaign), models: cacheOf(model), ...caches, ...others },
    ref,
  )
}

it.each([
  { annotations: {}, want: undefined },
  { annotations: { 'tributary.dev/restored-from': 'old' }, want: 'old' },
])("continues a deleted campaign's record only after a restore: $want", async ({ annotations, want }) => {
  const campaign = { ...round, metadata: { ...round.metadata, annotations }, status: undefined }
  const hub = Object.assign(new ScriptedHub(), { getCompletion: () => Promise.resolve('{"uid":"old"}') })
  const caches = {
    models: cacheOf<never>(),
    profiles: cacheOf<never>(),
    nodes: cacheOf<never>(),
    pods: cacheOf<never>(),
  }
  const others = {
    hub,
    now: () => 0,
    listPods: () => Promise.resolve([]),
    deletedCampaigns: () => Promise.resolve(['old']),
  }
  const observed = await observe(
    { campaigns: cacheOf<FederatedRoundResource>(campaign), ...caches, ...others },
    ref,
  )
  expect(observed?.recorded?.record?.uid).toBe(want)
})

describe('observing a task', () => {
  it.each([
    { type: 'Training', spec: {}, hasModel: true, hasRecord: true },
    { type: 'Evaluation', spec: {}, hasModel: true, hasRecord: false },
    { type: 'Statistics', spec: { modelRef: undefined }, hasModel: false, hasRecord: false },
  ])('reads a model: $hasModel, and a record: $hasRecord, for $type', async ({ type, spec, ...wanted }) => {
    const observed = await observeWith({ task: { type }, ...spec })
    expect({ hasModel: observed?.model !== undefined, hasRecord: observed?.recorded !== undefined }).toEqual(
      wanted,
    )
  })

  it.each([
    { output: { classes: ['a', 'b'] }, quantile: undefined },
    { output: { reconstruct: true }, quantile: 0.99 },
    { output: { reconstruct: true, anomalyQuantile: 0.9 }, quantile: 0.9 },
  ])('takes the anomaly quantile $quantile from $output', async ({ output, quantile }) => {
    expect((await observeWith({}, [output]))?.model?.anomalyQuantile).toBe(quantile)
  })
})
