// Builds the DaemonSet that runs a collector on each node that a profile selects. Collectors are as restricted as
// training pods, open ports only for microcontrollers, and write to one host directory (two with OPC UA). The kubelet
// mounts their Secrets.
import { isApplied } from '#operator/kube/apply.ts'
import { API_VERSION, COMPONENTS, HUB_CA_ANNOTATION, LABELS } from '#crds/common/names.ts'
import type { LabelSelector } from '#crds/common/kubernetes.ts'
import { getProfileDir } from '#crds/device-profile/readings.ts'
import type { CollectorSettings } from '../pods/collector-settings.ts'
import {
  containerSecurity,
  buildHubEnv,
  podSecurity,
  buildInitContainer,
  TOKEN_DIR,
  buildTokenVolume,
  buildTrustAnnotations,
} from '../pods/edge-pod.ts'
import type { EdgePodSettings } from '../pods/edge-pod.ts'
import type { Container, DaemonSet, PodSpec, Volume } from '#operator/kube/resources.ts'
import type { Applied } from '#operator/kube/types.ts'
import type { DeviceProfile } from '../runtime/types.ts'
import { AGENT_ACCESS_SECRET, callsAgent } from './agent-access.ts'
import type { AgentProtection } from './agent-access.ts'

export interface CollectorPodSettings {
  readonly pods: EdgePodSettings
  readonly collector: CollectorSettings
  readonly agentPort: number
  /** Absent if the agents' port uses neither TLS nor tokens. */
  readonly agentProtection?: AgentProtection | undefined
  /** See `serializeLearned`. */
  readonly learned?: string | undefined
}

const READINGS = { name: 'readings', mountPath: '/readings' }
const CERTIFICATES = { name: 'certificates', mountPath: '/certificates' }
const SECRETS = '/secrets'

export const getDaemonSetName = ({ name }: { name: string }): string => `${name}-collector`

/** @param collection the collector configuration as JSON */
export function buildDaemonSet(
  profile: DeviceProfile,
  collection: string,
  settings: CollectorPodSettings,
): Applied<DaemonSet> {
  const { namespace, name, uid } = profile
  const labels = {
    [LABELS.managedBy]: 'tributary',
    [LABELS.component]: COMPONENTS.collector,
    [LABELS.deviceProfile]: uid,
  }
  const owner = { apiVersion: API_VERSION, kind: 'DeviceProfile', name, uid }
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: {
      name: getDaemonSetName(profile),
      namespace,
      labels,
      ownerReferences: [{ ...owner, controller: true, blockOwnerDeletion: false }],
    },
    spec: {
      selector: { matchLabels: { [LABELS.deviceProfile]: uid } },
      // Collectors are independent of each other, so all can be replaced at once.
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '100%' } },
      template: {
        metadata: { labels, annotations: buildTrustAnnotations(settings.pods) },
        spec: buildPodSpec(profile, collection, settings),
      },
    },
  }
}

/** A change of only the hub's CAs restarts no collector, because the running ones get them in an annotation. */
export function planDaemonSet(
  existing: DaemonSet | undefined,
  ...[profile, collection, settings]: Parameters<typeof buildDaemonSet>
): Applied<DaemonSet> {
  const build = (hubCertificateAuthority: string, keepsPods: boolean): Applied<DaemonSet> => {
    const built = buildDaemonSet(profile, collection, {
      ...settings,
      pods: { ...settings.pods, hubCertificateAuthority },
    })
    return keepsPods ? { ...built, spec: { ...built.spec, updateStrategy: { type: 'OnDelete' } } } : built
  }
  const current = settings.pods.hubCertificateAuthority
  const applied = existing?.spec?.template.metadata.annotations?.[HUB_CA_ANNOTATION] ?? current
  const keptPods = existing?.spec?.updateStrategy?.type === 'OnDelete'
  const isRotated = existing !== undefined && (keptPods || applied !== current)
  return build(current, isRotated && isApplied(build(applied, keptPods), existing))
}

