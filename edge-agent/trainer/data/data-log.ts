// The log lines that a training pod writes after reading its data set. `tributary run` parses and prints them.
import type { Logger } from 'pino'

import { type DataReport, describeData } from '#federation/wire/reports/data-report.ts'

/** Message of the log line whose `data` field is a DataReport. */
export const DATA_READ = 'the data set has been read'

/** Returns a function that logs each read. Data may be reread in every round, so unchanged warnings are left out. */
export function createDataLog(log: Logger): (report: DataReport) => void {
  let previous: readonly string[] = []
  return (data) => {
    log.info({ rows: data.samples, data }, DATA_READ)
    const warnings = describeData(data)
    for (const warning of warnings) if (!previous.includes(warning)) log.warn({ warning }, 'data set warning')
    previous = warnings
  }
}
