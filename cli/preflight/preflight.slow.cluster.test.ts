// Runs `tributary preflight` against a real API server without kubelets, so no probe ever starts.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import type { Pod } from '#operator/kube/resources.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'
import { ProcessGroup } from '../testing/process-group.ts'

const SYSTEM = 'tributary-system'
const RBAC = 'rbac.authorization.k8s.io'
const ENV = {
  TRIBUTARY_EDGE_PROXY: '',
  TRIBUTARY_HUB_ADDRESS: 'hub:1',
  TRIBUTARY_EDGE_AGENT_IMAGE: 'edge',
}

let server: ApiServer
let kubectl: Kubectl

const create = (...items: object[]) =>
  kubectl(['create', '--validate=false', '--filename=-'], { apiVersion: 'v1', kind: 'List', items })
const start = (...args: string[]) =>
  new ProcessGroup([CLI_PROGRAM, 'preflight', ...args, `--kubeconfig=${server.kubeconfig}`], '/')
const listProbes = async (): Promise<Pod[]> =>
  (JSON.parse(await kubectl(['get', 'pods', '--output=json'])) as { items: Pod[] }).items
const awaitProbe = () => waitFor({ what: 'a probe', timeoutMs: 60_000 }, async () => (await listProbes())[0])

async function run(...args: string[]): Promise<string> {
  const tool = start(...args)
  return `${await tool.ended} ${tool.output}${tool.errors}`
}

function aNode(name: string, site: string, ready: string): object {
  const status = { conditions: [{ type: 'Ready', status: ready }], nodeInfo: { architecture: 'amd64' } }
  return { apiVersion: 'v1', kind: 'Node', metadata: { name, labels: { site } }, status }
}

/** Lets `user` do everything with these resources. */
function grant(user: string, ...resources: string[]): object[] {
  const apiVersion = `${RBAC}/v1`
  const metadata = { name: user }
  const rules = [
    {
      apiGroups: ['*'],
      verbs: ['*'],
      resources: [...resources, 'federatedrounds', 'edgemodels', 'deviceprofiles'],
    },
  ]
  const roleRef = { apiGroup: RBAC, kind: 'ClusterRole', name: user }
  return [
    { apiVersion, kind: 'ClusterRole', metadata, rules },
    { apiVersion, kind: 'ClusterRoleBinding', metadata, roleRef, subjects: [{ kind: 'User', name: user }] },
  ]
}

async function install(): Promise<void> {
  const env = Object.entries(ENV).map(([name, value]) => ({ name, value }))
  const data = { 'ca.crt': 'PEM' }
  await create({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'tributary-trust', namespace: SYSTEM },
    data,
  })
  const annotations = {
    'volume.kubernetes.io/storage-provisioner': 'rancher.io/local-path',
    'volume.kubernetes.io/selected-node': 'cloud-1',
  }
  const storage = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  await create({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data', namespace: SYSTEM, annotations },
    spec: { ...storage, storageClassName: 'local-path', volumeName: 'pvc-1' },
  })
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  for (const name of ['operator', 'hub']) {
    const labels = { 'app.kubernetes.io/name': 'tributary', 'app.kubernetes.io/component': name }
    const spec = { containers: [{ name, image: name, env }], volumes }
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: SYSTEM, labels }, spec }
    await create(pod)
    const status = { containerStatuses: [{ name, ready: true }] }
    await kubectl(['replace', '--subresource=status', '--validate=false', '--filename=-'], { ...pod, status })
  }
}

beforeAll(async () => {
  server = await shareApiServer()
  kubectl = createKubectl(server)
  const campaignOf = (site: string): object[] => [
    minimalProfile(
      {
        nodeSelector: { matchLabels: { site } },
        datasets: [{ name: 'digits', hostPath: '/srv/a.csv', labelColumns: ['y'] }],
      },
      site,
    ),
    minimalRound({ participants: { profiles: [site] }, completion: { minUpdates: 2 } }, site),
  ]
  const dark = Array.from({ length: 23 }, (_, index) => aNode(`dark-${index}`, 'dark', 'Unknown'))
  await create(
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: SYSTEM } },
    ...[aNode('lit', 'lit', 'True'), ...dark, minimalModel(), ...campaignOf('lit'), ...campaignOf('dark')],
    ...[...grant('reader', 'nodes'), ...grant('tenant', 'nodes', 'pods'), ...grant('guest')],
  )
}, 300_000)
afterAll(() => server.stop())

