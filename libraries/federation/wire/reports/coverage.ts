// The stored form of the Coverage message. Records and manifests have it only if some eligible node is missing.
import * as z from 'zod'

export const Coverage = z.object({ nodes: z.int().min(0), eligible: z.int().min(0) })
export type Coverage = z.infer<typeof Coverage>
