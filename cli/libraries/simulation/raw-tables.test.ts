import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { prepareSimulation } from './prepare.ts'
import type { RunResult } from './engine/engine.ts'
import { simulate } from './simulate.ts'
import { writeTestFolder } from './testing/folder.ts'
import { THREAD_ENTRY } from './testing/entry.ts'
import { startTestCompiler } from '#hub/testing/compiler.ts'

const NAMES = ['temperature', 'pressure', 'flow']

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tributary-tables-'))
  const columns = NAMES.map((name) => ({ name, scale: { type: 'Standard' }, missing: { type: 'Mean' } }))
  writeTestFolder(folder, {
    rounds: { plant: { participants: { profiles: ['gateway'] }, rounds: 6 } },
    data: { a: 60, b: 60, c: 60, d: 60 },
    test: 200,
    inputs: [{ columns }],
  })
  const tables = (await readdir(join(folder, 'data'))).map((device) => join('data', device, 'samples.csv'))
  for (const table of ['test.csv', ...tables]) await rewrite(table, toSensorUnits)
})
afterEach(() => rm(folder, { recursive: true }))

async function rewrite(table: string, write: (rows: string[][]) => string | Buffer): Promise<void> {
  const path = join(folder, table)
  const lines = (await readFile(path, 'utf8')).trim().split('\n')
  await writeFile(path, write(lines.map((line) => line.split(','))))
}

/** Converts the rows to raw sensor units: large offsets, different magnitudes and some missing values. */
function toSensorUnits([, ...rows]: string[][]): string {
  const lines = rows.map(([a, b, c, label], row) => {
    const pressure = row % 11 === 3 ? '' : 101_325 + 800 * Number(b)
    return [(21 + 4 * Number(a)).toFixed(2), pressure, (0.002 * Number(c)).toFixed(5), label].join(',')
  })
  return [[...NAMES, 'label'].join(','), ...lines, ''].join('\n')
}

/** Formats the rows as a European spreadsheet export (UTF-16, semicolons, decimal commas) with reordered columns. */
function toSpreadsheetExport(rows: string[][]): Buffer {
  const lines = rows.map(([a = '', b = '', c = '', label = '']) =>
    [label, c, b, a].map((cell) => cell.replace('.', ',')).join(';'),
  )
  return Buffer.from(`\uFEFF${lines.join('\r\n')}\r\n`, 'utf16le')
}

async function runSimulation(): Promise<RunResult | undefined> {
  const [outcome] = await simulate(await prepareSimulation(folder), {
    pool: { entry: THREAD_ENTRY, threads: 2 },
    startCompiler: (own) => startTestCompiler({ folder: own }),
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    signal: new AbortController().signal,
  })
  return outcome
}

it('gives identical parameters when a file of unscaled sensor values uses another CSV dialect', async () => {
  const first = await runSimulation()
  const { phase, survey } = first?.round.status ?? {}
  expect([phase, survey?.nodes, survey?.samples]).toEqual(['Completed', 4, 192])
  const [temperature, pressure] = survey?.columns ?? []
  expect(temperature?.mean).toBeCloseTo(21, -1)
  expect(pressure?.missing).not.toBe('0.0 %')
  const last = first?.rounds.at(-1)
  expect(last?.test?.['accuracy']).toBeGreaterThan(0.9)
  await rewrite(join('data', 'c', 'samples.csv'), toSpreadsheetExport)
  const second = await runSimulation()
  expect(last?.parameters).toMatch(/^sha256:/)
  expect(second?.rounds.at(-1)?.parameters).toBe(last?.parameters)
})
