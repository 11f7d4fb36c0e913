// Runs `tributary keys` against a real API server, with the operator and the hub under the chart's RBAC rules. The hub's
// certificate comes from an issuer. The test stands in for the issuer and the kubelet.
import { execFile } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pino } from 'pino'
import { Registry } from 'prom-client'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { getEnvironment, getPodSpec, NAMESPACE, renderChart } from '#charts/testing/helm.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'
import { createKubectl } from '#crds/testing/cluster.ts'
import { minimalModel } from '#crds/testing/manifests.ts'
import { type ApiServer, startApiServer } from '#e2e/cluster/api-server.ts'
import { findCommand } from '#e2e/tutorial/guide.ts'
import type { RunningHub } from '#hub/options.ts'
import { parseHubEnvironment } from '#hub/settings.ts'
import { startHub } from '#hub/start.ts'
import { COMPILER_ENTRY } from '#hub/testing/compiler.ts'
import { findFreePorts } from '#local/free-ports.ts'
import {
  decodeSecret,
  type Entries,
  HUB_TLS_SECRET,
  KEY_KINDS,
  SIGNING_SECRET,
} from '#operator/bootstrap/keyring.ts'
import { createIssuer } from '#operator/bootstrap/testing/issuer.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { loadKubeConfig } from '#operator/kube/kube-config.ts'
import { configMaps, pods, secrets } from '#operator/kube/resources.ts'
import { createHarness, until } from '#operator/kube/testing/harness.ts'
import { buildTokenVolume } from '#operator/pods/edge-pod.ts'
import { parseOperatorEnvironment } from '#operator/settings.ts'
import { type RunningOperator, startOperator } from '#operator/start.ts'

const harness = createHarness()
const issue = await createIssuer()
const issueNext = await createIssuer()
let server: ApiServer
let client: KubeClient
let operator: Promise<RunningOperator>
let hub: RunningHub | undefined
let kubelet: NodeJS.Timeout | undefined
let hubEnvironment: Record<string, string>

const ref = (name: string) => ({ namespace: NAMESPACE, name })
const readSecret = async (name: string): Promise<Entries> =>
  decodeSecret(await client.get(secrets, ref(name)))
const readPublished = async () => (await client.get(configMaps, ref('tributary-trust')))?.data

async function writeIssued(entries: Entries): Promise<void> {
  const data = Object.fromEntries(Object.entries(entries).map(([name, text]) => [name, btoa(text)]))
  await client.apply(secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: ref('issued'),
    type: 'kubernetes.io/tls',
    data,
  })
}

async function mountSecrets(): Promise<void> {
  for (const name of [HUB_TLS_SECRET, SIGNING_SECRET]) {
    await mkdir(join(server.folder, name), { recursive: true })
    for (const [file, text] of Object.entries(await readSecret(name)))
      await writeFile(join(server.folder, name, file), text)
  }
}

function keys(...args: string[]): Promise<{ failed: boolean; output: string }> {
  const command = [CLI_PROGRAM, 'keys', ...args, `--kubeconfig=${server.kubeconfig}`]
  return new Promise((resolve) => {
    execFile(process.execPath, command, (error, out, err) =>
      resolve({ failed: error !== null, output: out + err }),
    )
  })
}

beforeAll(async () => {
  server = await startApiServer()
  client = createKubeClient(loadKubeConfig(server.kubeconfig), harness)
  const kubectl = createKubectl(server)
  const [port] = await findFreePorts(1)
  const chart = await renderChart({
    hub: { address: `127.0.0.1:${port}`, tlsSecret: 'issued' },
    api: { enabled: false },
  })
  await kubectl(['create', 'namespace', NAMESPACE])
  await kubectl(['create', '--filename=-'], { apiVersion: 'v1', kind: 'List', items: chart })
  const tokenFile = join(server.folder, 'token')
  await writeFile(
    tokenFile,
    await kubectl(['create', 'token', 'tributary-operator', '-n', NAMESPACE, '--audience=tributary-hub']),
  )
  const getSettings = async (part: 'operator' | 'hub') => ({
    ...getEnvironment(getPodSpec(chart, part), { POD_NAME: part, POD_NAMESPACE: NAMESPACE }),
    TRIBUTARY_HEALTH_PORT: '0',
    KUBECONFIG: await server.kubeconfigFor(`system:serviceaccount:${NAMESPACE}:tributary-${part}`, [
      'system:authenticated',
    ]),
  })
  hubEnvironment = { ...(await getSettings('hub')), TRIBUTARY_LISTEN_PORT: String(port) }
  const environment = parseOperatorEnvironment({
    ...(await getSettings('operator')),
    TRIBUTARY_TOKEN_FILE: tokenFile,
  })
  operator = startOperator(environment, { ...harness, registry: new Registry() })
})

afterAll(async () => {
  clearInterval(kubelet)
  await (await operator).stop()
  await hub?.close()
  client.close()
  await server.stop()
})

