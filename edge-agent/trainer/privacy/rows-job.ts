// What a Rows guarantee adds to a job of the built-in engine: checks of the hub's graphs and of the node's samples,
// DP-SGD's randomness, and an evaluation with noise. It runs in the training thread, so nothing exact leaves that.
import { addNoise } from '#federation/privacy/noise.ts'
import { getNominalHeldOut, getSampling } from '#federation/privacy/settings.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { SplitSources } from '#data-readers/sample-set.ts'
import type { PrivateSteps, TrainingManifest } from '#training/index.ts'
import { withWeights } from '#training/runtime/sample-source.ts'

import type { EvaluateJobResult, RowsJob } from '../jobs.ts'
import { requireSetting } from './check-work.ts'
import { clampValue, measureNoisedRatio, type RowsEvaluator, type RowsRequest } from './noised-ratio.ts'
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

/** `count` is `Division.countForMinRows`, so that no node fails by chance. With a sampling rate, any count will do. */
export function checkSampleCount(count: number, { guarantee: { minRows } }: RowsJob): void {
  if (minRows === undefined || count >= minRows) return
  throw new TrainingFailure(
    'DatasetTooSmall',
    `the node has ${count} training samples, but privacy.guarantee.rows.minRows is ${minRows}; held-out samples ` +
      'do not count. Add data, or start a campaign with a lower minRows',
  )
}

/**
 * Every node takes the same number of steps. With minRows, a larger one samples at a lower rate, which costs less. A node
 * that has drawn fewer than minRows training samples must not exceed the rate that the accounting assumes.
 */
export function createSteps({ guarantee, secret, measuresNorms }: RowsJob): PrivateSteps {
  const { samplingRate, stepsPerRound } = getSampling(guarantee)
  const steps = createSecretSteps(secret, stepsPerRound)
  return {
    ...steps,
    measuresNorms,
    samplingRate: guarantee.samplingRate,
    sampleBatch: (count, rate) => steps.sampleBatch(count, Math.min(rate, samplingRate)),
  }
}

/**
 * With minRows, each held-out sample adds a value in 0…maximum to a sum, which is scaled down to the nominal number of samples, and
 * never up, so its sensitivity is at most the maximum. Dividing by the true number after the noise would reveal that
 * number through the noise's grid. The result is not clamped, which would bias the hub's mean. It is empty if the model
 * has no such metric or the campaign has no holdout.
 */
export async function evaluateWithNoise(
  trainer: RowsEvaluator,
  request: RowsRequest,
  job: RowsJob,
): Promise<Pick<EvaluateJobResult, 'samples' | 'metrics' | 'noisedMetric'>> {
  const { guarantee, secret } = job
  const { maximum } = guarantee.metric
  const { count } = request.samples
  const name = trainer.manifest.metrics.find((each) => each === guarantee.metric.name)
  if (name === undefined || guarantee.holdoutFraction === 0) return { samples: 0, metrics: {} }
  if (guarantee.samplingRate !== undefined)
    return { samples: count, metrics: {}, noisedMetric: await measureNoisedRatio(trainer, request, job) }
  let total = 0
  if (count > 0)
    await trainer.evaluate({
      ...request,
      samples: withWeights(request.samples, undefined),
      onMetrics: ({ [name]: value = 0 }) => {
        total += clampValue(value, guarantee)
      },
    })
  const nominal = getNominalHeldOut(guarantee)
  const sum = Float64Array.of(total * (nominal / Math.max(count, nominal)))
  const scale = { sensitivity: maximum, noiseMultiplier: guarantee.metricNoiseMultiplier, dimension: 1 }
  addNoise(sum, { ...scale, key: secret, purpose: 'evaluation' })
  return { samples: count, metrics: { [name]: (sum[0] as number) / nominal } }
}
