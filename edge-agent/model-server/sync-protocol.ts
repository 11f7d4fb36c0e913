// The protocol between fetcher and server. They may run different releases, so new fields must be optional.
import { join } from 'node:path'

import * as z from 'zod'

export function getSocketPath(stateFolder: string): string {
  return join(stateFolder, 'agent.sock')
}

export function getDownloadDir(stateFolder: string): string {
  return join(stateFolder, 'downloads')
}

export const PATHS = { report: '/report', wish: '/wish' } as const
/** Query parameter of a report request: seconds since the last hub contact. */
export const HUB_SEEN_PARAM = 'hubHeardSecondsAgo'
export const MAXIMUM_MESSAGE_BYTES = 4 * 1024 * 1024

const Blob = z.object({ digest: z.string(), size: z.int().min(0) })
const Mirror = z.object({
  tier: z.string(),
  epoch: z.number(),
  address: z.string(),
  certificate: z.string(),
})

/** Activation rules; mirrors the proto message SwitchRules. */
const Rules = z.object({
  slowerThanSeconds: z.number(),
  comparedPercent: z.number(),
  shadowPercent: z.number(),
  window: z.object({ opensInSeconds: z.number(), lastsSeconds: z.number() }).optional(),
  confirm: z.boolean(),
  candidate: z.boolean().optional(),
  attempt: z.number().optional(),
})

/** The models that the hub wants on this node, and the downloads that failed. */
export const DesiredState = z.object({
  models: z.array(
    z.object({
      namespace: z.string(),
      name: z.string(),
      version: z.number(),
      manifest: Blob,
      mirror: Mirror.optional(),
      rules: Rules.optional(),
      /** Mirrors the proto message ModelDelta. */
      deltas: z.array(z.object({ baseDigest: z.string(), blob: Blob.optional() })).optional(),
      upcoming: z.object({ blobs: z.array(Blob) }).optional(),
      threads: z.int().min(1).optional(),
      createdUnixMs: z.number().optional(),
      driftPeriodSeconds: z.int().min(1).optional(),
      conversions: z.string().optional(),
    }),
  ),
  failures: z.array(z.object({ digest: z.string(), reason: z.string(), message: z.string() })),
})
export type DesiredState = z.infer<typeof DesiredState>

export const SyncResult = z.object({
  /** Whether every desired version is active or staged. */
  complete: z.boolean(),
  /** Blobs that the fetcher must download before the next sync. */
  missing: z.array(Blob.extend({ mirror: Mirror.optional() })),
})
export type SyncResult = z.infer<typeof SyncResult>

/** Mirrors the proto message ServedDetails. */
const Details = z.object({
  counts: z.array(z.object({ version: z.number(), metric: z.string(), bad: z.number(), total: z.number() })),
  heldSinceUnixMs: z.number(),
  preparedVersion: z.number(),
  floorUnixMs: z.number(),
  drift: z.number().optional(),
  personal: z.object({ round: z.number(), reason: z.string(), message: z.string() }).optional(),
  threads: z.number().optional(),
})

export const Report = z.object({
  /** Servers of 0.6.0 do not send it. */
  release: z.string().optional(),
  /** Mirrors the proto message Trust. */
  keys: z.object({ signingKeys: z.array(z.string()), signers: z.array(z.string()) }).optional(),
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
