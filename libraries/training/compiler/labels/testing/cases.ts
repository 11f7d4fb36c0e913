/* Loads the cases that make_losses.py recorded, and trains and serves them as a campaign would. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

import { z } from 'zod'

import { readConfiguration, type TrainingConfigurationInput } from '../../../configuration.ts'
import { type PlannedData, prepareForServing } from '../../../data/data.ts'
import { readManifest, type TrainingManifest } from '../../../manifest.ts'
import { InferenceSession, Tensor } from '../../../onnx/onnx-runtime.ts'
import { publishModel } from '../../../onnx/publish.ts'
import { readModel } from '../../../onnx/read.ts'
import { LocalTrainer } from '../../../runtime/local-trainer.ts'
import type { EvaluatedBatch, EvaluateResult, TrainRequest } from '../../../runtime/requests.ts'
import type { Samples } from '../../../runtime/samples.ts'
import { analyzeModel } from '../../analyze.ts'
import { type CompiledModel, compileTraining } from '../../compile.ts'
import { compileStep } from '../../step/training-step.ts'
import { prepareSupervised } from '../resolve.ts'

export const ROWS = 6
const numbers = z.array(z.number())
const Case = z.object({
  name: z.string(),
  model: z.string().transform((text): Uint8Array => gunzipSync(Buffer.from(text, 'base64'))),
  data: z.custom<PlannedData>(),
  settings: z.custom<Pick<TrainingConfigurationInput, 'loss'>>(),
  x: numbers,
  y: z.array(z.number().nullable()),
  losses: numbers,
  predictions: numbers,
  weighted: z.object({ weights: numbers, losses: numbers, predictions: numbers }).optional(),
})
export type Case = z.infer<typeof Case> & { weights?: number[] }

export const CASES = readFileSync(new URL('../testdata/losses.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line) => Case.parse(JSON.parse(line)))

export function getCase(name: string): Case {
  const found = CASES.find((each) => each.name === name)
  if (!found) throw new Error(`there is no case ${name}`)
  return found
}

export const admit = (model: Uint8Array, data: PlannedData): Uint8Array =>
  prepareForServing(model, JSON.stringify(data))

export type Settings = Partial<TrainingConfigurationInput>

export function configure(settings: Settings): TrainingConfigurationInput {
  return { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: ROWS, ...settings }
}

/** The descriptor passes through JSON, as it does on its way to a node. */
export async function compile(file: Uint8Array, settings: Settings = {}): Promise<CompiledModel> {
  const compiled = await compileTraining(readModel(file), configure(settings))
  return { ...compiled, manifest: readManifest(JSON.parse(JSON.stringify(compiled.manifest))) }
}

export async function compileInMicroBatches(
  file: Uint8Array,
  given: Settings,
  microBatches = ROWS,
): Promise<CompiledModel> {
  const supervised = prepareSupervised(readModel(file), readConfiguration(configure(given)))
  const { prepared, discovered, settings } = await analyzeModel(supervised.prepared, supervised.settings)
  const step = await compileStep(prepared, discovered, settings, {
    microBatches,
    segments: 1,
    singleStep: true,
  })
  if (!step) throw new Error('expected a step')
  const compiled = await compile(file, { ...given, update: 'Host' })
  return { ...compiled, trainingStep: step.bytes, manifest: { ...compiled.manifest, ...step.interface } }
}

export function toSamples(
  { x, y, weights }: Pick<Case, 'x' | 'y' | 'weights'>,
  { label }: TrainingManifest,
  count = ROWS,
): Samples {
  const labels =
    label.type === 'int32'
      ? Int32Array.from(y, (value) => value ?? -1)
      : Float32Array.from(y, (value) => value ?? NaN)
  return { x: Float32Array.from(x), y: labels, count, weights: weights && Float32Array.from(weights) }
}

type Compiled = Omit<CompiledModel, 'report'>

export function toRequest({ initialParameters }: Compiled, samples: Samples): TrainRequest {
  return {
    parameters: new Float32Array(initialParameters.buffer),
    samples,
    epochs: 3,
    learningRate: 0.1,
    seed: 1,
  }
}

export async function trainAndPublish(
  file: Uint8Array,
  compiled: CompiledModel,
  samples: Samples,
  request: Partial<TrainRequest> = {},
): Promise<{ losses: number[]; published: Uint8Array }> {
  const trainer = await LocalTrainer.load(compiled)
  try {
    const { epochLosses, parameters } = await trainer.trainEpochs({
      ...toRequest(compiled, samples),
      ...request,
    })
    const published = await publishModel(file, compiled.manifest, new Uint8Array(parameters.buffer))
    return { losses: epochLosses, published }
  } finally {
    await trainer.close()
  }
}

type Collected = Record<keyof Omit<EvaluatedBatch, 'first' | 'rows' | 'weights'>, number[]>

/** Evaluates the initial parameters, and concatenates what `onBatch` receives. */
export async function evaluate(compiled: Compiled, samples: Samples): Promise<EvaluateResult & Collected> {
  const trainer = await LocalTrainer.load(compiled)
  const collected: Collected = { predictions: [], labels: [], scores: [] }
  const onBatch = ({ predictions, labels, scores }: EvaluatedBatch): void => {
    collected.predictions.push(...predictions)
    collected.labels.push(...labels)
    collected.scores.push(...(scores ?? []))
  }
  try {
    return { ...(await trainer.evaluate({ ...toRequest(compiled, samples), onBatch })), ...collected }
  } finally {
    await trainer.close()
  }
}

/** Runs a file as an agent would, with `x` as its only input. Returns all outputs, in order. */
export async function serve(file: Uint8Array, x: ArrayLike<number>): Promise<Record<string, number[]>> {
  const session = await InferenceSession.create(file, { intraOpNumThreads: 1, logSeverityLevel: 4 })
  try {
    const [input] = session.inputMetadata
    const sample = input?.isTensor ? input.shape.slice(1).map(Number) : []
    const rows = x.length / sample.reduce((product, size) => product * size, 1)
    const outputs = await session.run({ x: new Tensor('float32', Float32Array.from(x), [rows, ...sample]) })
    const read = (name: string): number[] => Array.from<unknown, number>(outputs[name]?.data ?? [], Number)
    return Object.fromEntries(session.outputNames.map((name) => [name, read(name)]))
  } finally {
    await session.release()
  }
}

/** Returns Infinity if the lengths differ, and NaN if a value is NaN. */
export function maxError(got: readonly number[] = [], want: readonly number[] = []): number {
  if (got.length !== want.length || got.length === 0) return Infinity
  return Math.max(
    ...want.map((value, index) => Math.abs((got[index] ?? NaN) - value) / Math.max(1, Math.abs(value))),
  )
}
