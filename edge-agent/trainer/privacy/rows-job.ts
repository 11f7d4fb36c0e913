// What a Rows guarantee adds to a job of the built-in engine: checks of the hub's graphs and of the node's samples,
// DP-SGD's randomness, and an evaluation with noise. It runs in the training thread, so nothing exact leaves that.
import { getSampling } from '#federation/privacy/settings.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { SplitSources } from '#data-readers/sample-set.ts'
import type { PrivateSteps, TrainingManifest } from '#training/index.ts'

import type { EvaluateJobResult, RowsJob } from '../jobs.ts'
import { requireSetting } from './check-work.ts'
import { measureNoisedRatio, type RowsEvaluator, type RowsRequest } from './noised-ratio.ts'
import { createSecretSteps } from './secret-steps.ts'

export function checkManifest(manifest: TrainingManifest, { guarantee }: RowsJob): void {
  const { privacy, batchSize, evaluationBatchSize, parameterCount, trainableCount } = manifest
  requireSetting("the graphs' clipping norm", privacy?.clippingNorm, guarantee.maximumNorm)
  requireSetting("the graphs' noise multiplier", privacy?.noiseMultiplier, guarantee.noiseMultiplier)
  requireSetting("the graphs' batch size", batchSize, guarantee.batchSize)
  requireSetting("the graphs' evaluation batch size", evaluationBatchSize, 1)
  requireSetting('the number of running statistics', parameterCount - trainableCount, 0)
  requireSetting("the graphs' device", manifest.gpu?.device ?? 'CPU', 'CPU')
}

/** Without its groups, a sample would be clipped on its own, and the guarantee would not hold for the group. */
export function checkGroups({ training, heldOut }: SplitSources, { guarantee }: RowsJob): void {
  if (!guarantee.groupBy) return
  if ([training, heldOut].every(({ count, protectedGroups = [] }) => protectedGroups.length === count)) return
  throw new TrainingFailure(
    'DatasetNotProtected',
    'privacy.guarantee.rows.groupBy is set, but the samples have no groups; give the data set the same groupBy',
  )
}

/** Every node takes the same number of steps, at the same rate. */
export function createSteps({ guarantee, secret, measuresNorms }: RowsJob): PrivateSteps {
  const { samplingRate, stepsPerRound } = getSampling(guarantee)
  return { ...createSecretSteps(secret, stepsPerRound), measuresNorms, samplingRate }
}

/** The result is empty if the model has no such metric or the campaign has no holdout. */
export async function evaluateWithNoise(
  trainer: RowsEvaluator,
  request: RowsRequest,
  job: RowsJob,
): Promise<Pick<EvaluateJobResult, 'samples' | 'metrics' | 'noisedMetric'>> {
  const { metric, holdoutFraction } = job.guarantee
  const hasMetric = trainer.manifest.metrics.some((each) => each === metric.name)
  if (!hasMetric || holdoutFraction === 0) return { samples: 0, metrics: {} }
  const noisedMetric = await measureNoisedRatio(trainer, request, job)
  return { samples: request.samples.count, metrics: {}, noisedMetric }
}
