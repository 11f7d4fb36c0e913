import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { expect, it, onTestFinished } from 'vitest'

import { DeviceList } from './device-list.ts'

it.each([
  { content: undefined, restored: [], warnings: 0 },
  { content: '["a1","b2"]', restored: ['a1', 'b2'], warnings: 0 },
  { content: '["a1","b', restored: [], warnings: 1 },
  { content: '{"a1":true}', restored: [], warnings: 1 },
])(
  'restores the devices $restored from a file with content $content (warnings: $warnings)',
  ({ content, restored, warnings }) => {
    const folder = mkdtempSync(join(tmpdir(), 'roster-'))
    onTestFinished(() => {
      rmSync(folder, { recursive: true })
    })
    if (content !== undefined) writeFileSync(join(folder, 'valves.devices-v1.json'), content)
    const lines: string[] = []
    const roster = new DeviceList(folder, 'valves', pino({}, { write: (line) => lines.push(line) }))
    expect(roster.restored).toEqual(restored)
    expect(lines).toHaveLength(warnings)
    // Device names are user data and must not be logged.
    expect(lines.join()).not.toContain('"a1')
  },
)
