// Chooses the settings of DP-SGD by a formula of epsilon and the sizes. Trying them on the user's data would reveal more
// than epsilon states. The constants were chosen on public tables, and bench/consortium measures them.
import { calibrateRows } from '#federation/privacy/calibration.ts'
import { getSampling } from '#federation/privacy/settings.ts'
import { sum } from '#util/sum.ts'

const ROUNDS = 20
/** With the four steps of a round, nodes whose data differs hardly drift apart. */
const SAMPLING_RATE = 0.25
const MAX_BATCH_SIZE = 65_536
const HOLDOUT = 0.1
/** Delta is a power of ten, at most this share of 1 / units. */
const DELTA = { share: 0.1, most: 1e-5 }
/**
 * `drift` is about how far the noise of all steps moves a parameter. More of it blurs the model, and less keeps the
 * steps too short to arrive. `maxStep` bounds the learning rate times the norm, which matters if there is little noise.
 */
const PACES = {
  classes: { drift: 0.4, maxStep: 12 },
  numbers: { drift: 0.08, maxStep: 1 },
  /** The neighboring rows of a window are alike, and the model already starts from "no change". */
  forecast: { drift: 0.02, maxStep: 0.25 },
  supplied: { drift: 0.1, maxStep: 1 },
}

export interface StepsRequest {
  readonly epsilon: number
  /** The number of protected rows or groups of each node. */
  readonly units: readonly number[]
  readonly pace: keyof typeof PACES
  /** The columns of a sample, in all rows of its window. */
  readonly inputs: number
}

type ChosenSteps = Record<
  'rounds' | 'holdoutFraction' | 'delta' | 'samplingRate' | 'batchSize' | 'maximumNorm' | 'learningRate',
  number
>

const round = (value: number, digits: number): number => Number(value.toPrecision(digits))

/** Throws if no amount of noise achieves the epsilon. */
export function chooseSteps({ epsilon, units, pace, inputs }: StepsRequest): ChosenSteps {
  const total = Math.max(1, sum(units))
  const delta = Math.min(DELTA.most, Number(`1e${Math.floor(Math.log10(DELTA.share / total))}`))
  const trained = ((1 - HOLDOUT) * total) / units.length
  const samplingRate = Math.min(SAMPLING_RATE, round(MAX_BATCH_SIZE / 2 / trained, 1))
  const batchSize = round(Math.ceil(samplingRate * trained), 2)
  const sampling = getSampling({ batchSize, epochs: 1, samplingRate })
  const calibration = calibrateRows({ epsilon, delta, maxRounds: ROUNDS }, sampling)
  if (!calibration.reachable)
    throw new Error(
      `--epsilon ${epsilon}: no amount of noise achieves this with delta ${delta}; use at least ${calibration.minEpsilon}`,
    )
  const { drift, maxStep } = PACES[pace]
  const steps = ROUNDS * sampling.stepsPerRound
  const noise = (calibration.mechanism.noiseMultiplier / batchSize) * Math.sqrt(steps / units.length)
  // The gradient of a squared error grows with the sample's length. Clipping most samples would bias the fit.
  const maximumNorm = pace === 'numbers' || pace === 'forecast' ? round(Math.sqrt(inputs), 1) : 1
  // The cosine schedule halves the mean step.
  const learningRate = round(Math.min(maxStep, (2 * drift) / noise) / maximumNorm, 2)
  return {
    rounds: ROUNDS,
    holdoutFraction: HOLDOUT,
    delta,
    samplingRate,
    batchSize,
    maximumNorm,
    learningRate,
  }
}
