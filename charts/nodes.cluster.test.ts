// Checks what the chart derives from the nodes of a real API server: its warnings, and the nodes of `helm test`.
import { cp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { getErrorMessage } from '#util/errors.ts'
import { ADDRESS, CHART, find, helm, type Rendered, renderChart } from './testing/helm.ts'

const EDGE = 'node-role.kubernetes.io/edge'
const NAME = 'tributary-helm-test'
const ONE_NODE = `--values=${join(CHART, 'values-one-node.yaml')}`
const IS_EDGE = { key: EDGE, operator: 'Exists' }
const hub = { address: ADDRESS }

let server: ApiServer
let kubectl: Kubectl
let chart: string

beforeAll(async () => {
  server = await shareApiServer()
  kubectl = createKubectl(server)
  // Without the CRDs, each Helm command takes a fraction of the time.
  chart = join(server.folder, 'tributary')
  await cp(CHART, chart, { recursive: true })
  await rm(join(chart, 'templates', 'crds'), { recursive: true })
})
afterAll(() => server.stop())

function aNode(name: string, { labels = {}, spec = {}, ready = 'True' } = {}): object {
  const addresses = [
    { type: 'ExternalIP', address: '203.0.113.7' },
    { type: 'InternalIP', address: '192.0.2.1' },
  ]
  const metadata = { name, labels: { 'kubernetes.io/hostname': name, ...labels } }
  const status = { addresses, conditions: [{ type: 'Ready', status: ready }] }
  return { apiVersion: 'v1', kind: 'Node', metadata, spec, status }
}

const anEdge = (name: string, fields = {}): object => aNode(name, { labels: { [EDGE]: 'true' }, ...fields })
const tainted = (key: string): object => ({ spec: { taints: [{ key, effect: 'NoSchedule' }] } })

async function dryRun(nodes: object[], values: object, ...flags: string[]) {
  await kubectl(['delete', '--raw=/api/v1/nodes'])
  await kubectl(['create', '--validate=false', '--filename=-'], {
    apiVersion: 'v1',
    kind: 'List',
    items: nodes,
  })
  const args = ['install', 'tributary', chart, '--dry-run=server', '--output=json', ...flags]
  const output = await helm([...args, `--kubeconfig=${server.kubeconfig}`], { listNodes: true, ...values })
  const { info, hooks } = JSON.parse(output) as { info: { notes: string }; hooks: { manifest: string }[] }
  const objects = hooks.map(({ manifest }) => parse(manifest) as Rendered & { items?: Rendered[] })
  return { notes: info.notes, objects: objects.flatMap((object) => object.items ?? [object]) }
}

it.each([
  { nodes: [aNode('server'), anEdge('a', tainted(EDGE))], warns: [] },
  { nodes: [anEdge('a'), anEdge('b')], warns: ['the operator or the hub'] },
  { nodes: [aNode('server', tainted('reserved')), anEdge('a')], warns: ['the operator or the hub'] },
  {
    nodes: [aNode('server'), anEdge('a')],
    values: { hub: { ...hub, nodeSelector: { disk: 'ssd' } } },
    warns: ['the hub'],
  },
  { nodes: [aNode('server'), aNode('a')], warns: ['an agent'] },
  { nodes: [aNode('server'), anEdge('a', tainted('reserved'))], warns: ['an agent'] },
  { nodes: [aNode('server')], values: { agent: { enabled: false } }, warns: [] },
  { nodes: [aNode('server')], values: { agent: { nodeSelector: null, tolerations: null } }, warns: [] },
])('warns of each component that no node can run: $warns (%#)', async ({ nodes, values, warns }) => {
  const { notes } = await dryRun(nodes, { hub, ...values })
  expect([...notes.matchAll(/no node can run ([a-z ]+)/g)].map(([, what]) => what)).toEqual(warns)
})

it.each([
  { nodes: [anEdge('a')], says: 'add `--values charts/tributary/values-one-node.yaml`' },
  { nodes: [aNode('server'), aNode('a')], says: `kubectl label node NODE ${EDGE}=true` },
])('says what to do if the labels leave hub.address without a default: $says', async ({ nodes, says }) => {
  await expect(dryRun(nodes, {})).rejects.toThrow(says)
})

it('runs everything on one node with its values file, and reaches the hub at the internal address', async () => {
  const { notes } = await dryRun([anEdge('a', tainted(EDGE))], {}, ONE_NODE)
  expect(notes).toContain('reach the hub at 192.0.2.1:30843 ')
  expect(notes).not.toContain('no node can run')
})

const UNUSABLE = [
  anEdge('a', { ready: 'Unknown' }),
  anEdge('b', { spec: { unschedulable: true } }),
  anEdge('c', tainted('node.kubernetes.io/disk-pressure')),
]

it.each([
  { nodes: [...UNUSABLE, anEdge('d')], expected: [IS_EDGE] },
  {
    nodes: [...UNUSABLE, ...['d', 'e', 'f', 'g', 'h'].map((name) => anEdge(name))],
    expected: [IS_EDGE, { key: 'kubernetes.io/hostname', operator: 'In', values: ['d', 'e', 'f', 'g'] }],
  },
  {
    nodes: [anEdge('a')],
    agent: { nodeSelector: { [EDGE]: null, site: 'plant' } },
    expected: [{ key: 'site', operator: 'In', values: ['plant'] }],
  },
])(
  "tests on the agents' nodes, and on four usable ones of a larger fleet (%#)",
  async ({ nodes, agent = {}, expected }) => {
    const { objects } = await dryRun([aNode('server'), ...nodes], { hub, agent })
    const selector = { matchExpressions: expected }
    expect(find(objects, 'DeviceProfile', NAME)).toHaveProperty('spec.nodeSelector', selector)
    expect(find(objects, 'EdgeModel', NAME)).toHaveProperty('spec.serving.nodeSelector', selector)
    expect(find(objects, 'DaemonSet', NAME)).toHaveProperty(
      'spec.template.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms',
      [selector],
    )
  },
)

it.each([
  { enabled: false },
  { hostNetwork: false, tls: { secretName: 'tls' }, tokens: { secretName: 'tokens' } },
  { nodeSelector: null, tolerations: null },
])(
  'has hooks that the API server accepts, and an account that only reads, with the agent values %j',
  async (agent) => {
    const { objects } = await dryRun([aNode('server'), anEdge('a')], { hub, agent })
    // The API server rejects a pod whose service account was created only in a dry run.
    const items = objects.filter(({ kind }) => kind !== 'Pod')
    const output = await kubectl(['create', '--dry-run=server', '--filename=-'], {
      apiVersion: 'v1',
      kind: 'List',
      items,
    })
    expect(output.trim().split('\n')).toHaveLength(items.length)
    const rules = objects.flatMap(
      (object) => (object['rules'] ?? []) as { resources: string[]; verbs: string[] }[],
    )
    expect(rules.map(({ resources, verbs }) => `${verbs.join()} ${resources.join()}`)).toEqual([
      'list nodes',
      'list pods',
      'get deviceprofiles,edgemodels,federatedrounds',
    ])
    expect(JSON.stringify(objects)).not.toMatch(/tls\.key|feedback/)
  },
)

it('leaves the test out of `helm template`, whose output users apply', async () => {
  const objects = await renderChart({ hub, crds: { install: false } })
  expect(objects.filter(({ metadata }) => metadata.name === NAME)).toEqual([])
})

const requiring = (term: object): object => ({
  nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term] } },
})

