// Checks the policies on a real API server. Pods come from the operator's own builders, and `baseline` is compared with
// the server's Pod Security admission. No controller runs here; e2e/faults/shared-nodes has a whole cluster.
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { API_VERSION, LABELS, SHARED_NODES_LABEL } from '#crds/common/names.ts'
import { createKubectl } from '#crds/testing/cluster.ts'
import { type ApiServer, startApiServer } from '#e2e/cluster/api-server.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { buildDaemonSet } from '#operator/device-profile/daemon-set.ts'
import { aSensorProfile, settings as collectors } from '#operator/device-profile/testing/builders.ts'
import { buildEdgeControllerPod } from '#operator/federated-round/edge-controllers/manifest.ts'
import { getControllerPodName } from '#operator/federated-round/edge-controllers/pod-state.ts'
import { getPodName } from '#operator/federated-round/participants/participants.ts'
import { buildTrainingPod } from '#operator/federated-round/training-pod/training-pod.ts'
import { aCampaign } from '#operator/testing/builders.ts'
import { ADDRESS, NAMESPACE, renderChart } from '../testing/helm.ts'
import { HOST_PATHS_ANNOTATION } from './host-paths.ts'

const TEAM = 'city'
const MEMBER = 'member'
const ADMIN = 'admin'
const OPERATOR = `system:serviceaccount:${NAMESPACE}:tributary-operator`
const controller = (name: string): string => `system:serviceaccount:kube-system:${name}`
const DAEMON_SETS = controller('daemon-set-controller')
const GITOPS = 'system:serviceaccount:argocd:controller'
const CAMPAIGNS_DIR = '/mnt/state/campaigns'
const ENFORCE = 'pod-security.kubernetes.io/enforce'
const ADMITTED = 'admitted'

let server: ApiServer
let agent: Agent

/** Returns ADMITTED or the error. Nothing is stored, unless the path ends with a question mark. */
async function send(user: string, line: string, body?: object): Promise<string> {
  const [method, path = ''] = line.split(' ')
  const headers = {
    'impersonate-user': user,
    'content-type': method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json',
    ...(path.includes(API_VERSION) &&
      method === 'PATCH' && { 'content-type': 'application/merge-patch+json' }),
  }
  const url = new URL(path.endsWith('?') ? path : `${path}?dryRun=All`, server.url)
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, { agent, method, headers }, resolve).on('error', reject).end(JSON.stringify(body))
  })
  const reply = await text(response)
  const { statusCode = 0 } = response
  return statusCode < 300 ? ADMITTED : `${statusCode} ${(JSON.parse(reply) as { message: string }).message}`
}

const denied = (policy: string, message = ''): string =>
  `^403 .*'tributary-shared-nodes-${policy}' denied request: .*${message.replaceAll(/[.[\]]/g, String.raw`\$&`)}`

const pods = (namespace = TEAM): string => `/api/v1/namespaces/${namespace}/pods`
const DAEMON_SET_PATH = `/apis/apps/v1/namespaces/${TEAM}/daemonsets`
const ACCOUNTS_PATH = `/api/v1/namespaces/${TEAM}/serviceaccounts`
const profiles = (namespace = TEAM): string => `/apis/${API_VERSION}/namespaces/${namespace}/deviceprofiles`

const MAIN = { name: 'main', image: 'app' }
const aPod = (spec: object = {}, metadata: object = {}) => ({
  metadata: { name: 'app', ...metadata },
  spec: { containers: [MAIN], ...spec },
})
const aProfile = (name: string, dataset: object) => ({
  apiVersion: API_VERSION,
  kind: 'DeviceProfile',
  metadata: { name },
  spec: { nodeSelector: {}, datasets: [{ name: 'rows', ...dataset }] },
})

const POD_SETTINGS = { ...collectors.pods, campaignsFolder: CAMPAIGNS_DIR }
const aTeamCampaign = (spec: object = {}) => aCampaign(spec, { namespace: TEAM })

