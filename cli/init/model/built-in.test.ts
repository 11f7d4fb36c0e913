// The short form of bench/first-run: `init` without a model, then a simulation, on generated tables.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pino } from 'pino'
import { describe, expect, it } from 'vitest'
import { FederatedRoundStatus } from '#crds/federated-round/status.ts'
import { createFolder } from '#data-readers/folders/testing/folder.ts'
import { startTestCompiler } from '#hub/testing/compiler.ts'
import { prepareSimulation } from '#simulation/prepare.ts'
import { simulate } from '#simulation/simulate.ts'
import { THREAD_ENTRY } from '#simulation/testing/entry.ts'
import * as ort from '#training/onnx/onnx-runtime.ts'
import { Random } from '#training/random.ts'
import type { InitFlags } from '../flags.ts'
import { init } from '../init.ts'
import { buildModel } from './build-model.ts'

type MakeRow = (draw: () => number, row: number) => readonly (string | number)[]

/** The benchmark runs all rounds. */
const ROUNDS = 10

async function train(header: string, rows: number, makeRow: MakeRow, flags: Partial<InitFlags>) {
  const random = new Random(1)
  const draw = (): number => random.below(2001) / 1000 - 1
  const lines = Array.from({ length: rows }, (_, row) => makeRow(draw, row).join())
  const root = createFolder({ 'rows.csv': [header, ...lines].join('\n') })
  const folder = join(root, 'job')
  await init(folder, { data: [join(root, 'rows.csv')], nodes: 2, ...flags })
  const manifest = join(folder, 'manifests/federated-round.yaml')
  writeFileSync(manifest, readFileSync(manifest, 'utf8').replace(/rounds: \d+/, `rounds: ${ROUNDS}`))
  const [run] = await simulate(await prepareSimulation(folder), {
    pool: { entry: THREAD_ENTRY, threads: 1 },
    startCompiler: (own) => startTestCompiler({ folder: own }),
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    buildsModel: true,
    signal: new AbortController().signal,
  })
  return {
    ...FederatedRoundStatus.parse(run?.round.status).evaluation,
    model: run?.final?.model ?? new Uint8Array(),
  }
}

async function predict(model: Uint8Array, values: readonly number[], shape: number[], output: string) {
  const session = await ort.InferenceSession.create(model)
  const outputs = await session.run({ input: new ort.Tensor('float32', Float32Array.from(values), shape) })
  return [...(outputs[output]!.data as Float32Array)]
}

describe('the built-in model', () => {
  it('learns classes that no line separates, with categories and missing values', async () => {
    const makeRow: MakeRow = (draw, row) => {
      const size = draw()
      const noise = draw()
      const isNorth = draw() > 0
      return [
        500 + 100 * size,
        row % 10 === 0 ? '' : noise,
        isNorth ? 'north' : 'south',
        size > 0 === isNorth ? 'yes' : 'no',
      ]
    }
    const { metrics } = await train('size,noise,side,fits', 300, makeRow, { label: 'fits' })
    expect(metrics?.['accuracy']).toBeGreaterThan(0.9)
  })

  it('recovers a straight line in its own units with --model linear', async () => {
    const makeRow: MakeRow = (draw) => {
      const a = 500 + 100 * draw()
      const b = draw()
      return [a, b, 3 * a - 200 * b + 40]
    }
    const { model } = await train('a,b,price', 300, makeRow, { label: 'price', model: 'linear' })
    // The point lies far outside the data, where only a linear model is right.
    const [price = NaN] = await predict(model, [2000, -5], [1, 2], 'output')
    expect(price / 7040).toBeCloseTo(1, 1)
  })

  it('learns a curved function in large units', async () => {
    const makeRow: MakeRow = (draw) => {
      const a = draw()
      const b = draw()
      return [a, b, 1e6 * (3 + a * a + a * b)]
    }
    const { metrics } = await train('a,b,price', 300, makeRow, { label: 'price' })
    expect(metrics?.['r2']).toBeGreaterThan(0.9)
  })

  it('forecasts a series whose trend dwarfs its steps far better than no change does', async () => {
    const makeRow: MakeRow = (draw, row) => [
      new Date(row * 3_600_000).toISOString(),
      row + 3 * Math.sin(row) + draw() / 10,
    ]
    const { metrics, baseline } = await train('time,load', 500, makeRow, { label: 'load', horizon: 1 })
    expect(baseline?.type).toBe('NoChange')
    expect(metrics?.['rootMeanSquaredError']).toBeLessThan(
      (baseline?.metrics['rootMeanSquaredError'] ?? 0) / 4,
    )
  })

  it('finds an unusual combination of usual values, even on nodes with few rows', async () => {
    const makeRow: MakeRow = (draw) => {
      const flow = draw()
      return [flow, 2 * flow + draw() / 10, -flow + draw() / 10]
    }
    const { model, anomalyThreshold = NaN } = await train('flow,power,level', 160, makeRow, {
      task: 'anomalies',
    })
    const scores = await predict(model, [0.5, 1, -0.5, 0.5, -1, -0.5], [2, 3], 'anomaly_score')
    expect(scores.map((score) => score > anomalyThreshold)).toEqual([false, true])
  })

  it.each([1, 3])(
    'has the same bytes each time, and starts from no change with a window of %i',
    async (rows) => {
      const request = {
        task: 'forecast',
        inputs: 2,
        outputs: 1,
        rows: 100,
        window: { rows, labelInput: 1 },
      } as const
      expect(buildModel(request)).toEqual(buildModel(request))
      const values = [1, 2, 3, 4, 5, 6].slice(-2 * rows)
      for (const isLinear of [false, true])
        expect(await predict(buildModel({ ...request, isLinear }), values, [1, rows, 2], 'output')).toEqual([
          6,
        ])
    },
  )
})