it('waits for the chart and says so, then samples 20 nodes and gives offline ones a row without a pod', async () => {
  const tool = start('dark')
  await waitFor({ what: 'the note', timeoutMs: 60_000 }, () => Promise.resolve(tool.errors || undefined))
  expect(tool.errors).toBe("note: waiting for the chart to create the operator's pod\n")
  await install()
  expect(await tool.ended).toBe(1)
  expect(tool.output.match(/^dark-\d+ +FAIL +amd64( +-){9}$/gm)).toHaveLength(20)
  expect(tool.output).toContain('Note: 3 of 23 nodes were left out; --all checks them too')
  expect(tool.output).toContain("Note: The hub's local-path volume is on node cloud-1")
  expect((await run('fr/dark', '--all')).match(/^dark-\d+ +FAIL/gm)).toHaveLength(23)
})

it.each([
  [
    'reader',
    /^1 .*you may not create, read and delete pods in namespace default.*may not list the PrivacyBudgets/s,
  ],
  ['tenant', /^1 .*would not start.*you may not read the operator's settings in namespace tributary-system/s],
  ['guest', /^1 .*no node was checked, because you may not list nodes/s],
])('tells a %s what it cannot check', async (user, expected) => {
  const output = await run('lit', `--as=${user}`)
  expect(output).toMatch(expected)
  expect(output).not.toContain('All checks passed')
})

it('asks only for names under a budget, and deletes its pod after Ctrl-C', async () => {
  const spec = { dataset: 'digits', protects: 'Nodes', epsilon: 1, delta: 1e-6 }
  await create({
    apiVersion: 'tributary.dev/v1alpha1',
    kind: 'PrivacyBudget',
    metadata: { name: 'all' },
    spec,
  })
  const tool = start('lit')
  const probe = await awaitProbe()
  expect(probe.spec?.containers[0]?.env?.at(-1)?.value).toBe('{"depth":"Names"}')
  expect(probe.spec?.containers[0]?.env?.map(({ name }) => name)).not.toContain('HTTPS_PROXY')
  tool.kill('SIGINT')
  expect([await tool.ended, tool.errors]).toEqual([1, 'tributary: interrupted\n'])
  expect(await listProbes()).toEqual([])
})

async function writeRound(name: string, spec: object = {}): Promise<string> {
  const file = join(server.folder, `${name}.json`)
  await writeFile(file, JSON.stringify(minimalRound({ participants: { profiles: ['lit'] }, ...spec }, name)))
  return file
}

it("notes a model's missing ConfigMap, and fails if the file's campaign already waits for it", async () => {
  const file = await writeRound('dark', { participants: { profiles: ['dark'] } })
  expect(await run(file)).toMatch(/^Note: .*kubectl create configmap -n default digits-model /m)
  const waiting = { type: 'ModelReady', status: 'False', reason: 'ModelNotReady', message: '' }
  const status = { conditions: [{ ...waiting, lastTransitionTime: '2030-01-01T00:00:00Z' }] }
  await kubectl([
    'patch',
    'fr/dark',
    '--subresource=status',
    '--type=merge',
    `--patch=${JSON.stringify({ status })}`,
  ])
  expect(await run(file)).toMatch(/^Failed: the model's ConfigMap does not exist/m)
})

it("reports the operator's objection to a campaign, and does not compile its model", async () => {
  const inputs = [{ columns: [{ name: 'x', scale: { type: 'Standard' } }] }]
  await create(minimalModel({ inputs, source: { storageUri: 'configmap://scaled/model.onnx' } }, 'scaled'), {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'scaled' },
    data: { 'model.onnx': 'no model' },
  })
  const guarantee = { type: 'Rows', epsilon: 4, delta: 1e-6, maxRounds: 40, rows: { samplingRate: 0.05 } }
  const file = await writeRound('private', {
    modelRef: { name: 'scaled' },
    participants: { profiles: ['dark'] },
    evaluation: { split: 'Random' },
    privacy: { guarantee },
  })
  const output = await run(file)
  expect(output.match(/^Failed: .*/gm), output).toEqual([
    expect.stringMatching(/would not start: .*Standard/),
  ])
})

it.each([
  ["the chart's default", {}, '300Mi'],
  ['its own', { template: { resources: { limits: { memory: '1Gi' } } } }, '1Gi'],
])('gives the probe of a new manifest %s memory limit', async (_, spec, expected) => {
  const path =
    '/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/template/properties/resources/default/limits/memory'
  const patch = JSON.stringify([{ op: 'replace', path, value: '300Mi' }])
  await kubectl(['patch', 'crd/federatedrounds.tributary.dev', '--type=json', `--patch=${patch}`])
  const tool = start(await writeRound('new', spec))
  const probe = await awaitProbe()
  tool.kill('SIGINT')
  await tool.ended
  expect(probe.spec?.containers[0]?.resources?.limits).toEqual({ memory: expected })
})
