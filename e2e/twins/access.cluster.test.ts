// Runs the hub with the chart's settings and RBAC rules on a real API server, and calls its twins API with real tokens.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pino } from 'pino'
import { Registry } from 'prom-client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ADDRESS, getEnvironment, getPodSpec, NAMESPACE, renderChart } from '#charts/testing/helm.ts'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { type ApiServer, startApiServer } from '#e2e/cluster/api-server.ts'
import type { RunningHub } from '#hub/options.ts'
import { parseHubEnvironment } from '#hub/settings.ts'
import { startHub } from '#hub/start.ts'
import { ALLOWED_TTL_MS } from '#hub/twins/gate.ts'
import { RECHECK_MS } from '#hub/twins/stream.ts'
import { type Endpoint, fetchJson, openStream } from '#hub/twins/testing/client.ts'
import { ensureTrust, ensureTwinsCertificates } from '#operator/bootstrap/trust.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { loadKubeConfig } from '#operator/kube/kube-config.ts'
import { createKubeMetrics } from '#operator/kube/metrics.ts'
import { ManualClock } from '#operator/kube/testing/manual-clock.ts'
import { COMPILER_ENTRY } from '#hub/testing/compiler.ts'

const CITY = '/v1/namespaces/city'
const ACCOUNTS = ['reader', 'limited', 'stranger', 'revoked']

const clock = new ManualClock(Date.now())
let server: ApiServer
let kubectl: Kubectl
let hub: RunningHub | undefined
let endpoint: Endpoint

const toKubeconfig = (namespace: string, name: string): Promise<string> =>
  server.kubeconfigFor(`system:serviceaccount:${namespace}:${name}`, ['system:serviceaccounts'])

async function createToken(account: string, flags = ['--audience=tributary-twins']): Promise<string> {
  return (await kubectl(['create', 'token', account, '--namespace=apps', '--duration=10m', ...flags])).trim()
}

function listUserObjects(): object[] {
  const rbac = { apiVersion: 'rbac.authorization.k8s.io/v1' }
  const bind = (name: string, kind: string, role: string): object => ({
    ...rbac,
    kind: 'RoleBinding',
    metadata: { name, namespace: 'city' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind, name: role },
    subjects: [{ kind: 'ServiceAccount', name, namespace: 'apps' }],
  })
  const rule = { apiGroups: ['tributary.dev'], resources: ['deviceprofiles/twins'], verbs: ['get'] }
  const rules = [{ ...rule, resourceNames: ['roadside'] }]
  return [
    ...[NAMESPACE, 'apps', 'city'].map((name) => ({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name },
    })),
    ...ACCOUNTS.map((name) => ({
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { name, namespace: 'apps' },
    })),
    ...['reader', 'revoked'].map((name) => bind(name, 'ClusterRole', 'tributary-twins-reader')),
    { ...rbac, kind: 'Role', metadata: { name: 'roadside', namespace: 'city' }, rules },
    bind('limited', 'Role', 'roadside'),
    bind('stranger', 'ClusterRole', 'tributary-edit'),
  ]
}

/** Creates the Secrets as the operator does, those of earlier releases first. */
async function bootstrap(): Promise<void> {
  const config = loadKubeConfig(await toKubeconfig(NAMESPACE, 'tributary-operator'))
  const client = createKubeClient(config, { metrics: createKubeMetrics(new Registry()) })
  const options = { client, namespace: NAMESPACE, ownerReferences: [], now: Date.now() }
  await ensureTrust(options)
  await ensureTwinsCertificates(options)
  client.close()
}

/** Does the kubelet's part. */
async function mountSecret(name: string): Promise<string> {
  const json = await kubectl(['get', 'secret', name, `--namespace=${NAMESPACE}`, '--output=jsonpath={.data}'])
  const dir = join(server.folder, name)
  await mkdir(dir)
  for (const [key, value] of Object.entries(JSON.parse(json) as Record<string, string>))
    await writeFile(join(dir, key), atob(value))
  return dir
}

