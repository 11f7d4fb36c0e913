/*
 * Runs `init`, `check --strict` and `run` on twelve public data sets without an edit, and compares the built-in model
 * with scikit-learn. data-sets.json lists and credits them. The tables come from Python packages. For images and audio,
 * TRIBUTARY_BENCH_MEDIA names a directory with NAME/device-N/CLASS/ and NAME/test/CLASS/ for each data set.
 * node bench/first-run/main.ts [--only NAME]... [--out FILE]
 */
import { execFile } from 'node:child_process'
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { z } from 'zod'

import { checkoutFolder } from '#build/common/paths.ts'
import { report, row, type Row } from '#build/report/rows.ts'
import { FederatedRoundStatus } from '#crds/federated-round/status.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { getErrorMessage } from '#util/errors.ts'

const DataSet = z.looseObject({
  name: z.string(),
  task: z.enum(['classes', 'regression', 'forecast', 'anomalies', 'images', 'audio']),
  label: z.string().optional(),
  splitBy: z.string().optional(),
})
type DataSet = z.infer<typeof DataSet>
const Scores = z.object({
  ours: z.number(),
  linear: z.number(),
  MLP: z.number(),
  noChange: z.number().optional(),
  version: z.string(),
})

const MEDIA = process.env['TRIBUTARY_BENCH_MEDIA']
const NODES = 3
const MAX_POINTS = 3
const MAX_RMSE_RATIO = 1.1
const TIMEOUT_MS = 15 * 60_000

const { values } = parseArgs({
  options: { only: { type: 'string', multiple: true }, out: { type: 'string' } },
})
const dataSets = z
  .array(DataSet)
  .parse(JSON.parse(readFileSync(new URL('data-sets.json', import.meta.url), 'utf8')))
  .filter(({ name }) => values.only?.includes(name) ?? true)
const python = await getBenchmarkPython(await readRequirements(new URL('requirements.txt', import.meta.url)))
const root = mkdtempSync(join(tmpdir(), 'tributary-first-run-'))
const versions: Record<string, string> = {}
try {
  await runPython('write_data.py', root, JSON.stringify(dataSets))
  const rows: Row[] = []
  let trained = 0
  for (const dataSet of dataSets) {
    try {
      await train(dataSet)
      trained += 1
      rows.push(await compare(dataSet))
    } catch (error) {
      rows.push(row({ name: dataSet.name, value: null, goal: 0, note: getErrorMessage(error) }))
    }
  }
  const name = 'data sets that train without an edit'
  const total = row({ name, value: trained, unit: `of ${dataSets.length}`, goal: dataSets.length - 1 })
  report({ rows: [total, ...rows], versions })
} finally {
  rmSync(root, { recursive: true, force: true })
}

async function execute(program: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { timeout: TIMEOUT_MS })).stdout
}

function runPython(script: string, ...args: string[]): Promise<string> {
  return execute(python, '-B', join(import.meta.dirname, script), ...args)
}

async function train(dataSet: DataSet): Promise<void> {
  const tributary = (command: string, ...args: string[]): Promise<string> => {
    const folder = join(root, dataSet.name, 'campaign')
    return execute(process.execPath, join(checkoutFolder, 'cli/main.ts'), command, folder, ...args)
  }
  await tributary('init', ...listFlags(dataSet))
  await tributary('check', '--strict')
  await tributary('run', '--skip-alone', '--out', join(root, dataSet.name, 'out'))
}

/** A user names the task only if a label cannot imply it. */
function listFlags({ name, task, label, splitBy }: DataSet): string[] {
  const dir = join(root, name)
  if (label === undefined) {
    if (MEDIA === undefined) throw new Error('TRIBUTARY_BENCH_MEDIA is not set')
    const nodes = globSync(join(MEDIA, name, 'device-*')).sort()
    return ['--data', ...nodes, '--test', join(MEDIA, name, 'test'), '--model', join(dir, 'model.onnx')]
  }
  return [
    ...['--data', join(dir, 'train.csv'), '--test', join(dir, 'test.csv')],
    ...(task === 'anomalies' ? ['--ignore', label] : ['--label', label]),
    ...(task === 'anomalies' || task === 'forecast' ? ['--task', task] : []),
    ...(splitBy === undefined ? ['--nodes', String(NODES)] : ['--split-by', splitBy]),
  ]
}

async function compare(dataSet: DataSet): Promise<Row> {
  const { name, task, label } = dataSet
  if (label === undefined) return compareWithBaseline(name)
  const output = await runPython('compare.py', join(root, name), JSON.stringify(dataSet))
  const { ours, linear, MLP, noChange, version } = Scores.parse(JSON.parse(output))
  versions['scikit-learn'] = version
  const others = [`${round(linear)} (linear)`, `${round(MLP)} (MLP)`]
  if (noChange !== undefined) others.push(`${round(noChange)} (no change)`)
  const note = `${round(ours)} against ${others.join(', ')}`
  if (task === 'regression' || task === 'forecast') {
    const value = ours / Math.min(linear, MLP)
    return row({ name: `${name}: RMSE`, value, goal: MAX_RMSE_RATIO, direction: 'atMost', note })
  }
  const value = 100 * (ours - Math.max(linear, MLP))
  const metric = task === 'classes' ? 'accuracy' : 'AUC'
  return row({ name: `${name}: ${metric}`, value, unit: 'points', goal: -MAX_POINTS, note })
}

function compareWithBaseline(name: string): Row {
  const text = readFileSync(join(root, name, 'out/campaign.status.json'), 'utf8')
  const { evaluation } = FederatedRoundStatus.parse(JSON.parse(text))
  const [ours = NaN, baseline = NaN] = [evaluation, evaluation?.baseline].map(
    (each) => each?.metrics['accuracy'],
  )
  return row({
    name: `${name}: held-out accuracy against the most frequent class`,
    value: 100 * (ours - baseline),
    unit: 'points',
    goal: 0,
    note: `${round(ours)} against ${round(baseline)}`,
  })
}

function round(value: number): number {
  return Number(value.toPrecision(3))
}
