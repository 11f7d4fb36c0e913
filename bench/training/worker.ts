// Tributary's side of bench/training. Like peer.py, it replies to each stdin line with one line of JSON. Step times
// cover all of LocalTrainer.trainEpochs, including the work outside the graph.
// node bench/training/worker.ts THREADS [gpu]
import { readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'

import { loadKernels } from '#kernels/native-kernels.ts'
import { compileTraining, LocalTrainer, readModel, type Samples, BufferPool } from '#training/index.ts'

import { LORA } from '../adapters/settings.ts'
import { serveMeasurements } from './measurements.ts'

interface MeasureRequest {
  model: string
  file: string
  optimizer: 'SGD' | 'Adam'
  batch: number
  steps: number
}

type RunEpoch = () => Promise<void>

const threads = Number(process.argv[2])
const onGpu = process.argv[3] === 'gpu'
const { kernels } = loadKernels()

async function prepare({ model, file, optimizer, batch, steps }: MeasureRequest): Promise<RunEpoch> {
  const compiled = await compileTraining(readModel(await readFile(file)), {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: optimizer },
    batchSize: batch,
    threads,
    // These two files declare no input kind, so compile them as an EdgeModel with `image` would be.
    fasterForms: model === 'resnet-18' || model === 'mobilenet-v3',
    device: onGpu ? 'GPU' : 'CPU',
    ...(model === 'adapters' && { adapters: LORA }),
  })
  const { manifest } = compiled
  const trainer = await (onGpu
    ? LocalTrainer.loadOnGpu(compiled, tmpdir())
    : LocalTrainer.load(compiled, { kernels }))
  const parameters = new Float32Array(compiled.initialParameters.buffer)
  const samples = generateSamples(steps * batch, manifest.input.shape.slice(1), manifest.label.classes ?? 1)
  // Reuse the buffers across epochs, as a training pod does.
  const memory = new BufferPool()
  return async () => {
    await trainer.trainEpochs({ parameters, samples, memory, epochs: 1, learningRate: 0.001, seed: 1 })
  }
}

function generateSamples(count: number, shape: readonly number[], classes: number): Samples {
  const size = shape.reduce((product, each) => product * each, count)
  return {
    x: Float32Array.from({ length: size }, (_, index) => Math.sin(index * 12.9898)),
    y: Int32Array.from({ length: count }, (_, index) => (index * 7) % classes),
    count,
  }
}

await serveMeasurements(({ file, optimizer, batch, steps }) => [file, optimizer, batch, steps], prepare)
