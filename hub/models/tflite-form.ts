// Stores the .tflite form of a version as a blob. Call these functions inside `blobs.hold`.
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import {
  type FormSettings,
  type ModelCompiler,
  ModelRejectedError,
} from '#federation/coordinator/compiler.ts'
import type { BlobReference, BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { Model } from './stored-model.ts'
import { mayHaveTfliteForm } from './tflite-marker.ts'

export interface TfliteContext {
  readonly blobs: BlobStore
  readonly compiler: Pick<ModelCompiler, 'extractTflite'>
}

export type TfliteForm = Pick<VersionRecord, 'tflite' | 'tfliteOmission' | 'quantization'>

/**
 * Runs a job that may have to withhold a quantized form. The last good form is that of the stable version, because a
 * newer one may still be rejected.
 */
export async function withFormSettings<Result>(
  blobs: BlobStore,
  { plan, base }: Pick<Model, 'plan' | 'base'>,
  run: (settings: FormSettings) => Promise<Result>,
): Promise<Result> {
  if (!base?.tflite) return run({ plan: plan.quantization })
  const fallback = {
    path: blobs.path(base.tflite.digest),
    version: base.quantization?.fallbackVersion ?? base.version,
  }
  // The version may be pruned while the job waits.
  return run({ plan: plan.quantization, fallback }).finally(blobs.pin(base.tflite))
}

/** Returns nothing for an ordinary model. A form that cannot be extracted does not prevent the ONNX version. */
export async function storeTfliteForm(
  { blobs, compiler }: TfliteContext,
  { digest }: BlobReference,
  signal: AbortSignal,
): Promise<TfliteForm> {
  const path = blobs.path(digest)
  if (!(await mayHaveTfliteForm(path))) return {}
  try {
    const { file, omission, quantization } = await compiler.extractTflite(path, signal)
    const verdict = quantization && { quantization }
    if (file) return { tflite: await blobs.put(file), ...verdict }
    return omission === undefined ? {} : { tfliteOmission: omission, ...verdict }
  } catch (error) {
    if (error instanceof ModelRejectedError) return { tfliteOmission: error.message }
    throw error
  }
}

/** For a version from a node, whose manifest is already signed. The record gets no form that the signature lacks. */
export async function restoreTfliteForm(
  context: TfliteContext,
  { model, tflite: signed }: ModelVersionManifest,
  signal: AbortSignal,
): Promise<TfliteForm> {
  const form = await storeTfliteForm(context, model, signal)
  if (form.tfliteOmission !== undefined || form.tflite?.digest === signed?.digest) return form
  return { tfliteOmission: 'the recovered file does not yield the .tflite form that its manifest signs' }
}
