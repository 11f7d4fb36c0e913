// Reads non-essential state files. A corrupt file, or one from a newer release, is logged and treated as absent.
import type { Logger } from 'pino'
import type { z } from 'zod'

import { readRecord } from '#util/files/records.ts'

export type WarningLog = Pick<Logger, 'warn'>

export async function readOptionalRecord<T>(
  file: string,
  schema: z.ZodType<T>,
  log: WarningLog | undefined,
): Promise<T | undefined> {
  try {
    return await readRecord(file, schema)
  } catch (error) {
    log?.warn({ file, error: String(error) }, 'ignoring an unreadable record; the next write replaces it')
    return undefined
  }
}
