// Chooses the held-out samples on which a round's model is compared with the base version. They are all of them, or
// both they and the others reach survey.minSamples: the difference to the round's evaluation describes the others.
import { type LabeledSource, selectLabeled } from '#data-readers/sample-set.ts'
import { raiseFloor } from '#federation/statistics/held-floor.ts'

import type { EvaluateJob, EvaluateJobResult } from '../jobs.ts'
import type { DividedSamples } from './campaign-samples.ts'

/** A version that knows this share of the samples by heart gains less than the margins of a comparison. */
const HARMLESS_SHARE = 0.1

export interface ComparedSamples extends Pick<EvaluateJobResult, 'overlap'> {
  readonly heldOut: LabeledSource
}

/** Returns the samples that the job evaluates. A pod with `privacy` has no settings, and never evaluates a part. */
export function selectEvaluated(
  { heldOut, unseen }: Pick<DividedSamples, 'heldOut' | 'unseen'>,
  { evaluation, isComparison }: Pick<EvaluateJob, 'evaluation' | 'isComparison'>,
): ComparedSamples {
  const { count } = heldOut
  if (!unseen || unseen.length === count) return { heldOut }
  const minimum = evaluation ? raiseFloor(evaluation.minimumSamples, heldOut) : Infinity
  const kept = Math.min(unseen.length, count - minimum)
  const overlap = { isRemovable: kept >= minimum, isLarge: unseen.length < (1 - HARMLESS_SHARE) * count }
  return {
    heldOut: isComparison && overlap.isRemovable ? selectLabeled(heldOut, unseen.subarray(0, kept)) : heldOut,
    overlap,
  }
}
