import { pino } from 'pino'
import { expect, it } from 'vitest'
import { createFolder } from '#data-readers/folders/testing/folder.ts'
import { noteGap, prefixNote, toNotesField, toReportedNotes } from '#data-readers/table/notes.ts'
import { createDataLog } from '#edge-agent/trainer/data/data-log.ts'
import { restrictLog } from '#edge-agent/trainer/privacy/disclosure.ts'
import { UNCOVERED } from '#federation/privacy/uncovered.ts'
import { formatDataReports, readPodLogs } from './data-reports.ts'

it("shows a gap in the guarantee from a private pod's log, which has nothing else about the data", async () => {
  const lines: string[] = []
  const podLog = restrictLog(
    pino({ base: null, timestamp: false }, { write: (line) => void lines.push(line) }),
  )
  const logRead = createDataLog(pino({ enabled: false }), podLog)
  const others = Array.from({ length: 20 }, (_, line) => `line ${line} is odd`)
  const { notes = [] } = toNotesField([...others, prefixNote('file 2', noteGap('fieldOrder'))])
  const report = {
    rows: 9,
    samples: 9,
    skipped: {},
    ...toReportedNotes([...notes, prefixNote('file 3', noteGap('fieldSpelling'))]),
  }
  logRead(report)
  logRead(report)
  const detail = `${UNCOVERED.fieldSpelling}. ${UNCOVERED.fieldOrder}`
  expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual([
    { level: 40, reason: 'DatasetNotCovered', detail, msg: 'data set warning' },
  ])
  const devices = createFolder({ 'a/pods/train/log': lines.join('') })
  expect(formatDataReports(await readPodLogs(devices), devices, [])).toEqual([
    `warning: a: DatasetNotCovered: ${detail}`,
  ])
})
