// Takes a .tflite file through the hub's own jobs and the built-in engine: admission, survey, training, publication.
import { readFile } from 'node:fs/promises'

import type { CompilerOutput } from '#federation/coordinator/compiler.ts'
import { admit } from '#hub/compiler/admit.ts'
import { compile } from '#hub/compiler/compile.ts'
import { createOutputWriter } from '#hub/compiler/output.ts'
import { publish } from '#hub/compiler/publish.ts'
import { toBytes } from '#util/typed-arrays.ts'
import type { PlannedData } from '#training/data/data.ts'
import { getDataNeedingSurvey } from '#training/data/learned-scales.ts'
import { LocalTrainer, readManifest, type TrainingConfigurationInput } from '#training/index.ts'
import { elementCount } from '#training/manifest.ts'
import { someNumbers } from '#training/testdata/models.ts'

export interface Training {
  readonly data?: PlannedData
  readonly configuration?: Partial<TrainingConfigurationInput>
  /** Turns a number from -1 to 1 into an input value. */
  readonly toInput?: (value: number, index: number) => number
}

const BATCH = 4
const STATISTICS = { count: 9, mean: 3, deviation: 2, missing: 1 }

export function getPath(made: CompilerOutput | undefined): string {
  if (made && 'path' in made) return made.path
  throw new Error('expected the compiler to return a file')
}

/** Returns the published ONNX file and the loss of each epoch. */
export async function trainAndPublish(
  source: Uint8Array,
  training: Training,
  prefix: string,
): Promise<{ onnx: Uint8Array; losses: number[] }> {
  const output = createOutputWriter(prefix)
  const data = training.data ? JSON.stringify(training.data) : ''
  const { described } = await admit({ kind: 'admit', model: (await output(source)).path, data }, output)
  const configuration = JSON.stringify({
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: BATCH,
    ...training.configuration,
  })
  const columns = training.data?.columns?.map(() => STATISTICS) ?? []
  const survey =
    getDataNeedingSurvey(data) === undefined ? undefined : { data, columns, labels: [STATISTICS] }
  const job = { kind: 'compile', model: getPath(described), settings: { configuration, survey } } as const
  const compiled = await compile(job, output)
  const read = async (made: CompilerOutput | undefined) => new Uint8Array(await readFile(getPath(made)))
  const manifest = readManifest(JSON.parse(await readFile(getPath(compiled.manifest), 'utf8')))
  const trainer = await LocalTrainer.load({
    manifest,
    trainingStep: await read(compiled.trainingStep),
    evaluation: await read(compiled.evaluation),
    ...(compiled.base && { base: await read(compiled.base) }),
  })
  const size = (shape: readonly number[]): number => BATCH * elementCount(shape.slice(1))
  const x = Float32Array.from(someNumbers(size(manifest.input.shape)), training.toInput ?? ((value) => value))
  const labels = Array.from({ length: size(manifest.label.shape) }, (_, index) => index % 2)
  const y = manifest.label.type === 'int32' ? Int32Array.from(labels) : Float32Array.from(labels)
  const parameters = new Float32Array((await read(compiled.parameters)).buffer)
  const request = { parameters, samples: { x, y, count: BATCH }, epochs: 12, learningRate: 0.02, seed: 1 }
  const trained = await trainer.trainEpochs(request).finally(() => trainer.close())
  const parts = {
    model: getPath(compiled.model ?? described),
    manifest: getPath(compiled.manifest),
    parameters: (await output(toBytes(trained.parameters))).path,
    anomalyThreshold: 0.5,
  }
  return { onnx: await read(await publish(parts, output)), losses: trained.epochLosses }
}
