import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { createClock } from '#util/clock.ts'
import { startProgram } from './programs.ts'

const dir = mkdtempSync(join(tmpdir(), 'tributary-programs-'))
afterAll(() => rmSync(dir, { recursive: true }))

async function runToEnd(script: string): Promise<string[]> {
  const lines: string[] = []
  const stop = startProgram(
    { name: 'app', command: ['shell', script] },
    {
      cwd: dir,
      logDir: dir,
      environment: {},
      aliases: new Map([['shell', ['/bin/sh', '-c']]]),
      clock: createClock({ now: Date.now, monotonic: () => performance.now() }),
      print: (line) => lines.push(line),
    },
  )
  await expect.poll(() => lines.at(-1)).toBe('program app has finished')
  await stop()
  return lines
}

it('shows the output, and restarts a program until it succeeds', async () => {
  expect(await runToEnd('test -e tried && echo second && exit; : > tried; printf first; exit 3')).toEqual([
    'app | first',
    `warning: program app exited with status 3 and restarts now; log: ${join(dir, 'app.log')}`,
    'app | second',
    'program app has finished',
  ])
})

it('shows only the end of a flood, and logs all of it', async () => {
  const lines = await runToEnd('printf "%1000000s\\nend\\n" x')
  expect(lines).toContainEqual(expect.stringMatching(/^app \| … \d+ bytes are only in the log$/))
  expect(lines.at(-2)).toBe('app | end')
  expect(readFileSync(join(dir, 'app.log'))).toHaveLength(1_000_005)
})
