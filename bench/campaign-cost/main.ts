// Compares the processor time of `run`, `check` and `simulate` in the installed package with that of the previous
// release, and a simulated round with a plain PyTorch loop. tables.ts compares the way from three tables to a model with
// scikit-learn.
// node bench/campaign-cost/main.ts [--repeats 3] [--out FILE] [--only-tables]
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

import { z } from 'zod'

import { run } from '#build/common/run.ts'
import { formatWithUnit, report, row, type Row } from '#build/report/rows.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { LAST_RELEASE, VERSIONS } from '#e2e/compatibility/release.ts'

import { installPackage } from './packages.ts'
import { SIMULATION, writeManifests, writeRun, writeSimulation } from './scenarios.ts'
import { measureTables } from './tables.ts'
import { countProcesses, measureUsage, type Usage } from './usage.ts'

const PREVIOUS = VERSIONS[LAST_RELEASE]
const PACKAGES = { today: undefined, previous: LAST_RELEASE }
type Package = keyof typeof PACKAGES
type Figures = Record<Package, number>
const NAMES = Object.keys(PACKAGES) as Package[]

const PeerResult = z.object({ seconds: z.number(), accuracy: z.number(), torch: z.string() })

const { values: options } = parseArgs({
  options: {
    repeats: { type: 'string', default: '3' },
    out: { type: 'string' },
    'only-tables': { type: 'boolean' },
  },
})
const repeats = z.coerce.number().int().positive().parse(options.repeats)
const python = await getBenchmarkPython(await readRequirements(new URL('requirements.txt', import.meta.url)))
await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-bench-cost-'))
const at = (name: string): string => join(dir.path, name)
const program = await installPackage(at('today'))
const tables = await measureTables({ dir: at('tables'), python, program, repeats })
const versions = { 'scikit-learn': tables.version }
const installed = await forEachPackage((name) =>
  name === 'today' || options['only-tables'] ? program : installPackage(at(name), PACKAGES[name]),
)
if (options['only-tables']) report({ rows: tables.rows, versions })
else await reportAll()

async function reportAll(): Promise<void> {
  const rows = [...(await measureRun()), ...(await measureCheck())]
  const simulated = await measureSimulation()
  const peer = await measurePeer()
  report({
    rows: [
      ...tables.rows,
      ...rows,
      compare('start of simulate', simulated.start, 's'),
      compare('a simulated round', simulated.round, 's'),
      row({
        name: 'a simulated round against a plain PyTorch loop',
        value: peer.seconds / simulated.round.today,
        // No slower than the previous release.
        goal: peer.seconds / simulated.round.previous,
        note: `${formatWithUnit(simulated.round.today, 's')} against ${formatWithUnit(peer.seconds, 's')}; the loop reaches a test accuracy of ${peer.accuracy.toFixed(2)}`,
      }),
    ],
    versions: { ...versions, torch: peer.torch },
  })
}

async function measureRun(): Promise<Row[]> {
  await writeRun(at('run'))
  const args = ['run', at('run')]
  // This run also fills the caches.
  const processes = await forEachPackage((name) => countProcesses(toCommand(name, args)))
  const { seconds } = await measure(() => args)
  return [
    compare('run', seconds, 's'),
    row({
      name: 'processes of run',
      value: processes.today,
      unit: 'processes',
      direction: 'atMost',
      goal: processes.previous,
      note: `${PREVIOUS} starts ${processes.previous}`,
    }),
  ]
}

async function measureCheck(): Promise<Row[]> {
  const files = await writeManifests(at('check'), LAST_RELEASE)
  const { seconds, megabytes } = await measure(() => ['check', ...files])
  return [compare('check', seconds, 's'), compare('peak memory of check', megabytes, 'MB')]
}

/** Derives both figures from a campaign of one round and a longer one. */
async function measureSimulation(): Promise<{ start: Figures; round: Figures }> {
  const simulate = async (rounds: number): Promise<Figures> => {
    const folder = at(`simulate-${rounds}`)
    await writeSimulation(folder, rounds)
    return (await measure((name) => ['simulate', folder, '--csv', at(`${name}.csv`)])).seconds
  }
  const short = await simulate(1)
  const long = await simulate(SIMULATION.rounds)
  const round = await forEachPackage((name) => (long[name] - short[name]) / (SIMULATION.rounds - 1))
  return { start: await forEachPackage((name) => short[name] - round[name]), round }
}

async function measurePeer(): Promise<z.infer<typeof PeerResult>> {
  const script = new URL('pytorch_loop.py', import.meta.url).pathname
  const args = [script, at(`simulate-${SIMULATION.rounds}`), JSON.stringify(SIMULATION)]
  const results = []
  for (let repeat = 0; repeat < repeats; repeat++)
    results.push(PeerResult.parse(JSON.parse(await run(python, args, { timeoutMs: 20 * 60_000 }))))
  return results.reduce((best, other) => (other.seconds < best.seconds ? other : best))
}

/** Returns each package's lowest figures. The packages take turns, so that a change of load affects them all. */
async function measure(getArguments: (name: Package) => string[]): Promise<Record<keyof Usage, Figures>> {
  const turns: Record<Package, Usage>[] = []
  for (let repeat = 0; repeat < repeats; repeat++)
    turns.push(await forEachPackage((name) => measureUsage(python, toCommand(name, getArguments(name)))))
  const findLowest = (figure: keyof Usage): Promise<Figures> =>
    forEachPackage((name) => Math.min(...turns.map((turn) => turn[name][figure])))
  return { seconds: await findLowest('seconds'), megabytes: await findLowest('megabytes') }
}

function toCommand(name: Package, args: readonly string[]): string[] {
  // The figures cover only the campaign, and not the nodes that train alone for the verdict.
  const skip = args[0] === 'check' ? [] : ['--skip-alone']
  return [process.execPath, installed[name], ...args, ...skip]
}

async function forEachPackage<Value>(
  get: (name: Package) => Value | Promise<Value>,
): Promise<Record<Package, Value>> {
  const entries: [Package, Value][] = []
  for (const name of NAMES) entries.push([name, await get(name)])
  return Object.fromEntries(entries) as Record<Package, Value>
}

function compare(name: string, { today, previous }: Figures, unit: string): Row {
  return row({
    name: `${name} against ${PREVIOUS}`,
    value: previous / today,
    goal: 1,
    note: `${formatWithUnit(today, unit)} against ${formatWithUnit(previous, unit)}`,
  })
}
