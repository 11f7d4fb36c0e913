// Decides whether a model is clearly worse than another one on the same samples. A difference is clear if it matters
// and if so many samples would hardly give it by chance. Pure.
import type { Comparison } from '../wire/generated/tributary.ts'

/** In the order in which they are named as the cause. */
export const COMPARED_METRICS = ['accuracy', 'balancedAccuracy', 'loss', 'meanSquaredError'] as const
type ComparedMetric = (typeof COMPARED_METRICS)[number]

/** Why a node that evaluated a round is not in its comparison. */
export type LeftOutReason = 'NoSamples' | 'NoBaseScore' | 'DataChanged' | 'TrainedOn' | 'TooFewSamples'

export type ComparedScores = Pick<Comparison, 'samples' | 'metrics' | 'base'> &
  Partial<Pick<Comparison, 'baseline' | 'wasTrainedOn' | 'balancedSamples'>>

export interface Worsening {
  readonly metric: string
  readonly value: number
  readonly base: number
}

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
  const { metrics, base } = scores
  const bar = getBar(scores)
  const metric = COMPARED_METRICS.find((name) => isClearlyWorse(name, metrics, bar, scores))
  const getChange = (name: ComparedMetric): number => (metrics[name] ?? NaN) - (base[name] ?? NaN)
  const hasGained =
    getChange('loss') < 0 ||
    // Class weights give up loss and accuracy for this metric.
    (hasClassWeights &&
      (metrics['balancedAccuracy'] ?? NaN) - (bar['balancedAccuracy'] ?? NaN) > MIN_SHARE) ||
    COMPARED_METRICS.some((name) => isClearlyWorse(name, bar, metrics, scores))
  return metric && !hasGained
    ? { metric, value: metrics[metric] ?? NaN, base: base[metric] ?? NaN }
    : undefined
}

/** A base version may know the samples that it was trained on by heart. It then counts as no better than the baseline. */
function getBar({ base, baseline = {}, wasTrainedOn }: ComparedScores): Comparison['base'] {
  if (!wasTrainedOn) return base
  const cap = (name: string, value: number): number =>
    (name === 'meanSquaredError' ? Math.max : Math.min)(value, base[name] ?? NaN)
  return Object.fromEntries(Object.entries(baseline).map(([name, value]) => [name, cap(name, value)]))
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
