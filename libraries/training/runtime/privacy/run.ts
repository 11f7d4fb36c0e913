/*
 * DP-SGD (Abadi et al., 2016, algorithm 1). Each step samples a batch of samples or of whole groups, sums their clipped
 * gradients, adds noise and divides by the batch size. Everything after the noise is post-processing: the objective's
 * term, gradient clipping and the optimizer see no data. Nothing else that depends on the data is returned, not even the
 * loss, unless a simulation asks for gradient norms.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'

import { buildHostStep } from '../../compiler/optimizers/host-step.ts'
import type { TrainingManifest } from '../../manifest.ts'
import { BufferPool } from '../buffer-pool.ts'
import type { PrivateSteps, TrainRequest, TrainResult } from '../requests.ts'
import { checkFinite } from '../run.ts'
import type { SampleSource } from '../sample-source.ts'
import type { Host } from '../training-state.ts'
import type { LoadedGraph } from '../loaded-graph.ts'
import { ClippedSum } from './clipped-sum.ts'
import { addObjectiveTerm, clipGradient } from './post-processing.ts'
import { listUnits, shuffleSecretly } from './units.ts'

/**
 * One unit changes the exact sum by at most the clipping norm. The graph works in float32: adding up to 64 gradients
 * errs by at most 2⁻¹² norms between two neighbors, in each of the two calls that differ (see `shuffleSecretly`). The rest
 * of this margin is for the rounding of factors, of products and of the host's float64 sum.
 */
const ROUNDING_MARGIN = 1 + 2 ** -10

/** Each norm costs about as much as a step. */
const MAX_MEASURED_SAMPLES = 16

export interface PrivateRequest extends TrainRequest {
  readonly samples: SampleSource
  readonly privacy: PrivateSteps
}

export async function trainPrivately(
  manifest: TrainingManifest,
  graph: LoadedGraph,
  request: PrivateRequest,
  { kernels, threads }: Host,
): Promise<TrainResult> {
  const { batchSize, trainableCount, privacy: settings } = manifest
  const { samples, privacy, epochs, constants = {}, memory = new BufferPool() } = request
  if (!settings) throw new RangeError('privacy was given, but the model was compiled without it')
  const { steps, samplingRate } = privacy
  if (samples.protectedGroups && samplingRate === undefined)
    throw new RangeError('samples.protectedGroups is set, but privacy.samplingRate is missing')
  const units = listUnits(samples)
  memory.begin()
  const parameters = memory.take(trainableCount)
  const gradient = memory.take(trainableCount)
  parameters.set(request.parameters)
  const { program, state, scalars } = buildHostStep(manifest.optimizer)
  const vectors = [parameters, gradient, ...state.map((initial) => memory.take(trainableCount).fill(initial))]
  // The step's gradient replaces the outputs of its last graph call.
  const clipped = new ClippedSum(
    manifest,
    graph,
    { parameters, outputs: gradient },
    { ...request, units, kernels },
  )
  const scale = {
    sensitivity: settings.clippingNorm * ROUNDING_MARGIN,
    noiseMultiplier: settings.noiseMultiplier,
    // Not the number of sampled rows, which is secret.
    divisor: batchSize,
  }
  for (let step = 1; step <= steps; step++) {
    request.signal?.throwIfAborted()
    const batch = privacy.sampleBatch(units.count, samplingRate ?? Math.min(1, batchSize / units.count))
    if (samplingRate !== undefined) shuffleSecretly(batch, privacy)
    privacy.takeNoisyMean(await clipped.compute(batch), scale, kernels)
    addObjectiveTerm(gradient, parameters, manifest.objective, constants)
    if (settings.gradientClipping) clipGradient(gradient, settings.gradientClipping)
    kernels.runElementwise(program, scalars(request.learningRate, step), vectors, threads)
    request.onProgress?.({ epoch: Math.ceil((step * epochs) / steps), epochs, step, steps, loss: 0 })
    await nextTurn()
  }
  checkFinite(manifest, parameters, steps)
  const result = { parameters, loss: 0, epochLosses: [], samples: samples.count, steps }
  if (!privacy.measuresNorms) return result
  // After the last step, so that the draws do not change the training.
  const rate = Math.min(1, Math.min(MAX_MEASURED_SAMPLES, steps, batchSize) / units.count)
  return { ...result, gradientNorms: await clipped.measureNorms(privacy.sampleBatch(units.count, rate)) }
}
