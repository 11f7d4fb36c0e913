// The schema of the chart's values: the single source of values.yaml, values.schema.json and template value paths.
import { z } from 'zod'
import { HOST_PATH, ResourceRequirements } from '#crds/common/kubernetes.ts'
import { CollectorSettings } from '#operator/pods/collector-settings.ts'
import { Hub } from './hub-values.ts'
import { Monitoring } from './monitoring/values.ts'
import { protectionValues } from './protection-values.ts'
import { Api, Authorities, NetworkPolicy, Proxy, Twins } from './network-values.ts'
import { Trainers } from './trainer-values.ts'
import { Annotations, cloud, edge, NodeLabels, pod } from './pod-values.ts'

const image = (repository: string, what: string) =>
  z
    .strictObject({
      repository: z
        .string()
        .min(1)
        .default(repository)
        .describe(
          'Image repository, including the registry. The default names the imported archive, and cannot be pulled.',
        ),
      tag: z.string().max(128).default('').describe("Image tag. Empty: the chart's appVersion."),
      digest: z
        .string()
        .regex(/^$|^sha256:[0-9a-f]{64}$/)
        .default('')
        .describe('Image digest, sha256:HEX. Overrides the tag.'),
      pullPolicy: z
        .enum(['Always', 'IfNotPresent', 'Never'])
        .default('IfNotPresent')
        .describe('Image pull policy.'),
    })
    .prefault({})
    .describe(what)

const seconds = (value: number) => z.int().min(1).max(3600).default(value)

const LeaderElection = z
  .strictObject({
    leaseDurationSeconds: seconds(45).describe(
      'How long standby replicas wait before taking a lease that is not renewed, such as after a crash.',
    ),
    renewDeadlineSeconds: seconds(30).describe(
      'How long the leader retries renewing its lease before it restarts. Must be less than leaseDurationSeconds.',
    ),
    retryPeriodSeconds: seconds(2).describe(
      'Interval between attempts to acquire or renew the lease. Must be less than renewDeadlineSeconds.',
    ),
  })
  .prefault({})
  .describe(
    'Leader election of the operator. The defaults match the K3s controllers; raise them if API server outages last longer.',
  )

const Operator = z
  .strictObject({
    replicas: z
      .int()
      .min(1)
      .max(5)
      .default(1)
      .describe(
        'Number of replicas. One is the leader; the others are on standby. Use 2 if there are two cloud nodes: while no replica runs, Kubernetes may be unable to delete any namespace.',
      ),
    leaderElection: LeaderElection,
    requestTimeoutSeconds: seconds(60).describe('Timeout of each API server request.'),
    campaignRecordLimit: z
      .int()
      .min(1)
      .max(10_000)
      .default(50)
      .describe(
        'Ended CampaignRecords to keep per EdgeModel, and per namespace for campaigns without a model.',
      ),
    ...pod({
      ...cloud,
      resources: { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '512Mi' } },
    }),
  })
  .prefault({})
  .describe('The operator, which turns manifests into training pods, round plans and statuses.')

const Agent = z
  .strictObject({
    enabled: z
      .boolean()
      .default(true)
      .describe('If false, no agents are deployed: models are trained and published but not served.'),
    hostNetwork: z
      .boolean()
      .default(true)
      .describe("If true, agents serve on the node's addresses; otherwise only on the pod's address."),
    port: z
      .int()
      .min(1)
      .max(65535)
      .default(8000)
      .describe('Port on which agents serve the Open Inference Protocol.'),
    ...protectionValues,
    tfliteDownloads: z
      .array(z.string().regex(/^[-a-z0-9]+\/([-.a-z0-9]+|\*)$/))
      .default([])
      .describe(
        'Models whose .tflite file agents provide to any client that may request predictions, as NAMESPACE/NAME or NAMESPACE/*. A DeviceProfile can offer only these to microcontrollers.',
      ),
    gpu: z
      .boolean()
      .default(false)
      .describe(
        "If true, models run on the pod's GPU, provided its predictions match the CPU's. The log shows which one each model uses.",
      ),
    runtimeClassName: z
      .string()
      .max(253)
      .default('')
      .describe(
        "RuntimeClass of the serving pods, for example to expose the GPU driver. Empty: the node's default.",
      ),
    storePath: z
      .string()
      .regex(HOST_PATH)
      .default('/var/lib/tributary')
      .describe('Host directory of the model store. Created if missing; kept on uninstall.'),
    updateStrategy: z
      .enum(['RollingUpdate', 'OnDelete'])
      .default('RollingUpdate')
      .describe(
        'Update strategy of the agents. RollingUpdate: automatically, node by node. OnDelete: when you delete a pod.',
      ),
    maxUnavailable: z
      .union([z.int().min(1), z.string().regex(/^[1-9][0-9]*%$/)])
      .default('50%')
      .describe('Maximum unavailable agents during a RollingUpdate, including unreachable nodes.'),
    surge: z
      .boolean()
      .default(false)
      .describe(
        'If true, a RollingUpdate starts the new agent beside the old one, so that no request is lost. `maxUnavailable` then limits the nodes with two agents, and a node needs the memory for both.',
      ),
    ...pod({
      ...edge,
      resources: { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '512Mi' } },
    }),
    nodeSelector: NodeLabels.default(edge.nodeSelector).describe(
      'Node selector of the agents. A `node-role.kubernetes.io/…` label with an empty value matches any value.',
    ),
    fetcher: z
      .strictObject({
        resources: ResourceRequirements.default({
          requests: { cpu: '10m', memory: '64Mi' },
          limits: { memory: '256Mi' },
        }).describe('Compute resources of the container.'),
        podAnnotations: Annotations.default({}).describe('Annotations of the pod.'),
      })
      .prefault({})
      .describe(
        "The agent's second pod, which downloads published versions for the serving pod. All other settings are inherited from the agent.",
      ),
  })
  .prefault({})
  .describe('The agents, one per edge node, which load published versions and serve predictions.')

