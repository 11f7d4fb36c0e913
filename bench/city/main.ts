/*
 * Trains the city example's models, and measures its routes and alerts on five days that played no part in training or
 * tuning: the live day, and four that SUMO simulates for the purpose. Takes about five minutes.
 * node bench/city/main.ts [--days FOLDER] [--models FOLDER] [--out FILE]
 * --days reuses the output of `make_data.py --days 6 7 8 9`, and --models that of `tributary run --out`.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

import { report } from '#build/report/rows.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'

import { LIVE_DAY } from '../../examples/city/messages.ts'
import { DATA } from '../../examples/traffic/history.ts'
import { measureDay } from './day.ts'
import { buildRows } from './rows.ts'
import { trainModels } from './train.ts'

const NEW_DAYS = [6, 7, 8, 9]
const TIMEOUT_MS = 1_800_000

async function simulateDays(folder: string): Promise<string> {
  const python = await getBenchmarkPython(
    await readRequirements(new URL('requirements.txt', import.meta.url)),
  )
  const args = [join(DATA, '../make_data.py'), '--out', folder, '--days', ...NEW_DAYS.map(String)]
  execFileSync(python, args, { stdio: 'inherit', timeout: TIMEOUT_MS })
  return folder
}

const { values } = parseArgs({
  options: { days: { type: 'string' }, models: { type: 'string' }, out: { type: 'string' } },
})
const scratch = mkdtempSync(join(tmpdir(), 'tributary-city-'))
try {
  const models = values.models ?? trainModels(join(scratch, 'city'))
  const folder = values.days ?? (await simulateDays(join(scratch, 'days')))
  const results = [await measureDay(LIVE_DAY, DATA, models)]
  for (const day of NEW_DAYS) results.push(await measureDay(day, folder, models))
  report({ rows: buildRows(results) })
} finally {
  rmSync(scratch, { recursive: true, force: true })
}
