/*
 * Compares ways to select participants by virtual time to a target accuracy, with the code of `tributary simulate`.
 * node bench/selection/main.ts [--first-seed 1] [--seeds 5] [--undeclared-links] [--out FILE]
 */
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

import { report, row } from '#build/report/rows.ts'
import type { FinishedRound } from '#simulation/engine/simulation-run.ts'
import { prepareSimulation } from '#simulation/prepare.ts'

import { runToTarget } from '../run-to-target.ts'
import { DEVICES, VARIANTS, writeScenario, type Variant } from './scenario.ts'

const TARGET = 0.85

const { values } = parseArgs({
  options: {
    'first-seed': { type: 'string', default: '1' },
    seeds: { type: 'string', default: '5' },
    'undeclared-links': { type: 'boolean', default: false },
    out: { type: 'string' },
  },
})
const seeds = Array.from({ length: Number(values.seeds) }, (_, index) => index + Number(values['first-seed']))
const runs: Record<Variant, FinishedRound[][]> = { random: [], 'random-over-provisioned': [], utility: [] }
for (const seed of seeds) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-selection-'))
  await writeScenario(folder.path, seed, !values['undeclared-links'])
  const input = await prepareSimulation(folder.path)
  for (const variant of Object.keys(VARIANTS) as Variant[]) {
    const rounds = await runToTarget(input, variant, TARGET)
    runs[variant].push(rounds)
    const { round, seconds, devices } = getLast(rounds)
    const counts = `${devices?.asked} devices asked, ${devices?.merged} merged`
    process.stderr.write(`seed ${seed}, ${variant}: ${seconds.toFixed(0)} s, ${round} rounds, ${counts}\n`)
  }
}
report({
  rows: [
    compare('random-over-provisioned', 'random selection with over-provisioning', 0.75),
    compare('random', 'random selection without over-provisioning', 0.35),
    countDevices(),
  ],
  plots: [
    {
      title: `Test accuracy over virtual time, seed ${seeds[0]}`,
      x: 'virtual seconds',
      y: 'accuracy',
      lines: Object.entries(runs).map(([name, [rounds = []]]) => ({
        name,
        points: rounds.map(({ seconds, test }): [number, number] => [seconds, test?.['accuracy'] ?? 0]),
      })),
    },
  ],
})

function compare(other: Variant, description: string, goal: number) {
  const getSeconds = (variant: Variant): number => getMedian(variant, ({ seconds }) => seconds)
  const getRounds = (variant: Variant): number => getMedian(variant, ({ round }) => round)
  return row({
    name: `virtual time to ${100 * TARGET} %, Utility with over-provisioning as a share of ${description}`,
    value: getSeconds('utility') / getSeconds(other),
    goal,
    direction: 'atMost',
    note:
      `${getSeconds('utility').toFixed(0)} against ${getSeconds(other).toFixed(0)} s; ` +
      `${getRounds('utility')} against ${getRounds(other)} rounds, medians of ${seeds.length} seeds`,
  })
}

function countDevices() {
  const count = (variant: Variant, kind: 'asked' | 'merged'): number =>
    getMedian(variant, ({ devices }) => devices?.[kind] ?? 0)
  return row({
    name: `nodes of ${DEVICES} that Utility has asked by then`,
    value: count('utility', 'asked'),
    unit: 'nodes',
    goal: 0.9 * DEVICES,
    note:
      `${count('utility', 'merged')} had an update merged, against ${count('random-over-provisioned', 'merged')} in ` +
      `random selection with over-provisioning and ${count('random', 'merged')} without`,
  })
}

function getMedian(variant: Variant, read: (last: FinishedRound) => number): number {
  const sorted = runs[variant].map((rounds) => read(getLast(rounds))).sort((a, b) => a - b)
  const middle = (sorted.length - 1) / 2
  return ((sorted[Math.floor(middle)] ?? 0) + (sorted[Math.ceil(middle)] ?? 0)) / 2
}

function getLast(rounds: readonly FinishedRound[]): FinishedRound {
  const last = rounds.at(-1)
  if (!last) throw new Error('unreachable: a run has no rounds')
  return last
}
