/*
 * Compares Tributary's CSV reader with pandas and polars by memory and CPU time. CPU time matters because a node's
 * cores are shared. The readers take turns in separate processes. Also measures .npz images and how each format scales.
 * node bench/reading/main.ts [--out FILE]
 */
import { appendFileSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { Random } from '#training/random.ts'

import { getBenchmarkPython, readPins, readRequirements } from '#e2e/clients/python-venv.ts'
import { type Row, report, row } from '#build/report/rows.ts'
import { median } from '../statistics.ts'
import { measureGrowth } from './growth.ts'
import { measureImages } from './images.ts'
import { measureOurs, measurePeer } from './measure.ts'

const REQUIREMENTS = new URL('requirements.txt', import.meta.url)
const COLUMNS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'label']
const FILE_BYTES = 150e6
const REPETITIONS = 5
const PEERS = ['pandas', 'polars'] as const

/** Typical number formats in real files. */
const KINDS: Readonly<Record<string, (random: Random) => string>> = {
  'two decimals': (random) => (uniform(random) * 100).toFixed(2),
  'all digits of a float64': (random) => String(uniform(random)),
}

function uniform(random: Random): number {
  return random.uint32() / 2 ** 32
}

await compare()

async function compare(): Promise<void> {
  const python = await getBenchmarkPython(await readRequirements(REQUIREMENTS))
  const dir = mkdtempSync(join(tmpdir(), 'tributary-reading-'))
  try {
    const rows = Object.entries(KINDS).flatMap(([kind, number]) => {
      const file = join(dir, 'rows.csv')
      const numbers = writeTable(file, number)
      return measureReaders(kind, { file, numbers, python })
    })
    rows.push(...measureImages(dir, python), ...measureGrowth(dir))
    report({ rows, versions: await readPins(REQUIREMENTS) })
  } finally {
    rmSync(dir, { recursive: true, force: true })
  }
}

/** Returns the number of values written. */
function writeTable(file: string, number: (random: Random) => string): number {
  const random = new Random(1, 1)
  writeFileSync(file, `${COLUMNS.join(',')}\n`)
  let rows = 0
  while (statSync(file).size < FILE_BYTES) {
    const lines = Array.from({ length: 50_000 }, () => COLUMNS.map(() => number(random)).join(','))
    appendFileSync(file, `${lines.join('\n')}\n`)
    rows += lines.length
  }
  return rows * COLUMNS.length
}

interface ReaderInput {
  readonly file: string
  readonly numbers: number
  readonly python: string
}

function measureReaders(kind: string, { file, numbers, python }: ReaderInput): Row[] {
  const runs = Array.from({ length: REPETITIONS }, () => ({
    ours: measureOurs(file),
    pandas: measurePeer(python, 'pandas', file),
    polars: measurePeer(python, 'polars', file),
  }))
  for (const { ours, pandas, polars } of runs)
    for (const { sum } of [pandas, polars])
      if (Math.abs(sum / ours.sum - 1) > 1e-9)
        throw new Error(`${kind}: the readers returned different values`)
  const megabytes = statSync(file).size / 1e6
  const rate = (name: keyof (typeof runs)[0]) => median(runs.map((run) => megabytes / run[name].seconds))
  const memory = (name: keyof (typeof runs)[0]) => median(runs.map((run) => run[name].memory / (4 * numbers)))
  const note = PEERS.map(
    (name) => `${name} ${rate(name).toFixed(0)} MB (memory ${memory(name).toFixed(1)}× the data)`,
  ).join(', ')
  return [
    row({ name: `CSV read per CPU second, ${kind}`, value: rate('ours'), unit: 'MB', goal: 150, note }),
    ...PEERS.map((name) =>
      row({
        name: `CSV read time against ${name}, ${kind}`,
        value: median(runs.map((run) => run[name].seconds / run.ours.seconds)),
        goal: 1,
      }),
    ),
    row({
      name: `memory relative to the float32 data, ${kind}`,
      value: memory('ours'),
      goal: 1.3,
      direction: 'atMost',
      note: `${((numbers * 4) / 1e6).toFixed(0)} MB of numbers`,
    }),
  ]
}
