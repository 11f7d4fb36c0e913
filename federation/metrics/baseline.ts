// The statistics of predictors that ignore the inputs, so that the model's metrics can be applied to them.
import { sumBy } from '#lib/sum.ts'
import { type ClassCounts, type ClassScores, countLabels, type Pooled } from './metric.ts'

interface BaselineStatistics {
  readonly type: 'NoChange' | 'MostFrequentClass' | 'Mean'
  readonly pooled: Pooled
}

export function deriveBaseline(model: Pooled, noChange: Pooled): BaselineStatistics | undefined {
  const { target, classes, outputs } = model
  if (noChange.classes ?? noChange.errors) return { type: 'NoChange', pooled: withScores(noChange) }
  if (classes) {
    const constant = target.kind === 'Labels' ? classes.map(predictMajority) : predictMostFrequent(classes)
    return { type: 'MostFrequentClass', pooled: withScores({ target, classes: constant }) }
  }
  if (!outputs) return undefined
  // The absolute error around the pooled mean would need a second pass over the nodes.
  const errors = {
    count: sumBy(outputs, (each) => each.count),
    absolute: NaN,
    squared: sumBy(outputs, (each) => each.deviations),
  }
  const aroundMean = outputs.map((each) => ({ ...each, squaredError: each.deviations }))
  return { type: 'Mean', pooled: { target, errors, outputs: aroundMean } }
}

/** The lowest of equally frequent classes wins, as in scikit-learn's DummyClassifier. */
function predictMostFrequent(classes: readonly ClassCounts[]): ClassCounts[] {
  const labeled = classes.filter((each) => countLabels(each) > 0)
  const most = labeled.reduce((largest, each) => Math.max(largest, countLabels(each)), 0)
  const winner = labeled.find((each) => countLabels(each) === most)
  return labeled.map((each) => predictAlways(each, each === winner))
}

function predictMajority(counts: ClassCounts): ClassCounts {
  return predictAlways(counts, countLabels(counts) > counts.trueNegatives + counts.falsePositives)
}

function predictAlways(counts: ClassCounts, answer: boolean): ClassCounts {
  const { index } = counts
  const [positives, negatives] = [countLabels(counts), counts.trueNegatives + counts.falsePositives]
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
