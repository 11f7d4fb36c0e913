// What `tributary preflight` asks of a probe pod, and what the pod writes to its termination message. The result names
// no cell, pixel or file, and its only number that depends on the data is a table's rough size.
import * as z from 'zod'

export const PreflightRequest = z.object({
  /** How far the probe may read: only permissions, also the column names, or the samples. */
  depth: z.enum(['Access', 'Names', 'Samples']),
  /** The input, label, loss and scoring of the graph descriptor. */
  model: z.looseObject({}).optional(),
})
export type PreflightRequest = z.infer<typeof PreflightRequest>

export const PreflightResult = z.object({
  formatVersion: z.literal(1),
  freeMemoryBytes: z.number(),
  /** 0 if the campaign's directory is not writable. */
  freeDiskBytes: z.number(),
  hub: z.enum(['Reached', 'Unreachable', 'Untrusted', 'Rejected']),
  hubError: z.string().optional(),
  /** How far the node's clock is ahead of the hub's. */
  skewSeconds: z.number().optional(),
  access: z.enum(['Readable', 'Missing', 'Denied']).optional(),
  /** Absent if the data was not read. */
  fits: z.boolean().optional(),
  /** The memory that training needs for a table's rows, rounded to 8 MiB. Only at the depth Samples. */
  tableBytes: z.number().optional(),
  /** Names from the manifests. The file's own names may be a row of data, so they stay on the node. */
  missingColumns: z.array(z.string()).optional(),
  dataError: z.string().optional(),
})
export type PreflightResult = z.infer<typeof PreflightResult>
