// The statistics of predictors that ignore the inputs, so that the model's metrics can be applied to them.
import { sumBy } from '#util/sum.ts'
import { type ClassCounts, type ClassScores, countLabels, type Pooled } from './metric.ts'

interface BaselineStatistics {
  readonly type: 'NoChange' | 'MostFrequentClass' | 'Mean'
  readonly pooled: Pooled
}

/** @param fitted the labels from which the constant is taken. Nodes report only those that the model is scored on. */
export function deriveBaseline(
  model: Pooled,
  noChange: Pooled,
  fitted = model,
): BaselineStatistics | undefined {
  const { target, classes, outputs } = model
  if (noChange.classes ?? noChange.errors) return { type: 'NoChange', pooled: withScores(noChange) }
  if (classes && fitted.classes) {
    const constant = (target.kind === 'Labels' ? predictMajorities : predictMostFrequent)(
      classes,
      fitted.classes,
    )
    return { type: 'MostFrequentClass', pooled: withScores({ target, classes: constant }) }
  }
  // Outputs without labels are not listed, so two incomplete lists may not match.
  const areComplete = outputs?.length === target.size && fitted.outputs?.length === target.size
  if (!outputs || (fitted !== model && !areComplete)) return undefined
  const aroundMean = outputs.map((each, at) => ({
    ...each,
    squaredError: each.deviations + each.count * (each.mean - (fitted.outputs?.[at]?.mean ?? NaN)) ** 2,
  }))
  // The absolute error around the pooled mean would need a second pass over the nodes.
  const errors = {
    count: sumBy(outputs, (each) => each.count),
    absolute: NaN,
    squared: sumBy(aroundMean, (each) => each.squaredError),
  }
  return { type: 'Mean', pooled: { target, errors, outputs: aroundMean } }
}

/** The lowest of equally frequent classes wins, as in scikit-learn's DummyClassifier. */
function predictMostFrequent(classes: readonly ClassCounts[], fitted: readonly ClassCounts[]): ClassCounts[] {
  const { index = 0 } = fitted.toSorted((a, b) => countLabels(b) - countLabels(a))[0] ?? {}
  const labeled = classes.filter((each) => countLabels(each) > 0)
  const constant = labeled.map((each) => predictAlways(each, each.index === index))
  if (labeled.length === 0 || labeled.some((each) => each.index === index)) return constant
  const falsePositives = sumBy(labeled, countLabels)
  return [...constant, { index, truePositives: 0, falsePositives, falseNegatives: 0, trueNegatives: 0 }]
}

function predictMajorities(classes: readonly ClassCounts[], fitted: readonly ClassCounts[]): ClassCounts[] {
  const common = fitted.filter((each) => countLabels(each) > each.trueNegatives + each.falsePositives)
  const indices = new Set(common.map(({ index }) => index))
  return classes.map((each) => predictAlways(each, indices.has(each.index)))
}

function predictAlways(counts: ClassCounts, answer: boolean): ClassCounts {
  const { index } = counts
  const positives = countLabels(counts)
  const negatives = counts.trueNegatives + counts.falsePositives
  return answer
    ? { index, truePositives: positives, falsePositives: negatives, falseNegatives: 0, trueNegatives: 0 }
    : { index, truePositives: 0, falsePositives: 0, falseNegatives: positives, trueNegatives: negatives }
}

/** A baseline scores the class that it predicts 1, and all others 0. */
function withScores(pooled: Pooled): Pooled {
  const { target, classes } = pooled
  const isBinary = target.kind === 'Classes' && target.size === 2
  return { ...pooled, scores: classes?.filter(({ index }) => !isBinary || index === 1).map(toScores) }
}

function toScores({
  truePositives,
  falsePositives,
  falseNegatives,
  trueNegatives,
}: ClassCounts): ClassScores {
  const toBins = (ones: number, zeros: number) =>
    Float64Array.from([...(ones > 0 ? [1, ones] : []), ...(zeros > 0 ? [0, zeros] : [])])
  return {
    positives: toBins(truePositives, falseNegatives),
    negatives: toBins(falsePositives, trueNegatives),
  }
}
