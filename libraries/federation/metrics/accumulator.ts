// Turns a node's predictions into statistics, batch by batch. Only the statistics of the chosen metrics are collected.
import { sum } from '#util/sum.ts'
import type { MinCount } from '../statistics/people.ts'
import type { Statistics } from '../wire/generated/tributary.ts'
import type { StatisticName, Target } from './metric.ts'
import { UNDER_MIN_COUNT } from './min-count.ts'
import { type EvaluationSettings, selectMetrics } from './settings.ts'
import { AnomalyHistogram } from './statistics/anomaly-scores.ts'
import { encodeTarget, NO_CHANGE, STATISTICS } from './statistics/index.ts'
import { type Collector, type Observations, toDense, type Vectors } from './statistics/statistic.ts'
import { markWeighted } from './weights.ts'

type Numbers = Float32Array | Float64Array | Int32Array

export interface PredictedBatch {
  readonly rows: number
  /** Row-major. Ignored values are NaN, or -1 in an Int32Array. */
  readonly labels: Numbers
  /** Numbers, or logits: one per label value for yes/no labels, else one per class with the class axis last. */
  readonly predictions: Numbers
  /** One anomaly score per row. */
  readonly scores?: Numbers | undefined
  /** For a forecast: each row's last known value of each label column. NaN if there is none. */
  readonly lastKnown?: Numbers | undefined
  /** One positive weight per row, in all batches or in none. Minimum counts and anomaly scores ignore them. */
  readonly weights?: Numbers | undefined
}

/** Why a node sends no statistics. Only a container trainer's are NotSent or Invalid. */
export const WITHHELD_REASONS = ['TooFewSamples', 'NoPredictions', 'NotFinite', 'NotSent', 'Invalid'] as const

export function withhold(reason: (typeof WITHHELD_REASONS)[number]): Statistics {
  return { values: {}, withheld: reason }
}

export class StatisticsAccumulator {
  readonly #target: Target
  readonly #settings: EvaluationSettings
  readonly #model: Collector[]
  readonly #minCount: MinCount
  #noChange: Collector[] | undefined
  #anomalies: AnomalyHistogram | undefined
  #rows = 0
  /** Rows with a label value that is not ignored. */
  #labeledRows = 0
  #forecastRows = 0
  #weight = 0
  /** The sum of the rows' weights, if they have any. */
  #sampleWeights: number | undefined
  #isFinite = true

  /** @param minCount if above 1, the statistics that would describe fewer samples are not collected or not sent */
  constructor(target: Target, settings: EvaluationSettings, minCount: MinCount = { count: 0 }) {
    this.#minCount = minCount
    this.#target = target
    this.#settings = settings
    this.#model = this.#createCollectors()
  }

