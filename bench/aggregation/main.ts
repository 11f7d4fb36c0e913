// Compares the cost of merging with other federated learning frameworks; see federation/aggregation/README.md.
// node bench/aggregation/main.ts [--out FILE] [--rounds 9] [--only fedAvg,robust,memory,wire,latency]
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { formatRow, report, type Row } from '#build/report/rows.ts'
import { memoryRows } from './memory.ts'
import { fedAvgRows, robustRows, type MergingOptions } from './merging.ts'
import { latencyRows } from './latency.ts'
import { wireRows } from './wire.ts'

const PARTS: Readonly<Record<string, (options: MergingOptions) => Promise<Row[]>>> = {
  fedAvg: fedAvgRows,
  robust: robustRows,
  memory: memoryRows,
  wire: wireRows,
  latency: latencyRows,
}

const { values } = parseArgs({
  options: {
    out: { type: 'string' },
    rounds: { type: 'string', default: '9' },
    only: { type: 'string', default: Object.keys(PARTS).join(',') },
  },
})
const requirements = await readRequirements(new URL('peers/requirements.txt', import.meta.url))
const python = await getBenchmarkPython(requirements)
// Use a real disk rather than tmpfs, because the hub spools updates to its volume.
const state = join(import.meta.dirname, '../../.tributary')
await mkdir(state, { recursive: true })
const folder = await mkdtemp(join(state, 'bench-'))
try {
  const rows: Row[] = []
  for (const name of values.only.split(',')) {
    const part = PARTS[name]
    if (!part) throw new Error(`--only ${name}: expected one of ${Object.keys(PARTS).join(', ')}`)
    process.stderr.write(`${name} …\n`)
    const measured = await part({ python, folder, rounds: Number(values.rounds) })
    for (const result of measured) process.stderr.write(`  ${formatRow(result)}\n`)
    rows.push(...measured)
  }
  const versions = Object.fromEntries(requirements.map((line) => line.split('==') as [string, string]))
  report({ rows, versions })
} finally {
  await rm(folder, { recursive: true, force: true })
}
