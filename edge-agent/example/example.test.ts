import { existsSync, rmSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { checkPredictions } from './check-predictions.ts'
import { keepFile } from './keep-file.ts'
import { generatePumps } from './pumps.ts'

it('gives each node its own rows, with the common states and two of the others', () => {
  const tables = Array.from({ length: 60 }, (_, index) => generatePumps(`node-${index}`))
  expect(new Set(tables).size).toBe(tables.length)
  expect(generatePumps('node-0')).toBe(tables[0])
  const states = tables.map((table) => [...new Set(table.match(/(?<=\d,)[a-z]+/g))].sort())
  for (const each of states) expect(each).toEqual(['bearing', expect.any(String), expect.any(String), 'ok'])
  expect(new Set(states.map(String)).size).toBe(6)
})

it('keeps a file that all may read, writes it again if it vanishes, and removes it in the end', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-example-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const file = join(folder, 'pumps.csv')
  const stop = new AbortController()
  const keeping = keepFile(file, 'rows', stop.signal)
  // A terminating pod can remove the file as soon as it appears.
  while (!existsSync(file)) await setImmediate()
  rmSync(file)
  await expect.poll(() => readFile(file, 'utf8')).toBe('rows')
  expect((await stat(file)).mode & 0o777).toBe(0o644)
  stop.abort()
  await keeping
  expect(await readdir(folder)).toEqual([])
})

const from = (modelVersion: number, name: string) => ({ level: 0, name, summary: { modelVersion } })
const UNREACHABLE = { reason: 'AgentUnreachable', message: 'the agent does not respond' } as const
const UNTRAINED = { reason: 'ModelMismatch', message: 'version 1 is untrained', isUntrained: true } as const

it.each([
  { responses: [from(1, 'ok'), from(1, 'ok'), from(2, 'ok'), from(2, 'bearing')], result: { version: 2 } },
  {
    responses: [from(2, 'ok'), from(2, 'ok')],
    result: { version: 2, problem: 'version 2 predicts ok instead of bearing' },
  },
  { responses: [UNTRAINED, from(2, 'ok'), from(2, 'bearing')], result: { version: 2 } },
  { responses: [UNREACHABLE], result: { problem: UNREACHABLE.message } },
])('waits for a trained version, and reports $result', async ({ responses, result }) => {
  const remaining = [...responses]
  const agent = { predict: () => Promise.resolve(remaining.shift() ?? UNREACHABLE) }
  const found = await checkPredictions(agent, 'system.test', new AbortController().signal)
  expect(found).toEqual({ formatVersion: 1, ...result })
})
