// Simulates a campaign, and then a second one that starts from its model after the nodes' tables have grown.
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { Random } from '#training/random.ts'
import { MLP, modelBytes, weight } from '#training/testdata/models.ts'
import type { RunResult } from '../engine/engine.ts'
import { prepareSimulation } from '../prepare.ts'
import { simulate } from '../simulate.ts'
import { startCompiler } from './compiler-cache.ts'
import { THREAD_ENTRY } from './entry.ts'
import { writeTestFolder } from './folder.ts'

export interface Retraining {
  readonly seed: number
  readonly engine: 'Network' | 'Trees'
  readonly target: 'Classes' | 'Numbers'
  /** Of each node, in the first campaign and in the second. */
  readonly rows: readonly [number, number]
  /** The standard deviation of the labels' noise. */
  readonly noise?: number
  /** For both campaigns. */
  readonly spec?: object
  /** These apply to the second campaign. */
  readonly fault?: {
    readonly rate?: number
    readonly rounds?: number
    /** The share of the training rows that get the label of their opposite. */
    readonly wrongLabels?: number
  }
}

const NODES = ['a', 'b', 'c', 'd']
const TEST_ROWS = 3000
const HOLDOUT = 0.2

export async function simulateRetraining(
  setup: Retraining,
): Promise<{ first: RunResult; second: RunResult }> {
  const outputs = setup.target === 'Classes' ? 2 : 1
  const initializers = { w1: weight(3, 12), b1: weight(12), w2: weight(12, outputs), b2: weight(outputs) }
  const first = await simulateOnce(
    { ...setup, fault: {} },
    setup.rows[0],
    modelBytes({ ...MLP, initializers }),
  )
  if (!first.final?.model)
    throw new Error(`the first campaign has no model: ${first.round.status?.attention}`)
  return { first, second: await simulateOnce(setup, setup.rows[1], first.final.model) }
}

async function simulateOnce(setup: Retraining, rows: number, model: Uint8Array): Promise<RunResult> {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'tributary-test-'))
  writeTestFolder(dir.path, {
    rounds: { fit: buildSpec(setup) },
    data: Object.fromEntries(NODES.map((node) => [node, 0])),
    inputs: [{ columns: ['a', 'b', 'c'].map((name) => ({ name })) }],
    outputs: [{ column: 'label', ...(setup.target === 'Classes' && { classes: ['0', '1'] }) }],
    profile: { datasets: [{ name: 'digits', hostPath: '/srv/digits/samples.csv' }] },
  })
  writeFileSync(join(dir.path, 'model.onnx'), model)
  writeFileSync(join(dir.path, 'test.csv'), generateTable({ ...setup, fault: {} }, NODES.length, TEST_ROWS))
  for (const [stream, node] of NODES.entries())
    writeFileSync(join(dir.path, 'data', node, 'samples.csv'), generateTable(setup, stream, rows))
  const [run] = await simulate(await prepareSimulation(dir.path), {
    pool: { entry: THREAD_ENTRY, threads: 1 },
    startCompiler,
    buildsModel: true,
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    signal: new AbortController().signal,
  })
  return run as RunResult
}

/** With Tail and appended rows, the second campaign holds out nothing that the first has trained on. */
function buildSpec({ seed, engine, target, fault = {}, spec }: Retraining): Record<string, unknown> {
  const loss = { type: target === 'Classes' ? 'SoftmaxCrossEntropy' : 'MeanSquaredError' }
  const optimizer = { type: 'Adam', learningRate: fault.rate ?? 0.02 }
  return {
    rounds: fault.rounds ?? (engine === 'Trees' ? 15 : 5),
    participants: { profiles: ['gateway'] },
    completion: { minUpdates: engine === 'Trees' ? NODES.length : 2 },
    evaluation: { split: 'Tail', holdoutFraction: HOLDOUT },
    ...(engine === 'Trees'
      ? { training: { loss, seed }, trainer: { type: 'Trees', trees: { learningRate: fault.rate ?? 0.3 } } }
      : { training: { loss, seed, optimizer, batchSize: 16, epochs: 2 } }),
    ...spec,
  }
}

/** A longer table of the same stream begins with the shorter one. */
function generateTable(
  { seed, target, noise = 0.3, fault = {} }: Retraining,
  stream: number,
  count: number,
): string {
  const random = new Random(seed, stream)
  const lines = Array.from({ length: count }, (_, row) => {
    const values = new Float32Array(4)
    random.fillNormal(values)
    const [a = 0, b = 0, c = 0, error = 0] = values
    const isWrong = row < Math.floor((1 - HOLDOUT) * count) - 1 && (row % 20) / 20 < (fault.wrongLabels ?? 0)
    const value = (isWrong ? -1 : 1) * (a - b + Math.abs(c) - 0.8 + noise * error)
    return `${a},${b},${c},${target === 'Classes' ? Number(value > 0) : value}\n`
  })
  return `a,b,c,label\n${lines.join('')}`
}
