// What a campaign with a guarantee releases in each round, and what that costs. Budgets, the lineage of versions and
// the calibration all use `campaignCurve`, so they cannot disagree.
import { compose, eitherCurve, gaussianCurve, type Curve } from './accountant.ts'

/** A round is one Gaussian release for every node, sampled or not: anyone can predict which nodes take part. */
export interface NodesMechanism {
  readonly type: 'Nodes'
  /** For the round as a whole; see `splitNodesNoise`. */
  readonly noiseMultiplier: number
}

/** A round is `stepsPerRound` steps of DP-SGD and one evaluation. */
export interface RowsMechanism {
  readonly type: 'Rows'
  readonly noiseMultiplier: number
  readonly samplingRate: number
  readonly stepsPerRound: number
  /** For everything that one evaluation releases, taken together. */
  readonly evaluationNoiseMultiplier: number
  /** Whether one row can affect both training and evaluation. See `combineRowsCurves`. */
  readonly exchangesRows?: true | undefined
}

export type Mechanism = NodesMechanism | RowsMechanism

/**
 * The cost of `rounds` rounds.
 * @param protects the unit that the curve is about, if it is not the mechanism's own
 */
export function campaignCurve(
  mechanism: Mechanism,
  rounds: number,
  protects: Mechanism['type'] = mechanism.type,
): Curve {
  if (mechanism.type === 'Nodes') {
    // Removing a node removes an update of norm C. Removing one of its rows may turn that update into any other of
    // norm C, up to 2C away: the same noise covers twice the sensitivity.
    const noiseMultiplier = mechanism.noiseMultiplier / (protects === 'Rows' ? 2 : 1)
    return gaussianCurve({ noiseMultiplier, samplingRate: 1, steps: rounds })
  }
  if (protects === 'Nodes') throw new RangeError('a Rows guarantee does not bound what a whole node reveals')
  const { noiseMultiplier, samplingRate, stepsPerRound, evaluationNoiseMultiplier } = mechanism
  return combineRowsCurves(
    mechanism,
    gaussianCurve({ noiseMultiplier, samplingRate, steps: rounds * stepsPerRound }),
    gaussianCurve({ noiseMultiplier: evaluationNoiseMultiplier, samplingRate: 1, steps: rounds }),
  )
}

/**
 * With a Random split, a row is either trained on or held out. The next campaign may split differently, so the cost is
 * the larger of the two. With Tail, a new row can replace a held-out row, which is then trained on, so the costs add up.
 * A replacement changes the metric's sum no more than an addition does, because each value is in 0…maximum.
 */
export function combineRowsCurves(
  { exchangesRows }: Pick<RowsMechanism, 'exchangesRows'>,
  training: Curve,
  evaluation: Curve,
): Curve {
  return exchangesRows ? compose([training, evaluation]) : eitherCurve(training, evaluation)
}

/** The noise multipliers of the three releases of a round, each relative to the sensitivity of its own release. */
export interface NodesNoise {
  /** The sum of the clipped updates. */
  readonly update: number
  /** The count of updates within the clipping norm. */
  readonly count: number
  /** All metrics together. */
  readonly metric: number
}

/** Gaussian releases compose by adding 1/z²: 14/16 of the round's go to the update, and 1/16 to each of the others. */
export function splitNodesNoise(noiseMultiplier: number): NodesNoise {
  return {
    update: noiseMultiplier / Math.sqrt(14 / 16),
    count: 4 * noiseMultiplier,
    metric: 4 * noiseMultiplier,
  }
}
