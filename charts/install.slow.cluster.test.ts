// Tests installing, upgrading and uninstalling the chart on a real API server, including Pod Security and RBAC.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { installOperatorCrds } from '#e2e/prometheus/operator-crds.ts'
import { startApiServer, type ApiServer } from '#e2e/cluster/api-server.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { createKubectl, captureRejection, type Kubectl } from '#crds/testing/cluster.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import { chartFiles } from './chart.ts'
import {
  ADDRESS,
  CHART,
  helm,
  NAMESPACE,
  getPodSpec,
  renderChart,
  renderMonitoring,
  type Workload,
} from './testing/helm.ts'

const VALUES = { hub: { address: ADDRESS } }

let server: ApiServer
let kubectl: Kubectl

beforeAll(async () => {
  server = await startApiServer()
  kubectl = createKubectl(server)
  for (const [name, level] of [
    [NAMESPACE, 'privileged'],
    ['strict', 'restricted'],
  ] as const) {
    const labels = { 'pod-security.kubernetes.io/enforce': level }
    await kubectl(['apply', '--filename=-'], {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name, labels },
    })
  }
}, 180_000)

afterAll(async () => {
  await server.stop()
})

const onCluster = (): string[] => [`--namespace=${NAMESPACE}`, `--kubeconfig=${server.kubeconfig}`]

const install = (chart = CHART, values: object = VALUES): Promise<string> =>
  helm(['upgrade', '--install', 'tributary', chart, ...onCluster()], values)

const uninstall = (): Promise<string> => helm(['uninstall', 'tributary', ...onCluster()])

describe('rendered chart', () => {
  it.each([
    { name: 'with default values', values: {} },
    { name: 'with a hostPath volume', values: { persistence: { type: 'HostPath' } } },
    {
      name: 'behind a load balancer',
      values: { service: { type: 'LoadBalancer' }, persistence: { type: 'EmptyDir' } },
    },
  ])('is accepted by the API server ($name)', async ({ values }) => {
    const items = await renderChart({ hub: { address: ADDRESS, ...values } })
    const apply = ['apply', '--server-side', '--dry-run=server', '--validate=strict', '--filename=-']
    const output = await kubectl(apply, { apiVersion: 'v1', kind: 'List', items })
    expect(output.match(/serverside-applied/g)).toHaveLength(items.length)
  })

  it("enables monitoring only with the Prometheus Operator's CRDs, which accept its objects", async () => {
    const values = { ...VALUES, crds: { install: false }, monitoring: { enabled: true } }
    const tryInstall = () => helm(['install', 'tributary', CHART, '--dry-run=server', ...onCluster()], values)
    expect(await captureRejection(tryInstall())).toContain("the cluster lacks the Prometheus Operator's CRDs")
    await installOperatorCrds(kubectl)
    expect(await tryInstall()).toContain('kind: PodMonitor')
    const podMonitors = { agents: true, agentTlsConfig: { serverName: 'agent' } }
    const objects = await renderMonitoring({ podMonitors }, { agent: { tls: { secretName: 'tls' } } })
    const items = objects.filter(({ kind }) => ['PodMonitor', 'PrometheusRule', 'ConfigMap'].includes(kind))
    const apply = ['apply', '--dry-run=server', '--validate=strict', '--output=name', '--filename=-']
    expect((await kubectl(apply, { apiVersion: 'v1', kind: 'List', items })).trim().split('\n')).toHaveLength(
      6,
    )
  })

  it('contains valid NetworkPolicies', async () => {
    const objects = await renderChart({ ...VALUES, networkPolicy: { enabled: true } })
    const items = objects.filter(({ kind }) => kind === 'NetworkPolicy')
    const apply = ['apply', '--dry-run=server', '--validate=strict', '--output=name', '--filename=-']
    expect((await kubectl(apply, { apiVersion: 'v1', kind: 'List', items })).trim().split('\n')).toEqual([
      'networkpolicy.networking.k8s.io/tributary-operator',
      'networkpolicy.networking.k8s.io/tributary-hub',
    ])
  })

  const createPod = async (component: Workload, namespace: string): Promise<string | undefined> => {
    const spec = getPodSpec(await renderChart(), component)
    const volumes = [...spec.volumes, ...(component === 'hub' ? [{ name: 'data', emptyDir: {} }] : [])]
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: component, namespace },
      spec: { ...spec, volumes },
    }
    return captureRejection(kubectl(['create', '--dry-run=server', '--filename=-'], pod))
  }

  it.each(['operator', 'hub'] as const)(
    'runs the %s in a pod that meets the restricted Pod Security level',
    async (component) => {
      expect(await createPod(component, 'strict')).toBeUndefined()
    },
  )

  it("limits the agent's Pod Security violations to those listed in NOTES.txt", async () => {
    for (const workload of ['agent', 'agent-fetcher'] as const)
      expect(await createPod(workload, NAMESPACE)).toBeUndefined()
    const rejection = (await createPod('agent', 'strict')) ?? ''
    const reasons = /violates PodSecurity "restricted:latest": (.*)/.exec(rejection)?.[1] ?? ''
    const named = reasons.split(/\), /).map((reason) => reason.replace(/ \(.*/, ''))
    expect(named.sort()).toEqual([
      'host namespaces',
      'hostPort',
      'restricted volume types',
      'runAsNonRoot != true',
      'runAsUser=0',
    ])
  })
})

