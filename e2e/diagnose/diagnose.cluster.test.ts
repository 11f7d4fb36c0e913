// Runs status, why, compare and completion against a real API server. Most run in this process, which is faster.
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { run } from '#build/common/run.ts'
import { toolPath } from '#build/tools/tools.ts'
import { type Rendered, renderChart } from '#charts/testing/helm.ts'
import { BACKUP_LEASE, GROUP, SHARED_NODES_LABEL } from '#crds/common/names.ts'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { minimalModel, minimalRound } from '#crds/testing/manifests.ts'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { API_GROUP, API_SERVICE_NAME } from '#federation/wire/subresources.ts'
import type { Comparison } from '#insights/comparison/comparison.ts'
import { campaign, condition, metadata, record, rounds } from '#insights/testing/objects.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import { campaignRecords, edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import { daemonSets, events, leases, namespaces, nodes, pods } from '#operator/kube/resources.ts'
import { ClusterReader } from '#cli/cluster/reader.ts'
import { readRecords } from '#cli/cluster/records.ts'
import { complete } from '#cli/completion/complete.ts'
import { listNames } from '#cli/completion/names.ts'
import { SCRIPTS } from '#cli/completion/scripts.ts'
import { createProgram } from '#cli/program.ts'
import type { FleetSummary } from '#cli/status/summary.ts'
import type { Explanation } from '#cli/why/explanation.ts'

const LAUNCHER = fileURLToPath(new URL('../../bin/tributary.mjs', import.meta.url))
const HOSTILE = 'not ONNX \u001b]0;title\u0007\u009b2J\nCritical: forged'
/** This machine's clock is a day ahead of the cluster's. */
const DEPENDENCIES = {
  entry: new URL(import.meta.url),
  environment: {},
  now: () => Date.now() + 86_400_000,
  random: () => 0,
}
const VIEWER = ['--as', 'viewer', '-n', 'plant']

let server: ApiServer
let kubectl: Kubectl
let reader: ClusterReader
let chart: Rendered[]

async function create(
  type: ResourceType<KubeObject>,
  namespace: string,
  object: object,
  status?: object,
): Promise<string> {
  const { apiVersion, kind } = type
  const { name } = (object as KubeObject).metadata
  const ref = { apiVersion, kind, metadata: { name, ...(namespace && { namespace }) } }
  const created = await reader.client.create(type, { ...object, ...ref })
  const observed = { ...ref, status: { observedGeneration: 1, ...status } }
  if (status) await reader.client.applyStatus(type, observed)
  return created.metadata.uid ?? ''
}

async function createRecord(namespace: string, name: string, uid: string, status = {}): Promise<void> {
  // Like the live campaigns here, it has no status.settings, and so the defaults of 0.6.
  const of = {
    ...campaign({ phase: 'Training', ...status }, { rounds: 5, completion: {} }),
    metadata: metadata(name, { uid }),
  }
  await create(campaignRecords, namespace, record(of, rounds(3)))
}

async function renewLease(agoMs: number): Promise<void> {
  const renewTime = new Date(Date.now() - agoMs).toISOString().replace('Z', '000Z')
  const { apiVersion, kind } = leases
  const lease = { apiVersion, kind, metadata: { name: 'tributary-operator', namespace: 'fl' } }
  await reader.client.apply(leases, { ...lease, spec: { renewTime, leaseDurationSeconds: 600 } })
}