function buildPodSpec(profile: DeviceProfile, collection: string, settings: CollectorPodSettings): PodSpec {
  const { hostNetwork, imagePullSecrets, priorityClassName, resources, storePath, tolerations } =
    settings.collector
  const secrets = buildSecretVolumes(profile, settings)
  const hostDirs = listHostDirs(profile, storePath)
  return {
    serviceAccountName: 'default',
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    ...(hostNetwork && { hostNetwork }),
    dnsPolicy: 'Default',
    terminationGracePeriodSeconds: 30,
    ...toAffinity(profile.spec.nodeSelector),
    tolerations,
    ...(priorityClassName !== '' && { priorityClassName }),
    ...(imagePullSecrets.length > 0 && { imagePullSecrets }),
    securityContext: podSecurity,
    initContainers: hostDirs.map(({ mount }, index) => ({
      ...buildInitContainer(settings.pods, {
        args: [`--folder=${mount.mountPath}`],
        resources,
        volumeMounts: [mount],
      }),
      ...(index > 0 && { name: `prepare-${mount.name}` }),
    })),
    containers: [
      {
        ...buildContainer(profile, collection, settings),
        ...buildPorts(profile),
        volumeMounts: [
          { name: 'token', mountPath: TOKEN_DIR, readOnly: true },
          ...hostDirs.map(({ mount }) => mount),
          { name: 'tmp', mountPath: '/tmp' },
          ...secrets.map(({ name, secret }) => ({
            name,
            mountPath: `${SECRETS}/${secret?.secretName ?? ''}`,
            readOnly: true,
          })),
        ],
      },
    ],
    volumes: [
      buildTokenVolume(),
      ...hostDirs.map(({ mount, path }) => ({
        name: mount.name,
        hostPath: { path, type: 'DirectoryOrCreate' },
      })),
      // Temporary files for SQLite sorts.
      { name: 'tmp', emptyDir: { sizeLimit: '64Mi' } },
      ...secrets,
    ],
  }
}

/** The OPC UA key gets its own directory, because training pods mount the readings and run as the same user. */
function listHostDirs(profile: DeviceProfile, storePath: string) {
  const path = getProfileDir(storePath, profile)
  const hasKey = listEndpoints(profile).some(({ opcua }) => opcua !== undefined)
  return [
    { mount: READINGS, path },
    ...(hasKey ? [{ mount: CERTIFICATES, path: `${path}_certificates` }] : []),
  ]
}

const listEndpoints = ({ spec }: DeviceProfile) => [...(spec.sensors ?? []), ...(spec.actuators ?? [])]

/** A host port also works on the pod network, and keeps a second pod that wants the port off the node. */
function buildPorts({ spec: { microcontrollers } }: DeviceProfile): Pick<Container, 'ports'> {
  if (!microcontrollers) return {}
  const declare = (name: string, protocol: string, port: number | undefined) =>
    port === undefined ? [] : [{ name, protocol, containerPort: port, hostPort: port }]
  const { coapPort, httpPort } = microcontrollers
  return { ports: [...declare('coap', 'UDP', coapPort), ...declare('http', 'TCP', httpPort)] }
}

function buildContainer(
  { uid }: DeviceProfile,
  collection: string,
  { pods, collector, agentPort, learned }: CollectorPodSettings,
): Container {
  return {
    name: 'collect',
    image: pods.image,
    imagePullPolicy: pods.imagePullPolicy,
    args: ['collect'],
    env: [
      ...buildHubEnv({ name: 'TRIBUTARY_PROFILE', value: uid }, pods),
      { name: 'TRIBUTARY_NODE_ADDRESS', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } },
      { name: 'TRIBUTARY_AGENT_PORT', value: String(agentPort) },
      { name: 'TRIBUTARY_COLLECTION', value: collection },
      ...(learned === undefined ? [] : [{ name: 'TRIBUTARY_LEARNED', value: learned }]),
      // Each message creates short-lived garbage. By default, Node.js lets about 100 MB of garbage accumulate.
      { name: 'NODE_OPTIONS', value: '--max-semi-space-size=1' },
    ],
    resources: collector.resources,
    // Keeps log output out of the pod status, so that logs never leave the node.
    terminationMessagePolicy: 'File',
    securityContext: containerSecurity,
  }
}

/** The volumes are optional, so a missing Secret does not block the pod. The collector reports what is missing. */
function buildSecretVolumes(profile: DeviceProfile, { agentProtection }: CollectorPodSettings): Volume[] {
  const names = listEndpoints(profile).flatMap(
    (part) =>
      (part.mqtt ?? part.opcua ?? ('camera' in part ? part.camera : undefined))?.secretRef?.name ?? [],
  )
  names.push(
    ...(profile.spec.microcontrollers?.models ?? []).flatMap(({ mqtt }) => mqtt.secretRef?.name ?? []),
  )
  if (agentProtection && callsAgent(profile)) names.push(AGENT_ACCESS_SECRET)
  return [...new Set(names)].map((secretName, index) => ({
    name: `secret-${index}`,
    secret: { secretName, optional: true },
  }))
}

/** An empty selector matches every node but an empty affinity matches none, so omit the affinity in that case. */
function toAffinity({ matchLabels = {}, matchExpressions = [] }: LabelSelector): Pick<PodSpec, 'affinity'> {
  const equal = Object.entries(matchLabels).map(([key, value]) => ({ key, operator: 'In', values: [value] }))
  const expressions = [...equal, ...matchExpressions]
  if (expressions.length === 0) return {}
  const nodeSelectorTerms = [{ matchExpressions: expressions }]
  return {
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  }
}
