// Runs the operator with the chart's RBAC rules on a real API server and checks that no request is forbidden.
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto'
import { Registry } from 'prom-client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { binFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { startApiServer, type ApiServer } from '#e2e/cluster/api-server.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { createKubectl, captureRejection, type Kubectl } from '#crds/testing/cluster.ts'
import { minimalModel, minimalProfile, minimalRound, type Manifest } from '#crds/testing/manifests.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { parseOperatorEnvironment } from '#operator/settings.ts'
import { startOperator, type RunningOperator } from '#operator/start.ts'
import { readmeFile } from './readme.ts'
import { ADDRESS, CHART, getEnvironment, helm, NAMESPACE, getPodSpec, renderChart } from './testing/helm.ts'

const ACCOUNT = `system:serviceaccount:${NAMESPACE}:tributary-operator`

const KEYS = [
  ...['signing-key', 'certificate-key', 'hub-tls', 'api-tls', 'twins-tls'].map(
    (name) => `secret/tributary-${name}`,
  ),
  ...['trust', 'twins-ca'].map((name) => `configmap/tributary-${name}`),
]

interface Owned {
  metadata: { name: string; uid: string; ownerReferences?: { kind: string; name: string; uid: string }[] }
  data: Record<string, string>
}

interface AuditEntry {
  user: { username: string }
  verb: string
  requestURI: string
  responseStatus?: { code: number }
}