beforeAll(async () => {
  server = await shareApiServer()
  kubectl = createKubectl(server)
  reader = new ClusterReader({ kubeconfig: server.kubeconfig, requestTimeout: 60 })
  for (const name of ['plant', 'city', 'fl']) await create(namespaces, '', { metadata: { name } })
  chart = await renderChart()
  // No controller aggregates roles here, so the viewer is bound to the parts of `view`.
  const roles = chart.filter(
    ({ metadata: { labels } }) => labels['rbac.authorization.k8s.io/aggregate-to-view'],
  )
  await kubectl(['apply', '--filename=-'], { apiVersion: 'v1', kind: 'List', items: roles })
  for (const role of ['system:aggregate-to-view', ...roles.map((each) => each.metadata.name)])
    await kubectl(['create', 'rolebinding', role, `--clusterrole=${role}`, '--user=viewer', '-n', 'plant'])
  await renewLease(0)

  const unreachable = condition('Admitted', 'False', 'SourceUnreachable', HOSTILE)
  const modelUid = await create(edgeModels, 'plant', minimalModel(), {
    phase: 'Waiting',
    conditions: [unreachable],
  })
  const waiting = { phase: 'Waiting', conditions: [condition('ModelReady', 'False', 'ModelNotReady')] }
  await create(federatedRounds, 'plant', minimalRound(), waiting)
  await create(federatedRounds, 'plant', minimalRound({}, 'second'), waiting)
  // The status lists no agent, so the second event is over.
  for (const reason of ['ActionFailed', 'NoAgent'])
    await create(events, 'plant', {
      metadata: { name: reason.toLowerCase() },
      type: 'Warning',
      reason,
      note: 'the write failed',
      action: 'Write',
      reportingController: 'tributary.dev/test',
      reportingInstance: 'test',
      eventTime: '2026-01-01T00:00:00.000000Z',
      regarding: { kind: 'EdgeModel', namespace: 'plant', name: 'digits', uid: modelUid },
    })
  await createRecord('plant', 'gone', 'cccccccc-3', {
    conditions: [condition('Failed', 'True', 'MergeDiverged')],
  })
  const done = { phase: 'Completed', conditions: [condition('Complete', 'True', 'RoundsDone')] }
  await createRecord(
    'city',
    'traffic',
    await create(federatedRounds, 'city', minimalRound({}, 'traffic'), done),
  )
  await createRecord('city', 'traffic', 'aaaaaaaa-1')
}, 300_000)

afterAll(async () => {
  reader.client.close()
  await server.stop()
})

async function tributary(
  command: string,
  ...args: string[]
): Promise<{ status: number; out: string; errors: string }> {
  const result = { out: '', errors: '' }
  const capture = (stream: NodeJS.WriteStream, into: keyof typeof result) =>
    vi.spyOn(stream, 'write').mockImplementation((text, done?: unknown) => {
      result[into] += String(text)
      if (typeof done === 'function') (done as () => void)()
      return true
    })
  const spies = [capture(process.stdout, 'out'), capture(process.stderr, 'errors')]
  try {
    await createProgram(DEPENDENCIES).parseAsync([command, `--kubeconfig=${server.kubeconfig}`, ...args], {
      from: 'user',
    })
    return { ...result, status: Number(process.exitCode ?? 0) }
  } finally {
    process.exitCode = undefined
    for (const spy of spies) spy.mockRestore()
  }
}

describe('status', () => {
  it("shows the root cause once, and judges the lease by the cluster's clock", async () => {
    const { status, out } = await tributary('status', '-A')
    expect(status).toBe(0)
    expect(out).toContain('All namespaces: 1 critical, 0 warnings.\nHub: Unknown. Operator: Up.')
    expect(out).toContain('Critical: SourceUnreachable in em/digits -n plant')
    expect(out).toMatch(/^plant +second +Waiting .* SourceUnreachable$/m)
    expect(out).toMatch(/^city +traffic +Completed/m)
  })

  it('exits with 3 only if asked, and only for findings in the namespace', async () => {
    expect((await tributary('status', '-n', 'plant', '--fail-on', 'critical')).status).toBe(3)
    expect((await tributary('status', '-n', 'city', '--fail-on', 'warning')).status).toBe(0)
  })

  it('shows the last backup and the namespaces without the label, or that the user may not read them', async () => {
    const status = async (...args: string[]) => (await tributary('status', ...args)).out
    const unlabeled = `Campaign namespaces without the label ${SHARED_NODES_LABEL}=true:`
    expect(await status('-A')).toContain(`\nLast backup: none is recorded.\n${unlabeled} city, plant.\n`)
    expect(await status(...VIEWER)).toMatch(/^Last backup: unknown, because you may not .*\n.*: plant\.$/m)
    const renewTime = new Date(Date.now() - 9.5 * 3_600_000).toISOString().replace('Z', '000Z')
    await create(leases, 'fl', { metadata: { name: BACKUP_LEASE }, spec: { renewTime } })
    await kubectl(['label', 'namespace', 'plant', `${SHARED_NODES_LABEL}=true`])
    expect(await status('-A')).toContain(`\nLast backup: 9h ago.\n${unlabeled} city.\n`)
    expect(await status(...VIEWER)).not.toContain(unlabeled)
    await kubectl([
      'create',
      'rolebinding',
      'guest',
      '--clusterrole=tributary-view',
      '--user=guest',
      '-n=city',
    ])
    const asGuest = async () =>
      JSON.parse((await status('--as=guest', '-n=city', '-o=json')) || '{}') as object
    await expect
      .poll(asGuest, { timeout: 30_000 })
      .toMatchObject({ lastBackup: { state: 'Forbidden' }, namespacesWithoutSharedNodesLabel: null })
  })

  it('fails for a namespace that does not exist', async () => {
    const { status, errors } = await tributary('status', '-n', 'plnat', '--fail-on', 'warning')
    expect([status, errors]).toEqual([1, expect.stringContaining('namespace plnat does not exist')])
  })

  it('works with view in one namespace, and shows no other', async () => {
    const summary = JSON.parse((await tributary('status', ...VIEWER, '-o=json')).out) as FleetSummary
    expect(summary).toMatchObject({ operator: 'Unknown', findings: [{ reason: 'SourceUnreachable' }] })
    expect(summary.campaigns.map(({ name }) => name).sort()).toEqual(['digits', 'second'])
    expect((await tributary('status', '--as', 'viewer', '-A')).errors).toMatch(
      /forbidden.*use --namespace\n$/,
    )
    expect((await tributary('status', '--as', 'viewer', '-n', 'city')).errors).toContain(
      'role view in namespace city',
    )
  })
})

