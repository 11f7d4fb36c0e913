import { describe, expect, it } from 'vitest'
import { affectsModels, findOldAgents, indexAgentPods, trimSystemPod, diagnoseHub } from './system-pods.ts'
import { Cache } from '../kube/cache.ts'
import type { Node, Pod } from '../kube/resources.ts'
import type { KubeObject } from '../kube/types.ts'

function createCache<T extends KubeObject>(
  objects: T[],
  keep = (object: T): T | undefined => object,
): Cache<T> {
  const cache = new Cache<T>((error) => {
    throw error
  })
  cache.receive({ type: 'page', objects }, keep)
  return cache
}

const CURRENT = `edge@sha256:${'c'.repeat(64)}`
const PREVIOUS = `edge@sha256:${'b'.repeat(64)}`
const OLD = `edge@sha256:${'a'.repeat(64)}`
const trim = (pod: Pod): Pod | undefined => trimSystemPod(pod, CURRENT)

const aPod = (component: string, node: string, waiting?: string, image = CURRENT): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: `${component}-${node}`, labels: { 'app.kubernetes.io/component': component } },
  spec: { nodeName: node, containers: [{ name: component, image }] },
  status: {
    phase: 'Running',
    containerStatuses: [
      { name: component, state: waiting ? { waiting: { reason: waiting, message: 'back-off' } } : {} },
    ],
  },
})

const aNode = (name: string, status: 'True' | 'Unknown'): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name },
  status: { conditions: [{ type: 'Ready', status, lastTransitionTime: '2026-01-01T00:00:00Z' }] },
})

describe('diagnoseHub', () => {
  it.each([
    {
      name: 'reports a lost node and how to reschedule the pod',
      pod: aPod('hub', 'cloud-1'),
      node: aNode('cloud-1', 'Unknown'),
      want:
        'its pod hub-cloud-1 is on node cloud-1, not Ready since 2026-01-01T00:00:00Z. If that node is permanently down ' +
        "and the hub's volume is not on its disk, " +
        'reschedule the pod with: kubectl taint node cloud-1 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute',
    },
    {
      name: 'reports a hub pod that is not running',
      pod: aPod('hub', 'cloud-1', 'CrashLoopBackOff'),
      node: aNode('cloud-1', 'True'),
      want: 'its pod hub-cloud-1 is not running: CrashLoopBackOff',
    },
    {
      name: 'returns undefined if the pod and its node are healthy',
      pod: aPod('hub', 'cloud-1'),
      node: aNode('cloud-1', 'True'),
      want: undefined,
    },
  ])('$name', ({ pod, node, want }) => {
    expect(diagnoseHub(createCache([pod], trim), createCache([node]))).toBe(want)
  })
})

describe('trimSystemPod', () => {
  it('caches only unhealthy agent pods', () => {
    const pods = [aPod('agent', 'a'), aPod('agent', 'b', 'CrashLoopBackOff'), aPod('operator', 'c', 'x')]
    const cache = createCache(pods, trim)
    expect(cache.size).toBe(1)
    expect([...indexAgentPods(cache).serving.keys()]).toEqual(['b'])
  })

  it('ignores the exit code of an agent pod that an upgrade is replacing', () => {
    const pod = aPod('agent', 'a', 'Error')
    const replaced = { ...pod, metadata: { ...pod.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } }
    expect(trim(pod)).toBeDefined()
    expect(trim(replaced)).toBeUndefined()
  })
})

