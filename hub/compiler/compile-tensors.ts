// The job that prepares a campaign for a container trainer. It compiles no graph.
import { readFile } from 'node:fs/promises'
import type { CompiledTraining, CompileSettings } from '#federation/coordinator/compiler.ts'
import { collectLargeGarbage } from '#util/process/memory.ts'
import { listPieces } from '#util/safetensors/file.ts'
import { andMore } from '#util/text/shorten.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import { listUnlearnedScales } from '#training/data/data.ts'
import { ModelError } from '#training/errors.ts'
import { toJsonBytes, type WriteOutput } from './output.ts'
import { describeTensors } from './tensors/describe.ts'
import { readTensorFile } from './tensors/read.ts'

export async function compileTensors(
  path: string,
  settings: CompileSettings,
  output: WriteOutput,
): Promise<CompiledTraining> {
  const bytes = await readFile(path)
  const file = readTensorFile(bytes)
  const isPublished = file.source === 'onnx' && !settings.evaluationOnly
  if (isPublished) assertScalesLearned(bytes, settings.unsurveyed)
  const thresholdWarnings = isPublished && descriptionIn(bytes)?.anomaly ? [STALE_THRESHOLD] : []
  collectLargeGarbage(path)
  const { descriptor, parameters, constants, warnings } = describeTensors(
    file,
    settings.trainer?.runningState ?? [],
  )
  return {
    manifest: await output(toJsonBytes(descriptor)),
    ...(constants.length > 0 && { base: await output(listPieces(constants)) }),
    parameters: await output(toBytes(parameters)),
    trainableCount: descriptor.trainableCount,
    tensors: descriptor.parameters.map(({ shape, trainable }) => ({ shape, trainable })),
    warnings: [...thresholdWarnings, ...warnings],
  }
}

const STALE_THRESHOLD =
  'a container trainer calibrates no anomaly threshold, so versions keep that of the base version, if it has one; ' +
  'compare anomaly_score with a threshold of your own'

/** Versions would be served with placeholder scales, whatever the trainer does with its inputs. */
function assertScalesLearned(bytes: Uint8Array, data: string | undefined): void {
  const [first, ...others] = data === undefined ? [] : listUnlearnedScales(bytes, data)
  if (first === undefined) return
  const names = first + andMore(others.length)
  throw new ModelError(
    `scale Standard and missing Mean (${names}) need a survey of the data, which a container trainer does not ` +
      'run; declare the Fixed numbers that the trainer uses in the EdgeModel, or scale inside the model',
  )
}
