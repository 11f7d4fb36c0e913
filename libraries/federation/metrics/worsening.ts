// Decides whether a model is clearly worse than another one on the same samples. A difference is clear if it matters
// and if so many samples would hardly give it by chance. Pure.
import type { Comparison } from '../wire/generated/tributary.ts'

/** In the order in which they are named as the cause. */
export const COMPARED_METRICS = ['accuracy', 'loss', 'balancedAccuracy', 'meanSquaredError'] as const
type ComparedMetric = (typeof COMPARED_METRICS)[number]

/** Why a node that evaluated a round is not in its comparison. */
export type LeftOutReason =
  | 'NoSamples'
  | 'NoBaseScore'
  | 'DataChanged'
  | 'TrainedOn'
  | 'TooFewSamples'
  | 'ExtremeLoss'

export type ComparedScores = Pick<Comparison, 'samples' | 'metrics' | 'base'> &
  Partial<Pick<Comparison, 'baseline' | 'wasTrainedOn' | 'balancedSamples'>>

export interface Worsening {
  readonly metric: string
  readonly value: number
  readonly base: number
}

const SHARES = ['accuracy', 'balancedAccuracy'] as const
/** An untrained model that guesses the majority has a cross-entropy below this. */
const UNTRAINED_LOSS = 1
/** The smallest loss of accuracy that matters. */
const MIN_SHARE = 0.02
/** Two unrelated models, such as an untrained and a trained one, differ by this many standard errors once in 700. */
const STANDARD_ERRORS = 3
/** The smallest growth of an error that matters. A little overfitting stays below it. */
const MIN_RATIO = 1.2
/** The logarithm of the ratio of two mean errors on n samples rarely varies by more than this, divided by √n. */
const RATIO_NOISE = 3
/** A near-perfect model multiplies its error by chance. One confident mistake adds about this much cross-entropy. */
const MISTAKE_LOSS = 10
/** Below these, a growth does not matter: of the mean cross-entropy, and as a share of the baseline's squared error. */
const MIN_CROSS_ENTROPY = 0.005
const MIN_BASELINE_SHARE = 0.002

/** Returns the metric that is clearly worse, unless the model has gained something in return. */
export function findWorsening(scores: ComparedScores, hasClassWeights: boolean): Worsening | undefined {
  const { metrics, base, wasTrainedOn } = scores
  // A base version may know these samples by heart, so any useful model might be its equal on others.
  if (wasTrainedOn && !isUseless(scores)) return undefined
  const bar = hasClassWeights ? getWeightedBar(scores) : base
  const metric = COMPARED_METRICS.find((name) => isClearlyWorse(name, metrics, bar, scores))
  const getChange = (name: ComparedMetric): number => (metrics[name] ?? NaN) - (base[name] ?? NaN)
  // Without class weights, a trained model's balanced accuracy can also rise because its threshold has slipped.
  const gains = COMPARED_METRICS.filter(
    (name) => name !== 'loss' && (name !== 'balancedAccuracy' || !beatsBaseline(base, scores.baseline ?? {})),
  )
  const hasGained =
    (getChange('loss') < 0 && !hasLostClasses(scores)) ||
    // Class weights give up loss and accuracy for this metric.
    (hasClassWeights && getChange('balancedAccuracy') > MIN_SHARE) ||
    gains.some((name) => isClearlyWorse(name, base, metrics, scores))
  return metric && !hasGained
    ? { metric, value: metrics[metric] ?? NaN, base: base[metric] ?? NaN }
    : undefined
}

/** A guess has a lower loss than a model that is mostly right but overconfident. Then the loss shows no gain. */
function hasLostClasses(scores: ComparedScores): boolean {
  const { metrics, base, baseline = {} } = scores
  const isTrained =
    'accuracy' in baseline ? beatsBaseline(base, baseline) : (base['loss'] ?? 0) > UNTRAINED_LOSS
  return isTrained && SHARES.some((name) => isClearlyWorse(name, metrics, base, scores))
}

/**
 * An untrained model that happens to guess the majority has a good accuracy and loss. Class weights give those up on
 * purpose, so against such a base version the loss counts only beyond that of a uniform guess.
 */
function getWeightedBar({ base, baseline = {} }: ComparedScores): Comparison['base'] {
  const { accuracy: _accuracy, ...others } = base
  const { loss = NaN } = base
  const uniformLoss = getUniformLoss(baseline) || Math.LN2
  const isUseful = 'balancedAccuracy' in baseline ? beatsBaseline(base, baseline) : loss < uniformLoss / 2
  return isUseful ? base : { ...others, loss: Math.max(loss, uniformLoss) }
}

/** A constant prediction has a balanced accuracy of 1 / classes. NaN without a baseline. */
const getUniformLoss = (baseline: Comparison['baseline']): number =>
  -Math.log(baseline['balancedAccuracy'] ?? NaN)

export function beatsBaseline(metrics: Comparison['metrics'], baseline: Comparison['baseline']): boolean {
  return Object.entries(baseline).some(([name, trivial]) =>
    name === 'meanSquaredError'
      ? (metrics[name] ?? NaN) < (1 - MIN_SHARE) * trivial
      : (metrics[name] ?? NaN) > trivial + MIN_SHARE,
  )
}

/** Whether the model is no better than the baseline, or has twice the loss of giving all classes the same chance. */
function isUseless({ metrics, baseline = {} }: Pick<ComparedScores, 'metrics' | 'baseline'>): boolean {
  const uniformLoss = getUniformLoss(baseline)
  return (
    (Object.keys(baseline).length > 0 && !beatsBaseline(metrics, baseline)) ||
    (uniformLoss > 0 && (metrics['loss'] ?? NaN) > 2 * uniformLoss)
  )
}

/** A missing value is NaN, which fails every comparison. */
function isClearlyWorse(
  name: ComparedMetric,
  one: Comparison['metrics'],
  other: Comparison['metrics'],
  { samples, balancedSamples = 0, baseline = {} }: ComparedScores,
): boolean {
  const { [name]: value = NaN } = one
  const { [name]: reference = NaN } = other
  if (name === 'accuracy') return isShareLower(value, reference, samples)
  if (name === 'balancedAccuracy') return isShareLower(value, reference, balancedSamples)
  const getGrowth = (metric: ComparedMetric): number => (one[metric] ?? NaN) - (other[metric] ?? NaN)
  const isNegligible =
    'accuracy' in one
      ? getGrowth(name) < MIN_CROSS_ENTROPY + MISTAKE_LOSS / samples
      : getGrowth('meanSquaredError') < MIN_BASELINE_SHARE * (baseline['meanSquaredError'] ?? NaN)
  // A trainer's own loss can be negative, and then has no ratio.
  return (
    !isNegligible &&
    reference >= 0 &&
    value > reference * MIN_RATIO * Math.exp(RATIO_NOISE / Math.sqrt(samples))
  )
}

/** A trainer may report its accuracy in percent. Shares are at most 1, so that is recognized. */
function isShareLower(value: number, reference: number, samples: number): boolean {
  const unit = Math.max(value, reference) > 1 ? 100 : 1
  const mean = (value + reference) / 2 / unit
  const noise = Math.sqrt((2 * mean * (1 - mean)) / samples)
  return (reference - value) / unit > Math.max(MIN_SHARE, STANDARD_ERRORS * noise)
}
