// Tributary's side of bench/dp-sgd. Like peer.py, it replies to each stdin line with one line of JSON. Step times
// include sampling, noise and the optimizer, as in a training pod.
import { readFile } from 'node:fs/promises'

import { createSecretSteps } from '#edge-agent/trainer/privacy/secret-steps.ts'
import { newNoiseKey } from '#federation/privacy/noise.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { BufferPool, compileTraining, LocalTrainer, readModel } from '#training/index.ts'
import { elementCount } from '#training/manifest.ts'
import { serveMeasurements } from '../training/measurements.ts'

interface MeasureRequest {
  file: string
  batch: number
  steps: number
}

const ROWS = 2000

async function prepare({ file, batch, steps }: MeasureRequest): Promise<() => Promise<unknown>> {
  const compiled = await compileTraining(readModel(await readFile(file)), {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: batch,
    privacy: { clippingNorm: 1, noiseMultiplier: 1 },
  })
  const trainer = await LocalTrainer.load(compiled, { kernels: loadKernels().kernels })
  const length = ROWS * elementCount(compiled.manifest.input.shape.slice(1))
  const x = new Float32Array(length).map((_, index) => Math.sin(index * 12.9898))
  const samples = { x, y: Int32Array.from({ length: ROWS }, (_, index) => (index * 7) % 10), count: ROWS }
  const parameters = new Float32Array(compiled.initialParameters.buffer)
  const request = { parameters, samples, memory: new BufferPool(), epochs: 1, learningRate: 0.001, seed: 1 }
  return async () =>
    await trainer.trainEpochs({ ...request, privacy: createSecretSteps(newNoiseKey(), steps) })
}

await serveMeasurements(({ file, batch, steps }) => [file, batch, steps], prepare)