it.each([
  { agent: 'edge:0.4.0', fetcher: CURRENT, release: '0.4.0', cached: 1 },
  { agent: 'edge:0.5.0', fetcher: 'edge:0.6.0', release: '0.5.0', cached: 1 },
  { agent: 'edge:0.5.0', fetcher: 'edge:0.5.0', release: '0.5.0', cached: 2 },
  { agent: 'edge:0.6.0', fetcher: CURRENT, release: undefined, cached: 0 },
  { agent: OLD, fetcher: CURRENT, release: '', cached: 1 },
  { agent: OLD, fetcher: OLD, release: undefined, cached: 2 },
  { agent: CURRENT, fetcher: OLD, release: undefined, cached: 1 },
])('finds the old release $release for the agent $agent beside $fetcher', (row) => {
  const pods = [aPod('agent', 'a', undefined, row.agent), aPod('agent-fetcher', 'a', undefined, row.fetcher)]
  const cache = createCache(pods, trim)
  expect([findOldAgents(cache, CURRENT).get('a'), cache.size]).toEqual([row.release, row.cached])
  expect(Object.values(indexAgentPods(cache))).toEqual([new Map(), new Map(), new Map()])
})

/** A pod with the tag `latest`, behind an injected proxy. */
function aLatestPod(component: string, imageID: string, waiting?: string): Pod {
  const { spec, status, ...pod } = aPod(component, 'a', waiting)
  const own = { name: component, image: 'edge:latest', env: [{ name: 'TRIBUTARY_NODE', value: 'a' }] }
  const statuses = [
    { name: 'proxy', imageID: CURRENT },
    { ...status?.containerStatuses?.[0], name: component, imageID },
  ]
  return {
    ...pod,
    spec: { ...spec, containers: [{ name: 'proxy', image: 'proxy' }, own] },
    status: { ...status, containerStatuses: statuses },
  }
}

const trimLatest = (pod: Pod): Pod | undefined => trimSystemPod(pod, 'edge:latest')

it.each([
  { agent: OLD, fetcher: PREVIOUS, release: '' },
  { agent: OLD, fetcher: CURRENT, release: '' },
  { agent: PREVIOUS, fetcher: PREVIOUS, release: undefined },
  { agent: '', fetcher: '', release: '' },
])('finds the old release $release if `latest` names $agent and $fetcher', (row) => {
  const pods = [aLatestPod('agent', row.agent), aLatestPod('agent-fetcher', row.fetcher)]
  const cache = createCache(pods, trimLatest)
  expect(findOldAgents(cache, 'edge:latest').get('a')).toBe(row.release)
  expect(JSON.stringify(cache.list())).not.toMatch(/proxy|TRIBUTARY/)
})

it.each([
  { name: 'starts', before: aLatestPod('agent', ''), now: aLatestPod('agent', OLD), wakes: true },
  { name: 'fails', before: aLatestPod('agent', OLD), now: aLatestPod('agent', OLD, 'Error'), wakes: true },
  { name: 'recovers', before: aLatestPod('agent', OLD, 'Error'), now: aLatestPod('agent', OLD), wakes: true },
  { name: 'stays healthy', before: aLatestPod('agent', OLD), now: aLatestPod('agent', OLD), wakes: false },
])('a cached agent pod that $name wakes the models: $wakes', ({ before, now, wakes }) => {
  const [previous = before, object = now] = [before, now].map(trimLatest)
  expect(affectsModels({ type: 'modified', key: 'agent-a', object, previous })).toBe(wakes)
})

it('lets no fetcher that is being replaced vouch for its agent', () => {
  const fetcher = aLatestPod('agent-fetcher', OLD)
  const replaced = {
    ...fetcher,
    metadata: { ...fetcher.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
  }
  const cache = createCache([aLatestPod('agent', OLD), replaced], trimLatest)
  expect(findOldAgents(cache, 'edge:latest').get('a')).toBe('')
  expect(affectsModels({ type: 'modified', key: 'a', object: replaced, previous: fetcher })).toBe(true)
})

it('finds an old agent that is terminating, because its node may still reach the hub', () => {
  const pod = aPod('agent', 'a', 'Error', 'edge:0.5.0')
  const cache = createCache(
    [{ ...pod, metadata: { ...pod.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } }],
    trim,
  )
  expect([findOldAgents(cache, CURRENT).get('a'), indexAgentPods(cache).serving.size]).toEqual(['0.5.0', 0])
})
