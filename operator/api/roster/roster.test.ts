import { expect, it } from 'vitest'
import { COMPONENTS, LABELS } from '#crds/common/names.ts'
import type { Resource } from '#federation/wire/subresources.ts'
import { aModelSpec, aSensorProfile, settings } from '#operator/device-profile/testing/builders.ts'
import { Cache } from '#operator/kube/cache.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { aCampaign, aProfile, T0 } from '#operator/testing/builders.ts'
import { buildRoster, type RosterSources } from './roster.ts'

function aCache<T extends KubeObject>(objects: object[]): Cache<T> {
  const cache = new Cache<T>(() => undefined)
  cache.receive({ type: 'page', objects: objects as T[] }, (object) => object)
  return cache
}

const anObject = (name: string, spec: object): KubeObject =>
  ({ apiVersion: '', kind: '', metadata: { namespace: 'city', name, uid: 'uid' }, spec }) as KubeObject

const aCrashedPod = (namespace: string, nodeName: string, labels: object) => ({
  metadata: { namespace, name: `pod-${nodeName}`, labels },
  spec: { nodeName, containers: [] },
  status: {
    phase: 'Running',
    containerStatuses: [
      { name: 'main', state: { waiting: { reason: 'CrashLoopBackOff', message: `of ${namespace}` } } },
    ],
  },
})

/** Returns each node as `name state message`. Node `c` has a taint, and `far` matches nothing. */
function list(
  resource: Resource,
  spec: object,
  pods: object[],
  { detail = 'message', ...changes }: Partial<RosterSources> & { detail?: 'message' | 'reason' } = {},
): string[] {
  const nodes = ['a', 'b', 'c', 'far'].map((name) => ({
    metadata: { name, labels: { site: name === 'far' ? 'south' : 'north' } },
    spec: { taints: name === 'c' ? [{ key: 'busy', effect: 'NoSchedule' }] : [] },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  }))
  const caches: RosterSources['caches'] = {
    nodes: aCache(nodes),
    pods: aCache(pods),
    ownPods: aCache(pods),
    profiles: aCache([
      anObject('gateway', aProfile().spec),
      anObject('center', { ...aProfile().spec, nodeSelector: {} }),
    ]),
    models: aCache([]),
  }
  const sources = { caches, collector: { ...settings.collector, tolerations: [] }, nowMs: T0, ...changes }
  const { groups, notes } = buildRoster(sources, resource, anObject('any', spec))
  const describe = ({ nodes, cause }: (typeof groups)[number]): string[] =>
    nodes.map((node) => [node, cause?.state, cause?.[detail]].join(' ').trim())
  return [...groups.flatMap(describe).sort(), ...notes]
}

it("uses only the training pods of the campaign's namespace", () => {
  const labels = { [LABELS.federatedRound]: 'uid' }
  expect(
    list('federatedrounds', aCampaign().spec, [
      aCrashedPod('city', 'a', labels),
      aCrashedPod('village', 'b', labels),
    ]),
  ).toEqual([
    'a Failed CrashLoopBackOff: of city',
    'b Idle',
    expect.stringContaining('c Idle the node has the taint busy'),
  ])
})

it('lists each evaluator once, even if a profile of the participants selects it too', () => {
  const { spec } = aCampaign({ evaluators: { profiles: ['center'] } })
  const names = list('federatedrounds', spec, []).map((line) => line.split(' ')[0])
  expect(names).toEqual(['a', 'b', 'c', 'far'])
})

it('gives a training pod with changed keys the same reason as the status', () => {
  const pod = {
    ...aCrashedPod('city', 'a', { [LABELS.federatedRound]: 'uid' }),
    status: { phase: 'Running', reason: 'KeysChanged', message: 'delete the pod' },
  }
  expect(list('federatedrounds', aCampaign().spec, [pod], { detail: 'reason' })).toContain(
    'a Failed KeysChanged',
  )
})

it("uses only the collector pods of the profile's namespace", () => {
  const labels = { [LABELS.deviceProfile]: 'uid', [LABELS.component]: COMPONENTS.collector }
  expect(
    list('deviceprofiles', aSensorProfile().spec, [
      aCrashedPod('city', 'a', labels),
      aCrashedPod('village', 'b', labels),
    ]),
  ).toEqual(['a Failed of city', 'b', expect.stringContaining('c Idle the node has a taint')])
})

it("omits the message of an agent's pod, which serves all namespaces", () => {
  const spec = { ...aModelSpec('speed'), serving: { nodeSelector: { matchLabels: { site: 'north' } } } }
  const pod = aCrashedPod('tributary-system', 'a', { [LABELS.component]: 'agent' })
  expect(list('edgemodels', spec, [pod])).toEqual(["a Failed the agent's pod pod-a is not running", 'b', 'c'])
})

it('says why an object has no nodes', () => {
  expect([
    ...list('edgemodels', aModelSpec('speed'), []),
    ...list('deviceprofiles', aProfile().spec, []),
    ...list('deviceprofiles', aSensorProfile().spec, [], { collector: undefined }),
  ]).toEqual(
    ['no spec.serving', 'no sensors', 'a local run'].map((text) => expect.stringContaining(text) as string),
  )
})
