// spec.link of a DeviceProfile, and the rates that follow from it.
import * as z from 'zod'
import { Quantity } from '../common/kubernetes.ts'
import { parseQuantity } from '../common/quantity.ts'
import { celList, required, rule, validations } from '../common/rules.ts'

/** The slow end of each technology's range, so that a default does not promise a round that the link cannot carry. */
const DEFAULTS: Partial<Record<string, { bytesPerSecond: number; latencySeconds: number }>> = {
  WiFi: { bytesPerSecond: 12_500_000, latencySeconds: 0.01 },
  NBIoT: { bytesPerSecond: 2500, latencySeconds: 10 },
}
const WITHOUT_DEFAULTS = ['Ethernet', 'LTE', '5G']
const TRAINING_LINKS = [...Object.keys(DEFAULTS), ...WITHOUT_DEFAULTS]
const SENSOR_LINKS = ['ZigBee', 'BLE', 'LoRaWAN']

/** The lowest rate of a transfer, as in federation/wire/transfer/pacer.ts. */
const MIN_BYTES_PER_SECOND = 1024

/** The first rule explains units such as MB, Mbit and Mbps, which the pattern of a quantity only refuses. */
function byteRules(field: string, unit: string, example: string) {
  const text = `string(self.${field})`
  const options = { fieldPath: `.${field}`, value: text }
  return [
    rule(
      `!has(self.${field}) || !${text}.matches('[bBst]$')`,
      `must be ${unit} without a unit, such as ${example}`,
      options,
    ),
    rule(
      `!has(self.${field}) || !isQuantity(${text}) || quantity(${text}).compareTo(quantity('1Ki')) >= 0`,
      `must be at least 1Ki ${unit}`,
      options,
    ),
  ]
}

// Not an enum: the API server evaluates no rule after an unknown enum value, so it would omit the advice.
const Technology = z
  .string()
  .max(32)
  .meta(
    validations(
      rule(
        `!(self in ${celList(SENSOR_LINKS)})`,
        'cannot carry training: make such devices sensors of a gateway (spec.sensors), and describe the link of the gateway here',
        { value: 'self' },
      ),
      rule(
        `self in ${celList([...TRAINING_LINKS, ...SENSOR_LINKS])}`,
        `must be one of ${TRAINING_LINKS.join(', ')}; for another link, set only bandwidth`,
        { value: 'self' },
      ),
    ),
  )
  .describe(
    'The kind of link: WiFi, NBIoT, Ethernet, LTE or 5G. WiFi implies 12500k bytes per second and 10 ms of latency, and NBIoT 2500 bytes per second and 10 s. For the others, you must set `bandwidth`. ZigBee, BLE and LoRaWAN cannot carry training and are rejected. Connect such devices as sensors of a gateway node.',
  )

export const Link = z
  .object({
    technology: Technology.optional(),
    bandwidth: Quantity.optional().describe(
      'Bandwidth in bytes per second, such as 1250k for 10 Mbit/s. It applies in each direction unless uploadBandwidth is set. Required unless `technology` is WiFi or NBIoT.',
    ),
    uploadBandwidth: Quantity.optional().describe(
      'Bandwidth from the node to the hub, in bytes per second. Defaults to bandwidth.',
    ),
    bytesPerDay: Quantity.optional().describe(
      'Bytes that each node may download and upload per day in total, such as 50M. The traffic of all campaigns and rollouts counts. A round asks a node to train only if enough of this allowance is left. A rollout continues even if the allowance is used up. Unlimited if unset.',
    ),
  })
  .meta(
    validations(
      required(
        'bandwidth',
        `(has(self.technology) && self.technology in ${celList([...Object.keys(DEFAULTS), ...SENSOR_LINKS])})`,
        'set it in bytes per second, such as 1250k for 10 Mbit/s; only technology WiFi and NBIoT have a default',
      ),
      ...byteRules('bandwidth', 'bytes per second', '1250k for 10 Mbit/s'),
      ...byteRules('uploadBandwidth', 'bytes per second', '250k for 2 Mbit/s'),
      ...byteRules('bytesPerDay', 'bytes', '50M for 50 MB'),
    ),
  )
  .describe('Network link from each node to the hub.')
export type Link = z.output<typeof Link>

export interface ResolvedLink {
  readonly downBytesPerSecond: number
  readonly upBytesPerSecond: number
  readonly latencySeconds: number
  readonly bytesPerDay?: number
}

/** Applies the technology's defaults and a campaign's `transfer.linkFraction`. Without a link, rates are Infinity. */
export function resolveLink(link: Link | undefined, linkFraction = 1): ResolvedLink {
  const defaults = DEFAULTS[link?.technology ?? '']
  const down = parseQuantity(link?.bandwidth) ?? defaults?.bytesPerSecond ?? Infinity
  const share = (rate: number) => Math.max(MIN_BYTES_PER_SECOND, Math.floor(rate * linkFraction))
  const { uploadBandwidth, bytesPerDay } = link ?? {}
  const allowance = parseQuantity(bytesPerDay)
  return {
    downBytesPerSecond: share(down),
    upBytesPerSecond: share(parseQuantity(uploadBandwidth) ?? down),
    latencySeconds: defaults?.latencySeconds ?? 0,
    ...(allowance !== undefined && { bytesPerDay: allowance }),
  }
}

export interface RateLimits {
  /** For uploads, and for downloads unless they have their own limit. */
  bytesPerSecond?: number
  downloadBytesPerSecond?: number
}

/** The limits that a pod enforces. A symmetric link has one limit, so the pods of earlier releases stay as they are. */
export function getRateLimits(link: Link | undefined, linkFraction: number | undefined): RateLimits {
  const { upBytesPerSecond: up, downBytesPerSecond: down } = resolveLink(link, linkFraction)
  if (linkFraction === undefined || !Number.isFinite(up)) return {}
  return { bytesPerSecond: up, ...(down !== up && Number.isFinite(down) && { downloadBytesPerSecond: down }) }
}