const Training = z
  .strictObject({
    storePath: z
      .string()
      .regex(HOST_PATH)
      .default('/var/lib/tributary-campaigns')
      .describe(
        'Host directory with one subdirectory per campaign, for finished updates, strategy state and updates accepted by an edge controller. Created if missing; kept on uninstall. Must not be inside agent.storePath.',
      ),
    defaultMemoryLimit: z
      .string()
      .regex(/^[1-9][0-9]{0,5}(Mi|Gi)$/)
      .default('1Gi')
      .describe(
        'Memory limit of training pods, in Mi or Gi, for new FederatedRounds that do not set spec.template.resources. At least 256Mi, which these pods request. It becomes the default in the CRD, so it needs crds.install.',
      ),
  })
  .prefault({})
  .describe('The training pods, which the operator creates in the namespaces of FederatedRounds.')

export const Values = z.strictObject({
  image: z
    .strictObject({
      operator: image('tributary.invalid/operator', 'Image of the operator and the hub.'),
      edgeAgent: image('tributary.invalid/edge-agent', 'Image of all pods on edge nodes.'),
    })
    .prefault({})
    .describe('Container images.'),
  imagePullSecrets: z
    .array(z.strictObject({ name: z.string().min(1).describe('Name of the Secret.') }))
    .default([])
    .describe(
      'Image pull Secrets in the release namespace. Training pods and edge controllers use spec.template.imagePullSecrets of the FederatedRound; collectors use collector.imagePullSecrets.',
    ),
  logLevel: z
    .enum(['trace', 'debug', 'info', 'warn', 'error'])
    .default('info')
    .describe('Log level of the operator and the hub.'),
  operator: Operator,
  api: Api,
  twins: Twins,
  hub: Hub,
  agent: Agent,
  training: Training,
  trainers: Trainers,
  collector: CollectorSettings,
  exampleData: z
    .strictObject({
      enabled: z
        .boolean()
        .default(false)
        .describe(
          'If true, a pod on each edge node writes /var/lib/tributary-example/pumps.csv. It removes the file when you turn this off or uninstall the chart.',
        ),
    })
    .prefault({})
    .describe('Generated data for the quick start, examples/quickstart.'),
  listNodes: z
    .boolean()
    .default(false)
    .describe(
      "If true, each install and upgrade lists the cluster's nodes, to warn if none can run a component, and to choose four for `helm test`. If false, only an install without hub.address does.",
    ),
  priorityClass: z
    .strictObject({
      create: z
        .boolean()
        .default(false)
        .describe(
          'If true, the chart creates the PriorityClass tributary-serving, which preempts no pod. Name it in agent.priorityClassName and collector.priorityClassName.',
        ),
    })
    .prefault({})
    .describe('A PriorityClass that ranks serving above training when pods are scheduled or evicted.'),
  proxy: Proxy,
  authorities: Authorities,
  networkPolicy: NetworkPolicy,
  monitoring: Monitoring,
  crds: z
    .strictObject({
      install: z.boolean().default(true).describe('If true, the chart installs and upgrades the CRDs.'),
      keep: z
        .boolean()
        .default(true)
        .describe('If true, `helm uninstall` keeps the CRDs and all custom resources.'),
    })
    .prefault({})
    .describe('The CustomResourceDefinitions.'),
  global: z
    .looseObject({})
    .default({})
    .describe('Values that Helm shares between a parent chart and its dependencies. Not used by this chart.'),
})
export type Values = z.output<typeof Values>

type Leaf = string | number | boolean | unknown[]
type PathOf<T> = {
  [K in keyof T & string]: T[K] extends Leaf
    ? K
    : K | (string extends keyof T[K] ? never : `${K}.${PathOf<T[K]>}`)
}[keyof T & string]

/** Path of a value as written in templates, such as `hub.service.type`. */
export type ValuePath = PathOf<Values>
