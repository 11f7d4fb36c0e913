// The log that stays on the node. A pod with `privacy` writes here what it withholds, so that the data's owner can read it.
import { appendFileSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'

import { type Logger, pino } from 'pino'

import { describeDataFreeError } from '#util/redact-errors.ts'
import { LOG_FORMAT } from '#util/log.ts'

import { LOCAL_LOG } from './disclosure.ts'

/** The file starts again at this size. */
const MAX_BYTES = 1024 * 1024

export function openLocalLog(workFolder: string, podLog: Logger): Logger {
  const path = join(workFolder, LOCAL_LOG)
  const write = (line: string): void => {
    try {
      if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) > MAX_BYTES) truncateSync(path)
      appendFileSync(path, line, { mode: 0o600 })
    } catch (error) {
      podLog.warn({ error: describeDataFreeError(error) }, `failed to write ${LOCAL_LOG}`)
    }
  }
  return pino(LOG_FORMAT, { write })
}