describe('status of a fresh installation', () => {
  const EDGE = 'node-role.kubernetes.io/edge'
  const AGENTS = { namespace: 'fl', name: 'tributary-agent' }
  const status = (...args: string[]) => tributary('status', '-n=default', '--fail-on=warning', ...args)
  const findWorkload = (name: string) =>
    chart.find(({ metadata: each, spec }) => each.name === name && spec?.template)?.spec
  const createNode = (labels: Record<string, string>) =>
    reader.client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'only', labels } })

  /** No controller runs here, so the test writes the status. */
  async function createAgents(pod: object, changes: object): Promise<void> {
    const agents = findWorkload(AGENTS.name)
    const template = agents?.template
    const spec = {
      selector: agents?.['selector'],
      template: { ...template, spec: { ...template?.spec, ...pod } },
    }
    const counts = {
      currentNumberScheduled: 0,
      desiredNumberScheduled: 0,
      numberMisscheduled: 0,
      numberReady: 0,
    }
    await create(daemonSets, 'fl', { metadata: AGENTS, spec }, { ...counts, ...changes })
  }

  afterEach(async () => {
    await kubectl(['delete', 'daemonsets,pods,nodes', '--all', '-n=fl', '--wait=false'])
    await renewLease(0)
  })

  it('says how to label an edge node, without failing', async () => {
    await createNode({})
    expect((await status()).out).not.toContain('No node')
    await createAgents({}, {})
    const result = await status()
    expect(result.status).toBe(0)
    expect(result.out).toMatch(/^No node is an edge node.*\n {2}kubectl label node NODE \S+\/edge=true$/m)
    const viewer = await tributary('status', ...VIEWER)
    expect([viewer.status, viewer.errors, viewer.out.includes('No node')]).toEqual([0, '', false])
  })

  it.each([
    ['no node has the label', {}, {}, {}, 'NoEdgeNode'],
    ['a node has the label, but is not selected', { [EDGE]: 'true' }, {}, {}, 'NoMatchingNode'],
    ['the selector is custom', {}, { nodeSelector: { site: 'a' } }, {}, 'NoMatchingNode'],
    ['a node is selected', { [EDGE]: '' }, {}, { desiredNumberScheduled: 1 }, undefined],
    ["the DaemonSet's status is stale", {}, {}, { observedGeneration: 0 }, undefined],
  ])('reports whether agents have a node if %s', async (...[, labels, pod, changes, expected]) => {
    await createNode(labels)
    await createAgents(pod, changes)
    const summary = JSON.parse((await status('-o=json')).out) as FleetSummary
    expect([summary.agentsWithoutNodes, summary.findings]).toEqual([expected, []])
  })

  it.each([
    [{ [EDGE]: 'true' }, `kubectl label node NODE ${EDGE}-`],
    [{}, 'Message:  pod'],
  ])('explains unschedulable pods on one node with the labels %j', async (labels, expected) => {
    await createNode(labels)
    await renewLease(700_000)
    for (const name of ['tributary-operator', 'tributary-hub']) {
      const { metadata: of, spec } = findWorkload(name)?.template ?? {}
      const pod = { affinity: spec?.['affinity'], containers: [{ name: 'main', image: 'none' }] }
      const ref = { apiVersion: 'v1', kind: 'Pod', metadata: { ...of, name, namespace: 'fl' } }
      const conditions = [{ type: 'PodScheduled', status: 'False', message: '0/1 nodes are available' }]
      await kubectl(['create', '--filename=-'], { ...ref, spec: pod })
      await kubectl([
        'patch',
        'pod',
        name,
        '-n=fl',
        '--subresource=status',
        `--patch=${JSON.stringify({ status: { conditions } })}`,
      ])
    }
    const { out } = await status()
    expect(out.split(expected)).toHaveLength(3)
    expect(out).not.toContain('APIService')
  })
})

