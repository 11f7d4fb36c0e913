/*
 * Compares boosted trees with XGBoost's `hist` on one node, and with Flower's XGBoost bagging on skewed sites.
 * node bench/trees/main.ts [--out FILE]
 */
import { globSync, mkdtempDisposableSync, mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as z from 'zod'

import { checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { report, row, type Row } from '#build/report/rows.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { formatBytes } from '#util/text/bytes.ts'

import { measureUsage } from '../campaign-cost/usage.ts'

const ROWS = 1_000_000
const COLUMNS = 20
const TREES = 100
const RUNS = 3
const LIMIT = { timeoutMs: 20 * 60_000 }
const CLI = join(checkoutFolder, 'cli/main.ts')

const OnOneNode = z.object({ seconds: z.number(), megabytes: z.number(), accuracy: z.number() })
const Federated = z.object({
  seconds: z.number(),
  accuracy: z.number(),
  sent: z.number(),
  fetched: z.number(),
})
const TestResult = z.object({ metrics: z.object({ accuracy: z.number() }) })

const requirements = await readRequirements(new URL('requirements.txt', import.meta.url))
const python = await getBenchmarkPython(requirements)
using root = mkdtempDisposableSync(join(tmpdir(), 'tributary-trees-'))

report({
  rows: [...(await compareNode()), ...(await compareSites('generated')), ...(await compareSites('cancer'))],
  versions: Object.fromEntries(requirements.map((line) => line.split('==') as [string, string])),
})

function runPeer(...args: (string | number)[]): Promise<string> {
  return run(python, ['-B', join(import.meta.dirname, 'peer.py'), ...args.map(String)], LIMIT)
}

async function measureBest(measure: () => Promise<string>): Promise<z.infer<typeof OnOneNode>> {
  const all: z.infer<typeof OnOneNode>[] = []
  while (all.length < RUNS) all.push(OnOneNode.parse(JSON.parse(await measure())))
  return all.reduce((best, each) => (each.seconds < best.seconds ? each : best))
}

async function compareNode(): Promise<Row[]> {
  await runPeer('write-node', root.path, ROWS, COLUMNS)
  const command = [join(import.meta.dirname, 'node.ts'), root.path, String(COLUMNS), String(TREES)]
  const ours = await measureBest(() => run(process.execPath, command, LIMIT))
  const theirs = await measureBest(() => runPeer('time-node', root.path, COLUMNS, TREES))
  return [
    row({
      name: 'CPU time for 100 trees on a million rows of 20 columns, against XGBoost',
      value: ours.seconds / theirs.seconds,
      goal: 1.5,
      direction: 'atMost',
      note: `${ours.seconds.toFixed(1)} s against ${theirs.seconds.toFixed(1)} s; training accuracy ${toPercent(ours)} against ${toPercent(theirs)}`,
    }),
    row({
      name: 'peak memory for those trees, against XGBoost',
      value: ours.megabytes / theirs.megabytes,
      goal: 1,
      direction: 'atMost',
      note: `${ours.megabytes.toFixed(0)} MB against ${theirs.megabytes.toFixed(0)} MB`,
    }),
  ]
}

async function compareSites(name: string): Promise<Row[]> {
  const dir = mkdtempSync(join(root.path, name))
  await runPeer('write-sites', dir, name)
  const ours = await simulate(dir)
  const theirs = Federated.parse(JSON.parse(await runPeer('bag', dir, TREES)))
  const describeBytes = ({ sent, fetched }: typeof ours) =>
    `${formatBytes(sent)} up and ${formatBytes(fetched)} down`
  const atMost = { goal: 1, direction: 'atMost' } as const
  return [
    row({
      name: `${name}: accuracy, minus that of Flower’s bagging`,
      value: 100 * (ours.accuracy - theirs.accuracy),
      unit: 'points',
      goal: 0,
      note: `${toPercent(ours)} against ${toPercent(theirs)}`,
    }),
    row({
      name: `${name}: bytes, against Flower’s bagging`,
      value: (ours.sent + ours.fetched) / (theirs.sent + theirs.fetched),
      ...atMost,
      note: `${describeBytes(ours)} against ${describeBytes(theirs)}`,
    }),
    row({
      name: `${name}: CPU time, against Flower’s bagging`,
      value: ours.seconds / theirs.seconds,
      ...atMost,
      note: `${ours.seconds.toFixed(1)} s against ${theirs.seconds.toFixed(1)} s`,
    }),
  ]
}

async function simulate(dir: string): Promise<z.infer<typeof Federated>> {
  const folder = join(dir, 'campaign')
  const curves = join(dir, 'curves.csv')
  const data = ['--data', ...globSync(join(dir, 'site*.csv')).sort(), '--test', join(dir, 'test.csv')]
  await run(process.execPath, [CLI, 'init', folder, ...data, '--label', 'label', '--model', 'trees'], LIMIT)
  const flags = ['--skip-alone', '--out', dir, '--csv', curves]
  const { seconds } = await measureUsage(python, [process.execPath, CLI, 'simulate', folder, ...flags])
  const { metrics } = TestResult.parse(JSON.parse(readFileSync(join(dir, 'campaign.test.json'), 'utf8')))
  const [header = [], ...rounds] = readFileSync(curves, 'utf8')
    .trim()
    .split(/\r?\n/)
    .map((line) => line.split(','))
  const readTotal = (column: string): number => Number(rounds.at(-1)?.[header.indexOf(column)])
  return { seconds, ...metrics, sent: readTotal('sentBytes'), fetched: readTotal('fetchedBytes') }
}

function toPercent({ accuracy }: { accuracy: number }): string {
  return `${(100 * accuracy).toFixed(1)} %`
}
