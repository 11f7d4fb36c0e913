// Parses and validates the environment variables that the chart sets for the hub.
import * as z from 'zod'
import { COMMON_SETTINGS, type Environment, parseJson, parseEnvironment, port } from '#util/settings.ts'
import { ALL_SOURCES, SOURCE_PATTERN } from '#federation/storage/http/source-policy.ts'
import { TWINS_PORT } from '#federation/wire/twins-api.ts'
import { ROUND_EXPORT_URI } from './export/rounds/layout.ts'
import { TwinsLimits } from './twins/limits.ts'

export const DEFAULT_ORPHAN_GRACE_SECONDS = 3600
/** Node.js timers overflow just below 25 days. */
export const MAX_ORPHAN_GRACE_SECONDS = 24 * 86_400

const allowedSource = z
  .string()
  .refine(
    (source) => SOURCE_PATTERN.test(source) && (source === ALL_SOURCES || URL.canParse(source)),
    'expected * or http[s]://host[:port][/path] in the chart value hub.allowedSources',
  )

const HubEnvironment = z.object({
  ...COMMON_SETTINGS,
  TRIBUTARY_OPERATOR_SERVICE_ACCOUNT: z.string().default('tributary-operator'),
  TRIBUTARY_AGENT_SERVICE_ACCOUNT: z.string().default('tributary-agent'),
  TRIBUTARY_TLS_FOLDER: z.string(),
  TRIBUTARY_SIGNING_FOLDER: z.string(),
  TRIBUTARY_DATA_FOLDER: z.string(),
  /** Credentials for the servers that versions are exported to. */
  TRIBUTARY_PUBLISHING_FOLDER: z.string().optional(),
  /** Empty: rounds are not exported. The keys are in the subdirectory `rounds` of the publishing folder. */
  TRIBUTARY_ROUND_EXPORT_URI: z
    .string()
    .max(200)
    .default('')
    .refine(
      (uri) => uri === '' || ROUND_EXPORT_URI.test(uri),
      'expected s3://BUCKET/PATH, without a trailing slash, in the chart value hub.roundExport.storageUri',
    ),
  /** Not named TRIBUTARY_HUB_PORT, because Kubernetes sets that variable for the Service tributary-hub. */
  TRIBUTARY_LISTEN_PORT: port.default(8443),
  /** Directory with the tls.crt and tls.key of the twins API. Absent: that API is off. */
  TRIBUTARY_TWINS_TLS_FOLDER: z.string().min(1).optional(),
  /** Kubernetes sets TRIBUTARY_TWINS_PORT for the Service tributary-twins. */
  TRIBUTARY_TWINS_LISTEN_PORT: port.default(TWINS_PORT),
  /** The chart's `twins.limits`, as JSON. */
  TRIBUTARY_TWINS_LIMITS: z.string().default('{}').transform(parseJson).pipe(TwinsLimits.unwrap()),
  /** Space-separated. An empty value allows no sources. */
  TRIBUTARY_ALLOWED_SOURCES: z
    .string()
    .default(ALL_SOURCES)
    .transform((text) => text.split(' ').filter((source) => source !== ''))
    .pipe(z.array(allowedSource)),
  /** Off unless the chart, which also grants the permission, sets it. */
  TRIBUTARY_SOURCE_SECRETS: z.stringbool().default(false),
  TRIBUTARY_ORPHAN_GRACE_SECONDS: z.coerce
    .number()
    .int()
    .min(0)
    .max(MAX_ORPHAN_GRACE_SECONDS)
    .default(DEFAULT_ORPHAN_GRACE_SECONDS),
})
export type HubEnvironment = z.output<typeof HubEnvironment>

export function parseHubEnvironment(environment: Environment): HubEnvironment {
  return parseEnvironment(HubEnvironment, environment)
}