describe('why', () => {
  it('follows a campaign to its model, and prints no control character', async () => {
    const { out } = await tributary('why', 'second', ...VIEWER)
    expect(out).toMatch(/^Critical: SourceUnreachable in em\/digits/m)
    expect(out).toContain('Effect:   fr/second has ModelNotReady')
    expect(out).toContain('Run:      kubectl describe configmap -n plant digits-model')
    expect(out).toContain(String.raw`not ONNX \u001b]0;title\u0007\u009b2J Critical: forged`)
    expect(out).toMatch(/^[\n -~]+$/)
  })

  it.each([
    ['digits', ['FederatedRound', 'EdgeModel']],
    ['em/digits', ['EdgeModel']],
    ['edgemodel.tributary.dev/digits', ['EdgeModel']],
    ['campaign/digits', ['FederatedRound']],
  ])('explains every object that %s names', async (name, kinds) => {
    const { out } = await tributary('why', name, ...VIEWER, '-o', 'json')
    const { objects, findings, events: warnings } = JSON.parse(out) as Explanation
    expect(objects.map(({ kind }) => kind)).toEqual(kinds)
    expect(findings.map(({ detail }) => detail)).toEqual([HOSTILE])
    expect(warnings.map(({ reason }) => reason)).toEqual(kinds.includes('EdgeModel') ? ['ActionFailed'] : [])
    expect(out).toMatch(/^[\n -~]+$/)
  })

  it('explains a campaign of which only the record is left', async () => {
    const { out } = await tributary('why', 'gone', ...VIEWER)
    expect(out).toMatch(/^fr\/gone: deleted\. .* Failed after 3 rounds/)
    expect(out).toContain('infinite or NaN')
  })

  it.each([
    [['digist', ...VIEWER], 'no campaign, model or profile digist in namespace plant; did you mean digits?'],
    [['em/second', ...VIEWER], 'no EdgeModel second in namespace plant; did you mean fr/second?'],
    [['traffic', '-n', 'plant'], 'no campaign, model or profile traffic in namespace plant; try -n city'],
    [['traffic', ...VIEWER], 'no campaign, model or profile traffic in namespace plant'],
    [
      ['plant/digits'],
      'unknown kind "plant"; expected one of fr, em, devprof, crec, pb, tsite. For a namespace, use --namespace',
    ],
    [['a,b=c'], '"a,b=c" is not a name; expected NAME or KIND/NAME'],
  ])('helps with %j', async (args, message) => {
    expect(await tributary('why', ...args)).toEqual({ status: 1, out: '', errors: `tributary: ${message}\n` })
  })

  it('points from the name of a node to status', async () => {
    await reader.client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'edge-1' } })
    expect((await tributary('why', 'edge-1')).errors).toContain('edge-1 is a node, and status -A names')
  })

  it('looks for problems of the hub in all namespaces, or says that it could not', async () => {
    const lost = { conditions: [condition('Admitted', 'False', 'HubDataLost')] }
    await create(edgeModels, 'city', minimalModel({}, 'lost'), lost)
    const admin = await tributary('why', 'hub')
    const viewer = await tributary('why', 'hub', ...VIEWER)
    await reader.client.delete(edgeModels, { namespace: 'city', name: 'lost' })
    expect(admin.out).toContain('Critical: HubDataLost in hub')
    expect(viewer.errors).toContain('only namespace plant was checked')
  })

  it("names the hub's unready node, and says whether any agent exists", async () => {
    const createPod = (component: string) => {
      const labels = { 'app.kubernetes.io/name': 'tributary', 'app.kubernetes.io/component': component }
      const spec = { nodeName: 'cloud-1', containers: [{ name: 'main', image: 'none' }] }
      const ref = { namespace: 'fl', name: component, labels }
      return reader.client.create(pods, { apiVersion: 'v1', kind: 'Pod', metadata: ref, spec })
    }
    const status = { conditions: [{ type: 'Ready', status: 'Unknown' as const }] }
    await reader.client.create(nodes, {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: 'cloud-1' },
      status,
    })
    await createPod('hub')
    const alone = await tributary('why', 'hub')
    await createPod('agent')
    const { out } = await tributary('why', 'hub')
    for (const name of ['hub', 'agent'])
      await reader.client.delete(pods, { namespace: 'fl', name }, { gracePeriodSeconds: 0 })
    expect(alone.out).toMatch(/No agent pod\s+exists.*on node cloud-1.*kubectl describe node cloud-1/s)
    expect(out).toMatch(/agents\s+keep\s+serving/)
  })

  it('says that no namespace can be deleted while the APIService of a dead operator exists', async () => {
    const service = { namespace: 'fl', name: 'gone' }
    const spec = {
      group: API_GROUP,
      version: 'v1alpha1',
      groupPriorityMinimum: 1,
      versionPriority: 1,
      service,
    }
    const apiService = { apiVersion: 'apiregistration.k8s.io/v1', kind: 'APIService', spec }
    await renewLease(700_000)
    const before = await tributary('why', 'operator')
    await kubectl(['create', '--filename=-'], { ...apiService, metadata: { name: API_SERVICE_NAME } })
    const { out } = await tributary('status', '-n', 'plant')
    await kubectl(['delete', 'apiservice', API_SERVICE_NAME])
    await renewLease(0)
    expect(before.out).not.toContain('APIService')
    expect(out).toContain('Its APIService is unavailable, so no namespace in the cluster can be deleted.')
    expect(out).toContain(`kubectl delete apiservice ${API_SERVICE_NAME}`)
  })

  it('finds the expired lease in any namespace', async () => {
    await renewLease(700_000)
    const { out, status } = await tributary('why', 'operator', '--fail-on=critical')
    await renewLease(0)
    expect(status).toBe(3)
    expect(out).toMatch(/^operator: Down\n\nCritical: OperatorDown .*kubectl describe deployment -n fl /s)
  })
})

