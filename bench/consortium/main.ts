/*
 * Runs `init --epsilon`, `check --strict` and `simulate` without an edit on sites of unequal size, beside central DP-SGD
 * in Opacus. TRIBUTARY_BENCH_CENSUS names a directory with parts of the Adult table (Becker and Kohavi, UCI): five/*.csv,
 * twenty/*.csv and test.csv. write_data.py credits the other tables.
 * node bench/consortium/main.ts [--only NAME]... [--out FILE]
 */
import { execFile } from 'node:child_process'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { z } from 'zod'

import { checkoutFolder } from '#build/common/paths.ts'
import { report, row, type Row } from '#build/report/rows.ts'
import { getBenchmarkPython, readPins, readRequirements } from '#e2e/clients/python-venv.ts'
import { sum } from '#util/sum.ts'

const REQUIREMENTS = new URL('requirements.txt', import.meta.url)

interface Case {
  readonly name: string
  readonly sites: readonly string[]
  readonly test: string
  readonly label: string
  readonly epsilon: number
  readonly runs: number
  readonly isNumber?: boolean
  /** `init` finds this column itself. The peer must leave it out. */
  readonly group?: string
  /** An accuracy. Without it, the goal is to stay close to the peer. */
  readonly goal?: number
}

const Peer = z.object({ central: z.number(), constant: z.number() })
const CENSUS = process.env['TRIBUTARY_BENCH_CENSUS']
const MAX_POINTS = 2
const MAX_RMSE_RATIO = 1.1
const TIMEOUT_MS = 15 * 60_000

const { values } = parseArgs({
  options: { only: { type: 'string', multiple: true }, out: { type: 'string' } },
})
const python = await getBenchmarkPython(await readRequirements(REQUIREMENTS))
await using root = await mkdtempDisposable(join(tmpdir(), 'tributary-bench-consortium-'))
await runPython('write_data.py', root.path)
const rows: Row[] = []
for (const each of listCases().filter(({ name }) => values.only?.includes(name) ?? true)) {
  const folder = join(root.path, `${each.name}-${each.epsilon}`)
  await tributary(
    'init',
    folder,
    '--data',
    ...each.sites,
    '--label',
    each.label,
    '--epsilon',
    `${each.epsilon}`,
  )
  await tributary('check', '--strict', folder)
  const scores = await measure(folder, each)
  rows.push(await compareWithPeer(each, scores))
}
if (CENSUS === undefined)
  rows.push(row({ name: 'census', value: null, goal: 0, note: 'TRIBUTARY_BENCH_CENSUS is not set' }))
report({ rows, versions: await readPins(REQUIREMENTS, ['opacus']) })

function listCases(): Case[] {
  const locate = (dir: string, sites: string) => ({
    sites: globSync(join(dir, sites, '*.csv')).sort(),
    test: join(dir, 'test.csv'),
  })
  const census = (CENSUS === undefined ? [] : ['five', 'twenty']).flatMap((sites) =>
    [
      { epsilon: 1, goal: 83 },
      { epsilon: 3, goal: 83.8 },
    ].map((level) => ({
      name: `census-${sites}`,
      ...locate(CENSUS ?? '', sites),
      label: 'income',
      runs: 5,
      ...level,
    })),
  )
  const others = [
    { name: 'insurance', label: 'whi' },
    { name: 'computers', label: 'price', isNumber: true },
    { name: 'patients', label: 'outwork', group: 'id' },
  ].map((table) => ({ ...table, ...locate(join(root.path, table.name), 'sites'), epsilon: 3, runs: 3 }))
  return [...census, ...others]
}

async function execute(program: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { timeout: TIMEOUT_MS })).stdout
}

function tributary(...args: string[]): Promise<string> {
  return execute(process.execPath, join(checkoutFolder, 'cli/main.ts'), ...args)
}

function runPython(script: string, argument: string): Promise<string> {
  return execute(python, '-B', join(import.meta.dirname, script), argument)
}

/** The tables have no quoted cells. */
function readColumn(text: string, name: string): string[] {
  const [header = [], ...lines] = text
    .trim()
    .split(/\r?\n/)
    .map((line) => line.split(','))
  return lines.map((cells) => cells[header.indexOf(name)] ?? '')
}

/** The test rows stay outside the folder, so that they decide no category and no scale. */
async function measure(folder: string, { test, label, runs, isNumber }: Case): Promise<number[]> {
  const labels = readColumn(readFileSync(test, 'utf8'), label)
  const scores: number[] = []
  for (let seed = 1; seed <= runs; seed++) {
    writeFileSync(join(folder, 'fleet.yaml'), `seed: ${seed}\n`)
    const out = join(folder, 'trained')
    await tributary('simulate', folder, '--skip-alone', '--out', out)
    const [model = ''] = globSync(join(out, '*.onnx')).filter((file) => !file.endsWith('-plain.onnx'))
    const predicted = readColumn(await tributary('predict', model, test, '--folder', folder), 'prediction')
    const parts = labels.map((own, at) =>
      isNumber ? (Number(predicted[at]) - Number(own)) ** 2 : 100 * Number(predicted[at] === own),
    )
    scores.push(isNumber ? Math.sqrt(mean(parts)) : mean(parts))
  }
  return scores
}

async function compareWithPeer(each: Case, scores: readonly number[]): Promise<Row> {
  const { epsilon, isNumber = false, goal, group } = each
  const { central, constant } = Peer.parse(
    JSON.parse(await runPython('peer.py', JSON.stringify({ ...each, isNumber }))),
  )
  const name = `${each.name}, epsilon ${epsilon}${group ? ' per person' : ''}`
  const note = `${describe(scores)} against ${format(central)} (Opacus) and ${format(constant)} (constant)`
  const ours = mean(scores)
  if (goal !== undefined) return row({ name: `${name}: accuracy`, value: ours, unit: '%', goal, note })
  return isNumber
    ? row({ name: `${name}: RMSE`, value: ours / central, goal: MAX_RMSE_RATIO, direction: 'atMost', note })
    : row({ name: `${name}: accuracy`, value: ours - central, unit: 'points', goal: -MAX_POINTS, note })
}

function describe(scores: readonly number[]): string {
  return `${format(mean(scores))} (${format(Math.min(...scores))} to ${format(Math.max(...scores))})`
}

function mean(numbers: readonly number[]): number {
  return sum(numbers) / numbers.length
}

function format(value: number): string {
  return value.toPrecision(3)
}
