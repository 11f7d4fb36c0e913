/*
 * Trains and evaluates a compiled model once, then prints the peak increase in resident memory in bytes. Linux only.
 * Usage: node --expose-gc --single-threaded training-process.ts DIR
 */
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { loadKernels } from '#kernels/native-kernels.ts'

import { compileTraining } from '../compiler/compile.ts'
import { elementCount, readManifest, type TrainingManifest } from '../manifest.ts'
import { readModel } from '../onnx/read.ts'
import type { Samples } from '../runtime/samples.ts'
import type { TrainingArtifacts } from '../runtime/engine.ts'
import { LocalTrainer } from '../runtime/local-trainer.ts'
import { MLP, modelBytes } from '../testdata/models.ts'

const dir = process.argv[2] ?? ''
const file = (name: string): Uint8Array => readFileSync(path.join(dir, name))

function generateSamples({ batchSize, input, label }: TrainingManifest): Samples {
  const count = 2 * batchSize
  const size = (shape: readonly number[]): number => count * elementCount(shape.slice(1))
  return {
    x: new Float32Array(size(input.shape)).fill(input.integers ? 1 : 0.1),
    y:
      label.type === 'int32'
        ? new Int32Array(size(label.shape))
        : new Float32Array(size(label.shape)).fill(0.2),
    count,
  }
}

async function trainOnce(
  artifacts: TrainingArtifacts,
  parameters: Float32Array,
  samples: Samples,
): Promise<void> {
  // Pods use the native kernels. Those in TypeScript leave 4 MB more garbage before V8 has optimized them.
  const trainer = await LocalTrainer.load(artifacts, { kernels: loadKernels().kernels })
  await trainer.trainEpochs({ parameters, samples, epochs: 2, learningRate: 0.001, seed: 1 })
  await trainer.evaluate({ parameters, samples })
  await trainer.close()
}

/** Reads a field of /proc/self/status, in kilobytes. */
function readStatusKb(key: string): number {
  const [, value] =
    new RegExp(`^${key}:\\s+(\\d+) kB`, 'm').exec(readFileSync('/proc/self/status', 'utf8')) ?? []
  return Number(value)
}

// Warm up first, so that ONNX Runtime's own code does not count towards the measurement.
const first = await compileTraining(readModel(modelBytes(MLP)), {
  loss: { type: 'MeanSquaredError' },
  optimizer: { type: 'SGD' },
  batchSize: 2,
})
await trainOnce(first, new Float32Array(first.initialParameters.buffer), generateSamples(first.manifest))

const manifest = readManifest(JSON.parse(Buffer.from(file('manifest.json')).toString()))
const artifacts = { manifest, trainingStep: file('step.onnx'), evaluation: file('evaluation.onnx') }
const parameters = new Float32Array(Uint8Array.from(file('parameters.bin')).buffer)
const samples = generateSamples(manifest)
globalThis.gc?.()
const before = readStatusKb('VmRSS')
writeFileSync('/proc/self/clear_refs', '5')
await trainOnce({ ...artifacts, base: manifest.base && file('base.bin') }, parameters, samples)
process.stdout.write(String((readStatusKb('VmHWM') - before) * 1024))
