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

interface PodDefaults {
  nodeSelector: Record<string, string>
  tolerations: z.infer<typeof Toleration>[]
  affinity: Record<string, unknown>
  resources: z.infer<typeof ResourceRequirements>
}

export const cloud: Omit<PodDefaults, 'resources'> = {
  nodeSelector: {},
  tolerations: [],
  affinity: NOT_ON_EDGE_NODES,
}

export const edge: Omit<PodDefaults, 'resources'> = {
  nodeSelector: { 'node-role.kubernetes.io/edge': '' },
  tolerations: [{ key: 'node-role.kubernetes.io/edge', operator: 'Exists' }],
  affinity: {},
}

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
  podAnnotations: Annotations.default({}).describe('Annotations of the pod.'),
  serviceAccount: z
    .strictObject({ annotations: Annotations.default({}).describe('Annotations of the service account.') })
    .prefault({})
    .describe('The service account that the chart creates.'),
})
