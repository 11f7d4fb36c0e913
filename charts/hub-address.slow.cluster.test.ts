// Checks the default of hub.address, which Helm derives from the objects on a real API server.
import { cp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { runTool } from '#build/tools/tools.ts'
import { startApiServer, type ApiServer } from '#e2e/cluster/api-server.ts'
import { CHART, helm, NAMESPACE } from './testing/helm.ts'

let server: ApiServer
let chart: string

beforeAll(async () => {
  server = await startApiServer()
  // Without the CRDs, each Helm command takes a fraction of the time.
  chart = join(server.folder, 'tributary')
  await cp(CHART, chart, { recursive: true })
  await rm(join(chart, 'templates', 'crds'), { recursive: true })
})

afterAll(() => server.stop())

type Addresses = Readonly<Record<string, string>>

function buildNode(name: string, addresses: Addresses, labels: object = {}): object {
  const status = { addresses: Object.entries(addresses).map(([address, type]) => ({ type, address })) }
  return { apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, status }
}

const EDGE = buildNode('pi', { '192.0.2.99': 'InternalIP' }, { 'node-role.kubernetes.io/edge': '' })
const CLOUD = { server: 'Hostname', '192.0.2.1': 'InternalIP' }

const kubectl = (args: string[], input = ''): Promise<string> =>
  runTool('kubectl', [`--kubeconfig=${server.kubeconfig}`, ...args], { input })

async function replaceNodes(...cloud: Addresses[]): Promise<void> {
  const items = [EDGE, ...cloud.map((addresses, index) => buildNode(`cloud-${index}`, addresses))]
  await kubectl(['delete', '--raw=/api/v1/nodes'])
  await kubectl(
    ['create', '--validate=false', '--filename=-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  )
}

/** Returns Helm's output, which ends with the notes. */
function install(...flags: string[]): Promise<string> {
  const target = [`--namespace=${NAMESPACE}`, '--create-namespace', `--kubeconfig=${server.kubeconfig}`]
  return helm(['upgrade', '--install', 'tributary', chart, '--set=api.enabled=false', ...target, ...flags])
}

it.each([
  ['the external IP', { ...CLOUD, '203.0.113.7': 'ExternalIP' }, '203.0.113.7:31000'],
  ['the first of two IPs', { '2001:db8::1': 'InternalIP', '192.0.2.1': 'InternalIP' }, '[2001:db8::1]:31000'],
])('gives the operator and the fetchers %s of the cloud node', async (_, addresses, expected) => {
  await replaceNodes(addresses)
  const output = await install('--dry-run=server', '--set=hub.service.nodePort=31000')
  const found = [...output.matchAll(/TRIBUTARY_HUB_ADDRESS\s+value: "(.*)"/g)].map(([, address]) => address)
  expect(found).toEqual([expected, expected])
})

it.each([
  ['2 nodes lack the label node-role.kubernetes.io/edge', [CLOUD, CLOUD], []],
  ['node cloud-0 has no IP address', [{ server: 'Hostname' }], []],
  ['hub.service.type is not NodePort', [CLOUD], ['--set=hub.service.type=LoadBalancer']],
])('requires the value if %s', async (obstacle, cloud, flags) => {
  await replaceNodes(...cloud)
  await expect(install(...flags)).rejects.toThrow(
    `hub.address=203.0.113.10:30843. It has no default, because ${obstacle}`,
  )
})

it('keeps the address when the nodes change, until the user sets another or changes the port', async () => {
  await replaceNodes(CLOUD)
  expect(await install()).toMatch(/reach the hub at 192\.0\.2\.1:30843 [^]* test tributary --logs/)
  await replaceNodes({ '192.0.2.2': 'InternalIP' })
  expect(await install()).toContain('reach the hub at 192.0.2.1:30843 ')
  await expect(install('--set=hub.service.nodePort=31000')).rejects.toThrow('the port of the Service changes')
  expect(await install('--reuse-values', '--set=hub.address=hub.example:443')).toContain(
    'reach the hub at hub.example:443 ',
  )
})

it('derives the address again if a taken port has left the installation without its Service', async () => {
  await kubectl(['delete', 'service', 'tributary-hub', `--namespace=${NAMESPACE}`])
  expect(await install('--set=hub.service.nodePort=31000')).toContain('reach the hub at 192.0.2.2:31000 ')
})