function aTrainingPod(hostPath = '/srv/city/rows.csv', spec: object = {}, node = 'edge-b') {
  const campaign = aTeamCampaign(spec)
  const pod = {
    name: getPodName(campaign, node),
    node,
    dataset: { name: 'rows', hostPath, labelColumns: ['y'] },
    modelUid: 'model',
  }
  return buildTrainingPod(campaign, pod, POD_SETTINGS)
}

const RUNNING = aTrainingPod(undefined, {}, 'edge-a')
const RUNNING_PATH = `${pods()}/${RUNNING.metadata.name}`
const DAEMON_SET = buildDaemonSet(aSensorProfile(), '{}', collectors)
const COLLECTORS_PATH = `${DAEMON_SET_PATH}/${DAEMON_SET.metadata.name}`

function aCollector(metadata: object = {}, spec: object = {}) {
  const template = DAEMON_SET.spec?.template
  return {
    metadata: { ...template?.metadata, generateName: `${DAEMON_SET.metadata.name}-`, ...metadata },
    spec: { ...template?.spec, ...spec },
  }
}

/** The server loads roles, CRDs and policies in the background. */
const sendUntil = (expected: string, ...call: Parameters<typeof send>): Promise<boolean> =>
  waitFor({ what: call[1], timeoutMs: 60_000 }, async () => {
    const reply = await send(...call)
    if (!reply.startsWith(expected)) throw new Error(reply)
    return true
  })

const store = (path: string, object: object) => sendUntil(ADMITTED, ADMIN, `POST ${path}?`, object)

beforeAll(async () => {
  server = await startApiServer({ extra: ['--allow-privileged=true'] })
  agent = new Agent({ ca: server.ca, cert: server.admin.certificate, key: server.admin.key, keepAlive: true })
  const chart = await renderChart({ hub: { address: ADDRESS }, training: { storePath: CAMPAIGNS_DIR } })
  const create = (items: object[]) =>
    createKubectl(server)(['create', '--validate=false', '--filename=-'], {
      apiVersion: 'v1',
      kind: 'List',
      items,
    })
  const bind = (kind: string, metadata: object, users: string[]) => ({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind,
    metadata: { name: 'test', ...metadata },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: users.map((name) => ({ kind: 'User', name })),
  })
  const shared = { [ENFORCE]: 'privileged', [SHARED_NODES_LABEL]: 'true' }
  const namespaces = [
    { name: TEAM, labels: shared, annotations: { [HOST_PATHS_ANNOTATION]: '/srv/city, /data/,/mnt/state' } },
    { name: NAMESPACE, labels: shared },
    { name: 'unlisted', labels: shared },
    { name: 'baseline', labels: { [ENFORCE]: 'baseline' } },
  ]
  await create([
    ...namespaces.map((metadata) => ({ apiVersion: 'v1', kind: 'Namespace', metadata })),
    bind('ClusterRoleBinding', {}, [ADMIN, GITOPS]),
    // The most that a team can have in its namespace, which is more than the role admin.
    ...[TEAM, 'baseline', 'default'].map((namespace) => bind('RoleBinding', { namespace }, [MEMBER])),
    ...chart.filter(
      ({ kind, metadata }) => kind.startsWith('ClusterRole') || metadata.name.startsWith('deviceprofiles.'),
    ),
  ])
  // These objects are older than the policies, and so is the annotation's entry /mnt/state.
  await store(pods(), RUNNING)
  await store(pods(), aPod({}, { name: 'plain' }))
  await store(pods(), aPod({ hostPID: true }, { name: 'old', finalizers: ['example.com/hold'] }))
  await store(ACCOUNTS_PATH, { metadata: { name: 'default' } })
  await store(DAEMON_SET_PATH, DAEMON_SET)
  await store(profiles(), aProfile('old', { hostPath: '/etc/passwd' }))
  await create(chart.filter(({ kind }) => kind.startsWith('ValidatingAdmissionPolicy')))
  // The policy for namespaces was created last.
  const unlabel = { metadata: { labels: { [SHARED_NODES_LABEL]: null } } }
  await sendUntil('403', MEMBER, `PATCH /api/v1/namespaces/${TEAM}`, unlabel)
}, 180_000)

