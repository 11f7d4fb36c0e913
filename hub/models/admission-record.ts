import * as z from 'zod'

/** Whether a model was admitted. Written when admission is decided. */
export const AdmissionRecord = z.object({
  outcome: z.enum(['Ready', 'Refused']),
  reason: z.string(),
  message: z.string(),
  parameterCount: z.number(),
  /** The memory limit that was too low, if that caused the rejection. */
  memoryBytes: z.number().optional(),
  /** The digest of the rejected file. */
  digest: z.string().optional(),
})
export type AdmissionRecord = z.infer<typeof AdmissionRecord>
