// The values that every component's pod has, and their defaults in the cloud and at the edge.
import { z } from 'zod'
import { ResourceRequirements, Toleration } from '#crds/kubernetes.ts'
import { PriorityClassName } from '#operator/collector-settings.ts'

export const Annotations = z.record(z.string(), z.string())
export const NodeLabels = z.record(z.string(), z.string())

/** Every process except the agent needs the API server or the edge's way in, which edge nodes do not offer. */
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

/** What every component's pod can be given. */
// eslint-disable-next-line @typescript-eslint/explicit-module-boundary-types -- the schema is the one source of its type
export const pod = (defaults: PodDefaults) => ({
  resources: ResourceRequirements.default(defaults.resources).describe('Resources of the container.'),
  nodeSelector: NodeLabels.default(defaults.nodeSelector).describe('Labels of the nodes it may run on.'),
  tolerations: z.array(Toleration).default(defaults.tolerations).describe('Taints that it tolerates.'),
  affinity: z
    .record(z.string(), z.unknown())
    .default(defaults.affinity)
    .describe('Affinity of the pod, as in a pod manifest.'),
  priorityClassName: PriorityClassName,
  podAnnotations: Annotations.default({}).describe('Annotations of the pod.'),
  serviceAccount: z
    .strictObject({ annotations: Annotations.default({}).describe('Annotations of the service account.') })
    .prefault({})
    .describe('The service account that the chart makes.'),
})