describe('NOTES.txt', () => {
  const notes = async (values: object): Promise<string> => {
    const output = await helm(['install', 'tributary', CHART, '--dry-run=client', ...onCluster()], values)
    return output.slice(output.indexOf('NOTES:'))
  }

  it('shows the hub address, the required Pod Security level and the uninstall commands', async () => {
    const output = await notes(VALUES)
    expect(output).toContain(`Edge nodes reach the hub at ${ADDRESS} (outbound only).`)
    expect(output).toContain('It must forward to port 30843 of any node')
    expect(output).toContain('pod-security.kubernetes.io/enforce=privileged')
    expect(output).toContain('delete persistentvolumeclaim data-tributary-hub-0')
    expect(output).toContain('secret/tributary-{signing-key,')
    expect(output).not.toContain('WARNING')
  })

  it('omits disabled features and warns about an EmptyDir volume and an image on Docker Hub', async () => {
    const values = {
      agent: { enabled: false },
      crds: { keep: false },
      hub: { address: ADDRESS, persistence: { type: 'EmptyDir' } },
      image: { edgeAgent: { tag: '0.4.0' } },
    }
    const output = await notes(values)
    expect(output).toContain('WARNING: hub.persistence.type is EmptyDir.')
    expect(output).toContain('WARNING: a node that lacks tributary/edge-agent:0.4.0')
    for (const absent of ['persistentvolumeclaim', 'customresourcedefinition', 'enforce=privileged']) {
      expect(output).not.toContain(absent)
    }
  })
})