beforeAll(async () => {
  server = await startApiServer()
  kubectl = createKubectl(server)
  const chart = await renderChart({ hub: { address: ADDRESS }, crds: { install: false } })
  await kubectl(['create', '--filename=-'], {
    apiVersion: 'v1',
    kind: 'List',
    items: [...listUserObjects(), ...chart],
  })
  await bootstrap()
  const environment = parseHubEnvironment({
    ...getEnvironment(getPodSpec(chart, 'hub'), { POD_NAMESPACE: NAMESPACE }),
    TRIBUTARY_LISTEN_PORT: '0',
    TRIBUTARY_HEALTH_PORT: '0',
    TRIBUTARY_TWINS_LISTEN_PORT: '0',
    TRIBUTARY_TLS_FOLDER: await mountSecret('tributary-hub-tls'),
    TRIBUTARY_SIGNING_FOLDER: await mountSecret('tributary-signing-key'),
    TRIBUTARY_TWINS_TLS_FOLDER: await mountSecret('tributary-twins-tls'),
    TRIBUTARY_DATA_FOLDER: join(server.folder, 'hub'),
    KUBECONFIG: await toKubeconfig(NAMESPACE, 'tributary-hub'),
  })
  const refuse = (): never => expect.unreachable('the hub has nothing to download or export')
  hub = await startHub(environment, {
    clock,
    random: Math.random,
    registry: new Registry(),
    log: pino({ enabled: false }),
    compilerEntry: COMPILER_ENTRY,
    fetch: refuse,
    send: refuse,
  })
  // An account of another namespace, without any role for it, fetches the CA.
  const ca = await kubectl([
    ...['get', 'configmap', 'tributary-twins-ca', `--namespace=${NAMESPACE}`],
    ...['--output=jsonpath={.data.ca\\.crt}', '--as=system:serviceaccount:apps:stranger'],
  ])
  endpoint = { port: hub.twinsPort ?? 0, ca, servername: `tributary-twins.${NAMESPACE}.svc` }
})

afterAll(async () => {
  await hub?.close()
  await server.stop()
})

describe('a request', () => {
  it.each([
    { account: 'reader', path: `${CITY}/twins`, status: 200 },
    { account: 'reader', path: '/v1/namespaces/apps/twins', status: 403 },
    { account: 'stranger', path: `${CITY}/twins`, status: 403 },
    { account: 'stranger', path: `${CITY}/deviceprofiles/roadside/twins/events`, status: 403 },
    // Allowed, but this hub has no profiles.
    { account: 'limited', path: `${CITY}/deviceprofiles/roadside/twins`, status: 404 },
    { account: 'limited', path: `${CITY}/deviceprofiles/tunnel/twins`, status: 403 },
    { account: 'limited', path: `${CITY}/twins/events`, status: 403 },
  ])('of $account for $path gets $status', async ({ account, path, status }) => {
    expect(await fetchJson(endpoint, path, { token: await createToken(account) })).toMatchObject({ status })
  })

  it.each([
    { audience: 'the edge nodes', flags: ['--audience=tributary-hub'] },
    { audience: 'the API server', flags: [] },
  ])('gets 401 with a token for $audience', async ({ flags }) => {
    const token = await createToken('reader', flags)
    expect(await fetchJson(endpoint, `${CITY}/twins`, { token })).toMatchObject({ status: 401 })
  })

  it('gets 401 with a token whose signature is wrong', async () => {
    const token = (await createToken('reader')).replace(/\.[^.]*$/, '.AAAA')
    expect(await fetchJson(endpoint, `${CITY}/twins`, { token })).toMatchObject({ status: 401 })
  })
})

describe('a stream', () => {
  async function readEndAfter(token: string, change: () => Promise<unknown>): Promise<unknown> {
    const stream = await openStream(endpoint, `${CITY}/twins/events`, { token })
    await stream.readUntil('synced')
    await change()
    // The API server's own caches lag, so it may take several reviews.
    let end: unknown
    const reading = stream.readUntil('end').then((events) => (end = events.at(-1)?.data['reason']))
    const advance = async (): Promise<unknown> => {
      await clock.advance(ALLOWED_TTL_MS + RECHECK_MS)
      return end
    }
    await expect.poll(advance, { interval: 1_000, timeout: 30_000 }).toBeDefined()
    return reading
  }

  it('ends when its role is revoked', async () => {
    const revoke = () => kubectl(['delete', 'rolebinding', 'revoked', '--namespace=city'])
    expect(await readEndAfter(await createToken('revoked'), revoke)).toBe('Forbidden')
  })

  it('ends when its token expires, even if the API server still accepts it', async () => {
    const token = await createToken('reader')
    const before = clock.now()
    const expire = async (): Promise<void> => {
      clock.setWall(Date.now() + 600_000)
      await clock.advance(RECHECK_MS)
    }
    expect(await readEndAfter(token, expire)).toBe('Unauthenticated')
    clock.setWall(before)
  })

  it('ends while the API server is down, and requests get 503', async () => {
    const token = await createToken('reader')
    expect(await readEndAfter(token, () => server.apiServer.kill())).toBe('Unavailable')
    const refused = { status: 503, headers: { 'retry-after': '2' }, body: { reason: 'Unavailable' } }
    expect(await fetchJson(endpoint, `${CITY}/twins`, { token })).toMatchObject(refused)
  })
})
