// Tests what Helm renders for valid values and which errors it prints for invalid ones. Needs helm but no API server.
import { describe, expect, it } from 'vitest'
import { parseOperatorEnvironment } from '#operator/settings.ts'
import { FetchSettings, ServingSettings } from '#edge-agent/environment.ts'
import { captureRejection } from '#crds/testing/cluster.ts'
import { parseHubEnvironment } from '#hub/settings.ts'
import packageDescription from '../package.json' with { type: 'json' }
import {
  ADDRESS,
  CHART,
  type Rendered,
  type Workload,
  getEnvironment,
  find,
  helm,
  getPodSpec,
  renderChart,
} from './testing/helm.ts'

const withAddress = (values: Record<string, object> = {}): Record<string, object> => ({
  ...values,
  hub: { address: ADDRESS, ...values['hub'] },
})

describe('helm lint', () => {
  it.each([
    { name: 'no values', values: {} },
    { name: 'an address', values: withAddress() },
    {
      name: 'agents and CRDs disabled',
      values: withAddress({ agent: { enabled: false }, crds: { install: false } }),
    },
  ])('passes with $name', async ({ values }) => {
    expect(await helm(['lint', '--strict', CHART], values)).toContain('0 chart(s) failed')
  })
})

describe('helm template', () => {
  const service = async (values: object) => find(await renderChart(values), 'Service', 'tributary-hub')
  const hubVolumes = async (persistence: object) =>
    getPodSpec(await renderChart(withAddress({ hub: { persistence } })), 'hub').volumes.filter(
      ({ name }) => name === 'data',
    )

  it('renders every object with the chart labels, in the release namespace', async () => {
    const objects = await renderChart()
    for (const { kind, metadata } of objects) {
      expect(metadata.labels).toMatchObject({
        'app.kubernetes.io/name': 'tributary',
        'app.kubernetes.io/instance': 'tributary',
      })
      const clusterWide = /^(Cluster|CustomResourceDefinition|ValidatingAdmissionPolicy)/.test(kind)
      expect([kind, metadata.namespace]).toEqual([kind, clusterWide ? undefined : 'tributary-system'])
    }
    expect(objects).toHaveLength(46)
  })

  it('merges security contexts over the defaults', async () => {
    const podSecurityContext = { seLinuxOptions: { level: 's0:c1,c2' } }
    const securityContext = { readOnlyRootFilesystem: false, capabilities: { add: ['NET_BIND_SERVICE'] } }
    const values = {
      podSecurityContext,
      securityContext: { ...securityContext, allowPrivilegeEscalation: null },
    }
    const objects = await renderChart(withAddress({ operator: values, hub: values, agent: values }))
    for (const workload of ['operator', 'hub', 'agent', 'agent-fetcher'] as const) {
      const pod = getPodSpec(objects, workload)
      expect(pod['securityContext']).toMatchObject({
        ...podSecurityContext,
        seccompProfile: { type: 'RuntimeDefault' },
      })
      expect(pod.containers[0]?.securityContext).toMatchObject({
        allowPrivilegeEscalation: false,
        readOnlyRootFilesystem: false,
        capabilities: { add: ['NET_BIND_SERVICE'], drop: ['ALL'] },
      })
    }
  })

  it('exposes the hub as a NodePort by default, or as a LoadBalancer', async () => {
    expect((await service(withAddress())).spec).toMatchObject({
      type: 'NodePort',
      ports: [{ port: 8443, nodePort: 30843 }],
    })
    const balanced = withAddress({ hub: { service: { type: 'LoadBalancer', annotations: { a: 'b' } } } })
    const loadBalancer = await service(balanced)
    expect(loadBalancer.spec).toMatchObject({ type: 'LoadBalancer', ports: [{ port: 8443 }] })
    expect(JSON.stringify(loadBalancer.spec)).not.toContain('nodePort')
    expect(loadBalancer.metadata.annotations).toEqual({ a: 'b' })
  })

  it("uses the configured volume type for the hub's data", async () => {
    const claimed = find(await renderChart(), 'StatefulSet', 'tributary-hub').spec
    expect(claimed).toMatchObject({
      volumeClaimTemplates: [
        { metadata: { name: 'data' }, spec: { resources: { requests: { storage: '10Gi' } } } },
      ],
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain' },
    })
    expect(JSON.stringify(claimed)).not.toContain('storageClassName')
    expect(await hubVolumes({})).toEqual([])
    expect(await hubVolumes({ type: 'EmptyDir', size: '1Gi' })).toEqual([
      { name: 'data', emptyDir: { sizeLimit: '1Gi' } },
    ])
    expect(await hubVolumes({ type: 'HostPath', hostPath: '/srv/hub' })).toEqual([
      { name: 'data', hostPath: { path: '/srv/hub', type: 'Directory' } },
    ])
  })

  it('sets the storage class, and deletes the claim on uninstall when keep is false', async () => {
    const persistence = { storageClassName: 'fast', keep: false }
    const { spec } = find(
      await renderChart(withAddress({ hub: { persistence } })),
      'StatefulSet',
      'tributary-hub',
    )
    expect(spec).toMatchObject({
      volumeClaimTemplates: [{ spec: { storageClassName: 'fast' } }],
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
    })
  })

  it.each([
    [
      'the default of 0.4.0',
      { repository: 'tributary/edge-agent', tag: '0.5.0' },
      'tributary.invalid/edge-agent:0.5.0',
    ],
    ['a pinned older release', { tag: '0.4.0' }, 'tributary/edge-agent:0.4.0'],
    [
      'a mirror of Docker Hub',
      { repository: 'docker.io/tributary/edge-agent', tag: '1' },
      'docker.io/tributary/edge-agent:1',
    ],
  ])('names the image that the nodes have with %s', async (_, edgeAgent, expected) => {
    const objects = await renderChart({
      hub: { address: ADDRESS },
      crds: { install: false },
      image: { edgeAgent },
    })
    expect(getPodSpec(objects, 'agent').containers[0]?.image).toBe(expected)
  })

  it("references images by tag, by digest, or by the chart's appVersion", async () => {
    const digest = `sha256:${'a'.repeat(64)}`
    const image = {
      operator: { repository: 'registry.example.com/operator', tag: 'dev', pullPolicy: 'Never' },
      edgeAgent: { digest, tag: 'unused' },
    }
    const objects = await renderChart({ ...withAddress(), image, imagePullSecrets: [{ name: 'registry' }] })
    for (const component of ['operator', 'hub'] as const) {
      const [container] = getPodSpec(objects, component).containers
      expect(container).toMatchObject({
        image: 'registry.example.com/operator:dev',
        imagePullPolicy: 'Never',
      })
    }
    const agent = getPodSpec(objects, 'agent')
    expect(agent.containers[0]?.image).toBe(`tributary.invalid/edge-agent@${digest}`)
    expect(agent['imagePullSecrets']).toEqual([{ name: 'registry' }])
    expect(getPodSpec(await renderChart(), 'hub').containers[0]?.image).toBe(
      `tributary.invalid/operator:${packageDescription.version}`,
    )
  })

  it("applies each component's pod values", async () => {
    const own = {
      resources: { limits: { cpu: 2 } },
      nodeSelector: { disk: 'fast' },
      tolerations: [{ key: 'a', operator: 'Exists' }],
      affinity: { podAntiAffinity: {} },
      podAnnotations: { scrape: 'true' },
      serviceAccount: { annotations: { role: 'x' } },
    }
    const objects = await renderChart(withAddress({ operator: own, hub: own, agent: own }))
    for (const component of ['operator', 'hub', 'agent'] as const) {
      const { nodeSelector, tolerations, affinity, containers } = getPodSpec(objects, component)
      expect({ nodeSelector, tolerations, affinity }).toMatchObject({
        nodeSelector: own.nodeSelector,
        tolerations: own.tolerations,
        affinity: own.affinity,
      })
      expect(containers[0]?.resources).toMatchObject(own.resources)
      const workload = objects.find(
        ({ kind, metadata, spec }) =>
          spec && metadata.name === `tributary-${component}` && kind !== 'Service',
      )
      expect(workload?.spec?.template.metadata).toMatchObject({ annotations: { scrape: 'true' } })
      const account = find(objects, 'ServiceAccount', `tributary-${component}`)
      expect(account.metadata.annotations).toEqual({ role: 'x' })
    }
  })

  it('sets a PriorityClass on each workload only if one is configured', async () => {
    const workloads = ['operator', 'hub', 'agent', 'agent-fetcher'] as const
    const classes = (objects: Rendered[]) =>
      workloads.map((name) => getPodSpec(objects, name)['priorityClassName'])
    const names = ['operator', 'hub', 'agent', 'collector']
    const values = Object.fromEntries(names.map((name) => [name, { priorityClassName: name }]))
    const objects = await renderChart(withAddress(values))
    expect(classes(objects)).toEqual(['operator', 'hub', 'agent', 'agent'])
    const environment = getEnvironment(getPodSpec(objects, 'operator'), { POD_NAME: 'a', POD_NAMESPACE: 'b' })
    expect(parseOperatorEnvironment(environment).TRIBUTARY_COLLECTOR.priorityClassName).toBe('collector')
    expect(classes(await renderChart())).toEqual(workloads.map(() => undefined))
  })

  it('mounts a token into the fetcher but not into the serving pod', async () => {
    const objects = await renderChart()
    const volumesOf = (workload: Workload) => getPodSpec(objects, workload).volumes.map(({ name }) => name)
    expect([volumesOf('agent'), volumesOf('agent-fetcher')]).toEqual([
      ['trust', 'store'],
      ['token', 'store'],
    ])
    for (const workload of ['agent', 'agent-fetcher'] as const)
      expect(getPodSpec(objects, workload)['automountServiceAccountToken']).toBe(false)
  })

  it("gives the fetcher the agent's placement and model store, but separate resources and annotations", async () => {
    const fetcher = { resources: { limits: { memory: '99Mi' } }, podAnnotations: { a: 'b' } }
    const place = { nodeSelector: { disk: 'fast' }, hostNetwork: false, storePath: '/srv/models' }
    const objects = await renderChart(
      withAddress({ agent: { ...place, podAnnotations: { port: '8000' }, fetcher } }),
    )
    const serving = getPodSpec(objects, 'agent')
    const fetching = getPodSpec(objects, 'agent-fetcher')
    for (const shared of ['nodeSelector', 'tolerations', 'hostNetwork', 'serviceAccountName'])
      expect(fetching[shared]).toEqual(serving[shared])
    expect(fetching.volumes).toEqual(expect.arrayContaining(serving.volumes.slice(1)))
    expect(fetching.containers[0]?.resources).toMatchObject(fetcher.resources)
    const { spec } = find(objects, 'DaemonSet', 'tributary-agent-fetcher')
    expect(spec?.template.metadata).toMatchObject({ annotations: fetcher.podAnnotations })
  })

  it('renders the fetcher without resources when its resources value is null', async () => {
    const objects = await renderChart(withAddress({ agent: { fetcher: { resources: null } } }))
    expect(getPodSpec(objects, 'agent-fetcher').containers[0]).not.toHaveProperty('resources')
  })

  it('runs agents on the host network unless hostNetwork is false', async () => {
    expect(getPodSpec(await renderChart(), 'agent')['hostNetwork']).toBe(true)
    const apart = getPodSpec(
      await renderChart(withAddress({ agent: { hostNetwork: false, port: 9000 } })),
      'agent',
    )
    expect(apart['hostNetwork']).toBeUndefined()
    expect(apart.containers[0]).toMatchObject({ ports: [{ containerPort: 9000 }] })
    expect(apart.containers[0]?.args.slice(-2)).toEqual(['--port', '9000'])
  })

  it('accepts maxUnavailable as a number or a percentage', async () => {
    const allowed = async (maxUnavailable: string | number): Promise<unknown> =>
      find(await renderChart(withAddress({ agent: { maxUnavailable } })), 'DaemonSet', 'tributary-agent')
        .spec?.['updateStrategy']
    expect(await allowed(3)).toEqual({ type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 3 } })
    expect(await allowed('20%')).toEqual({ type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '20%' } })
  })

  it('supports the OnDelete update strategy for agents', async () => {
    const objects = await renderChart(withAddress({ agent: { updateStrategy: 'OnDelete' } }))
    expect(find(objects, 'DaemonSet', 'tributary-agent').spec?.['updateStrategy']).toEqual({
      type: 'OnDelete',
    })
  })

  const role = 'node-role.kubernetes.io/edge'
  const hasRole = { key: role, operator: 'Exists' }
  const terms = (nodeSelectorTerms: object[]) => ({
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
  })

  it.each([
    {
      name: 'every node with the edge role label, whatever its value',
      agent: {},
      want: { nodeSelector: undefined, affinity: terms([{ matchExpressions: [hasRole] }]) },
    },
    {
      name: 'every node when the selector is removed',
      agent: { nodeSelector: null, affinity: null },
      want: { nodeSelector: undefined, affinity: undefined },
    },
    {
      name: 'edge nodes that also have an additional label',
      agent: { nodeSelector: { disk: 'fast' } },
      want: { nodeSelector: { disk: 'fast' }, affinity: terms([{ matchExpressions: [hasRole] }]) },
    },
    {
      name: 'nodes with a custom label instead of the edge role',
      agent: { nodeSelector: { [role]: null, 'example.com/edge': '' } },
      want: { nodeSelector: { 'example.com/edge': '' }, affinity: undefined },
    },
    {
      name: 'nodes with a specific value of the role label',
      agent: { nodeSelector: { [role]: 'true' } },
      want: { nodeSelector: { [role]: 'true' }, affinity: undefined },
    },
    {
      name: 'edge nodes that also match a custom affinity',
      agent: {
        affinity: {
          ...terms([
            { matchExpressions: [{ key: 'a', operator: 'Exists' }] },
            { matchFields: [{ key: 'b' }] },
          ]),
          podAffinity: { c: 1 },
        },
      },
      want: {
        nodeSelector: undefined,
        affinity: {
          ...terms([
            { matchExpressions: [{ key: 'a', operator: 'Exists' }, hasRole] },
            { matchFields: [{ key: 'b' }], matchExpressions: [hasRole] },
          ]),
          podAffinity: { c: 1 },
        },
      },
    },
  ])('schedules agents on $name', async ({ agent, want }) => {
    const { nodeSelector, affinity } = getPodSpec(await renderChart(withAddress({ agent })), 'agent')
    expect({ nodeSelector, affinity }).toEqual(want)
  })

  it('annotates the CRDs according to crds.keep, and omits them when crds.install is false', async () => {
    const definitions = async (crds: object) =>
      (await renderChart(withAddress({ crds }))).filter(({ kind }) => kind === 'CustomResourceDefinition')
    const crdsByDefault = await definitions({})
    expect(crdsByDefault.map(({ metadata }) => metadata.annotations)).toEqual(
      crdsByDefault.map(() => ({ 'helm.sh/resource-policy': 'keep' })),
    )
    expect((await definitions({ keep: false })).map(({ metadata }) => metadata.annotations)).toEqual([
      undefined,
      undefined,
      undefined,
      undefined,
      undefined,
      undefined,
    ])
    expect(await definitions({ install: false })).toEqual([])
  })

  it('accepts global values from a parent chart', async () => {
    expect(await renderChart(withAddress({ global: { registry: 'example.com' } }))).toHaveLength(46)
  })
})

