// Finds the least noise that keeps a campaign within its epsilon. Multipliers are whole 64ths, so that they are exact
// in JSON and every release and processor finds the same ones. The search takes at most 23 curves for each.
import { epsilonOf, gaussianCurve, type Curve } from './accountant.ts'
import {
  campaignCurve,
  combineRowsCurves,
  type Mechanism,
  type NodesMechanism,
  type RowsMechanism,
} from './mechanism.ts'

const STEPS_PER_UNIT = 64

/** Far beyond any use, and small enough that noise on its grid stays an exact integer. */
const MAX_NOISE_MULTIPLIER = 2 ** 16

export interface Target {
  readonly epsilon: number
  readonly delta: number
  readonly maxRounds: number
}

export type Calibration<M extends Mechanism> =
  | { readonly reachable: true; readonly mechanism: M }
  /** `minEpsilon` is reachable with the same delta and rounds, and is rounded up to two digits. */
  | { readonly reachable: false; readonly minEpsilon: number }

export function calibrateNodes(target: Target): Calibration<NodesMechanism> {
  const mechanismOf = (noiseMultiplier: number): NodesMechanism => ({ type: 'Nodes', noiseMultiplier })
  const curveOf = (z: number): Curve => campaignCurve(mechanismOf(z), target.maxRounds)
  return (
    unreachable(curveOf(MAX_NOISE_MULTIPLIER), target) ?? {
      reachable: true,
      mechanism: mechanismOf(leastMultiplier(curveOf, target)),
    }
  )
}

export function calibrateRows(
  target: Target,
  shape: Pick<RowsMechanism, 'samplingRate' | 'stepsPerRound' | 'exchangesRows'>,
): Calibration<RowsMechanism> {
  const { samplingRate, stepsPerRound, exchangesRows } = shape
  const training = (noiseMultiplier: number): Curve =>
    gaussianCurve({ noiseMultiplier, samplingRate, steps: target.maxRounds * stepsPerRound })
  const evaluation = (noiseMultiplier: number): Curve =>
    gaussianCurve({ noiseMultiplier, samplingRate: 1, steps: target.maxRounds })
  // If the costs add up, twice the noise that the evaluation needs alone leaves three quarters to the training.
  const reserved = evaluation(
    Math.min(exchangesRows ? 2 * leastMultiplier(evaluation, target) : Infinity, MAX_NOISE_MULTIPLIER),
  )
  const withReserved = (z: number): Curve => combineRowsCurves(shape, training(z), reserved)
  const failure = unreachable(withReserved(MAX_NOISE_MULTIPLIER), target)
  if (failure) return failure
  // Two curves that each meet the target may do so at different orders, and their maximum would then miss it. So the
  // evaluation is calibrated against the chosen training, not alone.
  const noiseMultiplier = leastMultiplier(withReserved, target)
  const chosen = training(noiseMultiplier)
  const evaluationNoiseMultiplier = leastMultiplier(
    (z) => combineRowsCurves(shape, chosen, evaluation(z)),
    target,
  )
  return {
    reachable: true,
    mechanism: { type: 'Rows', noiseMultiplier, ...shape, evaluationNoiseMultiplier },
  }
}

function unreachable(cheapest: Curve, target: Target): { reachable: false; minEpsilon: number } | undefined {
  const least = epsilonOf(cheapest, target.delta)
  if (least <= target.epsilon) return undefined
  const unit = 10 ** (Math.floor(Math.log10(least)) - 1)
  return { reachable: false, minEpsilon: Number(((Math.floor(least / unit) + 1) * unit).toPrecision(2)) }
}

/** Bisects; epsilon falls as the multiplier grows, and the largest multiplier is known to meet the target. */
function leastMultiplier(curveOf: (noiseMultiplier: number) => Curve, { epsilon, delta }: Target): number {
  let tooSmall = 0
  let enough = MAX_NOISE_MULTIPLIER * STEPS_PER_UNIT
  while (enough - tooSmall > 1) {
    const middle = (tooSmall + enough) / 2
    if (epsilonOf(curveOf(middle / STEPS_PER_UNIT), delta) <= epsilon) enough = middle
    else tooSmall = middle
  }
  return enough / STEPS_PER_UNIT
}
