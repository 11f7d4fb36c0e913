// What a pod of `helm test` writes to its termination message, after it has requested predictions from its node's agent.
import * as z from 'zod'

export const PredictionCheck = z.object({
  formatVersion: z.literal(1),
  /** The version that responded. Absent if none did. */
  version: z.number().optional(),
  /** Absent if the predictions are right. */
  problem: z.string().optional(),
})
export type PredictionCheck = z.infer<typeof PredictionCheck>
