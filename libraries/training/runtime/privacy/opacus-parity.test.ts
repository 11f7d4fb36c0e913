// Compares DP-SGD with Opacus in float64, given the same batches and noise (testdata/make_opacus.py).
import { readFileSync } from 'node:fs'

import { expect, it } from 'vitest'
import { z } from 'zod'

import { compileTraining } from '../../compiler/compile.ts'
import { TrainingConfiguration } from '../../configuration.ts'
import { elementCount } from '../../manifest.ts'
import { readModel } from '../../onnx/read.ts'
import { scriptSteps } from '../../testing/scripted-steps.ts'
import { LocalTrainer } from '../local-trainer.ts'

const Run = z.object({
  name: z.string(),
  model: z.string(),
  configuration: TrainingConfiguration,
  count: z.number(),
  learningRate: z.number(),
  batches: z.array(z.array(z.number())),
  parameters: z.record(z.string(), z.array(z.number())),
})

const read = (name: string): Buffer => readFileSync(new URL(`../../testdata/${name}`, import.meta.url))
const wave = (count: number, phase: number): number[] =>
  Array.from({ length: count }, (_, i) => Math.sin(i * i + phase))

const runs = read('opacus.jsonl')
  .toString()
  .trim()
  .split('\n')
  .map((line) => Run.parse(JSON.parse(line)))

it.each(runs)('matches Opacus: $name', async ({ model, configuration, count, learningRate, ...golden }) => {
  const compiled = await compileTraining(readModel(read(model)), configuration)
  const { input, label, parameters: layout, objective } = compiled.manifest
  const { classes } = label
  const x = Float32Array.from(wave(count * elementCount(input.shape.slice(1)), 1))
  const y = classes
    ? Int32Array.from({ length: count }, (_, row) => row % classes)
    : Float32Array.from(wave(2 * count, 2))
  const { clippingNorm = NaN } = configuration.privacy ?? {}
  let step = 0
  const privacy = scriptSteps(golden.batches, {
    addNoise(sum, { sensitivity, noiseMultiplier }) {
      // Opacus has no margin for rounding.
      expect(sensitivity / clippingNorm).toBeCloseTo(1 + 2 ** -10, 12)
      for (const [i, normal] of wave(sum.length, 100 + step++).entries())
        sum[i]! += clippingNorm * noiseMultiplier * normal
    },
  })
  const start = new Float32Array(compiled.initialParameters.buffer)
  const trainer = await LocalTrainer.load(compiled)
  const { parameters } = await trainer.trainEpochs({
    parameters: start,
    samples: { x, y, count },
    epochs: 1,
    learningRate,
    seed: 0,
    privacy,
    ...(objective.type === 'Proximal' && { constants: { reference: start } }),
  })
  await trainer.close()

  expect(layout.map(({ name }) => name)).toEqual(Object.keys(golden.parameters))
  const want = Object.values(golden.parameters).flat()
  expect(Math.max(...want.map((value, i) => Math.abs(value - parameters[i]!)))).toBeLessThan(2e-6)
  expect(Math.max(...want.map((value, i) => Math.abs(value - start[i]!)))).toBeGreaterThan(0.005)
})
