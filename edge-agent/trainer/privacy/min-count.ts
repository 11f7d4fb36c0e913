// Keeps losses, metrics and updates that come from too few samples on the node. A site's owner sets the minimum, and
// an Evaluation task has its survey.minSamples. The built-in engine counts its samples before it computes anything.
// A container trainer chooses what it counts, so only a site holds it to the number that it reports.
import { withhold } from '#federation/metrics/accumulator.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'

import type { EvaluateJob, EvaluateJobResult } from '../jobs.ts'

type Minimums = Pick<EvaluateJob, 'minCount' | 'holdoutFraction' | 'evaluation'>

/** Only an Evaluation task holds out all samples. In training, a small node still counts in the mean metrics. */
export function getEvaluationMinimum({ minCount = 0, holdoutFraction, evaluation }: Minimums): number {
  return Math.max(minCount, holdoutFraction < 1 ? 0 : (evaluation?.minimumSamples ?? 0))
}

export const WITHHELD_EVALUATION = { samples: 0, metrics: {}, statistics: withhold('TooFewSamples') }

/** A site cannot tell how many samples are behind each part of a trainer's statistics, so it sends none. */
export function limitReported(result: EvaluateJobResult, minCount: number | undefined): EvaluateJobResult {
  if (minCount === undefined) return result
  if (result.samples < minCount) return WITHHELD_EVALUATION
  return result.statistics
    ? { ...result, statistics: { ...result.statistics, ...withhold('NotSent') } }
    : result
}

export function tooFewSamplesError(minCount: number): TrainingFailure {
  return new TrainingFailure(
    'DatasetTooSmall',
    `the site's policy requires ${minCount} training samples (require.minCount), also of each class and output, and fewer are left; repeats of a held reading count once, as do the samples of a person if the policy names them, and uneven weights of samples or classes lower the count`,
  )
}
