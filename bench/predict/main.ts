/*
 * Compares the processor time of `tributary predict` with that of pandas and ONNX Runtime, on the same CSV file.
 * node bench/predict/main.ts [--out FILE]
 */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { report, row } from '#build/report/rows.ts'
import { getBenchmarkPython, readPins, readRequirements } from '#e2e/clients/python-venv.ts'
import { withDescription } from '#training/data/data-description.ts'
import { modelBytes, node, weight, x } from '#training/testdata/models.ts'

import { measureUsage, type Usage } from '../campaign-cost/usage.ts'

const REQUIREMENTS = new URL('requirements.txt', import.meta.url)
const ROWS = 1_000_000
const RUNS = 3
const SCRIPT = join(import.meta.dirname, 'reference.py')

const python = await getBenchmarkPython(await readRequirements(REQUIREMENTS))
using root = mkdtempDisposableSync(join(tmpdir(), 'tributary-predict-'))
const [model, small, large, ourFile, theirFile] = [
  'model.onnx',
  'small.csv',
  'large.csv',
  'ours.csv',
  'theirs.csv',
].map((name) => join(root.path, name)) as [string, string, string, string, string]

const network = modelBytes({
  nodes: [
    node('Gemm', ['x', 'w1', 'b1'], 'sums'),
    node('Relu', ['sums'], 'hidden'),
    node('Gemm', ['hidden', 'w2', 'b2'], 'y'),
  ],
  initializers: { w1: weight(20, 64), b1: weight(64), w2: weight(64, 3), b2: weight(3) },
  inputs: [x('batch', 20)],
})
const columns = Array.from({ length: 20 }, (_, index) => ({ name: `x${index}` }))
writeFileSync(model, withDescription(network, { columns, classes: ['low', 'middle', 'high'] }))
await run(python, ['-B', SCRIPT, 'write', small, String(ROWS / 10)], { timeoutMs: 600_000 })
await run(python, ['-B', SCRIPT, 'write', large, String(ROWS)], { timeoutMs: 600_000 })

const tenth = await measureBest(toCommand(small))
const ours = await measureBest(toCommand(large))
const theirs = await measureBest([python, '-B', SCRIPT, 'predict', model, large, theirFile])
if (readClasses(ourFile) !== readClasses(theirFile))
  throw new Error('the two programs predict different classes')

report({
  rows: [
    row({
      name: 'CPU time for a million rows of 20 columns, against pandas with ONNX Runtime',
      value: ours.seconds / theirs.seconds,
      goal: 2,
      direction: 'atMost',
      note: `${describe(ours)} against ${describe(theirs)}`,
    }),
    row({
      name: 'CPU time for ten times the rows',
      value: ours.seconds / tenth.seconds,
      goal: 10,
      direction: 'atMost',
      note: `${describe(ours)} against ${describe(tenth)}`,
    }),
  ],
  versions: await readPins(REQUIREMENTS),
})

function toCommand(table: string): string[] {
  return [
    process.execPath,
    join(checkoutFolder, 'cli/main.ts'),
    'predict',
    model,
    table,
    '--keep',
    'id',
    '--out',
    ourFile,
  ]
}

async function measureBest(command: readonly string[]): Promise<Usage> {
  const all: Usage[] = []
  while (all.length < RUNS) all.push(await measureUsage(python, command))
  return all.reduce((best, usage) => (usage.seconds < best.seconds ? usage : best))
}

/** Returns the first two columns: the id and the class. */
function readClasses(file: string): string {
  return readFileSync(file, 'utf8').replaceAll(/^([^,]*,[^,]*),.*$/gm, '$1')
}

function describe({ seconds, megabytes }: Usage): string {
  return `${seconds.toFixed(1)} s and ${megabytes.toFixed(0)} MB`
}
