// The chart's values: one shape for values.yaml (defaults and comments), values.schema.json and the paths that
// templates may read. Unknown values are refused, so nothing is accepted and ignored.
import { z } from 'zod'
import { HOST_PATH, ResourceRequirements } from '#crds/kubernetes.ts'
import { CollectorSettings } from '#operator/collector-settings.ts'
import { DEFAULT_ORPHAN_GRACE_SECONDS, LONGEST_ORPHAN_GRACE_SECONDS } from '#operator/settings.ts'
import { protectionValues } from './protection-values.ts'
import { AllowedSources, Authorities, NetworkPolicy, Proxy, Publish } from './network-values.ts'
import { Annotations, cloud, edge, NodeLabels, pod } from './pod-values.ts'

const image = (repository: string, what: string) =>
  z
    .strictObject({
      repository: z.string().min(1).default(repository).describe('Repository, with the registry in front.'),
      tag: z.string().max(128).default('').describe("Tag. Empty: the chart's appVersion."),
      digest: z
        .string()
        .regex(/^$|^sha256:[0-9a-f]{64}$/)
        .default('')
        .describe('Digest, sha256:HEX. When given it decides, not the tag.'),
      pullPolicy: z
        .enum(['Always', 'IfNotPresent', 'Never'])
        .default('IfNotPresent')
        .describe('When nodes pull the image.'),
    })
    .prefault({})
    .describe(what)

const seconds = (value: number) => z.int().min(1).max(3600).default(value)

const LeaderElection = z
  .strictObject({
    leaseDurationSeconds: seconds(45).describe(
      'How long the others wait for a leader that they do not hear, also after a crash.',
    ),
    renewDeadlineSeconds: seconds(30).describe(
      'How long the leader tries to renew its lease before it gives up and starts anew. Less than leaseDurationSeconds.',
    ),
    retryPeriodSeconds: seconds(2).describe(
      'Time between two attempts to get or renew the lease. Less than renewDeadlineSeconds.',
    ),
  })
  .prefault({})
  .describe(
    "The operator's lease. The defaults are those of K3s' own controllers; raise them where an API server is away for longer.",
  )

const Operator = z
  .strictObject({
    replicas: z
      .int()
      .min(1)
      .max(5)
      .default(1)
      .describe('Operators; one is the leader, the others wait to take over.'),
    leaderElection: LeaderElection,
    requestTimeoutSeconds: seconds(60).describe('How long the API server may take for one answer.'),
    ...pod({
      ...cloud,
      resources: { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '512Mi' } },
    }),
  })
  .prefault({})
  .describe('The operator: turns manifests into training pods, round plans and statuses.')

const HubService = z
  .strictObject({
    type: z
      .enum(['NodePort', 'LoadBalancer', 'ClusterIP'])
      .default('NodePort')
      .describe('How the hub is reached from the edge. ClusterIP: by means of your own.'),
    nodePort: z
      .int()
      .min(1)
      .max(65535)
      .default(30843)
      .describe("Port on every node, for type NodePort; within the cluster's NodePort range."),
    annotations: Annotations.default({}).describe(
      'Annotations of the Service, for example for a load balancer.',
    ),
  })
  .prefault({})
  .describe('The Service tributary-hub, port 8443.')

const Persistence = z
  .strictObject({
    type: z
      .enum(['PersistentVolumeClaim', 'HostPath', 'EmptyDir'])
      .default('PersistentVolumeClaim')
      .describe(
        'Where accepted updates, merged models and published versions are kept. EmptyDir: lost when the pod is deleted or moves, for trials only. HostPath: pin the hub to one node with hub.nodeSelector.',
      ),
    size: z
      .string()
      .regex(/^[1-9][0-9]*(Mi|Gi|Ti)$/)
      .default('10Gi')
      .describe('Size of the PersistentVolumeClaim, and limit of the EmptyDir.'),
    storageClassName: z
      .string()
      .default('')
      .describe("Storage class of the PersistentVolumeClaim. Empty: the cluster's default."),
    hostPath: z
      .string()
      .regex(HOST_PATH)
      .default('/var/lib/tributary-hub')
      .describe('Folder of type HostPath: must exist on the node and belong to user 65532.'),
    keep: z
      .boolean()
      .default(true)
      .describe('True: the PersistentVolumeClaim is left in place when the chart is uninstalled.'),
  })
  .prefault({})
  .describe("The hub's volume.")

const Hub = z
  .strictObject({
    address: z
      .string()
      .max(300)
      .default('')
      .describe(
        'Required. host:port at which edge nodes reach the Service tributary-hub, for example 203.0.113.10:30843. The only address outside its zone that an edge node is given.',
      ),
    service: HubService,
    persistence: Persistence,
    allowedSources: AllowedSources,
    publish: Publish,
    orphanGraceSeconds: z
      .int()
      .min(0)
      .max(LONGEST_ORPHAN_GRACE_SECONDS)
      .default(DEFAULT_ORPHAN_GRACE_SECONDS)
      .describe(
        'How long nodes keep serving a model whose EdgeModel no longer exists although the hub saw no deletion, as after a restore. Its versions stay on the hub.',
      ),
    ...pod({
      ...cloud,
      resources: { requests: { cpu: '100m', memory: '256Mi' }, limits: { memory: '3Gi' } },
    }),
  })
  .prefault({})
  .describe('The hub: takes updates, merges them, keeps and hands out model versions.')

