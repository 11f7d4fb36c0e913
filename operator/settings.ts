// Parses and validates the environment variables that the chart sets for the operator.
import * as z from 'zod'
import { HOST_PATH } from '#crds/common/kubernetes.ts'
import { parseQuantity } from '#crds/common/quantity.ts'
import { DEFAULT_RECORD_LIMIT } from './campaign-record/controller.ts'
import { AllowedTrainer } from './federated-round/allowed-trainers.ts'
import type { PodSettings } from './federated-round/training-pod/training-pod.ts'
import { ObjectMetricsSettings } from './metrics/settings.ts'
import { CollectorSettings } from './pods/collector-settings.ts'
import { COMMON_SETTINGS, type Environment, parseEnvironment, parseJson, port } from '#util/settings.ts'

const address = z
  .string()
  .regex(/^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):\d{1,5}$/, 'expected host:port, such as 192.0.2.10:30843')

/** Kubernetes treats a limit of 0 as no limit. */
const MemoryLimit = z
  .object({ limits: z.object({ memory: z.unknown().optional() }).nullish() })
  .transform(({ limits }) => parseQuantity(limits?.memory) ?? 0)
  .transform((bytes) => (bytes > 0 ? bytes : Infinity))

const seconds = z.coerce.number().int().min(1).max(3600)

const OperatorSettings = z.object({
  ...COMMON_SETTINGS,
  POD_NAME: z.string().min(1, 'expected the name of this pod'),
  /** Address at which edge nodes reach the hub. */
  TRIBUTARY_HUB_ADDRESS: address,
  /** Set by Kubernetes for the Service tributary-hub; absent outside of a cluster. */
  TRIBUTARY_HUB_SERVICE_HOST: z.string().optional(),
  TRIBUTARY_HUB_SERVICE_PORT: z.string().optional(),
  /** HTTP proxy between edge nodes and the hub, passed to edge pods. Empty for none. */
  TRIBUTARY_EDGE_PROXY: z.string().default(''),
  TRIBUTARY_EDGE_AGENT_IMAGE: z.string().min(1, 'expected an image reference'),
  TRIBUTARY_EDGE_AGENT_PULL_POLICY: z.enum(['Always', 'IfNotPresent', 'Never']).default('IfNotPresent'),
  TRIBUTARY_CAMPAIGNS_FOLDER: z
    .string()
    .regex(HOST_PATH, 'expected an absolute path on edge nodes')
    .default('/var/lib/tributary-campaigns'),
  /** The agents' state directory, where training pods hand over personal parameters. */
  TRIBUTARY_AGENT_FOLDER: z.string().regex(HOST_PATH, 'expected an absolute path on edge nodes').optional(),
  /** Port on which the agents listen on their nodes. */
  TRIBUTARY_AGENT_PORT: port.default(8000),
  /** The chart's `agent.resources`, as JSON. Parsed into the agents' memory limit in bytes. */
  TRIBUTARY_AGENT_RESOURCES: z.string().transform(parseJson).pipe(MemoryLimit).optional(),
  /** Directory with the agents' tls.crt and ca.crt. Collectors need these files if the agents use TLS. */
  TRIBUTARY_AGENT_TLS_FOLDER: z.string().min(1).optional(),
  /** Directory with the token file `inference`. Collectors need this file if the agents require tokens. */
  TRIBUTARY_AGENT_TOKENS_FOLDER: z.string().min(1).optional(),
  /** The chart's `collector` values, as JSON. */
  TRIBUTARY_COLLECTOR: z.string().default('{}').transform(parseJson).pipe(CollectorSettings),
  /** The chart's `trainers.allowed`, as JSON. */
  TRIBUTARY_ALLOWED_TRAINERS: z.string().default('[]').transform(parseJson).pipe(z.array(AllowedTrainer)),
  /** The chart's `monitoring.objects`, as JSON. Absent: campaigns, models and profiles have no metrics. */
  TRIBUTARY_OBJECT_METRICS: z.string().transform(parseJson).pipe(ObjectMetricsSettings).optional(),
  /** The chart's `operator.campaignRecordLimit`. */
  TRIBUTARY_CAMPAIGN_RECORD_LIMIT: z.coerce.number().int().min(1).max(10000).default(DEFAULT_RECORD_LIMIT),
  /** Port of the aggregated API, on the pod and on its Service. Absent: the API is off. */
  TRIBUTARY_API_PORT: port.optional(),
  /** Whether to create the certificate of the twins API. Off unless the chart, which grants the permission, sets it. */
  TRIBUTARY_TWINS_API: z.stringbool().default(false),
  /** The chart's `hub.tlsSecret`. */
  TRIBUTARY_HUB_TLS_SECRET: z.string().min(1).optional(),
  /** The chart's `hub.persistence.keep`. If false, an uninstall removes the keys. */
  TRIBUTARY_KEEP_KEYS: z.stringbool().default(true),
  TRIBUTARY_DEPLOYMENT_NAME: z.string().default('tributary-operator'),
  TRIBUTARY_TOKEN_FILE: z.string().default('/var/run/secrets/tributary/token'),
  TRIBUTARY_REQUEST_TIMEOUT_SECONDS: seconds.default(60),
  // Same timings as K3s' own controllers, which tolerate an API server on an SD card.
  TRIBUTARY_LEASE_DURATION_SECONDS: seconds.default(45),
  TRIBUTARY_LEASE_RENEW_DEADLINE_SECONDS: seconds.default(30),
  TRIBUTARY_LEASE_RETRY_PERIOD_SECONDS: seconds.default(2),
})

/** Each time must be shorter than the one before it, or there could be two leaders or a long gap with none. */
const LEASE_TIMES = [
  'TRIBUTARY_LEASE_DURATION_SECONDS',
  'TRIBUTARY_LEASE_RENEW_DEADLINE_SECONDS',
  'TRIBUTARY_LEASE_RETRY_PERIOD_SECONDS',
] as const

const OperatorEnvironment = OperatorSettings.superRefine((settings, context) => {
  for (const [index, longer] of LEASE_TIMES.entries()) {
    const shorter = LEASE_TIMES[index + 1]
    if (!shorter || settings[shorter] < settings[longer]) continue
    const message = `is ${settings[shorter]}, expected less than ${longer}, which is ${settings[longer]}`
    context.addIssue({ code: 'custom', path: [shorter], message })
  }
})
export type OperatorEnvironment = z.output<typeof OperatorEnvironment>

export function parseOperatorEnvironment(environment: Environment): OperatorEnvironment {
  return parseEnvironment(OperatorEnvironment, environment)
}

export function toPodSettings(
  environment: OperatorEnvironment,
  hubCertificateAuthority: string,
): PodSettings {
  return {
    image: environment.TRIBUTARY_EDGE_AGENT_IMAGE,
    imagePullPolicy: environment.TRIBUTARY_EDGE_AGENT_PULL_POLICY,
    hubAddress: environment.TRIBUTARY_HUB_ADDRESS,
    proxy: environment.TRIBUTARY_EDGE_PROXY,
    hubCertificateAuthority,
    campaignsFolder: environment.TRIBUTARY_CAMPAIGNS_FOLDER,
    agentFolder: environment.TRIBUTARY_AGENT_FOLDER,
  }
}
