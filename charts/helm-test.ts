// The hooks of `helm test`. A DaemonSet writes the data and requests predictions. A test pod with read-only access
// watches the campaign and the DaemonSet, and reports the result. Helm itself creates the DeviceProfile, EdgeModel and
// FederatedRound, because a pod that could write DeviceProfiles in this namespace could also read Tributary's keys.
import { posix } from 'node:path'
import { API_VERSION, GROUP, HELM_TEST_NAME as NAME } from '#crds/common/names.ts'
import { CHECK_CONTAINER } from '#operator/helm-test/judge.ts'
import { clientKeySources, HAS_TLS } from './agent-protection.ts'
import { fromPod, imageFields, labels, selectorLabels } from './common.ts'
import { buildWriter, SMALL_CONTAINER } from './example-data.ts'
import { action, block, blockFrom, fields, onlyIf, plain, renderTemplate, text } from './helm.ts'
import { QUICK_START } from './quick-start.ts'

const RBAC = 'rbac.authorization.k8s.io'
const NAMESPACE = action('.Release.Namespace | quote')
const HAS_AGENTS = '.Values.agent.enabled'
const ON_HOST = '.Values.agent.hostNetwork'
const NODE_AFFINITY = '(.Values.operator.affinity).nodeAffinity'
const FILE = posix.join(posix.dirname(QUICK_START.file), 'helm-test.csv')
const SELECTOR = blockFrom('tributary.testSelector')
/** Limits the test's size. The node selector is not enough: it may match nodes that joined after `helm install`. */
const MAX_NODES = 4
/** Makes a test pod that cannot pull its image fail before Helm's own timeout of five minutes. */
const POD_DEADLINE_SECONDS = 280

const clusterMetadata = { name: NAME, labels: labels('test') }
const metadata = { ...clusterMetadata, namespace: NAMESPACE }

function buildRole(kind: 'Role' | 'ClusterRole', rules: object[]): object[] {
  const common = { apiVersion: `${RBAC}/v1`, metadata: kind === 'Role' ? metadata : clusterMetadata }
  const subjects = [{ kind: 'ServiceAccount', name: NAME, namespace: NAMESPACE }]
  return [
    { ...common, kind, rules },
    { ...common, kind: `${kind}Binding`, roleRef: { apiGroup: RBAC, kind, name: NAME }, subjects },
  ]
}

const access = [
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
  ...buildRole('ClusterRole', [{ apiGroups: [''], resources: ['nodes'], verbs: ['list'] }]),
  ...buildRole('Role', [
    { apiGroups: [''], resources: ['pods'], verbs: ['list'] },
    {
      apiGroups: [GROUP],
      resources: ['deviceprofiles', 'edgemodels', 'federatedrounds'],
      resourceNames: [NAME],
      verbs: ['get'],
    },
  ]),
]

/** Without the host network, a pod finds its node's agent only through a Service. */
const localAgent = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata,
  spec: {
    selector: selectorLabels('agent'),
    internalTrafficPolicy: 'Local',
    ports: [{ port: plain('agent.port') }],
  },
}

const check = {
  name: CHECK_CONTAINER,
  ...SMALL_CONTAINER,
  args: [
    'check-example',
    action(`printf "--model=%s.${NAME}" .Release.Namespace | quote`),
    onlyIf(ON_HOST, '--host=$(NODE_ADDRESS)'),
    onlyIf(`not ${ON_HOST}`, '--host=$(TRIBUTARY_HELM_TEST_SERVICE_HOST)'),
    '--port',
    text('agent.port'),
    onlyIf(HAS_TLS, '--tls=true'),
  ],
  env: [fromPod('NODE_ADDRESS', 'status.hostIP')],
  volumeMounts: [{ name: 'access', mountPath: '/access', readOnly: true }],
}

const daemonSet = buildWriter({
  component: 'test',
  metadata,
  file: FILE,
  pod: { enableServiceLinks: action(`not ${ON_HOST}`), affinity: blockFrom('tributary.testAffinity') },
  containers: [onlyIf(HAS_AGENTS, check)],
  volumes: [
    {
      name: 'access',
      projected: { sources: clientKeySources },
    },
  ],
})

