// Pod values common to all components, with their cloud and edge defaults.
import { z } from 'zod'
import { ResourceRequirements, Toleration } from '#crds/common/kubernetes.ts'
import { PriorityClassName } from '#operator/pods/collector-settings.ts'

export const Annotations = z.record(z.string(), z.string())
export const NodeLabels = z.record(z.string(), z.string())

/** The operator and the hub need the API server and inbound connections, which edge nodes do not offer. */
const NOT_ON_EDGE_NODES = {
  nodeAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: {
      nodeSelectorTerms: [
        { matchExpressions: [{ key: 'node-role.kubernetes.io/edge', operator: 'DoesNotExist' }] },
      ],
    },
  },
}

/** UID of the operator and hub containers; must match the images. */
const NON_ROOT_USER = 65532

/** Together with restrictedPod, satisfies the `restricted` Pod Security level. */
const restrictedContainer = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
}

const restrictedPod = {
  runAsNonRoot: true,
  runAsUser: NON_ROOT_USER,
  runAsGroup: NON_ROOT_USER,
  fsGroup: NON_ROOT_USER,
  // Avoids a recursive chown of a large volume on every start.
  fsGroupChangePolicy: 'OnRootMismatch',
  seccompProfile: { type: 'RuntimeDefault' },
}

interface PodDefaults {
  nodeSelector: Record<string, string>
  tolerations: z.infer<typeof Toleration>[]
  affinity: Record<string, unknown>
  podSecurityContext: Record<string, unknown>
  securityContext: Record<string, unknown>
  resources: z.infer<typeof ResourceRequirements>
}

export const cloud: Omit<PodDefaults, 'resources'> = {
  nodeSelector: {},
  tolerations: [],
  affinity: NOT_ON_EDGE_NODES,
  podSecurityContext: restrictedPod,
  securityContext: restrictedContainer,
}

export const edge: Omit<PodDefaults, 'resources'> = {
  nodeSelector: { 'node-role.kubernetes.io/edge': '' },
  tolerations: [{ key: 'node-role.kubernetes.io/edge', operator: 'Exists' }],
  affinity: {},
  podSecurityContext: { seccompProfile: restrictedPod.seccompProfile },
  securityContext: { ...restrictedContainer, runAsUser: 0 },
}

const securityContext = (owner: string, defaults: Record<string, unknown>) =>
  z
    .record(z.string(), z.unknown())
    .default(defaults)
    .describe(`Security context of the ${owner}. Fields that are missing or null keep their defaults.`)

// eslint-disable-next-line @typescript-eslint/explicit-module-boundary-types -- the schema is the one source of its type
export const pod = (defaults: PodDefaults) => ({
  resources: ResourceRequirements.default(defaults.resources).describe('Compute resources of the container.'),
  nodeSelector: NodeLabels.default(defaults.nodeSelector).describe('Node selector of the pod.'),
  tolerations: z.array(Toleration).default(defaults.tolerations).describe('Tolerations of the pod.'),
  affinity: z
    .record(z.string(), z.unknown())
    .default(defaults.affinity)
    .describe('Affinity of the pod, as in a pod manifest.'),
  priorityClassName: PriorityClassName,
  podSecurityContext: securityContext('pod', defaults.podSecurityContext),
  securityContext: securityContext('container', defaults.securityContext),
  podAnnotations: Annotations.default({}).describe('Annotations of the pod.'),
  serviceAccount: z
    .strictObject({ annotations: Annotations.default({}).describe('Annotations of the service account.') })
    .prefault({})
    .describe('The service account that the chart creates.'),
})
