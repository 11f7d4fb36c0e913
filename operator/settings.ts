// Parses and validates the environment variables that the chart sets. Errors name the variable, its value and what was
// expected.
import { z } from 'zod'
import { HOST_PATH } from '#crds/common/kubernetes.ts'
import { CollectorSettings } from './pods/collector-settings.ts'
import { ALL_SOURCES, SOURCE_PATTERN } from '#hub/source-policy.ts'

const LOG_LEVELS = ['trace', 'debug', 'info', 'warn', 'error'] as const

const address = z
  .string()
  .regex(/^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):\d{1,5}$/, 'expected host:port, such as 192.0.2.10:30843')

const port = z.coerce.number().int().min(0).max(65535)

const shared = {
  POD_NAMESPACE: z.string().min(1, 'expected the namespace of the installation'),
  TRIBUTARY_LOG_LEVEL: z.enum(LOG_LEVELS).default('info'),
  TRIBUTARY_HEALTH_PORT: port.default(8080),
  /** For running outside a cluster. If absent, the pod's service account is used. */
  KUBECONFIG: z.string().optional(),
}

/** Values from an older chart lack this setting and yield `null`, which is treated as `{}`. */
function parseJson(text: string, context: z.RefinementCtx): unknown {
  try {
    return (JSON.parse(text) as unknown) ?? {}
  } catch {
    context.addIssue({ code: 'custom', message: 'expected JSON' })
    return z.NEVER
  }
}

const seconds = z.coerce.number().int().min(1).max(3600)

const OperatorSettings = z.object({
  ...shared,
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
  /** Port on which the agents listen on their nodes. */
  TRIBUTARY_AGENT_PORT: port.default(8000),
  /** Set if the agents use TLS. Contains their tls.crt and ca.crt, for collectors. */
  TRIBUTARY_AGENT_TLS_FOLDER: z.string().min(1).optional(),
  /** Set if the agents require tokens. Contains the token file `inference`, for collectors. */
  TRIBUTARY_AGENT_TOKENS_FOLDER: z.string().min(1).optional(),
  /** The chart's `collector` values, as JSON. */
  TRIBUTARY_COLLECTOR: z.string().default('{}').transform(parseJson).pipe(CollectorSettings),
  TRIBUTARY_DEPLOYMENT_NAME: z.string().default('tributary-operator'),
  TRIBUTARY_TOKEN_FILE: z.string().default('/var/run/secrets/tributary/token'),
  TRIBUTARY_REQUEST_TIMEOUT_SECONDS: seconds.default(60),
  // Same timings as K3s' own controllers, which tolerate an API server on an SD card.
  TRIBUTARY_LEASE_DURATION_SECONDS: seconds.default(45),
  TRIBUTARY_LEASE_RENEW_DEADLINE_SECONDS: seconds.default(30),
  TRIBUTARY_LEASE_RETRY_PERIOD_SECONDS: seconds.default(2),
})

/** Each must be shorter than the previous one; otherwise there could be two leaders, or none for a long time. */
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

export const DEFAULT_ORPHAN_GRACE_SECONDS = 3600
/** Node.js timers overflow just below 25 days. */
export const MAX_ORPHAN_GRACE_SECONDS = 24 * 86_400

const allowedSource = z
  .string()
  .refine(
    (source) => SOURCE_PATTERN.test(source) && (source === ALL_SOURCES || URL.canParse(source)),
    'expected * or https://host[:port][/path] in the chart value hub.allowedSources',
  )

const HubEnvironment = z.object({
  ...shared,
  TRIBUTARY_OPERATOR_SERVICE_ACCOUNT: z.string().default('tributary-operator'),
  TRIBUTARY_AGENT_SERVICE_ACCOUNT: z.string().default('tributary-agent'),
  TRIBUTARY_TLS_FOLDER: z.string(),
  TRIBUTARY_SIGNING_FOLDER: z.string(),
  TRIBUTARY_DATA_FOLDER: z.string(),
  /** Credentials for the servers that versions are exported to. */
  TRIBUTARY_PUBLISHING_FOLDER: z.string().optional(),
  /** Not named TRIBUTARY_HUB_PORT, because Kubernetes sets that variable for the Service tributary-hub. */
  TRIBUTARY_LISTEN_PORT: port.default(8443),
  /** Space-separated. An empty value allows no sources. */
  TRIBUTARY_ALLOWED_SOURCES: z
    .string()
    .default(ALL_SOURCES)
    .transform((text) => text.split(' ').filter((source) => source !== ''))
    .pipe(z.array(allowedSource)),
  TRIBUTARY_ORPHAN_GRACE_SECONDS: z.coerce
    .number()
    .int()
    .min(0)
    .max(MAX_ORPHAN_GRACE_SECONDS)
    .default(DEFAULT_ORPHAN_GRACE_SECONDS),
})
export type HubEnvironment = z.output<typeof HubEnvironment>

type Environment = Record<string, string | undefined>

export function parseOperatorEnvironment(environment: Environment): OperatorEnvironment {
  return parse(OperatorEnvironment, environment)
}

export function parseHubEnvironment(environment: Environment): HubEnvironment {
  return parse(HubEnvironment, environment)
}

function parse<Shape extends z.ZodType>(shape: Shape, environment: Environment): z.output<Shape> {
  const result = shape.safeParse(environment)
  if (result.success) return result.data
  const problems = result.error.issues.map((issue) => {
    const name = issue.path.join('.')
    const value = environment[name]
    return `${value === undefined ? name : `${name}=${JSON.stringify(value)}`}: ${issue.message}`
  })
  throw new Error(`environment: ${problems.join('; ')}`)
}