const resource = (kind: string, spec: object): object => ({
  apiVersion: API_VERSION,
  kind,
  metadata,
  spec,
})

const kinds = [
  {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata,
    binaryData: { 'model.onnx': QUICK_START.modelFile.toString('base64') },
  },
  resource('DeviceProfile', {
    nodeSelector: SELECTOR,
    datasets: [{ name: QUICK_START.dataset, hostPath: FILE }],
  }),
  resource('EdgeModel', {
    ...QUICK_START.model,
    source: { storageUri: `configmap://${NAME}/model.onnx` },
    serving: onlyIf(HAS_AGENTS, { nodeSelector: SELECTOR }),
  }),
  resource('FederatedRound', {
    ...QUICK_START.campaign,
    modelRef: { name: NAME },
    participants: { profiles: [NAME], perRound: MAX_NODES },
    // A round must start with any node and wait for an offline one, so that a failed test can name the others.
    completion: { minUpdates: 1, offlineSeconds: 604800 },
    template: { tolerations: block('agent.tolerations'), imagePullSecrets: block('imagePullSecrets') },
  }),
]

/** Prefers the operator's node for the test pod, because that node has the image and can reach the API server. */
const besideOperator = {
  preferredDuringSchedulingIgnoredDuringExecution: [
    {
      weight: 100,
      podAffinityTerm: {
        topologyKey: 'kubernetes.io/hostname',
        labelSelector: { matchLabels: selectorLabels('operator') },
      },
    },
  ],
}

const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    ...metadata,
    // Do not delete the pod after the test, because `helm test --logs` reads its log.
    annotations: {
      'helm.sh/hook': 'test',
      'helm.sh/hook-weight': '1',
      'helm.sh/hook-delete-policy': 'before-hook-creation',
      'helm.sh/hook-output-log-policy': 'hook-failed',
      // The operator's annotations may turn off a service mesh's sidecar, which would keep this pod from ending.
      ...fields('.Values.operator.podAnnotations'),
    },
  },
  spec: {
    serviceAccountName: NAME,
    restartPolicy: 'Never',
    activeDeadlineSeconds: POD_DEADLINE_SECONDS,
    imagePullSecrets: block('imagePullSecrets'),
    nodeSelector: block('operator.nodeSelector'),
    // Do not copy the operator's pod anti-affinity, which could keep this pod off every cloud node.
    affinity: {
      nodeAffinity: onlyIf(NODE_AFFINITY, action(`${NODE_AFFINITY} | toJson`)),
      podAffinity: besideOperator,
    },
    tolerations: block('operator.tolerations'),
    securityContext: block('operator.podSecurityContext'),
    containers: [
      {
        name: 'test',
        ...imageFields('operator'),
        args: ['helm-test'],
        env: [fromPod('POD_NAMESPACE', 'metadata.namespace'), fromPod('NODE_NAME', 'spec.nodeName')],
        resources: block('operator.resources'),
        securityContext: block('operator.securityContext'),
      },
    ],
  },
}

/**
 * All other objects of the test. `helm test --logs` looks for a pod with each hook's name, so they form a single hook
 * that is named like the test pod. Helm creates the items in order, so the DaemonSet exists before the campaign.
 */
const others = {
  apiVersion: 'v1',
  kind: 'List',
  metadata: {
    name: NAME,
    // Helm 3.19 and later delete this List even if the test pod fails, as `hook-succeeded` ignores other hooks.
    annotations: {
      'helm.sh/hook': 'test',
      'helm.sh/hook-delete-policy': 'before-hook-creation,hook-succeeded',
    },
  },
  items: [...access, onlyIf(`and ${HAS_AGENTS} (not ${ON_HOST})`, localAgent), daemonSet, ...kinds],
}

/** Omits the hooks if Helm sees no cluster. Otherwise `helm template | kubectl apply` would start the test. */
export function helmTestTemplate(): string {
  const hooks = [others, pod].map(renderTemplate).join('---\n')
  return `{{- if include "tributary.seesCluster" . }}\n${hooks}{{- end }}\n`
}
