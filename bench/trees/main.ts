/*
 * Compares boosted trees with XGBoost's `hist` on one node, and with Flower's XGBoost bagging on skewed sites.
 * Also compares `init` and `simulate` with a script that trains XGBoost on the pooled rows and on each site.
 * node bench/trees/main.ts [--out FILE]
 */
import {
  cpSync,
  globSync,
  mkdtempDisposableSync,
  mkdtempSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseDocument } from 'yaml'
import * as z from 'zod'

import { checkoutFolder } from '#build/common/paths.ts'
import { run } from '#build/common/run.ts'
import { bundleCli } from '#build/images/bundle.ts'
import { report, row, type Row } from '#build/report/rows.ts'
import { getBenchmarkPython, readPins, readRequirements } from '#e2e/clients/python-venv.ts'
import { ensureAddon } from '#kernels/native/build.ts'
import { formatBytes } from '#util/text/bytes.ts'

import { measureUsage } from '../campaign-cost/usage.ts'

const REQUIREMENTS = new URL('requirements.txt', import.meta.url)
const ROWS = 1_000_000
const COLUMNS = 20
const SITE_ROWS = 20_000
const TREES = 100
const RUNS = 3
const LIMIT = { timeoutMs: 20 * 60_000 }
const CLI = join(checkoutFolder, 'cli/main.ts')
const PEER = ['-B', join(import.meta.dirname, 'peer.py')]

const OnOneNode = z.object({ seconds: z.number(), megabytes: z.number(), accuracy: z.number() })
const Federated = z.object({
  seconds: z.number(),
  accuracy: z.number(),
  sent: z.number(),
  fetched: z.number(),
})
const TestResult = z.object({ metrics: z.object({ accuracy: z.number() }) })

const python = await getBenchmarkPython(await readRequirements(REQUIREMENTS))
using root = mkdtempDisposableSync(join(tmpdir(), 'tributary-trees-'))
const packaged = await bundlePackage()

report({
  rows: [
    ...(await compareNode()),
    ...(await compareSites('generated')),
    ...(await compareSites('cancer')),
    ...(await compareScript(3600)),
    ...(await compareScript(36_000)),
  ],
  versions: await readPins(REQUIREMENTS),
})

function runPeer(...args: (string | number)[]): Promise<string> {
  return run(python, [...PEER, ...args.map(String)], LIMIT)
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
  await runPeer('write-sites', dir, name, SITE_ROWS)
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
  await run(process.execPath, [CLI, 'init', folder, ...listInitFlags(dir)], LIMIT)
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

function listInitFlags(dir: string): string[] {
  const data = ['--data', ...globSync(join(dir, 'site*.csv')).sort(), '--test', join(dir, 'test.csv')]
  return [...data, '--label', 'label', '--model', 'trees']
}

/** Bundles the CLI as users get it, and returns its path. Loading TypeScript sources would distort short timings. */
async function bundlePackage(): Promise<string> {
  const dir = join(root.path, 'package')
  await ensureAddon()
  await bundleCli(dir)
  symlinkSync(join(checkoutFolder, 'node_modules'), join(dir, 'node_modules'))
  symlinkSync(join(checkoutFolder, 'libraries/kernels/native'), join(dir, 'native'))
  return join(dir, 'main.mjs')
}

/** @param rows the rows of all sites together. The test set has a third as many. */
async function compareScript(rows: number): Promise<Row[]> {
  const dir = mkdtempSync(join(root.path, 'script'))
  await runPeer('write-sites', dir, 'generated', (4 * rows) / 3)
  const runs: Times[] = []
  while (runs.length < RUNS) runs.push(await timeOnce(dir))
  const best = (name: keyof Times): number => Math.min(...runs.map((times) => times[name]))
  const format = (name: keyof Times): string => `${best(name).toFixed(1)} s`
  const size = `${rows.toLocaleString('en')} rows`
  return [
    row({
      name: `${size}: CPU time of init and simulate, against a script with XGBoost`,
      value: (best('init') + best('masked')) / best('script'),
      goal: 2,
      direction: 'atMost',
      note: `${format('init')} and ${format('masked')} against ${format('script')}`,
    }),
    row({
      name: `${size}: CPU time of simulate with masks, against plain histograms`,
      value: best('masked') / best('plain'),
      goal: 1.25,
      direction: 'atMost',
      note: `${format('plain')} with plain histograms`,
    }),
  ]
}

type Times = Record<'init' | 'masked' | 'plain' | 'script', number>

async function timeOnce(dir: string): Promise<Times> {
  using folders = mkdtempDisposableSync(join(dir, 'run'))
  const masked = join(folders.path, 'masked')
  const plain = join(folders.path, 'plain')
  const time = async (...command: string[]) => (await measureUsage(python, command)).seconds
  const init = await time(process.execPath, packaged, 'init', masked, ...listInitFlags(dir))
  cpSync(masked, plain, { recursive: true })
  const path = join(plain, 'manifests/federated-round.yaml')
  const manifest = parseDocument(readFileSync(path, 'utf8'))
  manifest.setIn(['spec', 'trainer', 'trees', 'histograms'], 'Plain')
  writeFileSync(path, String(manifest))
  return {
    init,
    masked: await time(process.execPath, packaged, 'simulate', masked),
    plain: await time(process.execPath, packaged, 'simulate', plain),
    script: await time(python, ...PEER, 'compare', dir, String(TREES)),
  }
}

function toPercent({ accuracy }: { accuracy: number }): string {
  return `${(100 * accuracy).toFixed(1)} %`
}
