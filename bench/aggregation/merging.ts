// Compares single-threaded merge CPU time with Flower, NVFlare, ByzFL and a fused sum in C. The implementations run
// alternately, and the fastest run of each is reported.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { row, type Row, SHARE_OF_LIMIT } from '#build/report/rows.ts'
import { measureBest, Driver } from './driver.ts'
import { spoolUpdates } from './inputs.ts'
import { buildOurProgram } from './program.ts'

export interface MergingOptions {
  readonly python: string
  /** Directory for the spooled updates and the compiled C program. */
  readonly folder: string
  readonly rounds: number
}

const HERE = import.meta.dirname
const FED_AVG = '{"type":"FedAvg"}'
const AVERAGE = { updates: 25, values: 10_000_000 }
const ROBUST = { updates: 50, values: 2_500_000 }

export async function fedAvgRows({ python, folder, rounds }: MergingOptions): Promise<Row[]> {
  const { updates, values } = AVERAGE
  const size = [String(updates), String(values)]
  const fused = join(folder, 'fused')
  await promisify(execFile)('cc', ['-O3', '-march=native', '-ffast-math', '-o', fused, join(HERE, 'fused.c')])
  await spoolUpdates(join(folder, 'average'), { updates, values, distinct: updates })
  const program = await buildOurProgram(folder)
  const ours = await Driver.start(process.execPath, [program, ...size])
  const files = await Driver.start(process.execPath, [program, ...size, join(folder, 'average')])
  const peers = await Driver.start(python, [join(HERE, 'peers/merge.py'), ...size])
  const limit = await Driver.start(fused, size)
  try {
    const best = await measureBest(rounds, {
      flowerFit: async () => peers.seconds('flowerFit'),
      ours: async () => ours.seconds(FED_AVG),
      flowerMessages: async () => peers.seconds('flowerMessages'),
      files: async () => files.seconds(FED_AVG),
      nvflare: async () => peers.seconds('nvflare'),
      fused: async () => limit.seconds('sum'),
    })
    return averageRows(best, (updates * values * 4) / 1e9)
  } finally {
    await Promise.all([ours, files, peers, limit].map(async (driver) => driver.stop()))
  }
}

function averageRows(best: Readonly<Record<string, number>>, gigabytes: number): Row[] {
  const perGigabyte = (name: string): number => (best[name] ?? Number.NaN) / gigabytes
  const against = (name: string, peer: string, goal: number): Row[] =>
    [
      { where: 'in memory', own: perGigabyte('ours') },
      { where: 'from disk', own: perGigabyte('files') },
    ].map(({ where, own }) =>
      row({
        name: `FedAvg of 25 × 40 MB, ${where}, against ${peer}`,
        value: perGigabyte(name) / own,
        // No implementation can beat the plain C sum, so the goal is capped at a fraction of the C sum's speed.
        goal: Math.min(goal, (SHARE_OF_LIMIT * perGigabyte(name)) / perGigabyte('fused')),
        note: `${formatSeconds(own)} against ${formatSeconds(perGigabyte(name))} CPU seconds per GB`,
      }),
    )
  return [
    ...against('flowerFit', 'Flower FedAvg.aggregate_fit (in place)', 15),
    ...against('flowerMessages', 'Flower aggregate_arrayrecords', 5),
    ...against('nvflare', 'NVFlare WeightedAggregationHelper', 3),
    ...against('fused', 'a native C sum (8 updates per pass)', SHARE_OF_LIMIT),
  ]
}

const formatSeconds = (seconds: number): string => seconds.toPrecision(3)

interface Comparison {
  readonly name: string
  readonly ours: string
  readonly peer: string
  readonly peerName: string
  readonly goal: number
}

const BYZANTINE = ROBUST.updates / 5
const trimmedMean = JSON.stringify({ type: 'TrimmedMean', trimmed: BYZANTINE })
const COMPARISONS: readonly Comparison[] = [
  { name: 'median', ours: '{"type":"Median"}', peer: 'flowerMedian', peerName: 'Flower', goal: 6 },
  { name: 'median', ours: '{"type":"Median"}', peer: 'byzflMedian', peerName: 'ByzFL', goal: 6 },
  { name: 'trimmed mean', ours: trimmedMean, peer: 'flowerTrimmedMean', peerName: 'Flower', goal: 6 },
  { name: 'trimmed mean', ours: trimmedMean, peer: 'byzflTrimmedMean', peerName: 'ByzFL', goal: 6 },
  {
    name: 'Krum',
    peer: 'flowerKrum',
    peerName: 'Flower',
    goal: 30,
    ours: JSON.stringify({ type: 'Krum', byzantine: BYZANTINE }),
  },
  {
    name: 'Multi-Krum',
    peer: 'flowerMultiKrum',
    peerName: 'Flower',
    goal: 30,
    ours: JSON.stringify({ type: 'MultiKrum', byzantine: BYZANTINE, selected: ROBUST.updates - BYZANTINE }),
  },
  {
    name: 'geometric median',
    peer: 'byzflGeometricMedian',
    peerName: 'ByzFL (32 steps)',
    goal: 5,
    ours: '{"type":"GeometricMedian","maxIterations":32}',
  },
]

export async function robustRows({ python, folder, rounds }: MergingOptions): Promise<Row[]> {
  const size = [String(ROBUST.updates), String(ROBUST.values)]
  const ours = await Driver.start(process.execPath, [await buildOurProgram(folder), ...size])
  const peers = await Driver.start(python, [join(HERE, 'peers/merge.py'), ...size])
  try {
    const own: Record<string, () => Promise<number>> = {}
    const others: Record<string, () => Promise<number>> = {}
    for (const comparison of COMPARISONS) {
      own[comparison.ours] = async () => ours.seconds(comparison.ours)
      others[comparison.peer] = async () => peers.seconds(comparison.peer)
    }
    // The Python implementations get fewer repetitions, because their Krum takes many seconds.
    const best = await measureBest(rounds, own)
    const theirs = await measureBest(Math.max(1, Math.floor(rounds / 3)), others)
    return COMPARISONS.map(({ name, ours: job, peer, peerName, goal }) => {
      const mine = best[job] ?? Number.NaN
      const other = theirs[peer] ?? Number.NaN
      return row({
        name: `${name} of 50 × 10 MB against ${peerName}`,
        value: other / mine,
        goal,
        note: `${formatSeconds(mine)} against ${formatSeconds(other)} CPU seconds`,
      })
    })
  } finally {
    await Promise.all([ours.stop(), peers.stop()])
  }
}
