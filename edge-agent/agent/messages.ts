// What the process that fetches models and the one that serves them say to each other, and where in the node's folder that
// both have. They may be of different releases for a while: further fields are optional.
import { join } from 'node:path'

import { z } from 'zod'

export function socketOf(stateFolder: string): string {
  return join(stateFolder, 'agent.sock')
}

export function downloadFolderOf(stateFolder: string): string {
  return join(stateFolder, 'downloads')
}

export const PATHS = { report: '/report', wish: '/wish' } as const
/** Parameter of a look at the report: how many seconds ago the hub was heard. */
export const HEARD = 'hubHeardSecondsAgo'
export const MAXIMUM_MESSAGE_BYTES = 4 * 1024 * 1024

const Blob = z.object({ digest: z.string(), size: z.int().min(0) })
const Mirror = z.object({
  tier: z.string(),
  epoch: z.number(),
  address: z.string(),
  certificate: z.string(),
})

/** How a version takes over; SwitchRules of the wire. */
const Rules = z.object({
  slowerThanSeconds: z.number(),
  comparedPercent: z.number(),
  shadowPercent: z.number(),
  window: z.object({ opensInSeconds: z.number(), lastsSeconds: z.number() }).optional(),
  confirm: z.boolean(),
  candidate: z.boolean().optional(),
  attempt: z.number().optional(),
})

/** All that the hub wants on this node, and what could not be fetched of it. */
export const Wish = z.object({
  models: z.array(
    z.object({
      namespace: z.string(),
      name: z.string(),
      version: z.number(),
      manifest: Blob,
      mirror: Mirror.optional(),
      rules: Rules.optional(),
      /** ModelDelta of the wire. */
      deltas: z.array(z.object({ baseDigest: z.string(), blob: Blob.optional() })).optional(),
      upcoming: z.object({ blobs: z.array(Blob) }).optional(),
    }),
  ),
  failures: z.array(z.object({ digest: z.string(), reason: z.string(), message: z.string() })),
})
export type Wish = z.infer<typeof Wish>

export const PassOutcome = z.object({
  /** Whether everything wanted is loaded. */
  complete: z.boolean(),
  /** To be fetched into the download folder before the next pass. */
  missing: z.array(Blob.extend({ mirror: Mirror.optional() })),
})
export type PassOutcome = z.infer<typeof PassOutcome>

/** ServedDetails of the wire. */
const Details = z.object({
  counts: z.array(z.object({ version: z.number(), metric: z.string(), bad: z.number(), total: z.number() })),
  heldSinceUnixMs: z.number(),
  preparedVersion: z.number(),
  floorUnixMs: z.number(),
  drift: z.number().optional(),
})

/** What is loaded and answers. */
export const Report = z.object({
  models: z.array(
    z.object({
      namespace: z.string(),
      name: z.string(),
      version: z.number(),
      digest: z.string(),
      failureReason: z.string(),
      failureMessage: z.string(),
      failedVersion: z.number(),
      details: Details.optional(),
    }),
  ),
})
