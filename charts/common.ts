// Names, labels and pod settings shared by all components.
import { k8s } from 'cdk8s-plus-27'
import { EDGE_TOKEN_SECONDS, HUB_CA_FILE, TOKEN_AUDIENCE } from '#federation/wire/protocol.ts'
import { action, block, blockFrom, onlyIf, text } from './helm.ts'

export type Component = 'operator' | 'hub' | 'agent'

/** Anything that the chart runs. Only a `Component` has pod settings in the Helm values. The others borrow them. */
type Workload = Component | 'agent-fetcher' | 'example' | 'test'

/** Names are fixed because pods find the hub through the environment variables derived from its Service name. */
export const resourceName = (component: Workload): string => `tributary-${component}`

/** The operator creates these objects at startup. */
export const CREATED_BY_OPERATOR = {
  hubTls: 'tributary-hub-tls',
  signingKey: 'tributary-signing-key',
  certificateKey: 'tributary-certificate-key',
  trust: 'tributary-trust',
  trustReport: 'tributary-trust-report',
  deletedCampaigns: 'tributary-deleted-campaigns',
  lease: 'tributary-operator',
} as const

export const HUB_PORT = 8443
export const HEALTH_PORT = 8080

export const SECRET_MODE = 0o440

export const TOKEN_DIR = '/var/run/secrets/tributary'

const INSTANCE = action('.Release.Name | quote')

export const selectorLabels = (component: Workload): Record<string, string> => ({
  'app.kubernetes.io/name': 'tributary',
  'app.kubernetes.io/instance': INSTANCE,
  'app.kubernetes.io/component': component,
})

export const labels = (component: Workload): Record<string, string> => ({
  ...selectorLabels(component),
  'app.kubernetes.io/version': action('.Chart.AppVersion | quote'),
  'app.kubernetes.io/managed-by': action('.Release.Service | quote'),
  'helm.sh/chart': action('printf "%s-%s" .Chart.Name .Chart.Version | quote'),
})

export const clusterMetadata = (component: Workload): k8s.ObjectMeta => ({
  name: resourceName(component),
  labels: labels(component),
})

export const metadata = (component: Workload): k8s.ObjectMeta => ({
  ...clusterMetadata(component),
  namespace: action('.Release.Namespace | quote'),
})

const TEMPLATE = '/spec/template'

/** Pod template fields that every component takes from its values. */
export const podValues = (component: Component): Record<string, unknown> => ({
  [`${TEMPLATE}/metadata/annotations`]: block(`${component}.podAnnotations`),
  [`${TEMPLATE}/spec/imagePullSecrets`]: block('imagePullSecrets'),
  [`${TEMPLATE}/spec/nodeSelector`]:
    component === 'agent' ? blockFrom('tributary.agentNodeSelector') : block(`${component}.nodeSelector`),
  [`${TEMPLATE}/spec/tolerations`]: block(`${component}.tolerations`),
  [`${TEMPLATE}/spec/affinity`]:
    component === 'agent' ? blockFrom('tributary.agentAffinity') : block(`${component}.affinity`),
  [`${TEMPLATE}/spec/priorityClassName`]: onlyIf(
    `.Values.${component}.priorityClassName`,
    text(`${component}.priorityClassName`),
  ),
  [`${TEMPLATE}/spec/securityContext`]: block(`${component}.podSecurityContext`),
  [`${TEMPLATE}/spec/containers/0/securityContext`]: block(`${component}.securityContext`),
  [`${TEMPLATE}/spec/containers/0/resources`]: block(`${component}.resources`),
})

export const imageFields = (image: 'operator' | 'edgeAgent'): { image: string; imagePullPolicy: string } => ({
  image: action(imageReference(image)),
  imagePullPolicy: action(`.Values.image.${image}.pullPolicy`),
})

export const imageReference = (image: 'operator' | 'edgeAgent'): string =>
  `include "tributary.image" (list .Values.image.${image} .Chart.AppVersion) | quote`

export const variable = (name: string, value: string): k8s.EnvVar => ({ name, value })

export const fromPod = (name: string, fieldPath: string): k8s.EnvVar => ({
  name,
  valueFrom: { fieldRef: { fieldPath } },
})

export const LOG_LEVEL: k8s.EnvVar = variable('TRIBUTARY_LOG_LEVEL', text('logLevel'))

/** Fails after one minute without a successful response. */
export const probe = (path: string, port: string): k8s.Probe => ({
  httpGet: { path, port: k8s.IntOrString.fromString(port) },
  periodSeconds: 10,
  failureThreshold: 6,
})

export const healthProbes: Pick<k8s.Container, 'livenessProbe' | 'readinessProbe'> = {
  livenessProbe: probe('/healthz', 'health'),
  readinessProbe: {
    httpGet: { path: '/readyz', port: k8s.IntOrString.fromString('health') },
    periodSeconds: 5,
  },
}

const projectedToken = (expirationSeconds: number, ...others: k8s.VolumeProjection[]): k8s.Volume => ({
  name: 'token',
  projected: {
    sources: [
      { serviceAccountToken: { audience: TOKEN_AUDIENCE, expirationSeconds, path: 'token' } },
      ...others,
    ],
  },
})

/** An entry of the trust ConfigMap as a file, which the kubelet updates during a rotation. */
export const trustFile = (key: string, path = key): k8s.VolumeProjection => ({
  configMap: { name: CREATED_BY_OPERATOR.trust, items: [{ key, path }] },
})

/** The token with which edge pods authenticate to the hub, and the hub's CAs; the kubelet renews both. */
export const tokenVolume = projectedToken(EDGE_TOKEN_SECONDS, trustFile('ca.crt', HUB_CA_FILE))
/** This token is short-lived because it authorizes any plan on the hub. The kubelet can always renew it. */
export const operatorTokenVolume = projectedToken(3600)

export const tokenMount: k8s.VolumeMount = { name: 'token', mountPath: TOKEN_DIR, readOnly: true }

export const TOKEN_FILE: k8s.EnvVar = variable('TRIBUTARY_TOKEN_FILE', `${TOKEN_DIR}/token`)