describe("operator with the chart's RBAC rules", () => {
  let server: ApiServer
  let kubectl: Kubectl
  let operator: RunningOperator | undefined

  beforeAll(async () => {
    server = await startApiServer()
    kubectl = createKubectl(server)
    const target = [`--namespace=${NAMESPACE}`, '--create-namespace', `--kubeconfig=${server.kubeconfig}`]
    await helm(['install', 'tributary', CHART, ...target], { hub: { address: ADDRESS } })
    operator = await start()
  }, 240_000)

  async function start(
    values: { hub?: object; [name: string]: unknown } = {},
    harness = createHarness(),
  ): Promise<RunningOperator> {
    const chart = await renderChart({
      ...values,
      crds: { install: false },
      hub: { address: ADDRESS, ...values.hub },
    })
    const provided = { POD_NAME: 'tributary-operator-0', POD_NAMESPACE: NAMESPACE }
    const environment = parseOperatorEnvironment({
      ...getEnvironment(getPodSpec(chart, 'operator'), provided),
      // No hub runs here: the operator must start and report status without a hub.
      TRIBUTARY_HUB_ADDRESS: '127.0.0.1:9',
      TRIBUTARY_HEALTH_PORT: '0',
      TRIBUTARY_API_PORT: '0',
      KUBECONFIG: await server.kubeconfigFor(ACCOUNT, ['system:authenticated', 'system:serviceaccounts']),
    })
    return startOperator(environment, { ...harness, registry: new Registry() })
  }

  afterAll(async () => {
    await server.stop()
  })

  const read = async (resource: string): Promise<Owned> =>
    JSON.parse(
      await kubectl(['get', ...resource.split(' '), `--namespace=${NAMESPACE}`, '--output=json']),
    ) as Owned

  const readKeys = async (): Promise<Owned[]> =>
    ((await read(KEYS.join(' '))) as unknown as { items: Owned[] }).items

  const listKeyOwners = async (): Promise<string[][]> =>
    (await readKeys()).map(({ metadata }) => (metadata.ownerReferences ?? []).map(({ uid }) => uid))

  const getReadyReason = (resource: string): Promise<string> =>
    kubectl([
      'get',
      ...resource.split(' '),
      '--output=jsonpath={.status.conditions[?(@.type=="Ready")].reason}',
    ])

  it('creates the keys without an owner, and the Lease with its Deployment as the owner', async () => {
    await waitFor({ what: 'the lease', timeoutMs: 60_000 }, async () =>
      (await captureRejection(read('lease tributary-operator').then(() => ''))) === undefined
        ? true
        : undefined,
    )
    const { metadata } = await read('deployment tributary-operator')
    expect((await read('lease tributary-operator')).metadata.ownerReferences).toMatchObject([
      { kind: 'Deployment', uid: metadata.uid },
    ])
    expect(await listKeyOwners()).toEqual(KEYS.map(() => []))
  })

  it('exposes only the CA certificate and the public key to agents', async () => {
    const trust = (await read('configmap tributary-trust')).data
    const secret = (await read('secret tributary-signing-key')).data
    const signingKey = createPrivateKey(Buffer.from(secret['signing.key'] ?? '', 'base64').toString())
    const published = createPublicKey(signingKey).export({ type: 'spki', format: 'pem' })
    expect(trust['signing.pub']).toBe(published)
    const tls = (await read('secret tributary-hub-tls')).data
    const certificate = new X509Certificate(Buffer.from(tls['tls.crt'] ?? '', 'base64'))
    expect(certificate.verify(new X509Certificate(trust['ca.crt'] ?? '').publicKey)).toBe(true)
    expect(Object.keys(trust).sort()).toEqual(['ca.crt', 'signing.pub'])
    expect(JSON.stringify(trust)).not.toContain('PRIVATE')
  })

  it('reconciles all kinds without a forbidden request', async () => {
    const mqtt = { address: 'mqtt://127.0.0.1', topic: 'press/{device}' }
    const sensors = [{ name: 'vibration', mqtt, properties: [{ name: 'rms' }] }]
    const apply = (manifest: Manifest) => kubectl(['apply', '--filename=-'], manifest)
    // The operator rewrites a restored account before it writes the status.
    const budget = {
      ...minimalModel(),
      kind: 'PrivacyBudget',
      spec: { dataset: 'other', protects: 'Rows', epsilon: 1, delta: 0.000001 },
      account: { formatVersion: 1, revision: 1, entries: [] },
    }
    for (const manifest of [minimalProfile({ sensors }), minimalModel(), minimalRound(), budget])
      await apply(manifest)
    for (const resource of ['devprof gateway', 'em digits', 'fr digits', 'pb digits']) {
      await waitFor({ what: `a status of ${resource}`, timeoutMs: 60_000 }, async () =>
        (await getReadyReason(resource)) === '' ? undefined : true,
      )
    }
    const collectors = () => kubectl(['get', 'daemonsets', '--output=name'])
    const untilPresent = (isPresent: boolean) => async () =>
      ((await collectors()) !== '') === isPresent || undefined
    await waitFor({ what: 'collectors', timeoutMs: 60_000 }, untilPresent(true))
    await apply(minimalProfile())
    await waitFor({ what: 'the collectors to be deleted', timeoutMs: 60_000 }, untilPresent(false))
    const requests = (await server.readAuditLog())
      .split('\n')
      .filter((line) => line.includes(ACCOUNT))
      .map((line) => JSON.parse(line) as AuditEntry)
    expect(requests.length).toBeGreaterThan(20)
    const forbidden = requests.filter(({ responseStatus }) => responseStatus?.code === 403)
    expect(forbidden.map(({ verb, requestURI }) => `${verb} ${requestURI}`)).toEqual([])
  })

  it('releases its lease on shutdown', async () => {
    await operator?.stop()
    const holder = [
      'get',
      'lease',
      'tributary-operator',
      `--namespace=${NAMESPACE}`,
      '--output=jsonpath={.spec.holderIdentity}',
    ]
    expect(await kubectl(holder)).toBe('')
  })

  describe('after an upgrade', () => {
    const REMOVE = { hub: { persistence: { keep: false } } }
    const restart = async (...args: Parameters<typeof start>): Promise<void> => (await start(...args)).stop()
    const patch = (objects: string[], type: string, change: object): Promise<string> =>
      kubectl([
        'patch',
        ...objects,
        `--namespace=${NAMESPACE}`,
        `--type=${type}`,
        `--patch=${JSON.stringify(change)}`,
      ])

    /** Gives the keys the owner that they had in release 0.3.0. */
    async function giveToDeployment(objects = KEYS, others: object[] = []): Promise<string> {
      const { name, uid } = (await read('deployment tributary-operator')).metadata
      const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'Deployment', name, uid }, ...others]
      await patch(objects, 'merge', { metadata: { ownerReferences } })
      return uid
    }

    it('releases the unchanged keys from the Deployment, also with two replicas and for APIs that are off', async () => {
      const before = (await readKeys()).map(({ data }) => data)
      await giveToDeployment()
      const values = { api: { enabled: false }, twins: { enabled: false } }
      await Promise.all([restart(values), restart(values)])
      expect(await listKeyOwners()).toEqual(KEYS.map(() => []))
      expect((await readKeys()).map(({ data }) => data)).toEqual(before)
    })

    it('follows hub.persistence.keep in both directions, for existing and new keys', async () => {
      const { uid } = (await read('serviceaccount tributary-hub')).metadata
      await giveToDeployment(['secret/tributary-hub-tls'])
      await kubectl(['delete', 'secret/tributary-twins-tls', `--namespace=${NAMESPACE}`])
      await restart(REMOVE)
      expect(await listKeyOwners()).toEqual(KEYS.map(() => [uid]))
      await restart()
      expect(await listKeyOwners()).toEqual(KEYS.map(() => []))
    })

    it('leaves a key to another controller that owns it', async () => {
      const sealed = { apiVersion: 'bitnami.com/v1alpha1', kind: 'SealedSecret', name: 'key', uid: 'sealed' }
      await giveToDeployment(['secret/tributary-signing-key'], [sealed])
      await restart(REMOVE)
      expect((await read('secret tributary-signing-key')).metadata.ownerReferences).toEqual([sealed])
    })

    it('starts with a warning if it may not patch the Secrets, and the command in the README releases them', async () => {
      const uid = await giveToDeployment()
      const { rules } = (await read('role tributary-operator')) as unknown as {
        rules: { resourceNames?: string[] }[]
      }
      const index = rules.findIndex(({ resourceNames }) => resourceNames?.includes('tributary-signing-key'))
      await patch(['role/tributary-operator'], 'json', [
        { op: 'replace', path: `/rules/${index}/verbs`, value: ['get'] },
      ])
      const harness = createHarness()
      await restart({}, harness)
      expect(harness.lines.filter(({ message }) => message.includes('the owner of a key'))).toHaveLength(5)
      expect((await listKeyOwners())[0]).toEqual([uid])

      const [command = 'false'] = /kubectl get --ignore-not-found secret[^]*?\n\n/.exec(readmeFile()) ?? []
      await run('bash', [
        '-c',
        `PATH=$0:$PATH; export KUBECONFIG=$1; ${command}`,
        binFolder,
        server.kubeconfig,
      ])
      expect(await listKeyOwners()).toEqual(KEYS.map(() => []))
    })
  })
})
