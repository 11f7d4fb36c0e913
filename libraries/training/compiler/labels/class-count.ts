/* Compares the classes that an EdgeModel declares with the scores that its model gives. */
import { parseDescription } from '../../data/data-description.ts'
import { ModelError } from '../../errors.ts'
import { getScoring, type TrainingManifest } from '../../manifest.ts'
import type { Model } from '../../onnx/read.ts'
import { hasMediaInput } from '../backbone/split.ts'

/** Throws for a model that takes images or audio. Others get a warning, because 0.2.0 trained them. */
export function checkClassCount(model: Model, manifest: TrainingManifest): string[] {
  const { classes } = parseDescription(model.dataDescription) ?? {}
  const scores = getScoring(manifest)?.label.classes
  if (!classes || scores === undefined || scores === classes.length) return []
  const message =
    `outputs[0].classes of the EdgeModel has ${classes.length} names, but the model scores ${scores} classes, so ` +
    `predict cannot name them; list ${scores} classes, or export the model with ${classes.length} scores in its last layer`
  if (hasMediaInput(model)) throw new ModelError(message)
  return [message]
}
