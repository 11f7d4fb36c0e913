import { pino } from 'pino'
import { expect, it } from 'vitest'

import { DATA_READ, createDataLog } from './data-log.ts'

it('logs every read, and a warning only if the previous read did not have it', () => {
  const lines: string[] = []
  const write = (line: string) => {
    const { msg, warning } = JSON.parse(line) as { msg: string; warning?: string }
    lines.push(warning ?? msg)
  }
  const logRead = createDataLog(pino({}, { write }))
  for (const notes of [['a'], ['a', 'b'], [], ['a']]) logRead({ rows: 9, samples: 9, skipped: {}, notes })
  expect(lines).toEqual([DATA_READ, 'a', DATA_READ, 'b', DATA_READ, DATA_READ, 'a'])
})
