// The training that a campaign is compared with: its copy without the guarantee, and each node alone. Pure.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getTraining } from '#crds/federated-round/training.ts'

/** The settings that `init` gives a network without a guarantee. */
const ORDINARY = { learningRate: 0.05, momentum: 0.9, maximumNorm: 1, batchSize: 32 }

export const ORDINARY_TRAINING = `SGD with learning rate ${ORDINARY.learningRate}, momentum ${ORDINARY.momentum} and batches of at most ${ORDINARY.batchSize}`

/**
 * With a sampling rate, SGD takes few steps on clipped gradients, at a learning rate with which unclipped ones diverge.
 * The other optimizers do not depend on the scale of the gradient. Returns `spec` itself if it needs no change.
 */
export function withOrdinaryTraining<Spec extends FederatedRoundSpec>(spec: Spec): Spec {
  const { privacy } = spec
  const training = getTraining(spec)
  if (privacy?.guarantee?.rows?.samplingRate === undefined || training.optimizer.type !== 'SGD') return spec
  const { learningRate, momentum, maximumNorm, batchSize } = ORDINARY
  if (training.optimizer.learningRate <= learningRate) return spec
  const sgd = { weightDecay: 0, ...(training.optimizer as { sgd?: object }).sgd, momentum, nesterov: false }
  return {
    ...spec,
    training: {
      ...training,
      optimizer: { type: 'SGD', learningRate, sgd },
      gradientClipping: { type: 'Norm', maximum: maximumNorm },
      batchSize: Math.min(training.batchSize, batchSize),
    },
  }
}
