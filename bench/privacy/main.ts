/*
 * Measures what a guarantee costs in test accuracy, with the code of `tributary simulate`.
 * node bench/privacy/main.ts [--seeds 1] [--only Rows-10] [--out FILE]
 */
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

import { pino } from 'pino'

import { report, type Row, row } from '#build/report/rows.ts'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import { addComparisons } from '#simulation/comparisons.ts'
import { prepareSimulation } from '#simulation/prepare.ts'
import { simulate } from '#simulation/simulate.ts'

import { type Scenario, writeScenario } from './scenario.ts'

const THREAD = new URL('../../cli/libraries/simulation/engine/thread.ts', import.meta.url)

/** `goal` is the most points that softmax regression may lose. */
const CASES = [
  { type: 'Nodes', epsilon: 8, nodes: 100, goal: 5, hasCnn: true },
  { type: 'Nodes', epsilon: 8, nodes: 400, goal: 5, hasCnn: false },
  { type: 'Rows', epsilon: 4, nodes: 10, goal: 8, hasCnn: true },
] as const

interface Accuracies {
  readonly guaranteed: number
  readonly plain: number
}

const { values } = parseArgs({
  options: { seeds: { type: 'string', default: '1' }, only: { type: 'string' }, out: { type: 'string' } },
})
const seeds = Array.from({ length: Number(values.seeds) }, (_, index) => index + 1)
const rows: Row[] = []
for (const { goal, hasCnn, ...fleet } of CASES) {
  if (values.only !== undefined && values.only !== `${fleet.type}-${fleet.nodes}`) continue
  const runs: Accuracies[] = []
  for (const seed of seeds) runs.push(await measure({ ...fleet, model: 'softmax', seed }))
  const cnn = hasCnn
    ? `, the example’s CNN ${describe(await measure({ ...fleet, model: 'cnn', seed: 1 }))}`
    : ''
  const mean = (side: keyof Accuracies): number => runs.reduce((sum, run) => sum + run[side], 0) / runs.length
  const guaranteed = mean('guaranteed')
  const plain = mean('plain')
  rows.push(
    row({
      name: `accuracy that softmax regression loses to ${fleet.type} at epsilon ${fleet.epsilon}, ${fleet.nodes} nodes`,
      value: plain - guaranteed,
      unit: 'points',
      goal,
      direction: 'atMost',
      note: `${describe({ guaranteed, plain })}${cnn}${seeds.length > 1 ? `; softmax is the mean of ${seeds.length} seeds` : ''}`,
    }),
  )
}
report({ rows })

function describe({ guaranteed, plain }: Accuracies): string {
  return `${guaranteed.toFixed(1)} against ${plain.toFixed(1)} %`
}

/** In percent, on the test set after the last round. */
async function measure(scenario: Scenario): Promise<Accuracies> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-privacy-'))
  await writeScenario(folder.path, scenario)
  const runs = await simulate(addComparisons(await prepareSimulation(folder.path)), {
    pool: { entry: THREAD, threads: 1 },
    startCompiler: (compilerDir) => startModelCompiler({ folder: compilerDir }),
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    signal: new AbortController().signal,
  })
  const [guaranteed = NaN, plain = NaN] = runs.map(({ name, round, final }) => {
    const accuracy = final?.test?.['accuracy']
    if (accuracy === undefined) throw new Error(`${name} failed: ${JSON.stringify(round.status?.conditions)}`)
    return 100 * accuracy
  })
  process.stderr.write(`${JSON.stringify(scenario)}: ${describe({ guaranteed, plain })}\n`)
  return { guaranteed, plain }
}
