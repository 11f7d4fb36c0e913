/*
 * Compares full training runs step by step with PyTorch in float64 (testdata/make_training.py). Covers the reader,
 * compiler, trainer, sample order, Dropout, last-batch padding, optimizers, running statistics and evaluation.
 */
import { readFileSync } from 'node:fs'

import { describe, expect, it } from 'vitest'
import { z } from 'zod'

import { compileTraining } from '../compiler/compile.ts'
import { TrainingConfiguration } from '../configuration.ts'
import type { Constants } from './objective-constants.ts'
import { ConstantRole, elementCount, type TrainingManifest } from '../manifest.ts'
import { readModel } from '../onnx/read.ts'
import { LocalTrainer } from './local-trainer.ts'

const numbers = z.array(z.number())
const Run = z.object({
  name: z.string(),
  model: z.string(),
  configuration: TrainingConfiguration,
  learningRate: z.number(),
  epochs: z.number(),
  seed: z.number(),
  count: z.number(),
  x: numbers,
  y: numbers,
  losses: numbers,
  parameters: z.record(z.string(), numbers),
  evaluation: z.record(z.string(), z.number()),
  constants: z.partialRecord(ConstantRole, z.record(z.string(), numbers)).optional(),
})

const FILES = ['training.jsonl', 'layers.jsonl', 'transformers.jsonl']

const runs = FILES.flatMap((file) =>
  readFileSync(new URL(`../testdata/${file}`, import.meta.url), 'utf8')
    .trim()
    .split('\n')
    .map((line) => Run.parse(JSON.parse(line))),
)

describe('training', () => {
  it.each(runs)('matches PyTorch at every step: $name', async (golden) => {
    const bytes = readFileSync(new URL(`../testdata/${golden.model}`, import.meta.url))
    const compiled = await compileTraining(readModel(bytes), golden.configuration)
    const trainer = await LocalTrainer.load(compiled)
    const isClass = compiled.manifest.label.type === 'int32'
    const samples = {
      x: Float32Array.from(golden.x),
      y: isClass ? Int32Array.from(golden.y) : Float32Array.from(golden.y),
      count: golden.count,
    }
    const losses: number[] = []
    const result = await trainer.trainEpochs({
      parameters: new Float32Array(compiled.initialParameters.buffer),
      samples,
      epochs: golden.epochs,
      learningRate: golden.learningRate,
      seed: golden.seed,
      ...(golden.constants && { constants: toConstantVectors(compiled.manifest, golden.constants) }),
      onProgress: ({ loss }) => losses.push(loss),
    })
    const { metrics } = await trainer.evaluate({ parameters: result.parameters, samples })
    await trainer.close()

    expect(losses.length).toBe(golden.losses.length)
    expect(maxAbsoluteError(losses, golden.losses)).toBeLessThan(2e-6)
    for (const { name, offset, shape } of compiled.manifest.parameters) {
      const trained = result.parameters.subarray(offset, offset + elementCount(shape))
      expect(maxAbsoluteError([...trained], golden.parameters[name] ?? []), name).toBeLessThan(5e-5)
    }
    expect(Object.keys(metrics)).toEqual(Object.keys(golden.evaluation))
    for (const [metric, value] of Object.entries(golden.evaluation)) {
      expect(metrics).toHaveProperty(metric, expect.closeTo(value, 5))
    }
  })
})

function toConstantVectors(
  { parameters }: TrainingManifest,
  constants: Partial<Record<ConstantRole, Record<string, number[]>>>,
): Constants {
  const trainableParameters = parameters.filter(({ trainable }) => trainable)
  const flat = (values: Record<string, number[]>): Float32Array =>
    Float32Array.from(trainableParameters.flatMap(({ name }) => values[name] ?? []))
  return Object.fromEntries(Object.entries(constants).map(([role, values]) => [role, flat(values)]))
}

function maxAbsoluteError(got: readonly number[], want: readonly number[]): number {
  return Math.max(...want.map((value, index) => Math.abs((got[index] ?? NaN) - value)))
}
