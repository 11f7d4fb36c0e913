// Builds a training pod. The pod meets the `restricted` Pod Security level with two exceptions: it has hostPath mounts,
// and its init container runs as root to prepare the campaign directory (see the threat model).
import { API_VERSION, COMPONENTS, LABELS } from '#crds/common/names.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { serializeProtection } from '#federation/privacy/settings.ts'
import { resolveProtection } from '#federation/privacy/settings-from-spec.ts'
import { EDGE_TOKEN_SECONDS } from '#federation/wire/protocol.ts'
import {
  containerSecurity,
  buildHubEnv,
  podSecurity,
  buildInitContainer,
  TOKEN_DIR,
  buildTokenVolume,
  buildTrustAnnotations,
} from '#operator/pods/edge-pod.ts'
import type { EdgePodSettings } from '#operator/pods/edge-pod.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import type {
  Container,
  EnvironmentVariable,
  Pod,
  PodSpec,
  Toleration,
  Volume,
} from '#operator/kube/resources.ts'
import type { Applied } from '#operator/kube/types.ts'
import { getOperatorType } from '../campaign-types/index.ts'
import { hashPodSettings } from '../spec-hashes.ts'
import type { TrainingPod } from '../types.ts'
import { buildProfileEnv, listDataVolumes, toDataMount } from './profile-config.ts'

export interface PodSettings extends EdgePodSettings {
  /** Directory on edge nodes that holds one subdirectory per campaign. */
  campaignsFolder: string
  /** The agents' state directory on edge nodes; defaults to the chart's default. */
  agentFolder?: string | undefined
  /** UIDs of deleted campaigns, whose directories can be removed. */
  deletedCampaigns?: string[]
  /** Set for a training pod with secure aggregation: the public key that verifies certificates. */
  operatorKey?: string
  /** The campaign's revision. Default: the newest. */
  revision?: number
}

export const WORK_DIR = '/work'
export const CAMPAIGNS_DIR = '/campaigns'

export function buildTrainingPod(
  campaign: FederatedRound,
  pod: TrainingPod,
  settings: PodSettings,
): Applied<Pod> {
  const { tolerations, imagePullSecrets, priorityClassName, runtimeClassName } = campaign.spec.template
  const data = listDataVolumes(pod, getCampaignType(campaign.spec))
  const spec: PodSpec = {
    restartPolicy: 'OnFailure',
    serviceAccountName: 'default',
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    dnsPolicy: 'Default',
    terminationGracePeriodSeconds: 10,
    affinity: pinToNode(pod.node),
    tolerations: [...tolerations, ...tolerateOffline(campaign.spec.maxOfflineSeconds)],
    ...(imagePullSecrets ? { imagePullSecrets } : {}),
    ...(priorityClassName === undefined ? {} : { priorityClassName }),
    ...(runtimeClassName === undefined ? {} : { runtimeClassName }),
    securityContext: podSecurity,
    initContainers: [buildPrepareContainer(campaign, settings)],
    containers: [buildContainer(campaign, pod, data, settings)],
    volumes: buildVolumes(campaign, data, settings),
  }
  const metadata = buildPodMetadata(campaign, pod.name, COMPONENTS.training)
  const { replacedIn, modelUid, dataset } = pod
  const target = {
    // An evaluator has no trained rows to record, and no personal parameters to hand over.
    modelUid: pod.isEvaluator ? undefined : modelUid,
    dataset,
    agentFolder: settings.agentFolder,
    campaignsFolder: settings.campaignsFolder,
  }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...metadata,
      annotations: buildTrustAnnotations(settings),
      labels: {
        ...metadata.labels,
        [LABELS.settingsHash]: hashPodSettings(campaign.spec),
        ...(replacedIn && { [LABELS.replacedIn]: replacedIn }),
      },
    },
    spec: getOperatorType(campaign.spec).completePod(spec, campaign, target),
  }
}

export function buildPodMetadata(campaign: FederatedRound, name: string, component: string): Pod['metadata'] {
  const owner = { apiVersion: API_VERSION, kind: 'FederatedRound', name: campaign.name, uid: campaign.uid }
  return {
    name,
    namespace: campaign.namespace,
    labels: {
      [LABELS.managedBy]: 'tributary',
      [LABELS.component]: component,
      [LABELS.federatedRound]: campaign.uid,
    },
    ownerReferences: [{ ...owner, controller: true, blockOwnerDeletion: false }],
  }
}

