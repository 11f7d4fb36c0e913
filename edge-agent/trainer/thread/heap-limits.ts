// Chooses the V8 heap limits of a pod's training thread.
import type { ResourceLimits } from 'node:worker_threads'

import * as z from 'zod'
import { tryParseJson } from '#util/attempt.ts'

const TakesFiles = z.union([z.object({ image: z.object({}) }), z.object({ audio: z.object({}) })])

/**
 * Streaming files allocates steadily, so V8 would grow its young generation by over 100 MB in a long epoch. A table's
 * garbage dies at once, so the smallest size costs no time.
 * @param dataset the value of TRIBUTARY_DATASET; the thread reports it if it is invalid
 */
export function chooseHeapLimits(dataset: string): ResourceLimits {
  return { maxYoungGenerationSizeMb: TakesFiles.safeParse(tryParseJson(dataset)).success ? 24 : 3 }
}
