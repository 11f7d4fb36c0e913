/*
 * Measures the overhead of a round without training, with two clients and a 10 MB model. Tributary uses TLS and
 * persists every update; Flower does neither.
 * node bench/round/main.ts [--rounds 6] [--out FILE]
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

import { report, row } from '#build/report/rows.ts'
import { Flower, type RoundTimes } from './flower.ts'
import { Tributary } from './tributary.ts'

const VALUES = 2_500_000
/** Tributary's rounds are so short that a stable figure needs more of them. */
const ROUND_MULTIPLIER = 5

const { values } = parseArgs({
  options: { rounds: { type: 'string', default: '6' }, out: { type: 'string' } },
})
const rounds = Number(values.rounds)
const dir = mkdtempSync(join(tmpdir(), 'tributary-round-'))
try {
  const theirs = await runAndStop(Flower.begin(createSubdir('flower')), (flower) =>
    flower.run(rounds, VALUES),
  )
  const ours = await runAndStop(Tributary.begin(createSubdir('tributary')), (tributary) =>
    tributary.run(rounds * ROUND_MULTIPLIER),
  )
  const wall = [median(theirs.wall), median(ours.wall)] as const
  report({
    rows: [
      row({
        name: 'elapsed time per round against Flower',
        value: wall[0] / wall[1],
        goal: 30,
        note: `${wall[1].toFixed(3)} s against ${wall[0].toFixed(2)} s, medians of ${ours.wall.length} and ${theirs.wall.length} rounds`,
      }),
      row({
        name: 'CPU time per round against Flower',
        value: theirs.cpu / ours.cpu,
        goal: 30,
        note: `${ours.cpu.toFixed(3)} s against ${theirs.cpu.toFixed(2)} s, all processes`,
      }),
    ],
    versions: { flwr: '1.42.0' },
  })
} finally {
  rmSync(dir, { recursive: true, force: true })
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

function median(samples: readonly number[]): number {
  const sorted = samples.toSorted((a, b) => a - b)
  return sorted[Math.floor(sorted.length / 2)] ?? NaN
}