const Agent = z
  .strictObject({
    enabled: z
      .boolean()
      .default(true)
      .describe('False: no agents, so models are trained and published but served nowhere.'),
    hostNetwork: z
      .boolean()
      .default(true)
      .describe("True: agents serve on the node's own addresses. False: on the pod's address only."),
    port: z
      .int()
      .min(1)
      .max(65535)
      .default(8000)
      .describe('Port of the Open Inference Protocol on the node.'),
    ...protectionValues,
    gpu: z
      .boolean()
      .default(false)
      .describe(
        "True: models answer on the node's GPU where the pod has one that gives the CPU's answers. The log says where each answers.",
      ),
    runtimeClassName: z
      .string()
      .max(253)
      .default('')
      .describe(
        "RuntimeClass of the serving pods, such as one that gives them the node's GPU driver. Empty: the node's default.",
      ),
    storePath: z
      .string()
      .regex(HOST_PATH)
      .default('/var/lib/tributary')
      .describe('Folder on the node for the model store; made when absent, kept on uninstall.'),
    updateStrategy: z
      .enum(['RollingUpdate', 'OnDelete'])
      .default('RollingUpdate')
      .describe(
        'How an upgrade reaches the agents. RollingUpdate: by itself, node after node. OnDelete: each when somebody deletes its pod; `helm upgrade --wait` then does not wait for them.',
      ),
    maxUnavailable: z
      .union([z.int().min(1), z.string().regex(/^[1-9][0-9]*%$/)])
      .default('50%')
      .describe('Agents that may be away at once during a RollingUpdate, unreachable nodes included.'),
    ...pod({
      ...edge,
      resources: { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '512Mi' } },
    }),
    nodeSelector: NodeLabels.default(edge.nodeSelector).describe(
      'Labels of the nodes that get an agent. Of a label `node-role.kubernetes.io/…` that is given without a value only the name counts.',
    ),
    fetcher: z
      .strictObject({
        resources: ResourceRequirements.default({
          requests: { cpu: '10m', memory: '64Mi' },
          limits: { memory: '256Mi' },
        }).describe('Resources of the container.'),
        podAnnotations: Annotations.default({}).describe('Annotations of the pod.'),
      })
      .prefault({})
      .describe(
        "The agent's second pod, which fetches published versions for the one that serves. What is not here is as for the agent.",
      ),
  })
  .prefault({})
  .describe('The agents: one on every edge node, loads published versions and answers predictions.')

const Training = z
  .strictObject({
    storePath: z
      .string()
      .regex(HOST_PATH)
      .default('/var/lib/tributary-campaigns')
      .describe(
        'Folder on edge nodes that holds a folder for each campaign: finished updates, what a strategy keeps on the node, and what an edge controller there has accepted. Made when absent, kept on uninstall. Must not lie within agent.storePath.',
      ),
  })
  .prefault({})
  .describe('The training pods, which the operator makes in the namespaces of FederatedRounds.')

export const Values = z.strictObject({
  image: z
    .strictObject({
      operator: image('tributary/operator', 'Image of operator and hub.'),
      edgeAgent: image('tributary/edge-agent', 'Image of all pods on edge nodes.'),
    })
    .prefault({})
    .describe('Container images.'),
  imagePullSecrets: z
    .array(z.strictObject({ name: z.string().min(1).describe('Name of the Secret.') }))
    .default([])
    .describe(
      'Secrets in the namespace of installation to pull the images with. Training pods and edge controllers take theirs from the FederatedRound (spec.template.imagePullSecrets), collectors from collector.imagePullSecrets.',
    ),
  logLevel: z
    .enum(['trace', 'debug', 'info', 'warn', 'error'])
    .default('info')
    .describe('Log level of operator and hub.'),
  operator: Operator,
  hub: Hub,
  agent: Agent,
  training: Training,
  collector: CollectorSettings,
  proxy: Proxy,
  authorities: Authorities,
  networkPolicy: NetworkPolicy,
  crds: z
    .strictObject({
      install: z.boolean().default(true).describe('True: the chart installs and upgrades the CRDs.'),
      keep: z
        .boolean()
        .default(true)
        .describe('True: `helm uninstall` leaves the CRDs, and with them every manifest, in place.'),
    })
    .prefault({})
    .describe('The CustomResourceDefinitions.'),
  global: z
    .looseObject({})
    .default({})
    .describe(
      "Helm's own place for values shared between charts, when this one is a dependency; nothing here is read.",
    ),
})
export type Values = z.output<typeof Values>

type Leaf = string | number | boolean | unknown[]
type PathOf<T> = {
  [K in keyof T & string]: T[K] extends Leaf
    ? K
    : K | (string extends keyof T[K] ? never : `${K}.${PathOf<T[K]>}`)
}[keyof T & string]

/** Path of a value as templates write it, for example `hub.service.type`. */
export type ValuePath = PathOf<Values>
