// Builds the manifest of an edge controller pod. It uses the host network, because the zone's training pods and agents
// reach it at the node's address. It persists accepted updates in a host directory (see the threat model).
import type { RateLimits } from '#crds/device-profile/link.ts'
import { getZoneSettings } from '#crds/federated-round/hierarchy.ts'
import { COMPONENTS, LABELS } from '#crds/common/names.ts'
import { buildTrustAnnotations, containerSecurity, podSecurity, TOKEN_DIR } from '#operator/pods/edge-pod.ts'
import type { Container, EnvironmentVariable, Pod, Volume } from '#operator/kube/resources.ts'
import type { Applied } from '#operator/kube/types.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import { hashControllerSettings } from '../spec-hashes.ts'
import type { EdgeControllerPod } from '../types.ts'
import {
  buildCampaignEnv,
  buildPrepareContainer,
  buildCampaignToken,
  buildPodMetadata,
  pinToNode,
  tolerateOffline,
} from '../training-pod/training-pod.ts'
import type { PodSettings } from '../training-pod/training-pod.ts'
import { buildRateLimitEnv } from '../training-pod/profile-config.ts'

export const STATE_DIR = '/var/lib/tributary'

export function buildEdgeControllerPod(
  campaign: FederatedRound,
  pod: EdgeControllerPod,
  settings: PodSettings,
): Applied<Pod> {
  const controller = getZoneSettings(campaign.spec.hierarchy)?.controller
  if (!controller) throw new Error(`FederatedRound ${campaign.name} is flat: it has no edge controllers`)
  const { priorityClassName } = controller
  const { tolerations, imagePullSecrets } = campaign.spec.template
  const { name, labels, ...metadata } = buildPodMetadata(campaign, pod.name, COMPONENTS.controller)
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      ...metadata,
      annotations: buildTrustAnnotations(settings),
      labels: {
        ...labels,
        [LABELS.zone]: pod.zone,
        [LABELS.epoch]: String(pod.epoch),
        [LABELS.settingsHash]: hashControllerSettings(campaign.spec),
      },
    },
    spec: {
      restartPolicy: 'OnFailure',
      serviceAccountName: 'default',
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      hostNetwork: true,
      dnsPolicy: 'Default',
      terminationGracePeriodSeconds: 30,
      affinity: pinToNode(pod.node),
      tolerations: [...tolerations, ...tolerateOffline()],
      ...(imagePullSecrets ? { imagePullSecrets } : {}),
      ...(priorityClassName === undefined ? {} : { priorityClassName }),
      securityContext: podSecurity,
      initContainers: [{ ...buildPrepareContainer(campaign, settings), resources: controller.resources }],
      containers: [buildContainer(campaign, { ...controller, zone: pod.zone, limits: pod }, settings)],
      volumes: [buildCampaignToken(campaign), ...buildHostVolumes(campaign, pod.zone, settings)],
    },
  }
}

interface ContainerOptions {
  zone: string
  port?: number | undefined
  limits: RateLimits
  resources: Container['resources']
}

function buildContainer(
  campaign: FederatedRound,
  options: ContainerOptions,
  settings: PodSettings,
): Container {
  const { port, resources } = options
  return {
    name: 'aggregate',
    image: settings.image,
    imagePullPolicy: settings.imagePullPolicy,
    args: ['aggregate'],
    env: buildEnv(campaign, options, settings),
    resources,
    // hostPort reserves the port with the scheduler. Without a fixed port, the controller picks a free one.
    ...(port === undefined ? {} : { ports: [{ name: 'tier', containerPort: port, hostPort: port }] }),
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: containerSecurity,
    volumeMounts: [
      { name: 'token', mountPath: TOKEN_DIR, readOnly: true },
      { name: 'state', mountPath: STATE_DIR },
    ],
  }
}

/** Each zone has a directory, with a subdirectory per campaign. `.controllers` never clashes with a UID. */
function buildHostVolumes(
  campaign: FederatedRound,
  zone: string,
  { campaignsFolder }: PodSettings,
): Volume[] {
  const zoneDir = `${campaignsFolder}/.controllers/${zone}`
  return [
    { name: 'campaigns', hostPath: { path: zoneDir, type: 'DirectoryOrCreate' } },
    { name: 'state', hostPath: { path: `${zoneDir}/${campaign.uid}`, type: 'DirectoryOrCreate' } },
  ]
}

function buildEnv(
  campaign: FederatedRound,
  { zone, port = 0, limits }: ContainerOptions,
  settings: PodSettings,
): EnvironmentVariable[] {
  return [
    ...buildCampaignEnv(campaign, settings),
    { name: 'TRIBUTARY_TIER', value: zone },
    { name: 'TRIBUTARY_NODE_ADDRESS', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } },
    { name: 'TRIBUTARY_PORT', value: String(port) },
    ...buildRateLimitEnv(limits),
  ]
}