afterAll(async () => {
  agent.destroy()
  await server.stop()
})

describe("a team's own pods", () => {
  const contexts = (...all: object[]) => all.map((securityContext) => ({ securityContext }))
  const ofBoth = contexts(
    ...['Unconfined', 'RuntimeDefault'].flatMap((type) => [
      { seccompProfile: { type } },
      { appArmorProfile: { type } },
    ]),
    { seccompProfile: { type: 'Localhost', localhostProfile: 'own' } },
    ...['spc_t', '', 'container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t'].map(
      (type) => ({
        seLinuxOptions: { type },
      }),
    ),
    ...['user', 'role', 'level'].map((field) => ({ seLinuxOptions: { [field]: 's0' } })),
    { runAsUser: 0 },
    { windowsOptions: { hostProcess: false } },
  )
  const handlers = ['', 'example.invalid'].flatMap((host) =>
    ['httpGet', 'tcpSocket'].map((type) => ({ [type]: { host, port: 80 } })),
  )
  const capabilities =
    'SYS_ADMIN NET_RAW NET_ADMIN ALL CAP_CHOWN chown AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT'
  const ofContainers = [
    ...ofBoth,
    ...contexts({ privileged: true }, { privileged: false }, { procMount: 'Default' }, { capabilities: {} }),
    ...capabilities.split(' ').flatMap((name) => contexts({ capabilities: { add: ['KILL', name] } })),
    ...[0, 80].map((hostPort) => ({ ports: [{ containerPort: 1 }, { containerPort: 80, hostPort }] })),
    ...handlers.flatMap((handler) => [
      ...['livenessProbe', 'readinessProbe', 'startupProbe'].map((probe) => ({ [probe]: handler })),
      ...['postStart', 'preStop'].map((hook) => ({ lifecycle: { [hook]: handler } })),
    ]),
  ]
  const ipv4 =
    'ip_forward tcp_mem ip_local_port_range ip_local_reserved_ports ip_unprivileged_port_start ping_group_range tcp_syncookies tcp_fin_timeout tcp_rmem tcp_wmem tcp_keepalive_time tcp_keepalive_intvl tcp_keepalive_probes'
  const sysctls = [
    'kernel.msgmax',
    'kernel.shm_rmid_forced',
    ...ipv4.split(' ').map((name) => `net.ipv4.${name}`),
  ]
  const other = { ...MAIN, name: 'other' }
  const table = [
    aPod(),
    ...['hostNetwork', 'hostPID', 'hostIPC'].flatMap((field) => [
      aPod({ [field]: true }),
      aPod({ [field]: false }),
    ]),
    ...[{ hostPath: { path: '/srv/city' } }, { emptyDir: {} }].map((source) =>
      aPod({ volumes: [{ name: 'first' }, { name: 'second', ...source }] }),
    ),
    ...ofBoth.map((spec) => aPod(spec)),
    ...sysctls.map((name) => aPod({ securityContext: { sysctls: [{ name, value: '1' }] } })),
    ...ofContainers.flatMap((fields) => [
      aPod({ containers: [MAIN, { ...other, ...fields }] }),
      aPod({ initContainers: [{ ...other, restartPolicy: 'Always', ...fields }] }),
    ]),
    aPod({ hostUsers: false, containers: [{ ...MAIN, securityContext: { procMount: 'Unmasked' } }] }),
    aPod({ hostNetwork: true, securityContext: { windowsOptions: { hostProcess: true } } }),
    ...['unconfined', 'runtime/default', 'localhost/own'].map((profile) =>
      aPod({}, { annotations: { 'container.apparmor.security.beta.kubernetes.io/main': profile } }),
    ),
  ]

  it('are admitted exactly if Pod Security admits them at the level baseline', async () => {
    const counts = { admitted: 0, rejected: 0 }
    for (const pod of table) {
      const expected = await send(MEMBER, `POST ${pods('baseline')}`, pod)
      expect(expected, JSON.stringify(pod)).toMatch(/^admitted$|violates PodSecurity/)
      const pattern = expected === ADMITTED ? ADMITTED : `${denied('pods')} is \\S+: (remove it|use another)`
      expect.soft(await send(MEMBER, `POST ${pods()}`, pod), JSON.stringify(pod)).toMatch(new RegExp(pattern))
      counts[expected === ADMITTED ? 'admitted' : 'rejected'] += 1
    }
    expect(Math.min(counts.admitted, counts.rejected)).toBeGreaterThan(40)
  })

  it('are not restricted in a namespace without the label, nor in that of Tributary', async () => {
    const pod = aPod({ hostPID: true, volumes: [{ name: 'root', hostPath: { path: '/' } }] })
    expect(await send(MEMBER, `POST ${pods('default')}`, pod)).toBe(ADMITTED)
    expect(await send(DAEMON_SETS, `POST ${pods(NAMESPACE)}`, pod)).toBe(ADMITTED)
    const profile = aProfile('any', { hostPath: '/var/lib/tributary/x.csv' })
    expect(await send(MEMBER, `POST ${profiles('default')}`, profile)).toBe(ADMITTED)
  })
})