describe('NetworkPolicies', () => {
  const tcp = (...ports: number[]) => ports.map((port) => ({ protocol: 'TCP', port }))
  const dns = { ports: [{ protocol: 'UDP', port: 53 }, ...tcp(53)] }
  const policies = async (values: object) => {
    const objects = await renderChart(withAddress({ networkPolicy: { enabled: true, ...values } }))
    const [operator, hub] = ['operator', 'hub'].map(
      (name) => find(objects, 'NetworkPolicy', `tributary-${name}`).spec,
    )
    const { spec } = find(objects, 'StatefulSet', 'tributary-hub')
    expect(hub?.['podSelector']).toEqual(spec?.['selector'])
    return { operator, hub }
  }

  it('renders no policy by default', async () => {
    expect((await renderChart()).map(({ kind }) => kind)).not.toContain('NetworkPolicy')
  })

  it('allows traffic for edge nodes, metrics, the API server and DNS', async () => {
    const { operator, hub } = await policies({})
    const metrics = { from: [{ namespaceSelector: {} }], ports: tcp(8080) }
    const toHub = { to: [{ podSelector: hub?.['podSelector'] }], ports: tcp(8443) }
    const fromOperator = { from: [{ podSelector: operator?.['podSelector'] }], ports: tcp(8443) }
    expect(operator?.['ingress']).toEqual([metrics, { ports: tcp(10250) }])
    expect(operator?.['egress']).toEqual([{ ports: tcp(443, 6443) }, dns, toHub])
    const twins = { from: [{ namespaceSelector: {} }], ports: tcp(8444) }
    expect(hub?.['ingress']).toEqual([fromOperator, { ports: tcp(8443) }, metrics, twins])
    expect(hub?.['egress']).toHaveLength(3)
  })

  it('renders nothing of the aggregated API with api.enabled=false', async () => {
    const values = { hub: { address: ADDRESS }, api: { enabled: false }, networkPolicy: { enabled: true } }
    expect(JSON.stringify(await renderChart(values))).not.toMatch(/"tributary-api"|10250|TRIBUTARY_API_PORT/)
  })

  it('applies custom peers and ports, and blocks metrics when metricsFrom is empty', async () => {
    const hubFrom = [{ ipBlock: { cidr: '192.0.2.0/24' } }]
    const { operator, hub } = await policies({
      hubFrom,
      metricsFrom: [],
      twinsFrom: [],
      hubEgress: [],
      apiServerPorts: [16443],
    })
    expect(operator?.['ingress']).toEqual([{ ports: tcp(10250) }])
    expect(hub?.['ingress']).toEqual([expect.anything(), { from: hubFrom, ports: tcp(8443) }])
    expect(hub?.['egress']).toEqual([{ ports: tcp(16443) }, dns])
  })
})

