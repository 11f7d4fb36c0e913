/*
 * Compares FedBuff with synchronous rounds, at equal concurrency, by simulated time to a target accuracy.
 * node bench/asynchronous/main.ts [--seeds 5] [--out FILE]
 */
import { parseArgs } from 'node:util'

import { compileTraining, LocalTrainer, readModel } from '#training/index.ts'

import { readDigits } from '../digits.ts'
import { twoLayerNetwork } from '../models.ts'
import { report, row } from '#build/report/rows.ts'
import { mean } from '../statistics.ts'
import {
  type RunResult,
  type Fleet,
  runAsynchronous,
  runSynchronous,
  drawTrainingTimes,
} from './simulation.ts'

const CLIENTS = 100
const CONCURRENCY = 20
const TARGET = 0.8
/** Simulated time limit of a run, in units of the median client training time. */
const MAX_TIME = 2000

const { values } = parseArgs({
  options: { seeds: { type: 'string', default: '5' }, out: { type: 'string' } },
})
const seeds = Array.from({ length: Number(values.seeds) }, (_, index) => index + 1)
const synchronous: RunResult[] = []
const buffered: RunResult[] = []
for (const seed of seeds) {
  const fleet = await createFleet(seed)
  const rule = { target: TARGET, maxTime: MAX_TIME }
  synchronous.push(await runSynchronous(fleet, { participants: CONCURRENCY, ...rule }))
  buffered.push(await runAsynchronous(fleet, { busy: CONCURRENCY, bufferSize: 10, ...rule }))
  await fleet.trainer.close()
}
const slow = mean(synchronous.map(timeToTarget))
const fast = mean(buffered.map(timeToTarget))
report({
  rows: [
    row({
      name: `simulated time to ${100 * TARGET} %, FedBuff against synchronous FedAvg, ${CLIENTS} clients with stragglers`,
      value: slow / fast,
      goal: 3,
      note: `${fast.toFixed(1)} against ${slow.toFixed(1)} median client training times, mean of ${seeds.length} seeds; the real strategy and merge engine run on a simulated clock; as in the paper, a fast client may appear twice in a buffer`,
    }),
  ],
  plots: [
    {
      title: 'Accuracy over simulated time, seed 1',
      x: 'time, in median client training times',
      y: 'accuracy',
      lines: [
        { name: 'synchronous FedAvg', points: toPlotPoints(synchronous) },
        { name: 'FedBuff', points: toPlotPoints(buffered) },
      ],
    },
  ],
})

async function createFleet(seed: number): Promise<Fleet & { trainer: LocalTrainer }> {
  const compiled = await compileTraining(readModel(twoLayerNetwork(seed)), {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: 10,
    evaluationBatchSize: 200,
  })
  return {
    trainer: await LocalTrainer.load(compiled),
    parameters: new Float32Array(Uint8Array.from(compiled.initialParameters).buffer),
    digits: readDigits('non-IID', CLIENTS, seed),
    times: drawTrainingTimes(CLIENTS, seed),
    seed,
  }
}

function timeToTarget({ reachedAt }: RunResult): number {
  return reachedAt ?? MAX_TIME
}

function toPlotPoints(runs: readonly RunResult[]): [number, number][] {
  return runs[0]?.accuracies.map(({ time, accuracy }) => [time, accuracy]) ?? []
}
