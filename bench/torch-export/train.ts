// node train.ts MODEL SAMPLES OUT: trains with the built-in engine on one whole batch, and writes the version that the hub
// would publish. Prints the compiler's warnings as JSON.
import { readFile, writeFile } from 'node:fs/promises'

import { z } from 'zod'

import { compileTraining, LocalTrainer, publishModel, readModel } from '#training/index.ts'

const Samples = z.object({
  x: z.array(z.number()),
  y: z.array(z.int()),
  steps: z.int(),
  learningRate: z.number(),
})

const [source = '', file = '', out = ''] = process.argv.slice(2)
const { x, y, steps, learningRate } = Samples.parse(JSON.parse(await readFile(file, 'utf8')))
const model = await readFile(source)
const compiled = await compileTraining(readModel(model), {
  loss: { type: 'SoftmaxCrossEntropy' },
  optimizer: { type: 'SGD' },
  batchSize: y.length,
})
const trainer = await LocalTrainer.load(compiled)
const { parameters } = await trainer.trainEpochs({
  parameters: new Float32Array(compiled.initialParameters.buffer),
  samples: { x: Float32Array.from(x), y: Int32Array.from(y), count: y.length },
  epochs: steps,
  learningRate,
  seed: 1,
})
await trainer.close()
const bytes = new Uint8Array(parameters.buffer, parameters.byteOffset, parameters.byteLength)
await writeFile(out, await publishModel(model, compiled.manifest, bytes))
process.stdout.write(JSON.stringify(compiled.warnings))
