// The log lines that a training pod writes after reading its data set. `tributary run` parses and prints them.
import type { Logger } from 'pino'

import { getNoteTexts, listUncovered, type LocalReport, toDetailed } from '#data-readers/table/notes.ts'
import { describeData } from '#federation/wire/reports/data-report.ts'

/** Message of the log line whose `data` field is a DataReport. */
export const DATA_READ = 'the data set has been read'

/** Returns a function that logs each read. Data may be reread in every round, so unchanged warnings are left out. */
export function createDataLog(log: Logger, podLog = log): (report: LocalReport) => void {
  let previous: readonly string[] = []
  return ({ uncovered = [], ...data }) => {
    log.info({ rows: data.samples, data }, DATA_READ)
    const warnings = describeData(data)
    for (const warning of warnings) if (!previous.includes(warning)) log.warn({ warning }, 'data set warning')
    // With `privacy`, `log` stays on the node, but the campaign's owner must learn of a gap in the guarantee.
    const added = uncovered.filter((note) => !previous.includes(toDetailed(note).text))
    const detail = getNoteTexts(listUncovered(added)).join('. ')
    if (detail) podLog.warn({ reason: 'DatasetNotCovered', detail }, 'data set warning')
    previous = warnings
  }
}