describe('compare', () => {
  const NAMES = ['traffic', 'traffic@aaaa', 'plant/gone', '-n', 'city']

  it('compares a campaign, an earlier one of that name, and a record in another namespace', async () => {
    const { out, errors } = await tributary('compare', ...NAMES, '-o', 'json')
    const { campaigns, settings } = JSON.parse(out) as Comparison
    expect(campaigns.map(({ label, deleted, curve }) => [label, deleted, curve.rounds])).toEqual([
      [expect.stringMatching(/^city\/traffic@\w{8}$/), false, 3],
      ['city/traffic@aaaaaaa1', true, 3],
      ['plant/gone', true, 3],
    ])
    expect(settings).toEqual([{ path: 'rounds', values: ['3', '5', '5'] }])
    expect(errors).toContain('note: using the newest campaign named traffic; earlier ones: traffic@aaaaaaa1')
  })

  it('downloads only the records that it needs', async () => {
    const { records } = await readRecords(reader, 'city', ['traffic'])
    expect(records.map(({ spec }) => spec.campaign.name)).toEqual(['traffic', 'traffic'])
    expect(await readRecords(reader, 'plant', ['traffic'])).toEqual({ records: [], campaignNames: ['gone'] })
  })

  it.each([
    ['table', /^rounds +3 +5 +5$/m],
    ['csv', /^namespace,.*\r\n(\w+,.*\r\n){9}$/],
    ['html', /^<!doctype html>.*plant\/gone/s],
  ])('writes %s', async (format, expected) => {
    expect((await tributary('compare', ...NAMES, '-o', format)).out).toMatch(expected)
  })

  it('says that a kind is not a namespace', async () => {
    expect((await tributary('compare', 'fr/gone', 'second')).errors).toContain('write gone without a kind')
  })

  it.each([
    [['gone', 'secnod'], 'did you mean second?'],
    [['gone', 'gone-ccccccc3'], 'gone-ccccccc3 names a campaign that is already in the list'],
    [['gone@0'], 'choose from gone@ccccccc3'],
    [['gone', 'city/traffic'], 'role view in namespace city'],
    [['a/b/c'], 'expected NAME, NAMESPACE/NAME or NAME@UID'],
    [Array.from('abcdefghijk'), 'got 11 campaigns; compare at most 10'],
    [['gone', '-o', 'csv', '--by', 'time'], 'apply only to the table'],
  ])('rejects %j', async (args, message) => {
    const { status, errors } = await tributary('compare', ...args, ...VIEWER)
    expect([status, errors]).toEqual([1, expect.stringContaining(message)])
  })
})

