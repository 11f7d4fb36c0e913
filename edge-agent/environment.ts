// Reads a command's settings from environment variables. Reports all invalid or missing variables at once.
import type { KeyObject } from 'node:crypto'
import { isIP } from 'node:net'

import * as z from 'zod'

import { Key } from '#federation/privacy/masking/messages.ts'
import { findMinRows } from '#federation/privacy/min-rows.ts'
import { getMasking, type Protection, readProtection } from '#federation/privacy/settings.ts'
import { MIN_BYTES_PER_SECOND } from '#federation/wire/transfer/pacer.ts'
import { isCertificate, parseHubAddress } from '#federation/wire/endpoint.ts'
import { proxyFor } from '#federation/wire/proxy.ts'
import { getErrorMessage } from '#util/errors.ts'
import { parsePublicKeys } from '#util/pem.ts'
import { SettingsError } from './settings-error.ts'
import { tryParseJson } from '#util/attempt.ts'

const authority = z.string().refine(isCertificate, "expected the X.509 certificate of the hub's CA, in PEM")

const podUid = z.string().min(1).max(64).optional()

const HubSettings = z.object({
  TRIBUTARY_HUB_ADDRESS: z.string().transform((value, context) => {
    try {
      return parseHubAddress(value)
    } catch (error) {
      context.addIssue({ code: 'custom', message: getErrorMessage(error) })
      return z.NEVER
    }
  }),
  TRIBUTARY_HUB_CA: authority,
  /** If set, used to detect a token that belongs to another pod. */
  TRIBUTARY_POD_UID: podUid,
})

const expectedRate = `expected bytes per second, at least ${MIN_BYTES_PER_SECOND}`

const Rate = z
  .string()
  .regex(/^\d{4,15}$/, expectedRate)
  .transform(Number)
  .refine((value) => value >= MIN_BYTES_PER_SECOND, expectedRate)

/** Bandwidth limits for transfers over the node's link. */
const LinkSettings = z.object({
  TRIBUTARY_BYTES_PER_SECOND: Rate.optional(),
  TRIBUTARY_DOWNLOAD_BYTES_PER_SECOND: Rate.optional(),
})

export const CampaignSettings = z.object({
  TRIBUTARY_CAMPAIGN: z.string().regex(/^[A-Za-z0-9-]{1,64}$/, 'expected the UID of a FederatedRound'),
  /** The name of the directory that records what was trained on. A variable, so that older releases ignore it. */
  TRIBUTARY_HISTORY: z
    .string()
    .regex(/^[0-9a-f]{64}$/, 'expected 64 hexadecimal digits')
    .optional(),
})

export const PrepareSettings = CampaignSettings.extend({
  /** Deleted campaigns whose directories should be removed. */
  TRIBUTARY_DELETED_CAMPAIGNS: z
    .string()
    .regex(/^[A-Za-z0-9-]{1,64}(,[A-Za-z0-9-]{1,64})*$/, 'expected comma-separated UIDs of FederatedRounds')
    .transform((value) => value.split(','))
    .optional(),
})

export const TrainSettings = HubSettings.extend(CampaignSettings.shape)
  .extend(LinkSettings.shape)
  .extend({
    TRIBUTARY_NODE_NAME: z.string().min(1).max(253),
    /** Validation is deferred until the data set is read, so that the hub receives any error as a failure reason. */
    TRIBUTARY_DATASET: z
      .string()
      .min(1)
      .max(1024 * 1024),
    /** The directory shared with a container trainer. A variable, because older releases reject unknown flags. */
    TRIBUTARY_TRAINER: z.string().min(1).optional(),
    /** If set, personal parameters are handed over to the agent, bound to this UID. */
    TRIBUTARY_HANDOVER_MODEL: z
      .string()
      .regex(/^[A-Za-z0-9-]{1,64}$/, 'expected the UID of an EdgeModel')
      .optional(),
    TRIBUTARY_HANDOVER_EVERY_ROUND: z.enum(['true', 'false'], 'expected true or false').optional(),
    /** A variable, so that older releases ignore it and keep their split. */
    TRIBUTARY_RETRAINS: z.enum(['true', 'false'], 'expected true or false').optional(),
    /** The pod only evaluates, on all its samples. */
    TRIBUTARY_EVALUATOR: z.enum(['true', 'false'], 'expected true or false').optional(),
    /** With secure aggregation: verifies the certificates of the other members. */
    TRIBUTARY_OPERATOR_KEY: Key.optional(),
    /** Set by a local run, whose work folders need not survive a crash of the machine. */
    TRIBUTARY_WORK_IS_SCRATCH: z.literal('true', 'expected true').optional(),
  })
export type TrainSettings = z.infer<typeof TrainSettings>

export const PreflightSettings = TrainSettings.extend({ TRIBUTARY_PREFLIGHT: z.string() })

const nodeAddress = z.string().refine((value) => isIP(value) !== 0, 'expected an IP address')

/** 0 selects any free port. */
const port = z
  .string()
  .regex(/^[0-9]{1,5}$/, 'expected a port from 0 to 65535')
  .transform(Number)
  .refine((value) => value <= 65_535, 'expected a port from 0 to 65535')

