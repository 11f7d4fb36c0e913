// Stores the .tflite form of a version as a blob. Call these functions inside `blobs.hold`.
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import {
  type FormSettings,
  type ModelCompiler,
  ModelRejectedError,
} from '#federation/coordinator/compiler.ts'
import type { BlobReference, BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import { MAX_NOTE_LENGTH } from '#training/tflite/quantized/verdict.ts'
import type { Model } from './stored-model.ts'
import { mayHaveTfliteForm } from './tflite-marker.ts'

export interface TfliteContext {
  readonly blobs: BlobStore
  readonly compiler: Pick<ModelCompiler, 'extractTflite'>
}

export type TfliteForm = Pick<VersionRecord, 'tflite' | 'tfliteOmission' | 'quantization'>

/**
 * Runs a job that may have to withhold a quantized form. The last good form is the newest that is not rejected, or the
 * pinned one. If its version is rejected later, the rollout also rejects the versions that carry it.
 */
export async function withFormSettings<Result>(
  blobs: BlobStore,
  model: Model,
  run: (settings: FormSettings) => Promise<Result>,
): Promise<Result> {
  const { plan, versions, rollout } = model
  const isGood = (record: VersionRecord): boolean =>
    record.tflite !== undefined &&
    ![record.version, getFormVersion(record)].some((each) => rollout?.isPinnedOrRejected(each))
  const base = versions.findLast(isGood) ?? model.base
  if (!base?.tflite) return run({ plan: plan.quantization })
  const fallback = {
    path: blobs.path(base.tflite.digest),
    version: getFormVersion(base),
  }
  // The version may be pruned while the job waits.
  return run({ plan: plan.quantization, fallback }).finally(blobs.pin(base.tflite))
}

function getFormVersion({ version, quantization }: VersionRecord): number {
  return quantization?.fallbackVersion ?? version
}

/** A guarantee covers a version's ancestry, but the last good form may come from another campaign. */
export function markUncovered(form: TfliteForm): TfliteForm {
  if (form.quantization?.fallbackVersion === undefined) return form
  const note = [form.quantization.note, "the version's guarantee says nothing about its .tflite file"]
    .filter(Boolean)
    .join('; ')
  return { ...form, quantization: { ...form.quantization, note: note.slice(-MAX_NOTE_LENGTH) } }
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
  { model, tflite: signed, quantization }: ModelVersionManifest,
  signal: AbortSignal,
): Promise<TfliteForm> {
  const form = await storeTfliteForm(context, model, signal)
  if (form.tfliteOmission !== undefined || form.tflite?.digest === signed?.digest)
    return { ...form, ...(quantization && { quantization }) }
  return { tfliteOmission: 'the recovered file does not yield the .tflite form that its manifest signs' }
}