describe('completion', () => {
  it.each([
    ['why -n plant ', 'digits second'],
    ['why -n plant em/', 'em/digits'],
    ['compare -n plant digits ', 'gone second'],
    ['compare city/', 'city/traffic'],
    ['status -n pl', 'plant'],
    ['status --as viewer -n ', ''],
  ])('completes "%s" from the cluster', async (line, expected) => {
    const [command = '', ...words] = line.split(' ')
    const all = [command, '--kubeconfig', `'${server.kubeconfig}'`, ...words]
    expect(
      (await complete(createProgram(DEPENDENCIES), all, listNames)).split('\n').slice(0, -2).join(' '),
    ).toBe(expected)
  })

  it('is called by kubectl', async () => {
    const bin = join(server.folder, 'bin')
    await mkdir(bin)
    await writeFile(join(bin, 'kubectl-tributary'), `#!/bin/sh\nexec node '${LAUNCHER}' "$@"\n`, {
      mode: 0o755,
    })
    await writeFile(join(bin, 'kubectl_complete-tributary'), SCRIPTS.kubectl, { mode: 0o755 })
    const environment = {
      PATH: `${bin}:${dirname(process.execPath)}:/usr/bin:/bin`,
      KUBECONFIG: server.kubeconfig,
    }
    const words = ['__complete', 'tributary', 'why', '-n', 'plant', 's']
    expect(await run(toolPath('kubectl'), words, { environment })).toBe('second\n:4\n')
  })
})

describe('bad conditions', () => {
  it('ends quietly when the reader of its output has gone', async () => {
    const pipeline = `{ "$@" 2>&3; echo "status $?" >&3; } 3>&4 | true`
    const command = [process.execPath, LAUNCHER, 'status', '-A', `--kubeconfig=${server.kubeconfig}`]
    expect(await run('sh', ['-c', `{ ${pipeline}; } 4>&1`, 'sh', ...command])).toBe('status 0\n')
  })

  it('fails on an API server that is silent, and on one that is gone', async () => {
    const silent = createServer((socket) => socket.resume())
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve))
    const url = `https://127.0.0.1:${(silent.address() as AddressInfo).port}`
    const file = join(server.folder, 'silent.yaml')
    await writeFile(file, (await readFile(server.kubeconfig, 'utf8')).replace(server.url, url))
    const status = () => tributary('status', `--kubeconfig=${file}`, '--request-timeout=1s')
    expect((await status()).errors).toContain(`the API server at ${url} did not respond within 1 s`)
    await new Promise((resolve) => silent.close(resolve))
    expect((await status()).errors).toMatch(/^tributary: cannot read from the API server at .*ECONNREFUSED/)
  })

  it('works on a cluster without CampaignRecords, and says what it lacks', async () => {
    await kubectl(['delete', 'crd', `campaignrecords.${GROUP}`])
    const { status, errors } = await tributary('compare', 'digits', 'second', '-n', 'plant')
    expect([status, errors]).toEqual([
      0,
      expect.stringMatching(/^note: only the last ten rounds.*no kind CampaignRecord/),
    ])
    expect((await tributary('why', 'gone', '-n', 'plant')).errors).toContain(
      'deleted campaigns were not searched',
    )
    expect((await tributary('status', '-A')).status).toBe(0)
  })
})
