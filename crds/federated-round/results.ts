// The parts of a FederatedRound's status that describe the quality of its model. All lists are bounded.
import * as z from 'zod'
import { Coverage } from '../common/coverage-fields.ts'
import { MetricError } from './privacy-status.ts'

export const Metrics = z.record(z.string().max(63), z.number()).meta({ maxProperties: 64 })

export const MAX_CLASSES = 100
export const MAX_CONFUSION_CLASSES = 32
export const MAX_OUTLIERS = 50
export const MAX_NOTES = 16

export const count = (what: string): z.ZodInt => z.int().min(0).describe(what)
const NodeName = z.string().max(253).describe('Name of the node.')
const ClassName = z.string().max(256).describe('Name of the class, or its index if the EdgeModel has none.')

const ClassMetrics = z.object({
  name: ClassName,
  support: count('Number of evaluated labels that have this class.'),
  precision: z
    .number()
    .optional()
    .describe('Share of the predictions of this class that were correct. Omitted if it was never predicted.'),
  recall: z
    .number()
    .optional()
    .describe('Share of the labels of this class that the model found. Omitted if it has no labels.'),
})

export const ConfusionRow = z.object({
  label: ClassName,
  predicted: z
    .array(z.int().min(0))
    .max(MAX_CONFUSION_CLASSES)
    .describe("How often this true class was predicted as each class, in the order of the matrix's rows."),
})

const NodeValue = z.object({ node: NodeName, value: z.number().describe('Its value of the metric.') })

const Spread = z.object({
  metric: z.string().max(63).describe('Name of the metric.'),
  worst: NodeValue.describe('The worst node.'),
  median: NodeValue.describe('The median node.'),
  best: NodeValue.describe('The best node.'),
})

export const Baseline = z.object({
  type: z.string().max(63).describe('MostFrequentClass, NoChange or Mean.'),
  metrics: Metrics.describe(
    "The baseline's metrics on the same samples as the model's. A baseline has no loss, and type Mean has no meanAbsoluteError.",
  ),
})

export const EvaluationStatus = z
  .object({
    round: count('The round that was evaluated.'),
    evaluations: count('Nodes that evaluated it.'),
    metrics: Metrics.describe('All scalar metrics.'),
    metricError: MetricError,
    coverage: Coverage,
    nodes: count('Nodes that sent statistics. Metrics that need statistics cover only these nodes.'),
    samples: count('Evaluated samples of the nodes that sent statistics.'),
    withheld: z
      .record(z.string().max(63), z.int().min(0))
      .meta({ maxProperties: 16 })
      .optional()
      .describe(
        'Number of nodes that sent no statistics, by reason: TooFewSamples, NotFinite, Inconsistent, NotSent, Invalid, NotSupported, NoPredictions or Other.',
      ),
    baseline: Baseline.optional().describe('A trivial predictor that the model should beat.'),
    classes: z.array(ClassMetrics).max(MAX_CLASSES).optional().describe('The first 100 classes.'),
    confusion: z
      .array(ConfusionRow)
      .max(MAX_CONFUSION_CLASSES)
      .optional()
      .describe('Confusion matrix. Omitted for more than 32 classes.'),
    spread: z.array(Spread).max(32).optional().describe('How metrics vary between the nodes.'),
    anomalyThreshold: z
      .number()
      .optional()
      .describe(
        'Anomaly scores above this value are anomalies. It is at most 0.6 % above the exact quantile.',
      ),
    notes: z
      .array(z.string().max(512))
      .max(MAX_NOTES)
      .optional()
      .describe('Metrics that are undefined or omitted, and why.'),
  })
  .describe(
    'Details of the newest evaluated round. If the campaign has published its best round, or its last round before training diverged, they describe that round instead.',
  )
export type EvaluationStatus = z.output<typeof EvaluationStatus>

export const InitialStatus = z
  .object({
    evaluations: count('Nodes whose evaluation is in the metrics.'),
    metrics: Metrics.describe('All scalar metrics.'),
    coverage: Coverage,
  })
  .describe('Evaluation of the model before round 1.')

export const HeldOutChangedIn = z
  .int()
  .min(1)
  .describe(
    'First round that a node evaluated on changed held-out samples. If set, the rounds are not comparable and none is the best.',
  )

export const BestStatus = z
  .object({
    round: z.int().min(1).describe('Round number; the earliest of equally good rounds.'),
    metricName: z.string().max(63).describe('The metric that decides: until.metric, or else loss.'),
    metrics: Metrics.describe('All scalar metrics of this round, on the held-out samples.'),
    chosenBy: z
      .string()
      .max(32)
      .optional()
      .describe('Set to Evaluators if their scores chose the round. Omitted if the held-out samples did.'),
    metricError: MetricError,
    coverage: Coverage,
  })
  .describe('The best round so far.')

export const Outliers = z
  .array(
    z.object({
      node: NodeName,
      round: count('Round in which the node stood out.'),
      message: z.string().max(512).describe('How it differs from the other nodes.'),
    }),
  )
  .max(MAX_OUTLIERS)
  .describe('Nodes whose update, loss or surveyed values are far from those of the others. Check their data.')
