// Evaluates rows the way a fleet does: each node accumulates its share, and the statistics cross the wire.
import { Statistics } from '../../wire/generated/tributary.ts'
import { type PredictedBatch, StatisticsAccumulator } from '../accumulator.ts'
import type { Target } from '../metric.ts'
import { type EvaluationSettings, METRIC_NAMES } from '../settings.ts'
import { type NodeEvaluation, summarizeEvaluations, type Summary } from '../summarize.ts'
import { validateStatistics } from '../validate.ts'

export interface Rows {
  readonly target: Target
  readonly rows: number
  /** Null: ignored. */
  readonly labels: readonly (number | null)[]
  readonly predictions: readonly number[]
  readonly lastKnown?: readonly number[]
  readonly scores?: readonly number[]
  readonly weights?: readonly number[]
}

export const ALL_METRICS: EvaluationSettings = { metrics: [...METRIC_NAMES], minimumSamples: 1 }

export function createTarget(kind: Target['kind'], size: number, changes: Partial<Target> = {}): Target {
  return { kind, size, isMask: false, ignores: false, ...changes }
}

/** Rows with one label each. */
export function createRows(target: Target, labels: Rows['labels'], predictions: Rows['predictions']): Rows {
  return { target, rows: labels.length, labels, predictions }
}

export function evaluateNode(
  participant: string,
  data: Rows,
  settings: EvaluationSettings = ALL_METRICS,
  indices: readonly number[] = Array.from({ length: data.rows }, (_, row) => row),
): NodeEvaluation & { statistics: Statistics } {
  const accumulator = new StatisticsAccumulator(data.target, settings)
  const batchSize = Math.ceil(indices.length / 3)
  for (let first = 0; first < indices.length; first += batchSize) {
    accumulator.add(selectBatch(data, indices.slice(first, first + batchSize)))
  }
  const statistics = Statistics.decode(Statistics.encode(accumulator.finish()).finish())
  const problem = validateStatistics(statistics)
  if (problem !== undefined) throw new Error(problem)
  return { participant, samples: indices.length, metrics: {}, statistics }
}

export function summarizeRows(
  data: Rows,
  toNode: (row: number) => number = () => 0,
  settings: EvaluationSettings = ALL_METRICS,
): Summary {
  const shares = Map.groupBy(Array.from({ length: data.rows }).keys(), toNode)
  const evaluations = [...shares].map(([node, rows]) => evaluateNode(`node-${node}`, data, settings, rows))
  return summarizeEvaluations(evaluations, settings)
}

function selectBatch(
  { rows, labels, predictions, lastKnown, scores, weights }: Rows,
  indices: number[],
): PredictedBatch {
  const select = (values: Rows['labels']): Float32Array => {
    const width = values.length / rows
    const chosen = indices.flatMap((row) => values.slice(row * width, (row + 1) * width))
    return Float32Array.from(chosen, (value) => value ?? NaN)
  }
  return {
    rows: indices.length,
    labels: select(labels),
    predictions: select(predictions),
    lastKnown: lastKnown && select(lastKnown),
    scores: scores && select(scores),
    weights: weights && select(weights),
  }
}