describe('an installed chart', () => {
  beforeAll(async () => {
    await install()
  })

  const isAllowed = async (component: string, action: string, namespace = NAMESPACE): Promise<boolean> => {
    const subject = `--as=system:serviceaccount:${NAMESPACE}:tributary-${component}`
    const rejection = await captureRejection(
      kubectl(['auth', 'can-i', ...action.split(' '), subject, `--namespace=${namespace}`]),
    )
    return rejection === undefined
  }

  it.each([
    ['operator', 'list nodes'],
    ['operator', 'watch nodes'],
    ['operator', 'watch namespaces'],
    ['operator', 'create pods'],
    ['operator', 'patch pods'],
    ['operator', 'delete pods'],
    ['operator', 'patch daemonsets.apps'],
    ['operator', 'delete daemonsets.apps'],
    ['operator', 'create federatedrounds.tributary.dev'],
    ['operator', 'patch federatedrounds.tributary.dev'],
    ['operator', 'patch federatedrounds.tributary.dev --subresource=status'],
    ['operator', 'create events.events.k8s.io'],
    ['hub', 'create tokenreviews.authentication.k8s.io'],
    ['hub', 'get configmaps'],
    ['hub', 'get secrets/tributary-source-s3'],
  ])('allows the %s to %s in any namespace', async (component, action) => {
    expect(await isAllowed(component, action, 'default')).toBe(true)
  })

  it.each([
    ['operator', 'get secrets/tributary-signing-key'],
    ['operator', 'get secrets/tributary-certificate-key'],
    ['operator', 'patch secrets/tributary-signing-key'],
    ['operator', 'create secrets'],
    ['operator', 'patch configmaps/tributary-trust'],
    ['operator', 'update leases.coordination.k8s.io/tributary-operator'],
    ['operator', 'get leases.coordination.k8s.io/tributary-backup'],
    ['operator', 'get deployments.apps/tributary-operator'],
  ])('allows the %s to %s only in the release namespace', async (component, action) => {
    expect(await isAllowed(component, action)).toBe(true)
    expect(await isAllowed(component, action, 'default')).toBe(false)
  })

  it.each([
    ['operator', 'get secrets'],
    ['operator', 'get secrets/another'],
    ['operator', 'patch secrets/another'],
    ['operator', 'list configmaps'],
    ['operator', 'create edgemodels.tributary.dev'],
    ['operator', 'delete deviceprofiles.tributary.dev'],
    ['operator', 'create deployments.apps'],
    ['operator', 'create pods --subresource=exec'],
    ['operator', 'patch nodes'],
    ['operator', 'create clusterrolebindings.rbac.authorization.k8s.io'],
    ['hub', 'get secrets'],
    ['hub', 'get secrets/another'],
    ['hub', 'get secrets/tributary-certificate-key'],
    ['hub', 'list configmaps'],
    ['hub', 'get pods'],
    ['hub', 'list federatedrounds.tributary.dev'],
    ['agent', 'get configmaps'],
    ['agent', 'get pods'],
  ])('does not allow the %s to %s', async (component, action) => {
    expect(await isAllowed(component, action)).toBe(false)
  })

  it('changes no object when it is installed again', async () => {
    const objects = ['deployment', 'statefulset', 'daemonset', 'service', 'clusterrole/tributary-operator']
    const generations = () =>
      kubectl([
        'get',
        `--namespace=${NAMESPACE}`,
        '--output=jsonpath={.items[*].metadata.resourceVersion}',
        objects.slice(0, 4).join(','),
      ])
    const before = await generations()
    await install()
    expect(await generations()).toBe(before)
  })

  it('rejects a second release in the cluster', async () => {
    const second = helm(
      ['install', 'second', CHART, '--namespace=default', `--kubeconfig=${server.kubeconfig}`],
      VALUES,
    )
    expect(await captureRejection(second)).toMatch(/exists and cannot be imported into the current release/)
  })

  it("expands the hub's volume with the two commands in the README", async () => {
    const larger = { hub: { address: ADDRESS, persistence: { size: '20Gi' } } }
    expect(await captureRejection(install(CHART, larger))).toContain('updates to statefulset spec')
    await createBoundClaim()
    const commands = chartFiles()['README.md']?.match(
      /patch persistentvolumeclaim (\S+) \\\n *--patch '(.*)'\n.* delete statefulset (\S+) --cascade=orphan\n/,
    )
    const [, claim = '', patch = '', statefulSet = ''] = commands ?? []
    await kubectl(['patch', 'persistentvolumeclaim', claim, `--namespace=${NAMESPACE}`, `--patch=${patch}`])
    const ref = [statefulSet, `--namespace=${NAMESPACE}`]
    await kubectl(['delete', 'statefulset', ...ref, '--cascade=orphan', '--wait=false'])
    // No garbage collector runs here, so the test removes the finalizer itself. The real garbage collector would also
    // orphan the pods.
    await kubectl([
      'patch',
      'statefulset',
      ...ref,
      '--type=merge',
      '--patch={"metadata":{"finalizers":null}}',
    ])
    await install(CHART, larger)
    const sizeOutput = '--output=jsonpath={..storage}'
    expect(await kubectl(['get', 'statefulset', ...ref, sizeOutput])).toBe('20Gi')
    await uninstall()
    const left = ['persistentvolumeclaim', claim, `--namespace=${NAMESPACE}`]
    await kubectl(['patch', ...left, '--patch={"metadata":{"finalizers":null}}'])
    await kubectl(['delete', ...left])
  })
})

/** Creates the hub's PVC in the Bound state, as a provisioner would. Its storage class allows expansion. */
async function createBoundClaim(): Promise<void> {
  const storageClassName = 'growing'
  await kubectl(['apply', '--filename=-'], {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: storageClassName },
    provisioner: 'example.com/none',
    allowVolumeExpansion: true,
  })
  const name = 'data-tributary-hub-0'
  const requests = { storage: '10Gi' }
  await kubectl(['apply', '--filename=-'], {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace: NAMESPACE },
    spec: { accessModes: ['ReadWriteOnce'], storageClassName, volumeName: 'one', resources: { requests } },
  })
  const status = JSON.stringify({ status: { phase: 'Bound', capacity: requests } })
  const patch = ['--subresource=status', '--type=merge', `--patch=${status}`]
  await kubectl(['patch', 'persistentvolumeclaim', name, `--namespace=${NAMESPACE}`, ...patch])
}