it("waits for the issuer's Secret, and follows its renewal", async () => {
  await until('the operator to wait', () =>
    harness.lines.some(({ message }) => message.includes('Secret issued')),
  )
  expect(await readSecret(HUB_TLS_SECRET)).toEqual({})
  await writeIssued(await issue())
  await operator
  const renewed = await issue()
  await writeIssued(renewed)
  await expect.poll(() => readSecret(HUB_TLS_SECRET), { timeout: 60_000 }).toEqual(renewed)
  await mountSecrets()
  kubelet = setInterval(() => void mountSecrets().catch(() => undefined), 1000)
  const environment = parseHubEnvironment({
    ...hubEnvironment,
    TRIBUTARY_TLS_FOLDER: join(server.folder, HUB_TLS_SECRET),
    TRIBUTARY_SIGNING_FOLDER: join(server.folder, SIGNING_SECRET),
    TRIBUTARY_DATA_FOLDER: join(server.folder, 'hub'),
    TRIBUTARY_TWINS_TLS_FOLDER: undefined,
  })
  const refuse = (): never => expect.unreachable('the hub has nothing to download or export')
  const outbound = { compilerEntry: COMPILER_ENTRY, fetch: refuse, send: refuse }
  hub = await startHub(environment, {
    ...harness,
    ...outbound,
    registry: new Registry(),
    log: pino({ enabled: false }),
  })
})

it('continues a rotation of both keys, updates running pods, and names an offline node that lacks the CA', async () => {
  const own = await KEY_KINDS.signing.generate()
  const next = await issueNext()
  const file = join(server.folder, 'own.pem')
  const before = (await readPublished())?.['ca.crt'] ?? ''
  await writeFile(file, own['signing.key'] ?? '')
  await writeIssued(next)
  await createKubectl(server)(['create', 'serviceaccount', 'edge', '-n', NAMESPACE])
  const metadata = {
    ...ref('old'),
    labels: { 'app.kubernetes.io/managed-by': 'tributary' },
    annotations: { 'tributary.dev/hub-ca': before },
  }
  const containers = [{ name: 'train', image: 'old', env: [{ name: 'TRIBUTARY_HUB_CA', value: before }] }]
  const spec = { nodeName: 'far', serviceAccountName: 'edge', containers, volumes: [buildTokenVolume()] }
  await client.create(pods, { apiVersion: 'v1', kind: 'Pod', metadata, spec })

  expect(await keys('rotate', 'signing', `--from=${file}`, '--until=add')).toMatchObject({ failed: false })
  expect((await keys('status')).output).toMatch(
    /run: tributary keys rotate signing\n.*valid until 2100.*Secret issued of hub.tlsSecret is not used/s,
  )
  const { failed, output } = await keys(
    ...findCommand('operations', 'tributary keys').command.split(' ').slice(2),
  )
  expect([failed, output.match(/^\w+: (added|switched|retired)/gm)], output).toEqual([
    false,
    ['hub: added', 'signing: switched', 'hub: switched', 'signing: retired', 'hub: retired'],
  ])
  expect(output).toContain(
    `node far (offline): old lacks the newest key; run: kubectl delete pod -n ${NAMESPACE} old`,
  )
  expect([await readSecret(SIGNING_SECRET), await readSecret(HUB_TLS_SECRET)]).toEqual([own, next])
  expect(await readPublished()).toEqual({ 'signing.pub': own['signing.pub'], 'ca.crt': next['ca.crt'] })
  const readAnnotation = async () =>
    (await client.get(pods, ref('old')))?.metadata.annotations?.['tributary.dev/hub-ca']
  await expect.poll(readAnnotation, { timeout: 60_000 }).toBe(next['ca.crt'])
})

it('replaces a compromised key in one write, but not with itself', async () => {
  const before = await readSecret(SIGNING_SECRET)
  const again = await keys('rotate', 'signing', '--compromised', `--from=${join(server.folder, 'own.pem')}`)
  expect(again).toEqual({ failed: true, output: expect.stringContaining('is already trusted') as unknown })
  expect((await keys('rotate', 'signing', 'hub', '--compromised')).output).toContain('new private keys')
  expect(await readSecret(SIGNING_SECRET)).toEqual(before)
  expect((await keys('rotate', 'signing', '--compromised')).output).toMatch(
    /^signing: replaced all keys with .*\nDone/s,
  )
  const trusted = KEY_KINDS.signing.parseBundle((await readPublished())?.['signing.pub'] ?? '')
  expect(trusted.map(({ pem }) => pem === before['signing.pub'])).toEqual([false])
})

it('adds a signing key although the cluster has models and lacks the kind Site', async () => {
  const kubectl = createKubectl(server)
  await kubectl(['create', '--filename=-'], minimalModel())
  await kubectl(['delete', 'customresourcedefinition', 'sites.tributary.dev'])
  const added = await keys('rotate', 'signing', '--until=add')
  expect(added).toEqual({ failed: false, output: expect.stringMatching(/^signing: added /) as unknown })
})
