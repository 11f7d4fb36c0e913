import type { Kernels } from '#kernels/kernels.ts'
import type { OpenSum } from '#kernels/noise.ts'

import type { Constants } from './objective-constants.ts'
import type { Metric } from '../manifest.ts'
import type { BufferPool } from './buffer-pool.ts'
import type { SampleSource } from './sample-source.ts'
import type { Samples } from './samples.ts'

export interface Progress {
  epoch: number
  epochs: number
  step: number
  steps: number
  /** Weighted mean loss of the step's batch. */
  loss: number
}

/** The randomness of one DP-SGD run. All of it must be secret, and new for each run. */
export interface PrivateSteps {
  readonly steps: number
  /** Each step samples this share of the samples, or of their groups. Without it, a step samples `batchSize` on average. */
  readonly samplingRate?: number | undefined
  /** Only for simulations: the result then has `gradientNorms`, which no guarantee covers. */
  readonly measuresNorms?: boolean | undefined
  /** Returns the next batch: each index below `count`, independently, with probability `rate`. */
  sampleBatch: (count: number, rate: number) => Uint32Array
  /**
   * Adds `sums` and new Gaussian noise to `values`, and divides them. The noise has a standard deviation of
   * sensitivity · noiseMultiplier. `sums` become 0 for the next step.
   */
  takeNoisyMean: (
    sum: OpenSum,
    scale: { sensitivity: number; noiseMultiplier: number; divisor: number },
    kernels: Pick<Kernels, 'takeNoisyMean'>,
  ) => void
  /** Writes random bits, for augmentation, Dropout and the order of a batch. */
  fillRandom: (words: Uint32Array) => void
}

export interface TrainRequest {
  parameters: Float32Array
  samples: SampleSource | Samples
  epochs: number
  learningRate: number
  /** Seeds sample shuffling, augmentation and Dropout. An integer from 0 to 2^53 - 1. */
  seed: number
  /** Required if and only if the model was compiled for DP-SGD. It then replaces `seed` and the epochs' length. */
  privacy?: PrivateSteps | undefined
  /** The constant vectors that the local objective needs, by role. */
  constants?: Constants
  /** Whether to evaluate the initial parameters on the samples first, as q-FedAvg requires. */
  measureInitialLoss?: boolean
  /** Pool for this run's arrays. If set, the result's parameters are valid only until the pool is used again. */
  memory?: BufferPool
  onProgress?: (progress: Progress) => void
  signal?: AbortSignal
}

export interface TrainResult {
  parameters: Float32Array<ArrayBuffer>
  /** Mean loss over the samples of the last epoch. DP-SGD computes no loss, and gives 0. */
  loss: number
  /** Mean loss over the samples of each epoch. */
  epochLosses: number[]
  /** Mean loss of the initial parameters in inference mode. Set only if `measureInitialLoss` was requested. */
  initialLoss?: number
  /** The unclipped gradient norms of a few random samples after training. Set only with `measuresNorms`. */
  gradientNorms?: readonly number[]
  /** The samples trained on. Excludes those whose labels are all ignored. */
  samples: number
  steps: number
}

export interface EvaluateRequest {
  parameters: Float32Array
  samples: SampleSource | Samples
  /** Receives every sample once, in order. Never called if an older hub compiled the graph. */
  onBatch?: (batch: EvaluatedBatch) => void
  /** Receives the metrics and the first sample of each batch in which a label counts. With DP-SGD, a batch is one sample. */
  onMetrics?: (metrics: EvaluateResult['metrics'], first: number) => void
  /** For a model that samples. Callers that evaluate in parts set it, or all parts would get the same draws. */
  samplingSeed?: number | undefined
  signal?: AbortSignal
}

/** The samples [first, first + rows), without padding. The arrays are valid only during the call. */
export interface EvaluatedBatch {
  first: number
  rows: number
  /** Logits with the class axis last, or numbers in raw units. Empty if `getScoring` returns undefined. */
  predictions: Float32Array
  /** The labels that `predictions` are compared with, as `getScoring` describes them. Ignored ones are -1 or NaN. */
  labels: Samples['y']
  /** One anomaly score per sample, if the model reconstructs its input. */
  scores?: Float32Array
  /** The samples' weights in the data set, if it has any. */
  weights?: Float32Array | undefined
}

export interface EvaluationSums {
  loss: number
  /** The sum of the samples' weights, each multiplied by the share of the sample's labels that count. */
  weight: number
  correct?: number
  absoluteError?: number
  squaredError?: number
}

export interface EvaluateResult {
  samples: number
  sums: EvaluationSums
  metrics: Partial<Record<Metric, number>>
}
