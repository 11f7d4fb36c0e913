// Warns if secure aggregation may cut off the update of a large node. With a sampling rate, updates grow with the node's
// size. The operator knows no sizes, so only `check`, `plan` and `simulate` use this. Pure.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getSampling } from '#federation/privacy/settings.ts'
import { estimateNoise } from './privacy-warnings.ts'
import { getTraining } from '#crds/federated-round/training.ts'

/** The noise of one value in a billion exceeds this many standard deviations. */
const NOISE_DEVIATIONS = 6

/**
 * Bounds one parameter's change under SGD. The steps of the other optimizers do not grow with the node.
 * @param largest the training samples or groups of the largest node. If unknown, a node of average size stands in.
 */
export function checkMaskingRange(spec: FederatedRoundSpec, largest?: number): string | undefined {
  const { privacy, aggregation } = spec
  const training = getTraining(spec)
  const { maxChange = Infinity } = privacy?.secureAggregation ?? {}
  const { samplingRate, maximumNorm = 0 } = privacy?.guarantee?.rows ?? {}
  if (samplingRate === undefined || training.optimizer.type !== 'SGD' || aggregation.clipping)
    return undefined
  const { optimizer, batchSize } = training
  const { stepsPerRound } = getSampling({ ...training, samplingRate })
  const { noiseMultiplier = 0 } = { ...estimateNoise(spec, 0) }
  const sampled = stepsPerRound * (largest === undefined ? batchSize : samplingRate * largest)
  const norms = sampled + NOISE_DEVIATIONS * noiseMultiplier * Math.sqrt(stepsPerRound)
  const { momentum = 0 } = (optimizer as { sgd?: { momentum?: number } }).sgd ?? {}
  const change = (optimizer.learningRate * maximumNorm * norms) / batchSize / (1 - momentum)
  if (change <= maxChange) return undefined
  const [node, margin] =
    largest === undefined
      ? ['a node of average size', ", times the largest node's size over the average"]
      : ['the largest node', '']
  return `privacy.secureAggregation.maxChange is ${maxChange}, but with rows.samplingRate ${node} can change a parameter by more, and the excess is cut off; set maxChange to ${Math.ceil(change)}${margin}`
}