describe('a new pod with host access', () => {
  const zones = aTeamCampaign({ hierarchy: { type: 'Zones', zones: { controller: { port: 9443 } } } })
  const placement = { name: getControllerPodName(zones, 'north', 12), node: 'a', zone: 'north', epoch: 12 }
  const trainer = { training: undefined, trainer: { type: 'Container', container: { image: 'trainer:1' } } }
  const personal = { personalization: { type: 'Ditto', serve: 'Personalized' } }
  const probe = {
    ...aTrainingPod(),
    metadata: { name: 'preflight-a-0123456789ab', labels: { 'tributary.dev/preflight': 'run' } },
  }
  const mount = (path: string) => ({
    initContainers: [],
    containers: [MAIN],
    volumes: [{ name: 'x', hostPath: { path } }],
  })
  const NO_ACCESS = denied('pods', "only Tributary's pods")
  const NOT_LISTED = denied('pods', 'may use only [/srv/city/, /data/]')

  it.each<[string, string, object, string]>([
    ['a training pod', OPERATOR, aTrainingPod(), ADMITTED],
    ['a container trainer', OPERATOR, aTrainingPod(undefined, trainer), ADMITTED],
    ['a personalized campaign', OPERATOR, aTrainingPod(undefined, personal), ADMITTED],
    ['its own readings', OPERATOR, aTrainingPod('/var/lib/tributary-readings/city_a/s.sqlite'), ADMITTED],
    [
      "another team's readings",
      OPERATOR,
      aTrainingPod('/var/lib/tributary-readings/city-2_a/s.sqlite'),
      NOT_LISTED,
    ],
    ["another campaign's state", OPERATOR, aTrainingPod(`${CAMPAIGNS_DIR}/uid/update`), NOT_LISTED],
    [
      'an older profile',
      OPERATOR,
      aTrainingPod('/etc/passwd'),
      denied('pods', 'data has the hostPath /etc, but'),
    ],
    ['an edge controller', OPERATOR, buildEdgeControllerPod(zones, placement, POD_SETTINGS), ADMITTED],
    ['a collector', DAEMON_SETS, aCollector(), ADMITTED],
    [
      'a collector with a long name',
      DAEMON_SETS,
      aCollector({ generateName: `${'a'.repeat(55)}-collector-` }),
      ADMITTED,
    ],
    ['a collector that was given the root', DAEMON_SETS, aCollector({}, mount('/')), NOT_LISTED],
    ['a collector that was given the state', DAEMON_SETS, aCollector({}, mount(CAMPAIGNS_DIR)), NOT_LISTED],
    [
      'a collector that was given hostPID',
      DAEMON_SETS,
      aCollector({}, { hostPID: true }),
      denied('pods', 'hostPID is true'),
    ],
    ["a pod of a team's DaemonSet", DAEMON_SETS, aCollector({ labels: {} }), NO_ACCESS],
    ['a name that exec would not recognize', DAEMON_SETS, aCollector({ name: 'other' }), NO_ACCESS],
    ["an administrator's probe", ADMIN, probe, ADMITTED],
    ["an administrator's other pod", ADMIN, aTrainingPod(), NO_ACCESS],
    ...[
      MEMBER,
      GITOPS,
      ...['replicaset', 'job', 'statefulset'].map((kind) => controller(`${kind}-controller`)),
    ].flatMap((user) =>
      [aTrainingPod(), aCollector(), probe].map((pod): [string, string, object, string] => [
        'a copy',
        user,
        pod,
        NO_ACCESS,
      ]),
    ),
  ])('is decided by its creator: %s from %s', async (_name, user, pod, expected) => {
    expect(await send(user, `POST ${pods()}`, pod)).toMatch(new RegExp(expected))
  })
})

