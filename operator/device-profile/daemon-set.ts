// The manifest of a profile's collectors: one pod on each node that the profile selects. They may as little as training pods, open no
// port, and write to one folder of the node, or two with OPC UA. The kubelet brings them the Secrets.
import { API_VERSION, COMPONENTS, LABELS } from '#crds/names.ts'
import type { LabelSelector } from '#crds/kubernetes.ts'
import { folderOfProfile } from '#crds/readings.ts'
import type { CollectorSettings } from '#operator/collector-settings.ts'
import {
  containerSecurity,
  hubEnvironment,
  podSecurity,
  preparation,
  TOKEN_FOLDER,
  tokenVolume,
} from '#operator/edge-pod.ts'
import type { EdgePodSettings } from '#operator/edge-pod.ts'
import type { Container, DaemonSet, PodSpec, Volume } from '#operator/kube/resources.ts'
import type { Applied } from '#operator/kube/types.ts'
import type { DeviceProfile } from '#operator/objects.ts'
import { AGENT_ACCESS_SECRET, callsAgent } from './agent-access.ts'
import type { AgentProtection } from './agent-access.ts'

export interface CollectorPods {
  readonly pods: EdgePodSettings
  readonly collector: CollectorSettings
  /** Of the agents, on their nodes. */
  readonly agentPort: number
  /** Absent: the agents' port has neither TLS nor tokens. */
  readonly agentProtection?: AgentProtection | undefined
}

const READINGS = { name: 'readings', mountPath: '/readings' }
const CERTIFICATES = { name: 'certificates', mountPath: '/certificates' }
const SECRETS = '/secrets'

export const nameOfDaemonSet = ({ name }: { name: string }): string => `${name}-collector`

/** @param collection what the collectors are told */
export function daemonSet(
  profile: DeviceProfile,
  collection: string,
  settings: CollectorPods,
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
      name: nameOfDaemonSet(profile),
      namespace,
      labels,
      ownerReferences: [{ ...owner, controller: true, blockOwnerDeletion: false }],
    },
    spec: {
      selector: { matchLabels: { [LABELS.deviceProfile]: uid } },
      // Each node collects for itself: there is nothing to wait for.
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '100%' } },
      template: { metadata: { labels }, spec: podSpec(profile, collection, settings) },
    },
  }
}

function podSpec(profile: DeviceProfile, collection: string, settings: CollectorPods): PodSpec {
  const { hostNetwork, imagePullSecrets, priorityClassName, resources, storePath, tolerations } =
    settings.collector
  const secrets = secretVolumes(profile, settings)
  const folders = foldersOf(profile, storePath)
  return {
    serviceAccountName: 'default',
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    ...(hostNetwork && { hostNetwork }),
    dnsPolicy: 'Default',
    terminationGracePeriodSeconds: 30,
    ...affinityOf(profile.spec.nodeSelector),
    tolerations,
    ...(priorityClassName !== '' && { priorityClassName }),
    ...(imagePullSecrets.length > 0 && { imagePullSecrets }),
    securityContext: podSecurity,
    initContainers: folders.map(({ mount }, place) => ({
      ...preparation(settings.pods, {
        ...{ args: [`--folder=${mount.mountPath}`], resources, volumeMounts: [mount] },
      }),
      ...(place > 0 && { name: `prepare-${mount.name}` }),
    })),
    containers: [
      {
        ...container(profile, collection, settings),
        volumeMounts: [
          { name: 'token', mountPath: TOKEN_FOLDER, readOnly: true },
          ...folders.map(({ mount }) => mount),
          { name: 'tmp', mountPath: '/tmp' },
          ...secrets.map(({ name, secret }) => ({
            ...{ name, mountPath: `${SECRETS}/${secret?.secretName ?? ''}`, readOnly: true },
          })),
        ],
      },
    ],
    volumes: [
      tokenVolume(),
      ...folders.map(({ mount, path }) => ({
        ...{ name: mount.name, hostPath: { path, type: 'DirectoryOrCreate' } },
      })),
      // For what SQLite sorts.
      { name: 'tmp', emptyDir: { sizeLimit: '64Mi' } },
      ...secrets,
    ],
  }
}

/** Training pods see the folder of readings, and run as the same user: the key for OPC UA lies beside it. */
function foldersOf(profile: DeviceProfile, storePath: string) {
  const path = folderOfProfile(storePath, profile)
  const hasKey = partsOf(profile).some(({ opcua }) => opcua !== undefined)
  return [
    { mount: READINGS, path },
    ...(hasKey ? [{ mount: CERTIFICATES, path: `${path}_certificates` }] : []),
  ]
}

const partsOf = ({ spec }: DeviceProfile) => [...(spec.sensors ?? []), ...(spec.actuators ?? [])]

function container(
  { uid }: DeviceProfile,
  collection: string,
  { pods, collector, agentPort }: CollectorPods,
): Container {
  return {
    name: 'collect',
    image: pods.image,
    imagePullPolicy: pods.imagePullPolicy,
    args: ['collect'],
    env: [
      ...hubEnvironment({ name: 'TRIBUTARY_PROFILE', value: uid }, pods),
      { name: 'TRIBUTARY_NODE_ADDRESS', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } },
      { name: 'TRIBUTARY_AGENT_PORT', value: String(agentPort) },
      { name: 'TRIBUTARY_COLLECTION', value: collection },
      // Messages leave little behind, often: Node.js would let it pile up to a hundred megabytes.
      { name: 'NODE_OPTIONS', value: '--max-semi-space-size=1' },
    ],
    resources: collector.resources,
    // The log stays on the node.
    terminationMessagePolicy: 'File',
    securityContext: containerSecurity,
  }
}

/** Optional, so that one that is missing stops neither the pod nor its other sensors: the collector reports it by name. */
function secretVolumes(profile: DeviceProfile, { agentProtection }: CollectorPods): Volume[] {
  const names = partsOf(profile).flatMap(({ mqtt, opcua }) => (mqtt ?? opcua)?.secretRef?.name ?? [])
  if (agentProtection && callsAgent(profile)) names.push(AGENT_ACCESS_SECRET)
  return [...new Set(names)].map((secretName, place) => ({
    ...{ name: `secret-${place}`, secret: { secretName, optional: true } },
  }))
}

/** An empty selector selects every node, an empty affinity none. */
function affinityOf({ matchLabels = {}, matchExpressions = [] }: LabelSelector): Pick<PodSpec, 'affinity'> {
  const equal = Object.entries(matchLabels).map(([key, value]) => ({ key, operator: 'In', values: [value] }))
  const expressions = [...equal, ...matchExpressions]
  if (expressions.length === 0) return {}
  const nodeSelectorTerms = [{ matchExpressions: expressions }]
  return {
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  }
}
