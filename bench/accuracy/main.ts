/*
 * Compares accuracy by round with PyTorch and Flower's FedAvg; only the sample order within an epoch differs.
 * node bench/accuracy/main.ts [--seeds 5] [--out FILE]
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { type Plot, report, row, type Row } from '#build/report/rows.ts'
import { sumBy } from '#util/sum.ts'
import { mean } from '../statistics.ts'
import { type Job, createJob, runPeer, type Setting } from './job.ts'
import { openModel, runOurs } from './ours.ts'

const SGD = { batchSize: 10, learningRate: 0.1 }
const SETTINGS: readonly Setting[] = [
  { model: '2NN', distribution: 'IID', rounds: 60, epochs: 1, ...SGD, target: 0.85 },
  { model: '2NN', distribution: 'non-IID', rounds: 100, epochs: 1, ...SGD, target: 0.75 },
  { model: 'CNN', distribution: 'IID', rounds: 12, epochs: 5, ...SGD, target: 0.93 },
]
/** Rounds needed in the paper to reach 97 % (2NN, E=1) and 99 % (CNN, E=5). Both use B=10 and C=0.1. */
const PAPER: Readonly<Record<string, string>> = {
  '2NN IID': 'the paper, on 60,000 digits: 97 % after 87 rounds',
  '2NN non-IID': 'the paper, on 60,000 digits: 97 % after 664 rounds',
  'CNN IID': 'the paper, on 60,000 digits: 99 % after 20 rounds',
}
/** Two-sided 95 % critical values of Student's t for 1 to 9 degrees of freedom. */
const STUDENT = [12.71, 4.3, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26] as const
/** Number of final rounds whose accuracy is averaged, because a single FedAvg round is noisy. */
const FINAL_ROUNDS = 5

interface Curves {
  readonly ours: readonly number[]
  readonly peer: readonly number[]
}

const { values } = parseArgs({
  options: { seeds: { type: 'string', default: '5' }, out: { type: 'string' } },
})
const seeds = Array.from({ length: Number(values.seeds) }, (_, index) => index + 1)
const python = await getBenchmarkPython(await readRequirements(new URL('requirements.txt', import.meta.url)))
const rows: Row[] = []
const plots: Plot[] = []
let versions: Record<string, string> = {}
for (const setting of SETTINGS) {
  const curves: Curves[] = []
  for (const seed of seeds) curves.push(await runBothSides(createJob(setting, seed)))
  rows.push(...buildRows(setting, curves))
  plots.push(buildPlot(setting, curves))
}
report({ rows, plots, versions })

async function runBothSides(job: Job): Promise<Curves> {
  const folder = mkdtempSync(join(tmpdir(), 'tributary-accuracy-'))
  try {
    const model = await openModel(job.setting, job.seed)
    const ours = await runOurs(model, job)
    const peer = await runPeer(job, model.parameters, { python, folder })
    await model.trainer.close()
    versions = { ...versions, ...peer.versions }
    const { model: name, distribution } = job.setting
    process.stdout.write(
      `${name} ${distribution} seed ${job.seed}: ${percent(finalAccuracy(ours))} ours, ${percent(finalAccuracy(peer.accuracies))} theirs\n`,
    )
    return { ours, peer: peer.accuracies }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

function buildRows(setting: Setting, curves: readonly Curves[]): Row[] {
  const name = `${setting.model} ${setting.distribution}`
  const differences = curves.map(({ ours, peer }) => 100 * (finalAccuracy(ours) - finalAccuracy(peer)))
  const noise = confidenceMargin(differences)
  const rounds = curves.map(({ ours, peer }) => ({
    ours: roundsTo(ours, setting.target),
    peer: roundsTo(peer, setting.target),
  }))
  const ourRounds = mean(rounds.map(({ ours }) => ours))
  const peerRounds = mean(rounds.map(({ peer }) => peer))
  const roundsNoise = confidenceMargin(rounds.map(({ ours, peer }) => ours - peer))
  const ourEnd = mean(curves.map((curve) => finalAccuracy(curve.ours)))
  const peerEnd = mean(curves.map((curve) => finalAccuracy(curve.peer)))
  return [
    row({
      name: `accuracy after ${setting.rounds} rounds minus Flower with PyTorch, ${name}`,
      value: mean(differences),
      unit: 'points',
      goal: -noise,
      note: `${percent(ourEnd)} against ${percent(peerEnd)}, ${curves.length} seeds; the goal allows for noise (half the width of the 95 % confidence interval of the paired differences)`,
    }),
    row({
      name: `rounds to ${percent(setting.target)} against Flower with PyTorch, ${name}`,
      value: ourRounds / peerRounds,
      goal: 1 + roundsNoise / peerRounds,
      direction: 'atMost',
      note: `${ourRounds.toFixed(1)} against ${peerRounds.toFixed(1)} rounds; the goal allows for noise of ${roundsNoise.toFixed(1)} rounds; ${PAPER[name] ?? ''}`,
    }),
  ]
}

function buildPlot({ model, distribution, rounds }: Setting, curves: readonly Curves[]): Plot {
  const line = (name: string, side: (curve: Curves) => readonly number[]) => ({
    name,
    points: Array.from({ length: rounds }, (_, round): [number, number] => [
      round + 1,
      mean(curves.map((curve) => side(curve)[round] ?? 0)),
    ]),
  })
  return {
    title: `${model}, ${distribution}: accuracy by round, mean of ${curves.length} seeds`,
    x: 'rounds',
    y: 'accuracy',
    lines: [line('Tributary', ({ ours }) => ours), line('Flower with PyTorch', ({ peer }) => peer)],
  }
}

/** If the run never reaches the target, returns its number of rounds plus one. */
function roundsTo(accuracies: readonly number[], target: number): number {
  const found = accuracies.findIndex((accuracy) => accuracy >= target)
  return found < 0 ? accuracies.length + 1 : found + 1
}

function finalAccuracy(accuracies: readonly number[]): number {
  return mean(accuracies.slice(-FINAL_ROUNDS))
}

/** Half the width of the 95 % confidence interval of the mean. */
function confidenceMargin(samples: readonly number[]): number {
  const center = mean(samples)
  const variance = sumBy(samples, (value) => (value - center) ** 2) / (samples.length - 1)
  return (STUDENT[samples.length - 2] ?? 2) * Math.sqrt(variance / samples.length)
}

function percent(share: number): string {
  return `${(100 * share).toFixed(1)} %`
}