it.each([
  { matchFields: [{ key: 'metadata.name', operator: 'NotIn', values: ['a'] }] },
  { matchExpressions: [{ key: 'cores', operator: 'Gt', values: ['2'] }] },
])('leaves out a node that the agents exclude with %j', async (term) => {
  const nodes = [anEdge('a'), anEdge('b', { labels: { [EDGE]: '', cores: '4' } })]
  const { objects } = await dryRun([aNode('server'), ...nodes], { hub, agent: { affinity: requiring(term) } })
  expect(find(objects, 'DeviceProfile', NAME)).toHaveProperty('spec.nodeSelector.matchExpressions', [
    IS_EDGE,
    { key: 'kubernetes.io/hostname', operator: 'In', values: ['b'] },
  ])
})

it("gives the test's pod the operator's annotations and nodes, but not its anti-affinity", async () => {
  const podAnnotations = { 'sidecar.istio.io/inject': 'false' }
  const operator = { podAnnotations, affinity: { podAntiAffinity: {} } }
  const pod = find((await dryRun([aNode('server')], { hub, operator })).objects, 'Pod', NAME)
  expect(pod.metadata.annotations).toMatchObject({ ...podAnnotations, 'helm.sh/hook': 'test' })
  expect(pod).toMatchObject({
    spec: { affinity: requiring({ matchExpressions: [{ key: EDGE, operator: 'DoesNotExist' }] }) },
  })
  expect(pod).not.toHaveProperty('spec.affinity.podAntiAffinity')
})

it('checks the nodes without listNodes if it has listed them for hub.address', async () => {
  const { notes } = await dryRun([aNode('server')], { listNodes: false })
  expect(notes).toContain('no node can run an agent')
})

it.each([
  { listNodes: false, outcome: /^Pod: [^]*has not checked the nodes[^]*kubectl label node/ },
  { listNodes: true, outcome: /nodes is forbidden/ },
])('needs the right to list nodes only if listNodes is true: $listNodes', async ({ listNodes, outcome }) => {
  const group = 'rbac.authorization.k8s.io'
  const rules = [
    { apiGroups: ['apps', group, 'admissionregistration.k8s.io'], resources: ['*'], verbs: ['get'] },
    { apiGroups: [''], resources: ['services', 'serviceaccounts', 'secrets'], verbs: ['get', 'list'] },
  ]
  const common = { apiVersion: `${group}/v1`, metadata: { name: 'installer' } }
  const roleRef = { kind: 'ClusterRole', name: 'installer', apiGroup: group }
  const items = [
    { ...common, kind: 'ClusterRole', rules },
    { ...common, kind: 'ClusterRoleBinding', roleRef, subjects: [{ kind: 'User', name: 'installer' }] },
  ]
  await kubectl(['apply', '--filename=-'], { apiVersion: 'v1', kind: 'List', items })
  const found = await dryRun([aNode('server')], { hub, listNodes }, '--kube-as-user=installer').then(
    ({ objects, notes }) => `${find(objects, 'Pod', NAME).kind}: ${notes}`,
    getErrorMessage,
  )
  expect(found).toMatch(outcome)
})
