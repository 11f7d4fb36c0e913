/* Loads the zoo models and the reference results from their frameworks, and provides helpers to train them. */
import { readFileSync } from 'node:fs'

import { z } from 'zod'

import type { CompiledModel } from '../compiler/compile.ts'
import { TrainingConfiguration } from '../configuration.ts'
import { InferenceSession, Tensor } from '../onnx/onnx-runtime.ts'
import type { TrainRequest } from '../runtime/requests.ts'

const numbers = z.array(z.number())
const Golden = z.object({
  family: z.string(),
  files: z.array(z.object({ file: z.string(), frozen: z.array(z.string()).default([]) })),
  configuration: TrainingConfiguration,
  learningRate: z.number(),
  count: z.number(),
  learning: z.number(),
  x: numbers,
  y: numbers,
  losses: numbers,
  outputs: numbers,
})
export type Golden = z.infer<typeof Golden>

export const ZOO = ['torch', 'tensorflow', 'sklearn', 'paddle'].flatMap((framework) =>
  readFileSync(new URL(`../zoo/${framework}.jsonl`, import.meta.url), 'utf8')
    .trim()
    .split('\n')
    .map((line) => Golden.parse(JSON.parse(line)))
    .flatMap((golden) => golden.files.map(({ file, frozen }) => ({ file, frozen, golden }))),
)

export function zooFile(file: string): Uint8Array {
  return readFileSync(new URL(`../zoo/${file}`, import.meta.url))
}

export function getGolden(file: string): Golden {
  const found = ZOO.find((each) => each.file === file)
  if (!found) throw new Error(`the zoo has no ${file}`)
  return found.golden
}

/** Builds a request that mirrors the framework's training, with one full-batch step per epoch. */
export function buildTrainRequest(
  { manifest, initialParameters }: CompiledModel,
  golden: Golden,
): TrainRequest {
  const y = manifest.label.type === 'int32' ? Int32Array.from(golden.y) : Float32Array.from(golden.y)
  return {
    parameters: new Float32Array(initialParameters.buffer),
    samples: { x: Float32Array.from(golden.x), y, count: golden.count },
    epochs: golden.losses.length,
    learningRate: golden.learningRate,
    seed: 1,
  }
}

const INTEGERS: Record<string, (x: readonly number[]) => BigInt64Array | Int32Array> = {
  int64: (x) => BigInt64Array.from(x, BigInt),
  int32: (x) => Int32Array.from(x),
}

/** Runs the model on the reference samples with ONNX Runtime. */
export async function predictions(model: Uint8Array, { x, count, configuration }: Golden): Promise<number[]> {
  const session = await InferenceSession.create(model, { intraOpNumThreads: 1, logSeverityLevel: 4 })
  const [input] = session.inputMetadata
  if (!input?.isTensor) throw new Error('the model has no input')
  const shape = [count, ...input.shape.slice(1).map(Number)]
  const data = INTEGERS[input.type]?.(x) ?? Float32Array.from(x)
  const { [configuration.output ?? session.outputNames[0] ?? '']: output } = await session.run({
    [input.name]: new Tensor(input.type, data, shape),
  })
  await session.release()
  return Array.from(output?.data ?? [], Number)
}

export function maxAbsoluteError(got: readonly number[], want: readonly number[]): number {
  return Math.max(...want.map((value, index) => Math.abs((got[index] ?? NaN) - value)))
}