describe('twins API', () => {
  it('stays inside the cluster when the hub has a load balancer', async () => {
    const objects = await renderChart(withAddress({ hub: { service: { type: 'LoadBalancer' } } }))
    const { spec } = find(objects, 'Service', 'tributary-twins')
    expect(spec).toMatchObject({ type: 'ClusterIP', ports: [{ port: 8444, targetPort: 'twins' }] })
    expect(find(objects, 'Service', 'tributary-hub').spec).toMatchObject({ ports: [{ port: 8443 }] })
  })

  it('leaves no port, Service or permission to review access with twins.enabled=false', async () => {
    const off = { twins: { enabled: false }, api: { enabled: false }, crds: { install: false } }
    const objects = await renderChart(withAddress({ ...off, networkPolicy: { enabled: true } }))
    expect(JSON.stringify(objects)).not.toMatch(/"tributary-twins"|8444|TRIBUTARY_TWINS|accessreviews/)
  })
})

describe('container configuration', () => {
  const provided = { POD_NAME: 'tributary-operator-0', POD_NAMESPACE: 'tributary-system' }

  it('sets the environment variables that each program reads', async () => {
    const objects = await renderChart({
      ...withAddress(),
      logLevel: 'debug',
      agent: { surge: true, gpu: true, tfliteDownloads: ['city/*'] },
    })
    const operator = getEnvironment(getPodSpec(objects, 'operator'), provided)
    const {
      TRIBUTARY_COLLECTOR: collector,
      TRIBUTARY_AGENT_RESOURCES: agentBytes,
      TRIBUTARY_ALLOWED_TRAINERS: trainers,
      TRIBUTARY_OBJECT_METRICS: objectMetrics,
      ...settings
    } = parseOperatorEnvironment(operator)
    expect(objectMetrics).toBeUndefined()
    expect(collector).toEqual(JSON.parse(operator['TRIBUTARY_COLLECTOR'] ?? ''))
    expect(agentBytes).toBe(512 * 2 ** 20)
    expect([trainers, operator['TRIBUTARY_ALLOWED_TRAINERS']]).toEqual([[], '[]'])
    delete operator['TRIBUTARY_ALLOWED_TRAINERS']
    delete operator['TRIBUTARY_COLLECTOR']
    delete operator['TRIBUTARY_AGENT_RESOURCES']
    const read = Object.entries(settings).map(([name, value]) => [name, String(value)])
    expect(Object.fromEntries(read)).toMatchObject({ ...operator, TRIBUTARY_LOG_LEVEL: 'debug' })
    const { HTTPS_PROXY, NO_PROXY, NODE_EXTRA_CA_CERTS, ...hub } = getEnvironment(
      getPodSpec(objects, 'hub'),
      provided,
    )
    // An empty value means unset.
    expect([HTTPS_PROXY, NO_PROXY, NODE_EXTRA_CA_CERTS]).toEqual(['', '', ''])
    expect(parseHubEnvironment(hub)).toMatchObject({
      ...hub,
      TRIBUTARY_LOG_LEVEL: 'debug',
      TRIBUTARY_ORPHAN_GRACE_SECONDS: 3600,
      TRIBUTARY_ALLOWED_SOURCES: ['*'],
      TRIBUTARY_SOURCE_SECRETS: true,
      TRIBUTARY_TWINS_LIMITS: { requestsPerSecond: 100, readers: 512, readersPerAccount: 256 },
    })
    const serving = getEnvironment(getPodSpec(objects, 'agent'), provided)
    expect(Object.keys(serving)).toEqual(Object.keys(ServingSettings.shape))
    const { NODE_OPTIONS: fetchingFlags, ...fetching } = getEnvironment(
      getPodSpec(objects, 'agent-fetcher'),
      provided,
    )
    const onCluster = FetchSettings.omit({ TRIBUTARY_POWER_SUPPLY_DIR: true })
    expect(Object.keys(fetching)).toEqual([...Object.keys(onCluster.shape), 'HTTPS_PROXY'])
    expect(fetchingFlags).toBe('--max-semi-space-size=1')
  })

  it.each([0, 5, 2_000_000])(
    'sets the grace period for orphaned models on the hub: %d s',
    async (seconds) => {
      const objects = await renderChart(withAddress({ hub: { orphanGraceSeconds: seconds } }))
      const environment = getEnvironment(getPodSpec(objects, 'hub'), provided)
      expect(environment['TRIBUTARY_ORPHAN_GRACE_SECONDS']).toBe(String(seconds))
      expect(parseHubEnvironment(environment).TRIBUTARY_ORPHAN_GRACE_SECONDS).toBe(seconds)
    },
  )

  it.each([
    { allowedSources: [] },
    { allowedSources: ['https://*.example.com', 'https://a.example:8443/b,c'] },
  ])('passes the allowed model sources to the hub: $allowedSources', async (hub) => {
    const environment = getEnvironment(getPodSpec(await renderChart(withAddress({ hub })), 'hub'), provided)
    expect(parseHubEnvironment(environment).TRIBUTARY_ALLOWED_SOURCES).toEqual(hub.allowedSources)
  })

  it('applies runtimeClassName only to the serving pod, without enabling the GPU', async () => {
    const objects = await renderChart({ ...withAddress(), agent: { runtimeClassName: 'nvidia' } })
    expect(getPodSpec(objects, 'agent')).toMatchObject({ runtimeClassName: 'nvidia' })
    expect(getPodSpec(objects, 'agent-fetcher')).not.toHaveProperty('runtimeClassName')
    expect(getEnvironment(getPodSpec(objects, 'agent'), provided)).not.toHaveProperty('TRIBUTARY_GPU')
  })

  it('passes the configured proxies and certificate authorities to the containers', async () => {
    const proxy = {
      edge: 'http://site:3128',
      hub: 'http://cloud:3128',
      exceptions: ['10.0.0.0/8', 'example'],
    }
    const authorities = { configMap: 'company', key: 'root.pem' }
    const objects = await renderChart({ ...withAddress(), proxy, authorities })
    const of = (workload: Workload) => getEnvironment(getPodSpec(objects, workload), provided)
    expect(of('agent-fetcher')).toMatchObject({ HTTPS_PROXY: proxy.edge })
    expect(of('operator')).toMatchObject({ TRIBUTARY_EDGE_PROXY: proxy.edge })
    expect(of('operator')).not.toHaveProperty('HTTPS_PROXY')
    const file = '/etc/tributary/authorities/ca.crt'
    const given = { HTTPS_PROXY: proxy.hub, NO_PROXY: '10.0.0.0/8,example', NODE_EXTRA_CA_CERTS: file }
    expect(of('hub')).toMatchObject(given)
    const items = [{ key: 'root.pem', path: 'ca.crt' }]
    const { volumes, containers } = getPodSpec(objects, 'hub')
    expect(volumes).toContainEqual({ name: 'authorities', configMap: { name: 'company', items } })
    const mount = { name: 'authorities', mountPath: '/etc/tributary/authorities', readOnly: true }
    expect(containers[0]).toMatchObject({ volumeMounts: expect.arrayContaining([mount]) as unknown })
  })

  it('mounts export credentials as optional Secrets', async () => {
    const publish = { registrySecret: 'our-registry', s3Secret: 'our-bucket' }
    const roundExport = { storageUri: 's3://warehouse/tributary', s3Secret: 'our-warehouse' }
    const { volumes, containers } = getPodSpec(
      await renderChart(withAddress({ hub: { publish, roundExport } })),
      'hub',
    )
    expect(containers[0]?.env).toContainEqual({
      name: 'TRIBUTARY_ROUND_EXPORT_URI',
      value: roundExport.storageUri,
    })
    const folder = getEnvironment({ containers, volumes }, provided)['TRIBUTARY_PUBLISHING_FOLDER'] ?? ''
    const mounts = { registries: publish.registrySecret, s3: publish.s3Secret, rounds: roundExport.s3Secret }
    for (const [name, secretName] of Object.entries(mounts)) {
      expect(volumes).toContainEqual({ name, secret: { secretName, defaultMode: 0o440, optional: true } })
      const mount = { name, mountPath: `${folder}/${name}`, readOnly: true }
      expect(containers[0]).toMatchObject({ volumeMounts: expect.arrayContaining([mount]) as unknown })
    }
  })
})

