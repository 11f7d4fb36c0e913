// Runs the commands of the monitoring and operations guides on an API server that has the objects of the cluster
// tutorial. No operator runs here, so the test writes the statuses and records, with the operator's own functions.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { ADDRESS, CHART, NAMESPACE } from '#charts/testing/helm.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'
import { ProcessGroup } from '#cli/testing/process-group.ts'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import { API_VERSION } from '#crds/common/names.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import type { Campaign } from '#insights/snapshot.ts'
import { reconciled, record, rounds } from '#insights/testing/objects.ts'
import { findFreePorts } from '#local/free-ports.ts'
import { aCampaign, aNode } from '#operator/testing/builders.ts'
import {
  findCommand,
  listMissingLines,
  OWN_NODES,
  readCommands,
  readPrivacyCampaigns,
  runCommand,
  writeOwnTables,
} from './guide.ts'

const TUTORIAL = readFileSync(new URL('../../docs/tutorial-cluster.md', import.meta.url), 'utf8')
/** These need a running MLflow or hub, so cli/export/export.slow.cluster.test.ts and e2e/rotation run them. */
const RUN_ELSEWHERE = /^tributary (export|keys) /
/** These need a node with KubeEdge, and the guide says that they are untested. */
const ON_KUBEEDGE = /^(crictl|systemctl|sqlite3) /
/** The shared server must not get the chart, so Helm only renders it with the guide's values. */
const RENDER = `helm template --api-versions monitoring.coreos.com/v1 --set hub.address=${ADDRESS}`

let server: ApiServer
let kubectl: Kubectl
const nodes = OWN_NODES

const run = (command: string): Promise<string> => runCommand(command, server.folder, server.kubeconfig)
const create = (...items: object[]) =>
  kubectl(['create', '--filename=-'], { apiVersion: 'v1', kind: 'List', items })

beforeAll(async () => {
  server = await shareApiServer()
  kubectl = createKubectl(server)
  const [, ...commands] = /^(tributary init .*?)$.*^(kubectl apply .*?)$/ms.exec(TUTORIAL) ?? []
  await writeOwnTables(server.folder)
  for (const command of commands) await run(command)
  await create(
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } },
    ...nodes.map((name) => ({ apiVersion: 'v1', kind: 'Node', metadata: { name } })),
  )
})
afterAll(async () => server.stop())

/** Runs each command that `isIncluded` accepts, with its placeholders filled in, and checks the output that is shown. */
async function follow(guide: string, isIncluded: (command: string) => boolean): Promise<string> {
  let outputs = ''
  for (const { command, shown } of readCommands(guide)) {
    if (RUN_ELSEWHERE.test(command) || !isIncluded(command)) continue
    const output = await run(
      command
        .replace(/^helm upgrade (\S+) CHART(.*) --reuse-values/, `${RENDER} $1 ${CHART}$2`)
        .replace(/\bNODE\b/, nodes[0] ?? '')
        .replace('NAMESPACE logs POD', 'default logs training')
        .replace('-n NAMESPACE', '-n doomed')
        // Do not wait for the deletion, because this cluster has no controller to finish it.
        .replace('namespace NAMESPACE', 'namespace doomed --wait=false'),
    )
    expect(listMissingLines(shown, output), `${command}\n${output}`).toEqual([])
    outputs += output
  }
  return outputs
}

async function writeStatus(name: string, status: Campaign['status']): Promise<Campaign> {
  const patch = JSON.stringify([{ op: 'add', path: '/status', value: status }])
  const flags = ['--subresource=status', '--type=json', `--patch=${patch}`, '--output=json']
  return JSON.parse(await kubectl(['patch', `federatedround/${name}`, ...flags])) as Campaign
}

it('runs the commands of the operations guide', async () => {
  const fleet = nodes.map((name, index) => aNode(name, { unschedulable: index === nodes.length - 1 }))
  const campaign = aCampaign({ completion: { minUpdates: nodes.length } })
  await writeStatus('traffic', reconciled({ campaign, nodes: fleet }).status)
  const spec = { serviceAccountName: 'training', containers: [{ name: 'train', image: 'none' }] }
  await create(
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'training' } },
    { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'training' }, spec },
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'doomed' } },
  )
  expect(await follow('operations', (command) => !ON_KUBEEDGE.test(command))).toMatch(
    /^Critical: NodeNotReady.* tainted$/ms,
  )
})

it('runs the commands of the monitoring guide', async () => {
  const startsCampaign = (command: string): boolean => command.endsWith('kubectl apply -f -')
  await follow('monitoring', startsCampaign)
  const logged = rounds(10).map((each) => (each.round < 10 ? each : { ...each, metrics: { accuracy: 0.5 } }))
  for (const name of ['traffic', 'traffic-2']) {
    const { metadata, spec } = record(
      await writeStatus(name, { phase: 'Completed', metricName: 'accuracy' }),
      logged,
    )
    await create({ apiVersion: API_VERSION, kind: 'CampaignRecord', metadata: { name: metadata.name }, spec })
  }
  const output = await follow(
    'monitoring',
    (command) => !startsCampaign(command) && !command.includes('dashboard'),
  )
  for (const text of [
    'kind: PodMonitor',
    'kube-prometheus-stack',
    'secret/warehouse created',
    's3://warehouse/',
  ])
    expect(output).toContain(text)
})

it("starts the monitoring guide's dashboard", async () => {
  const { command, shown } = findCommand('monitoring', 'tributary dashboard')
  const [port] = await findFreePorts(1)
  const [, ...words] = command.replace('8090', String(port)).split(' ')
  const dashboard = new ProcessGroup([CLI_PROGRAM, ...words], server.folder, {
    KUBECONFIG: server.kubeconfig,
  })
  onTestFinished(() => dashboard.killAll())
  await expect.poll(() => dashboard.output + dashboard.errors, { timeout: 120_000 }).toContain('\n')
  expect(listMissingLines(shown, dashboard.output), dashboard.errors).toEqual([])
  expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(200)
})

it('accepts the campaigns of the privacy guide', async () => {
  const base = readFileSync(
    join(import.meta.dirname, '../../examples/digits/manifests/federated-round.yaml'),
    'utf8',
  )
  expect((await create(...readPrivacyCampaigns(base))).match(/ created$/gm)).toHaveLength(4)
})
