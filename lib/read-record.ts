// Reads a small JSON file and validates it. A missing, oversized or corrupt file reads as undefined.
import { readFile, stat } from 'node:fs/promises'

import type { z } from 'zod'

const MAX_BYTES = 256 * 1024

export async function readRecord<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
  try {
    if ((await stat(path)).size > MAX_BYTES) return undefined
    return schema.parse(JSON.parse(await readFile(path, 'utf8')))
  } catch {
    return undefined
  }
}
