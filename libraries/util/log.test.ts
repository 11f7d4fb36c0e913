import { pino } from 'pino'
import { expect, it } from 'vitest'

import { LOG_FORMAT } from './log.ts'

it('logs the level by name and the time in ISO 8601', () => {
  const lines: string[] = []
  const log = pino({ ...LOG_FORMAT, level: 'trace' }, { write: (line) => lines.push(line) })
  for (const level of ['trace', 'debug', 'info', 'warn', 'error', 'fatal'] as const)
    log.child({})[level]('said')
  const records = lines.map((line) => JSON.parse(line) as { level: string; severity: string; time: string })
  expect(records.map(({ level, severity }) => `${level} ${severity}`)).toEqual([
    'trace DEBUG',
    'debug DEBUG',
    'info INFO',
    'warn WARNING',
    'error ERROR',
    'fatal CRITICAL',
  ])
  expect(records.every(({ time }) => new Date(time).toISOString() === time)).toBe(true)
})