  add(batch: PredictedBatch): void {
    this.#rows += batch.rows
    if (batch.weights) this.#sampleWeights = (this.#sampleWeights ?? 0) + sum(batch.weights)
    if (batch.scores) this.#addScores(batch.scores)
    if (this.#target.kind === 'None') return
    const observed = observe(batch, this.#target)
    if (!observed) {
      this.#isFinite = false
      return
    }
    const { labels, weights } = observed
    const counted = labels.reduce(
      (count, label, at) => count + (Number.isNaN(label) ? 0 : (weights?.[at] ?? 1)),
      0,
    )
    this.#weight += (counted * batch.rows) / labels.length
    this.#labeledRows += countLabeledRows(labels, batch.rows)
    for (const collector of this.#model) collector.add(observed, batch.rows)
    if (batch.lastKnown)
      this.#addNoChange(repeatLastKnown(observed, batch.lastKnown, batch.rows, this.#target), batch.rows)
  }

  /** @param weight the denominator of the means that the node reports, if labels are ignored */
  finish(weight = this.#weight, hasRoughWeights = false): Statistics {
    if (this.#rows === 0) return withhold('NoPredictions')
    if (!this.#isFinite) return withhold('NotFinite')
    // More samples would not help a model that has only a loss, and its target reveals nothing about the data.
    if (this.#target.kind === 'None' && !this.#hasSums)
      return { values: { target: encodeTarget(this.#target) }, withheld: '' }
    const minimum = Math.max(1, this.#settings.minimumSamples)
    const rows = this.#target.kind === 'None' ? this.#rows : this.#labeledRows
    if (rows < minimum) return withhold('TooFewSamples')
    const values = {
      target: encodeTarget(this.#target),
      ...(this.#target.ignores && { weight: toDense([weight]) }),
      ...this.#finishCollectors(minimum, hasRoughWeights),
      ...(this.#anomalies && { anomalyScores: this.#anomalies.finish() }),
    }
    return { values, withheld: '' }
  }

  /** Whether even a model that has only a loss reports sums over its rows. */
  get #hasSums(): boolean {
    return this.#target.ignores || this.#anomalies !== undefined || this.#sampleWeights !== undefined
  }

  #finishCollectors(minimum: number, hasRoughWeights: boolean): Vectors {
    const vectors = {
      ...finishAll(this.#model, ''),
      ...(this.#forecastRows >= minimum && finishAll(this.#noChange ?? [], NO_CHANGE)),
    }
    return this.#sampleWeights === undefined
      ? vectors
      : markWeighted(vectors, this.#sampleWeights / this.#rows, hasRoughWeights)
  }

  #addScores(scores: Numbers): void {
    if (this.#settings.anomalyQuantile === undefined || this.#minCount.count > 1) return
    this.#anomalies ??= new AnomalyHistogram()
    if (scores.every(Number.isFinite)) this.#anomalies.add(scores)
    else this.#isFinite = false
  }

  #addNoChange(observed: Observations, rows: number): void {
    // The baseline has no scores; the hub derives its ranking from the class counts.
    this.#noChange ??= this.#createCollectors('scores', 'expectedCases')
    this.#forecastRows += countLabeledRows(observed.labels, rows)
    for (const collector of this.#noChange) collector.add(observed, rows)
  }

  #createCollectors(...except: StatisticName[]): Collector[] {
    const needed: StatisticName[] = selectMetrics(this.#settings, this.#target).flatMap(
      ({ needs }) => needs ?? [],
    )
    // Baselines need the class counts, and the hub compares the outputs' counts with that of the errors.
    if (needed.includes('scores')) needed.push('classes')
    if (needed.includes('outputs')) needed.push('errors')
    const { minimumSamples, classWeights, measuresClassWeights } = this.#settings
    // These sums include the class counts, so they go only with metrics that reveal those anyway.
    if (measuresClassWeights && needed.includes('classes')) needed.push('expectedCases')
    const names = [...new Set(needed)].filter((name) => !except.includes(name))
    return names.flatMap((name) => {
      const collector = STATISTICS[name].collect(this.#target, minimumSamples, classWeights)
      if (!collector || this.#minCount.count <= 1) return collector ?? []
      return UNDER_MIN_COUNT[name](collector, this.#target, this.#minCount) ?? []
    })
  }
}

function finishAll(collectors: readonly Collector[], prefix: string): Vectors {
  const entries = collectors.flatMap((collector) => Object.entries(collector.finish()))
  const sent = entries.filter(([name]) => prefix === '' || name !== 'confusion')
  return Object.fromEntries(sent.map(([name, vector]) => [prefix + name, vector]))
}

/** Returns undefined if a prediction is not a number. */
function observe(batch: PredictedBatch, target: Target): Observations | undefined {
  const { rows, labels, predictions, weights: ofRows } = batch
  const width = predictions.length / labels.length
  if (width !== 1 && (target.kind !== 'Classes' || width !== target.size)) {
    throw new RangeError(`${predictions.length} predictions do not fit ${labels.length} label values`)
  }
  const isInteger = labels instanceof Int32Array
  const known = new Float64Array(labels).map((label) => (isInteger && label < 0 ? NaN : label))
  // The logits are not copied: with a large vocabulary, they take most of the pod's memory.
  const predicted = known.map((_, at) =>
    width === 1 ? (predictions[at] as number) : findLargest(predictions, at * width, width),
  )
  const isInvalid = target.kind === 'Numbers' ? (value: number) => !Number.isFinite(value) : Number.isNaN
  if (predicted.some((value, at) => isInvalid(value) && !Number.isNaN(known[at]))) return undefined
  const weights = ofRows && known.map((_, at) => ofRows[Math.floor((at * rows) / known.length)] as number)
  if (width > 1 || target.kind === 'Numbers')
    return { labels: known, predicted, logits: predictions, weights }
  return {
    labels: known.map(toYesNo),
    predicted: predicted.map((logit) => Number(logit > 0)),
    logits: predictions,
    weights,
  }
}

function toYesNo(label: number): number {
  return Number.isNaN(label) ? NaN : Number(label > 0.5)
}

/** The first of equal logits wins, as in ONNX's ArgMax. Returns NaN if a logit is NaN. */
function findLargest(logits: Numbers, first: number, width: number): number {
  let best = 0
  let largest = -Infinity
  for (let index = 0; index < width; index++) {
    const logit = logits[first + index] as number
    if (logit <= largest) continue
    if (Number.isNaN(logit)) return NaN
    best = index
    largest = logit
  }
  return best
}

function repeatLastKnown(
  { labels, weights }: Observations,
  lastKnown: Numbers,
  rows: number,
  target: Target,
): Observations {
  const perRow = labels.length / rows
  const columns = lastKnown.length / rows
  const predicted = labels.map((_, at) => {
    const value = lastKnown[Math.floor(at / perRow) * columns + (at % columns)] ?? NaN
    if (target.kind === 'Numbers') return value
    if (value < 0) return NaN
    if (target.kind === 'Labels' || target.size === 2) return toYesNo(value)
    return Number.isInteger(value) && value < target.size ? value : NaN
  })
  return {
    labels: labels.map((label, at) => (Number.isFinite(predicted[at]) ? label : NaN)),
    predicted,
    logits: [],
    weights,
  }
}

function countLabeledRows(labels: Float64Array, rows: number): number {
  const perRow = labels.length / rows
  let count = 0
  for (let first = 0; first < labels.length; first += perRow) {
    count += Number(labels.subarray(first, first + perRow).some((label) => !Number.isNaN(label)))
  }
  return count
}