function buildContainer(
  campaign: FederatedRound,
  pod: TrainingPod,
  data: readonly Volume[],
  settings: PodSettings,
): Container {
  const env = [...buildCampaignEnv(campaign, settings), ...buildProfileEnv(pod)]
  return {
    name: 'train',
    image: settings.image,
    imagePullPolicy: settings.imagePullPolicy,
    args: ['train', ...(pod.isEvaluator ? [] : buildProtectionArgs(campaign, settings))],
    env: pod.isEvaluator ? env : [...env, ...buildOperatorKeyEnv(settings), ...buildRetrainingEnv(campaign)],
    resources: campaign.spec.template.resources,
    // FallbackToLogsOnError would copy the log, which may contain data set values, into the pod status.
    terminationMessagePolicy: 'File',
    securityContext: containerSecurity,
    volumeMounts: [
      { name: 'token', mountPath: TOKEN_DIR, readOnly: true },
      ...data.map(toDataMount),
      { name: 'work', mountPath: WORK_DIR },
    ],
  }
}

/** A flag and not a variable: an older image exits on an unknown flag instead of training without protection. */
function buildProtectionArgs({ spec }: FederatedRound, { revision }: PodSettings): string[] {
  const protection = resolveProtection(spec, revision)
  return protection ? ['--protection', serializeProtection(protection)] : []
}

function buildRetrainingEnv({ retrains }: FederatedRound): EnvironmentVariable[] {
  return retrains ? [{ name: 'TRIBUTARY_RETRAINS', value: 'true' }] : []
}

function buildOperatorKeyEnv({ operatorKey }: PodSettings): EnvironmentVariable[] {
  return operatorKey === undefined ? [] : [{ name: 'TRIBUTARY_OPERATOR_KEY', value: operatorKey }]
}

/** Prepares this campaign's directory and removes deleted campaigns' directories. Does not mount the data set. */
export function buildPrepareContainer(campaign: FederatedRound, settings: PodSettings): Container {
  const { deletedCampaigns: deleted = [] } = settings
  return buildInitContainer(settings, {
    args: settings.operatorKey === undefined ? [] : ['--identity'],
    env: [
      campaignVariable(campaign),
      ...(deleted.length === 0 ? [] : [{ name: 'TRIBUTARY_DELETED_CAMPAIGNS', value: deleted.join(',') }]),
    ],
    resources: campaign.spec.template.resources,
    volumeMounts: [{ name: 'campaigns', mountPath: CAMPAIGNS_DIR }],
  })
}

export function buildCampaignToken({ spec }: FederatedRound): Volume {
  return buildTokenVolume(getTokenSeconds(spec.maxOfflineSeconds))
}

function buildVolumes(
  campaign: FederatedRound,
  data: readonly Volume[],
  { campaignsFolder }: PodSettings,
): Volume[] {
  return [
    buildCampaignToken(campaign),
    ...data,
    { name: 'campaigns', hostPath: { path: campaignsFolder, type: 'DirectoryOrCreate' } },
    { name: 'work', hostPath: { path: `${campaignsFolder}/${campaign.uid}`, type: 'DirectoryOrCreate' } },
  ]
}

/** Tolerates an unreachable or not-ready node for the given time, or indefinitely if omitted. */
export const tolerateOffline = (tolerationSeconds?: number): Toleration[] =>
  ['node.kubernetes.io/unreachable', 'node.kubernetes.io/not-ready'].map((key) => ({
    key,
    operator: 'Exists',
    effect: 'NoExecute',
    ...(tolerationSeconds !== undefined && { tolerationSeconds }),
  }))

/** The kubelet renews tokens at least daily. The extra day keeps the remaining life above maxOfflineSeconds. */
function getTokenSeconds(maxOfflineSeconds: number): number {
  return Math.max(EDGE_TOKEN_SECONDS, maxOfflineSeconds + 86_400)
}

export function pinToNode(node: string): object {
  return {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [node] }] }],
      },
    },
  }
}

const campaignVariable = ({ uid }: FederatedRound): EnvironmentVariable => ({
  name: 'TRIBUTARY_CAMPAIGN',
  value: uid,
})

export function buildCampaignEnv(campaign: FederatedRound, settings: PodSettings): EnvironmentVariable[] {
  return buildHubEnv(campaignVariable(campaign), settings)
}