describe('helm upgrade', () => {
  const phaseColumn = async (): Promise<string> =>
    kubectl([
      'get',
      'customresourcedefinition',
      'federatedrounds.tributary.dev',
      '--output=jsonpath={..additionalPrinterColumns[0].description}',
    ])

  /** Writes a copy of the chart with one changed description, to stand in for an older version. */
  const writeOlderChart = (): string => {
    const dir = mkdtempSync(join(server.folder, 'chart-'))
    for (const [path, content] of Object.entries(chartFiles())) {
      mkdirSync(dirname(join(dir, path)), { recursive: true })
      writeFileSync(join(dir, path), content.replace('Current phase of the campaign.', 'As it was.'))
    }
    return dir
  }

  it('upgrades the CRDs and preserves existing custom resources', async () => {
    const older = writeOlderChart()
    await install(older)
    rmSync(older, { recursive: true })
    expect(await phaseColumn()).toBe('As it was.')
    await waitFor({ what: 'FederatedRounds to be served', timeoutMs: 30_000 }, async () =>
      (await captureRejection(kubectl(['apply', '--filename=-'], minimalRound()))) === undefined
        ? true
        : undefined,
    )
    await install()
    expect(await phaseColumn()).toBe('Current phase of the campaign.')
    expect(await kubectl(['get', 'fr', '--output=name'])).toContain('/digits')
  })
})

describe('uninstalling', () => {
  const LABEL = '--selector=app.kubernetes.io/name=tributary'

  /** Lists all objects, of any listable kind, that have the chart's label or name. */
  const left = async (): Promise<string[]> => {
    const resources = (await kubectl(['api-resources', '--verbs=list', '--output=name'])).trim().split('\n')
    const kinds = resources.filter((resource) => !resource.startsWith('events')).join(',')
    const labelled = await kubectl([
      'get',
      kinds,
      '--all-namespaces',
      LABEL,
      '--output=name',
      '--ignore-not-found',
    ])
    const named = await kubectl([
      'get',
      kinds,
      `--namespace=${NAMESPACE}`,
      '--output=name',
      '--ignore-not-found',
    ])
    // The group's APIService is removed some time after the CRDs.
    const isApiService = (name: string): boolean => name.startsWith('apiservice')
    const ours = [...labelled.split('\n'), ...named.split('\n').filter((name) => name.includes('tributary'))]
    return [
      ...new Set(
        ours.filter((name) => name !== '' && !isApiService(name) && name !== `namespace/${NAMESPACE}`),
      ),
    ].sort()
  }

  it('keeps the CRDs and custom resources when crds.keep is true', async () => {
    await install()
    await uninstall()
    expect(await left()).toEqual([
      'customresourcedefinition.apiextensions.k8s.io/campaignrecords.tributary.dev',
      'customresourcedefinition.apiextensions.k8s.io/deviceprofiles.tributary.dev',
      'customresourcedefinition.apiextensions.k8s.io/edgemodels.tributary.dev',
      'customresourcedefinition.apiextensions.k8s.io/federatedrounds.tributary.dev',
      'customresourcedefinition.apiextensions.k8s.io/privacybudgets.tributary.dev',
      'customresourcedefinition.apiextensions.k8s.io/sites.tributary.dev',
    ])
    expect(await kubectl(['get', 'fr', '--output=name'])).toContain('/digits')
  })

  it('lets a differently named release use --take-ownership to adopt leftover CRDs', async () => {
    const release = (name: string, ...flags: string[]): Promise<string> =>
      helm(['install', name, CHART, ...flags, ...onCluster()], VALUES)
    expect(await captureRejection(release('other'))).toContain('cannot be imported into the current release')
    await release('other', '--take-ownership')
    await helm(['uninstall', 'other', ...onCluster()])
    await release('tributary', '--take-ownership')
    await uninstall()
    expect(await kubectl(['get', 'fr', '--output=name'])).toContain('/digits')
  })

  it('removes every object, including adopted CRDs, when crds.keep is false', async () => {
    await install(CHART, { ...VALUES, crds: { keep: false } })
    await uninstall()
    await waitFor({ what: 'all objects to be deleted', timeoutMs: 60_000 }, async () =>
      (await left()).length === 0 ? true : undefined,
    )
  })
})