describe('existing pods and DaemonSets', () => {
  const image = (name: string) => ({ spec: { containers: [{ name, image: 'other' }] } })
  const debug = (fields: object = {}) => ({
    spec: { ephemeralContainers: [{ name: 'debug', image: 'sh', ...fields }] },
  })
  const annotate = { metadata: { annotations: { note: 'x' } } }
  const resize = { spec: { containers: [{ name: 'train', resources: { requests: { cpu: '300m' } } }] } }
  const binding = { metadata: { name: RUNNING.metadata.name }, target: { kind: 'Node', name: 'edge-a' } }
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: RUNNING.metadata.name } }
  const template = (fields: object) => ({ spec: { template: fields } })
  const aDaemonSet = (labels: object) => ({
    metadata: { name: 'own' },
    spec: { selector: { matchLabels: labels }, template: aPod({}, { labels }) },
  })
  const CHANGED = denied('pod-changes', 'has host access')
  const ENTERED = denied('pod-access', 'use kubectl logs')
  const RESERVED = denied('collectors', 'only the operator')
  /** The request passed admission, but the pod has no node. */
  const UNSCHEDULED = '^400 .*(host assigned|address not allowed)'

  it.each<[string, string, object | undefined, string]>([
    [MEMBER, `PATCH ${RUNNING_PATH}`, image('train'), CHANGED],
    [GITOPS, `PATCH ${RUNNING_PATH}`, image('train'), CHANGED],
    [MEMBER, `PATCH ${RUNNING_PATH}`, annotate, CHANGED],
    [MEMBER, `PATCH ${RUNNING_PATH}`, { metadata: { ownerReferences: null } }, CHANGED],
    [MEMBER, `PATCH ${RUNNING_PATH}/status`, annotate, CHANGED],
    [MEMBER, `PATCH ${RUNNING_PATH}/resize`, resize, CHANGED],
    [MEMBER, `PATCH ${RUNNING_PATH}/ephemeralcontainers`, debug(), CHANGED],
    [ADMIN, `PATCH ${RUNNING_PATH}/ephemeralcontainers`, debug(), ADMITTED],
    [OPERATOR, `PATCH ${RUNNING_PATH}`, annotate, ADMITTED],
    [
      controller('generic-garbage-collector'),
      `PATCH ${RUNNING_PATH}`,
      { metadata: { ownerReferences: null } },
      ADMITTED,
    ],
    [
      controller('node-controller'),
      `PATCH ${RUNNING_PATH}/status`,
      { status: { reason: 'NodeLost' } },
      ADMITTED,
    ],
    ...['exec', 'attach', 'portforward', 'proxy'].flatMap((name): [string, string, undefined, string][] => [
      [MEMBER, `POST ${RUNNING_PATH}/${name}?`, undefined, ENTERED],
      [MEMBER, `GET ${RUNNING_PATH}/${name}?`, undefined, ENTERED],
      [GITOPS, `POST ${RUNNING_PATH}/${name}?`, undefined, ENTERED],
      [ADMIN, `POST ${RUNNING_PATH}/${name}?`, undefined, UNSCHEDULED],
      [MEMBER, `POST ${pods()}/plain/${name}?`, undefined, UNSCHEDULED],
    ]),
    [MEMBER, `GET ${pods()}/https:${RUNNING.metadata.name}:80/proxy?`, undefined, ENTERED],
    [MEMBER, `POST ${RUNNING_PATH}/binding`, binding, ENTERED],
    [MEMBER, `POST /api/v1/namespaces/${TEAM}/bindings`, binding, ENTERED],
    ['system:kube-scheduler', `POST ${RUNNING_PATH}/binding`, binding, ADMITTED],
    [MEMBER, `GET ${RUNNING_PATH}/log`, undefined, ADMITTED],
    [MEMBER, `POST ${RUNNING_PATH}/eviction`, eviction, ADMITTED],
    [MEMBER, `DELETE ${RUNNING_PATH}`, undefined, ADMITTED],
    [MEMBER, `PATCH ${pods()}/plain`, image('main'), ADMITTED],
    [MEMBER, `PATCH ${pods()}/plain/ephemeralcontainers`, debug(), ADMITTED],
    [
      MEMBER,
      `PATCH ${pods()}/plain/ephemeralcontainers`,
      debug({ securityContext: { privileged: true } }),
      denied('pods', 'privileged is true'),
    ],
    [MEMBER, `PATCH ${pods()}/old`, image('main'), denied('pods', 'spec.hostPID is true')],
    [MEMBER, `PATCH ${pods()}/old`, { metadata: { finalizers: null } }, ADMITTED],
    [MEMBER, `PATCH ${COLLECTORS_PATH}`, template(image('collect')), RESERVED],
    [GITOPS, `PATCH ${COLLECTORS_PATH}`, template(image('collect')), RESERVED],
    [MEMBER, `PATCH ${COLLECTORS_PATH}/status`, annotate, RESERVED],
    [OPERATOR, `PATCH ${COLLECTORS_PATH}`, template(image('collect')), ADMITTED],
    [ADMIN, `PATCH ${COLLECTORS_PATH}`, template(annotate), ADMITTED],
    [DAEMON_SETS, `PUT ${COLLECTORS_PATH}/status`, DAEMON_SET, ADMITTED],
    [MEMBER, `DELETE ${COLLECTORS_PATH}`, undefined, ADMITTED],
    [MEMBER, `POST ${DAEMON_SET_PATH}`, aDaemonSet({ [LABELS.deviceProfile]: 'uid' }), RESERVED],
    [OPERATOR, `POST ${DAEMON_SET_PATH}`, aDaemonSet({ [LABELS.deviceProfile]: 'uid' }), ADMITTED],
    [MEMBER, `POST ${DAEMON_SET_PATH}`, aDaemonSet({ app: 'own' }), ADMITTED],
  ])('decides the request of %s: %s (%#)', async (user, line, body, expected) => {
    expect(await send(user, line, body)).toMatch(new RegExp(expected))
  })
})