export const CollectSettings = HubSettings.extend({
  TRIBUTARY_PROFILE: z.string().regex(/^[A-Za-z0-9-]{1,64}$/, 'expected the UID of a DeviceProfile'),
  TRIBUTARY_NODE_NAME: z.string().min(1).max(253),
  /** Address of the node's agent. */
  TRIBUTARY_NODE_ADDRESS: nodeAddress,
  TRIBUTARY_AGENT_PORT: port,
  /** JSON; the collector's configuration module defines the schema. */
  TRIBUTARY_COLLECTION: z
    .string()
    .min(1)
    .max(1024 * 1024),
  /** JSON: what each actuator's model must have learned. An older collector would reject it in TRIBUTARY_COLLECTION. */
  TRIBUTARY_LEARNED: z
    .string()
    .default('[]')
    .transform(tryParseJson)
    .pipe(z.array(z.tuple([z.string(), z.array(z.string()).min(1)]))),
})
export type CollectSettings = z.infer<typeof CollectSettings>

export const ServingSettings = z.object({
  /** Ed25519 public key in PEM. Several keys are concatenated during key rotation. */
  TRIBUTARY_SIGNING_PUBLIC_KEY: z
    .string()
    .min(1)
    .max(64 * 1024),
  TRIBUTARY_POD_UID: podUid,
  TRIBUTARY_GPU: z.enum(['true', 'false'], 'expected true or false').optional(),
  /** A file with the current keys. It takes precedence, and is followed. */
  TRIBUTARY_SIGNING_PUBLIC_KEY_FILE: z.string().min(1).optional(),
  TRIBUTARY_TFLITE_DOWNLOADS: z
    .string()
    .regex(
      /^([-a-z0-9]+\/([-.a-z0-9]+|\*)(,|$))+$/,
      'expected NAMESPACE/NAME or NAMESPACE/*, separated by commas',
    )
    .optional(),
  /** A variable, so that older releases ignore it. */
  TRIBUTARY_SURGE: z.enum(['true', 'false'], 'expected true or false').optional(),
})

export const FetchSettings = HubSettings.extend({
  /** Stands in for /sys/class/power_supply. */
  TRIBUTARY_POWER_SUPPLY_DIR: z.string().min(1).optional(),
})

export const AgentSettings = FetchSettings.extend(ServingSettings.shape)
export type AgentSettings = z.infer<typeof AgentSettings>

export const AggregateSettings = HubSettings.extend(CampaignSettings.shape)
  .extend(LinkSettings.shape)
  .extend({
    /** Name of the zone. */
    TRIBUTARY_TIER: z
      .string()
      .regex(
        /^[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/,
        'expected the name of a zone: the value of a node label',
      ),
    /** Address at which the zone's training pods and agents reach this node. */
    TRIBUTARY_NODE_ADDRESS: nodeAddress,
    TRIBUTARY_PORT: port,
  })
export type AggregateSettings = z.infer<typeof AggregateSettings>

type Environment = Readonly<Record<string, string | undefined>>

export function readSettings<Schema extends z.ZodType>(
  schema: Schema,
  environment: Environment,
): z.output<Schema> {
  const result = schema.safeParse(environment)
  if (result.success) return result.data
  const problems = result.error.issues.map(({ path, message }) => {
    const name = path.join('.')
    return `${name}: ${environment[name] === undefined ? 'is not set' : message}`
  })
  throw new SettingsError(`environment: ${problems.join('; ')}`)
}

export function readProtectionSettings(
  flag: string | undefined,
  { TRIBUTARY_OPERATOR_KEY: operatorKey }: Pick<TrainSettings, 'TRIBUTARY_OPERATOR_KEY'>,
): { protection?: Protection; operatorKey?: string | undefined } {
  if (flag === undefined) return {}
  let protection: Protection
  try {
    protection = readProtection(flag)
  } catch (error) {
    throw new SettingsError(`--protection: ${getErrorMessage(error)}`)
  }
  const unsupported = findMinRows(protection)
  if (unsupported !== undefined) throw new SettingsError(`--protection: ${unsupported}`)
  if (getMasking(protection) && operatorKey === undefined)
    throw new SettingsError(
      'environment: TRIBUTARY_OPERATOR_KEY: is not set, but secure aggregation needs it',
    )
  return { protection, operatorKey }
}

/** Returns the proxy for hub connections. Connections to the zone's edge controllers bypass it. */
export function readProxy(hub: { host: string; port: number }, environment: Environment): URL | undefined {
  try {
    const proxy = proxyFor(hub, environment)
    if (proxy === undefined || isIP(hub.host) !== 6) return proxy
  } catch (error) {
    throw new SettingsError(`environment: ${getErrorMessage(error)}`)
  }
  // gRPC sends an IPv6 address to the proxy without brackets, which proxies cannot parse.
  throw new SettingsError(
    `environment: TRIBUTARY_HUB_ADDRESS: with a proxy, expected a host name or an IPv4 address, not ${hub.host}`,
  )
}

export function readPublicKeys(
  pem: string,
  origin = 'environment: TRIBUTARY_SIGNING_PUBLIC_KEY',
): KeyObject[] {
  try {
    return parsePublicKeys(pem)
  } catch (error) {
    throw new SettingsError(`${origin}: ${getErrorMessage(error)}`)
  }
}
