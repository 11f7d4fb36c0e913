// The log lines that a training pod writes after reading its data set. `tributary run` parses and prints them.
import type { Logger } from 'pino'

import { type DataReport, describeData } from '#federation/wire/reports/data-report.ts'

/** Message of the log line whose `data` field is a DataReport. */
export const DATA_READ = 'the data set has been read'

export function logDataRead(log: Logger, data: DataReport): void {
  log.info({ rows: data.samples, data }, DATA_READ)
  for (const warning of describeData(data)) log.warn({ warning }, 'data set warning')
}