describe('tokens', () => {
  const aRequest = (audience: string) => ({ spec: { audiences: ['other', audience] } })
  const aPodWith = (audience: string) =>
    aPod({
      serviceAccountName: 'default',
      volumes: [
        { name: 'token', projected: { sources: [{ serviceAccountToken: { audience, path: 't' } }] } },
      ],
    })

  const TOKEN_PATH = `${ACCOUNTS_PATH}/default/token?`

  it.each([
    [MEMBER, TOKEN_PATH, aRequest('tributary-hub'), denied('tokens', 'is reserved')],
    [ADMIN, TOKEN_PATH, aRequest('tributary-hub'), ADMITTED],
    [MEMBER, TOKEN_PATH, aRequest('tributary-twins'), ADMITTED],
    [MEMBER, pods(), aPodWith('tributary-hub'), denied('pods', 'token is tributary-hub: use another')],
    [MEMBER, pods(), aPodWith('tributary-twins'), ADMITTED],
  ])('decides the request of %s at %s (%#)', async (user, path, body, expected) => {
    expect(await send(user, `POST ${path}`, body)).toMatch(new RegExp(expected))
  })
})

describe('host paths', () => {
  const needs = (dir: string): string =>
    denied('profiles', `spec.datasets[rows].hostPath needs the directory ${dir}, but`)

  it.each([
    [{ hostPath: '/srv/city/rows.csv' }, ADMITTED],
    [{ hostPath: '/data/a/b/rows.sqlite' }, ADMITTED],
    [{ hostPath: '/srv/city', files: '**/*.csv' }, ADMITTED],
    [{ hostPath: '/srv/city' }, needs('/srv')],
    [{ hostPath: '/srv', files: 'city/*.csv' }, needs('/srv')],
    [{ hostPath: '/srv/city-2/rows.csv' }, needs('/srv/city-2')],
    [{ hostPath: '/mnt/state/rows.csv' }, needs('/mnt/state')],
    [
      { hostPath: '/var/lib/tributary-readings/other_a/s.sqlite' },
      needs('/var/lib/tributary-readings/other_a'),
    ],
    [{ hostPath: '/srv/city/../other/rows.csv' }, '^422 '],
    [{ hostPath: '/srv/city', files: '../*/*.csv' }, '^422 '],
  ])("decides a profile's data set %j", async (dataset, expected) => {
    expect(await send(ADMIN, `POST ${profiles()}`, aProfile('new', dataset))).toMatch(new RegExp(expected))
  })

  it('allows no directory without the annotation', async () => {
    const profile = aProfile('new', { hostPath: '/srv/city/rows.csv' })
    expect(await send(ADMIN, `POST ${profiles('unlisted')}`, profile)).toContain('may use only []')
  })

  it('lets an older profile change its metadata, but not its spec', async () => {
    const line = `PATCH ${profiles()}/old`
    expect(await send(MEMBER, line, { metadata: { labels: { a: 'b' } } })).toBe(ADMITTED)
    expect(await send(MEMBER, line, { spec: { includeSites: true } })).toMatch(new RegExp(needs('/etc')))
  })

  const list = (dirs: string) => ({ metadata: { annotations: { [HOST_PATHS_ANNOTATION]: dirs } } })
  const NAMESPACE_PATH = `/api/v1/namespaces/${TEAM}`

  it.each([
    ...[
      '/',
      '/var',
      '/var/lib/',
      '/mnt/state',
      `${CAMPAIGNS_DIR}/uid`,
      '/var/lib/rancher',
      '/var/lib/kubelet/pods',
    ],
    ...['', '-hub', '-readings/other_a'].map((end) => `/var/lib/tributary${end}`),
    ...['srv', '/srv/../var', '//var/lib', '/var/./lib'],
  ])('does not let an administrator list %s', async (dir) => {
    expect(await send(ADMIN, `PATCH ${NAMESPACE_PATH}`, list(`/srv/a,${dir}`))).toMatch(
      new RegExp(denied('namespaces', `lists ${dir}`)),
    )
  })

  it.each([
    [ADMIN, '', list('/srv/a, /var/lib/tributary-2/'), ADMITTED],
    [ADMIN, '', { metadata: { labels: { [SHARED_NODES_LABEL]: null } } }, ADMITTED],
    [MEMBER, '', { metadata: { labels: { team: 'city' } } }, ADMITTED],
    [MEMBER, '', list('/etc'), denied('namespaces', 'ask an administrator')],
    [MEMBER, '/status', list('/etc'), denied('namespaces', 'ask an administrator')],
    [MEMBER, '', { metadata: { labels: { [SHARED_NODES_LABEL]: 'false' } } }, denied('namespaces')],
  ])('decides a change of the Namespace by %s: %s %j', async (user, subresource, patch, expected) => {
    expect(await send(user, `PATCH ${NAMESPACE_PATH}${subresource}`, patch)).toMatch(new RegExp(expected))
  })
})
