// How far a new version has come in the fleet. This is what the hub writes down: who crashed or started anew goes on from here.
import { z } from 'zod'

const Refusal = z.object({
  version: z.int(),
  reason: z.string(),
  message: z.string(),
  atMs: z.number(),
})
export type Refusal = z.infer<typeof Refusal>

const GateRecord = z.object({
  metric: z.string(),
  verdict: z.enum(['Passed', 'Failed', 'Undecided']),
  /** The share of bad answers lies between these. */
  low: z.number(),
  high: z.number(),
  total: z.number(),
})
export type GateRecord = z.infer<typeof GateRecord>

export const Progress = z.object({
  /** The version of all nodes that are not on a step. */
  stable: z.int(),
  /** The version on its way; absent: none. */
  candidate: z.object({ version: z.int(), step: z.int(), stepSinceMs: z.number() }).optional(),
  /** Versions that the fleet gave back, the latest last. */
  refused: z.array(Refusal),
  /** What the gates said when the last rollout ended. */
  gates: z.array(GateRecord).optional(),
})
export type Progress = z.infer<typeof Progress>

/** The newest version that the fleet did not give back: campaigns begin from it. */
export function newestWanted(versions: readonly number[], { refused }: Progress): number | undefined {
  return versions.findLast((version) => !refused.some((refusal) => refusal.version === version))
}
