// Checks a data set's files against the compiled model. Errors quote no name and no label.
import { type MediaDescription, resolveMedia } from '#training/data/media.ts'
import { ModelError } from '#training/errors.ts'
import type { TrainingManifest } from '#training/index.ts'
import { BINARY_LABEL } from '#training/manifest.ts'
import type { Labels } from '#training/runtime/sample-source.ts'

import type { DatasetConfiguration } from '../configuration.ts'
import { mismatchError } from '../dataset-failure.ts'
import { describeValidLabel, fitFeatures, isLabel, toClassIndices } from '../dataset.ts'
import { splitOffMedia } from '../named-inputs.ts'
import { formatShape } from '../shapes.ts'
import { gatherInputs } from '../windows/inputs.ts'
import type { EncodedFiles } from './encoded-files.ts'
import type { FileColumns } from './file-source.ts'
import type { MaskLabels } from './sample-codec.ts'
import type { SkipLog } from './skip-log.ts'

export function describeInput(
  configuration: DatasetConfiguration,
  manifest: TrainingManifest,
): MediaDescription {
  if (!configuration.image && !configuration.audio)
    throw mismatchError(
      configuration,
      "it holds images or recordings; set image or audio in the EdgeModel's inputs",
    )
  try {
    return resolveMedia(configuration, splitOffMedia(manifest.input, configuration.inputs).shape)
  } catch (error) {
    throw error instanceof ModelError ? mismatchError(configuration, error.message) : error
  }
}

/** Returns the values that the model takes besides each file. Throws if they do not fit. */
export function fitColumns(
  { columns }: EncodedFiles,
  { inputs }: DatasetConfiguration,
  manifest: TrainingManifest | undefined,
): FileColumns | undefined {
  if (!columns || !manifest) return undefined
  const { first, others } = splitOffMedia(manifest.input, inputs)
  const table = fitFeatures(columns, others)
  return { values: gatherInputs(table), width: table.featureColumns.length, before: first }
}

export function countLabelValues({ label }: TrainingManifest): number {
  return label.shape.slice(1).reduce((product, size) => product * size, 1)
}

/** Returns undefined unless the files have masks and the model, if there is one, takes labels. */
export function describeMasks(
  files: EncodedFiles,
  { labelClasses, ignoredLabels }: DatasetConfiguration,
  manifest: TrainingManifest | undefined,
): MaskLabels | undefined {
  if (!files.hasMasks || (manifest && countLabelValues(manifest) === 0)) return undefined
  return {
    classes: (manifest && countClasses(manifest)) ?? labelClasses?.length,
    ignored: ignoredLabels,
    colors: files.colors,
  }
}

/** Without a prediction to score, the compiler cannot measure which labels a model's own loss takes. */
export function noteRawMasks(
  files: EncodedFiles,
  configuration: DatasetConfiguration,
  manifest: TrainingManifest | undefined,
): string[] {
  const masks = describeMasks(files, configuration, manifest)
  if (!masks || masks.classes !== undefined || manifest?.loss.type !== 'Model' || manifest.scoring) return []
  return [
    "mask values reach the model's loss unchanged; to read 255 as 1, list two classes in the EdgeModel's outputs",
  ]
}

function countClasses({ label, loss }: TrainingManifest): number | undefined {
  return loss.type === 'BinaryCrossEntropy' || label.name === BINARY_LABEL ? 2 : label.classes
}

/** Throws unless the model takes as many label values as a sample has, or none. */
export function checkLabelShape(
  files: EncodedFiles,
  media: MediaDescription,
  manifest: TrainingManifest,
): void {
  const expected = countLabelValues(manifest)
  if (expected === 0) return
  const takes = `the model's label shape ${formatShape(manifest.label.shape.slice(1))} needs ${expected}`
  const width = files.labelColumns.length
  if (files.hasMasks) {
    if (!media.image) throw mismatchError(files, 'labels.type Masks applies only to images')
    const { height, width: columns } = media.image
    if (height * columns !== expected)
      throw mismatchError(files, `its masks have ${height} × ${columns} values, like the input; ${takes}`)
  } else if (width === 0) {
    const remedy =
      "set the data set's labels.type or, for an autoencoder, reconstruct: true in the EdgeModel's outputs"
    throw mismatchError(files, `its files have no labels; ${takes}: ${remedy}`)
  } else if (width !== expected)
    throw mismatchError(files, `its files have ${width} label values each; ${takes}`)
}

/** Skips frames with invalid labels, which users cannot fix. If all labels are invalid, skips nothing. */
export function dropInvalidFrames(
  files: EncodedFiles,
  samples: Uint32Array,
  manifest: TrainingManifest,
  log: SkipLog,
): Uint32Array {
  const hasValid = samples.some((file) => isLabel(files.labels[file] ?? NaN, manifest))
  return hasValid ? dropInvalidLabels(files, samples, manifest, log) : samples
}

export function dropInvalidLabels(
  files: EncodedFiles,
  samples: Uint32Array,
  manifest: TrainingManifest,
  log: SkipLog,
): Uint32Array {
  const width = files.labelColumns.length
  const isValid = (file: number): boolean =>
    files.labels.subarray(file * width, (file + 1) * width).every((label) => isLabel(label, manifest))
  for (const file of samples) if (!isValid(file)) log.add(files.getName(file), 'unknownLabel')
  return samples.filter(isValid)
}

/** Converts labels to the model's type. Throws if any is outside the loss's range. */
export function toModelLabels(files: EncodedFiles, labels: Float32Array, manifest: TrainingManifest): Labels {
  const wrong = labels.reduce((count, label) => count + Number(!isLabel(label, manifest)), 0)
  if (wrong > 0) {
    throw mismatchError(
      files,
      `${wrong} of its labels are not ${describeValidLabel(manifest)}; to use other names or numbers, list them as classes in the EdgeModel's outputs`,
    )
  }
  return manifest.label.type === 'int32' ? toClassIndices(labels) : labels
}
