// Compares `init`, `simulate` and `run` on three tables with a scikit-learn script that trains as much.
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { z } from 'zod'

import { run } from '#build/common/run.ts'
import { formatWithUnit, row, type Row } from '#build/report/rows.ts'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { Random } from '#training/random.ts'

import { measureUsage } from './usage.ts'
import { getTraining } from '#crds/federated-round/training.ts'

const SITES = ['north', 'south', 'west']
const ROWS = 5000
const INPUTS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
/** The hidden layers of the model that `init` builds for so many rows. */
const HIDDEN = [128, 128]
const SCRIPT = new URL('sklearn_script.py', import.meta.url).pathname

const Status = z.object({
  round: z.number(),
  evaluation: z.object({ metrics: z.object({ accuracy: z.number() }) }),
})
const ScriptResult = z.object({ pooled: z.number(), version: z.string() })

interface Setup {
  readonly dir: string
  readonly python: string
  /** The installed command. */
  readonly program: string
  readonly repeats: number
}

/** The commands take turns, so that a change of load affects them all. Each figure is the lowest of its turns. */
export async function measureTables(setup: Setup): Promise<{ rows: Row[]; version: string }> {
  const { dir, python, program, repeats } = setup
  const tables = await writeTables(dir)
  const folder = join(dir, 'tables')
  const out = join(dir, 'tables', 'trained')
  const lowest = { init: Infinity, simulate: Infinity, run: Infinity, script: Infinity }
  const measure = async (name: keyof typeof lowest, command: readonly string[]): Promise<void> => {
    lowest[name] = Math.min(lowest[name], (await measureUsage(python, command)).seconds)
  }
  const tributary = (name: 'init' | 'simulate' | 'run', ...args: string[]): Promise<void> =>
    measure(name, [process.execPath, program, name, folder, ...args])
  for (let repeat = 0; repeat < repeats; repeat++) {
    await rm(folder, { recursive: true, force: true })
    await tributary('init', '--label', 'label', '--data', ...tables)
    await tributary('simulate', '--out', out)
    await tributary('run', '--out', join(dir, 'run'))
    // With several threads, the script would be charged for their busy waiting.
    await measure('script', ['env', 'OMP_NUM_THREADS=1', python, ...(await describeScript(folder, tables))])
  }
  const peer = ScriptResult.parse(JSON.parse(await run(python, await describeScript(folder, tables), LONG)))
  const accuracies = [(await readStatus(folder)).evaluation.metrics.accuracy, peer.pooled]
  const format = (seconds: number): string => formatWithUnit(seconds, 's')
  const short = lowest.init + lowest.simulate
  const rows = [
    row({
      name: 'init and simulate on three tables against a scikit-learn script',
      value: lowest.script / short,
      goal: 1,
      note: `${format(short)} (init ${format(lowest.init)}) against ${format(lowest.script)}; held-out accuracy ${accuracies.map((value) => value.toFixed(3)).join(' against ')}`,
    }),
    row({
      name: 'run on three tables relative to simulate',
      value: lowest.run / lowest.simulate,
      direction: 'atMost',
      goal: 2,
      note: `${format(lowest.run)} against ${format(lowest.simulate)}`,
    }),
  ]
  return { rows, version: peer.version }
}

const LONG = { timeoutMs: 20 * 60_000, environment: { OMP_NUM_THREADS: '1' } }

async function readStatus(folder: string): Promise<z.infer<typeof Status>> {
  return Status.parse(JSON.parse(await readFile(join(folder, 'trained', 'tables.status.json'), 'utf8')))
}

/** The script gets the settings that `init` chose, and the epochs that the campaign ran before it stopped. */
async function describeScript(folder: string, tables: readonly string[]): Promise<string[]> {
  const [round] = (await readCampaignFolder(folder)).rounds
  if (!round) throw new Error(`${folder} has no campaign`)
  const training = getTraining(round.spec)
  const settings = {
    hidden: HIDDEN,
    epochs: (await readStatus(folder)).round * training.epochs,
    batchSize: training.batchSize,
    learningRate: training.optimizer.learningRate,
  }
  return [SCRIPT, JSON.stringify(settings), ...tables]
}

/** The label is a noisy function of five inputs that is not linear, and each site's inputs have their own mean. */
async function writeTables(dir: string): Promise<string[]> {
  await mkdir(dir, { recursive: true })
  const random = new Random(1)
  const normal = new Float32Array(INPUTS.length + 2)
  const paths = SITES.map((site) => join(dir, `${site}.csv`))
  for (const [site, path] of paths.entries()) {
    const rows = Array.from({ length: ROWS }, () => {
      random.fillNormal(normal)
      const inputs = INPUTS.map((_, input) => (normal[input] ?? 0) + 0.3 * site)
      const [a = 0, b = 0, c = 0, d = 0, e = 0] = inputs
      const isPositive = a * b + Math.sin(2 * c) + d - e ** 2 + 1 + (normal.at(-1) ?? 0) / 2 > 0
      return [...inputs.map((value) => value.toFixed(4)), isPositive ? 'yes' : 'no'].join()
    })
    await writeFile(path, [[...INPUTS, 'label'].join(), ...rows, ''].join('\n'))
  }
  return paths
}
