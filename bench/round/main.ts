/*
 * Measures the overhead of a round without training, with two clients: a 10 MB model with the built-in engine, and a
 * 45 MB model with a Python trainer. Tributary uses TLS and persists every update; Flower does neither.
 * node bench/round/main.ts [--rounds 6] [--out FILE]
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

import { report, row, type Row } from '#build/report/rows.ts'
import { ensureTrainerPython } from '#e2e/images/trainer/image.ts'
import { median } from '../statistics.ts'
import { FLOWER_VERSION, Flower, type RoundTimes } from './flower.ts'
import { Tributary } from './tributary.ts'
import { BUILTIN, withPythonTrainer, type Workload } from './workloads.ts'

interface Comparison {
  readonly ours: RoundTimes
  readonly theirs: RoundTimes
}

/** Numbers of float32 values. */
const SMALL_MODEL = 2_500_000
const LARGE_MODEL = 11_250_000
/** Tributary's rounds are so short that a stable figure needs more of them. */
const ROUND_MULTIPLIER = 5

const { values } = parseArgs({
  options: { rounds: { type: 'string', default: '6' }, out: { type: 'string' } },
})
const rounds = Number(values.rounds)
const dir = mkdtempSync(join(tmpdir(), 'tributary-round-'))
try {
  const python = await ensureTrainerPython()
  const builtin = await compare('builtin', BUILTIN, SMALL_MODEL)
  const trainer = await compare('trainer', withPythonTrainer(python, LARGE_MODEL), LARGE_MODEL)
  report({
    rows: [
      ...toRows('against Flower', builtin, 30),
      ...toRows('with a Python trainer and 45 MB, against Flower', trainer, 5),
    ],
    versions: FLOWER_VERSION,
  })
} finally {
  rmSync(dir, { recursive: true, force: true })
}

async function compare(name: string, workload: Workload, size: number): Promise<Comparison> {
  const theirs = await runAndStop(Flower.begin(createSubdir(`flower-${name}`)), (flower) =>
    flower.run(rounds, size),
  )
  const ours = await runAndStop(Tributary.begin(createSubdir(name), workload), (tributary) =>
    tributary.run(rounds * ROUND_MULTIPLIER),
  )
  return { ours, theirs }
}

function toRows(subject: string, { ours, theirs }: Comparison, goal: number): Row[] {
  const wall = [median(theirs.wall), median(ours.wall)] as const
  return [
    row({
      name: `elapsed time per round ${subject}`,
      value: wall[0] / wall[1],
      goal,
      note: `${wall[1].toFixed(3)} s against ${wall[0].toFixed(2)} s, medians of ${ours.wall.length} and ${theirs.wall.length} rounds`,
    }),
    row({
      name: `CPU time per round ${subject}`,
      value: theirs.cpu / ours.cpu,
      goal,
      note: `${ours.cpu.toFixed(3)} s against ${theirs.cpu.toFixed(2)} s, all processes`,
    }),
  ]
}

async function runAndStop<Side extends { end: () => Promise<void> }>(
  starting: Promise<Side>,
  run: (side: Side) => Promise<RoundTimes>,
): Promise<RoundTimes> {
  const side = await starting
  try {
    return await run(side)
  } finally {
    await side.end()
  }
}

function createSubdir(name: string): string {
  const path = join(dir, name)
  mkdirSync(path)
  return path
}