describe('helm template validation', () => {
  it.each([
    {
      name: 'a missing hub.address',
      values: {},
      says: ['hub.address is required: host:port at which edge nodes reach the Service tributary-hub'],
    },
    {
      name: 'a round export without a Secret',
      values: withAddress({ hub: { roundExport: { storageUri: 's3://warehouse' } } }),
      says: ['hub.roundExport.storageUri is set, but hub.roundExport.s3Secret is empty'],
    },
    {
      name: 'an address without a port',
      values: { hub: { address: '203.0.113.10' } },
      says: ['hub.address is "203.0.113.10": it must be the host:port at which edge nodes reach'],
    },
    {
      name: 'an address with a scheme',
      values: { hub: { address: 'https://203.0.113.10:30843' } },
      says: ['hub.address is "https://203.0.113.10:30843": it must be the host:port'],
    },
    {
      name: 'an unknown value name',
      values: withAddress({ operator: { replica: 2 } }),
      says: ['/operator', "'replica' not allowed"],
    },
    {
      name: 'an unknown Service type',
      values: withAddress({ hub: { service: { type: 'nodeport' } } }),
      says: ['/hub/service/type', "'NodePort', 'LoadBalancer', 'ClusterIP'"],
    },
    {
      name: 'zero operator replicas',
      values: withAddress({ operator: { replicas: 0 } }),
      says: ['/operator/replicas', 'want 1'],
    },
    {
      name: 'a renew deadline longer than the lease duration',
      values: withAddress({ operator: { leaderElection: { renewDeadlineSeconds: 50 } } }),
      says: [
        'operator.leaderElection.renewDeadlineSeconds is 50: it must be less than leaseDurationSeconds, which is 45',
      ],
    },
    {
      name: 'a lease retry period as long as the renew deadline',
      values: withAddress({ operator: { leaderElection: { retryPeriodSeconds: 30 } } }),
      says: ['retryPeriodSeconds is 30: it must be less than renewDeadlineSeconds, which is 30'],
    },
    {
      name: 'a non-HTTP proxy',
      values: withAddress({ proxy: { edge: 'socks5://site:1080' } }),
      says: ['/proxy/edge', 'http:'],
    },
    {
      name: 'an allowed source without a scheme',
      values: withAddress({ hub: { allowedSources: ['models.example'] } }),
      says: ['/hub/allowedSources/0', 'models.example'],
    },
    {
      name: 'an unknown persistence type',
      values: withAddress({ hub: { persistence: { type: 'Disk' } } }),
      says: ['/hub/persistence/type', "'PersistentVolumeClaim', 'HostPath', 'EmptyDir'"],
    },
    {
      name: 'a path that contains ..',
      values: withAddress({ agent: { storePath: '/var/lib/../../etc' } }),
      says: ['/agent/storePath', '/var/lib/../../etc'],
    },
    {
      name: 'a quantity with an unknown unit',
      values: withAddress({ hub: { resources: { limits: { memory: '1GB' } } } }),
      says: ['/hub/resources/limits/memory', '1GB'],
    },
    {
      name: 'a string in place of a boolean',
      values: withAddress({ agent: { enabled: 'yes' } }),
      says: ['/agent/enabled', 'want null or boolean'],
    },
    {
      name: 'a digest without the algorithm prefix',
      values: { ...withAddress(), image: { operator: { digest: 'abc' } } },
      says: ['/image/operator/digest', "'abc'"],
    },
  ])('rejects $name', async ({ values, says }) => {
    const rejection = await captureRejection(helm(['template', 'tributary', CHART], values))
    expect(rejection).toBeDefined()
    for (const fragment of says) expect(rejection).toContain(fragment)
  })
})
