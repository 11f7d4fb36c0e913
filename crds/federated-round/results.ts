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
const ClassName = z.string().max(256).describe('Name of the class, or its index if classes have no names.')

const ClassMetrics = z.object({
  name: ClassName,
  support: count('Number of evaluated labels that belong to this class.'),
  precision: z
    .number()
    .optional()
    .describe('Share of the predictions of this class that were correct. Omitted if it was never predicted.'),
  recall: z
    .number()
    .optional()
    .describe("Share of this class's labels that were predicted correctly. Omitted if there are none."),
})

export const ConfusionRow = z.object({
  label: ClassName,
  predicted: z
    .array(z.int().min(0))
    .max(MAX_CONFUSION_CLASSES)
    .describe("How often this row's class was predicted as each class. The counts follow the row order."),
})

const NodeValue = z.object({ node: NodeName, value: z.number().describe('The metric on this node.') })

const Spread = z.object({
  metric: z.string().max(63).describe('Name of the metric.'),
  worst: NodeValue.describe('The worst node.'),
  median: NodeValue.describe('The median node.'),
  best: NodeValue.describe('The best node.'),
})

export const Baseline = z.object({
  type: z.string().max(63).describe('MostFrequentClass, Mean, or NoChange (repeats the last known value).'),
  metrics: Metrics.describe(
    "The baseline's metrics, computed on the same samples as the model's metrics. They never include loss. For type Mean, they also lack meanAbsoluteError.",
  ),
})

export const EvaluationStatus = z
  .object({
    round: count('The round that was evaluated.'),
    evaluations: count('Number of nodes that evaluated the round.'),
    metrics: Metrics.describe('All scalar metrics.'),
    metricError: MetricError,
    coverage: Coverage,
    nodes: count(
      'Number of nodes that sent statistics: the counts and sums that metrics such as macroF1 and auc are computed from. Such metrics cover only these nodes.',
    ),
    samples: count('Number of samples evaluated by the nodes that sent statistics.'),
    withheld: z
      .record(z.string().max(63), z.int().min(0))
      .meta({ maxProperties: 16 })
      .optional()
      .describe(
        'Number of nodes that metrics such as macroF1 leave out, by reason. These nodes did not send the counts and sums that such metrics need. The reasons are TooFewSamples, NotFinite, Inconsistent, NotSent, Invalid, NotSupported, NoPredictions and Other.',
      ),
    baseline: Baseline.optional().describe('A trivial predictor that the model should beat.'),
    classes: z.array(ClassMetrics).max(MAX_CLASSES).optional().describe('Metrics of the first 100 classes.'),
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
        "A sample whose anomaly score is above this threshold is an anomaly. If the EdgeModel's anomalyQuantile is 0.99, the threshold is the 99th percentile of the held-out samples' scores. It is an estimate, and at most 0.6 % too high.",
      ),
    notes: z
      .array(z.string().max(512))
      .max(MAX_NOTES)
      .optional()
      .describe('Metrics that are undefined or omitted, and why.'),
  })
  .describe(
    'Detailed results of the newest evaluated round. If the campaign published an earlier round instead, such as the best one or the last before training diverged, this field describes that round.',
  )
export type EvaluationStatus = z.output<typeof EvaluationStatus>

export const InitialStatus = z
  .object({
    evaluations: count('Number of nodes whose evaluations the metrics include.'),
    metrics: Metrics.describe('All scalar metrics.'),
    coverage: Coverage,
  })
  .describe('Evaluation of the model before round 1.')

export const HeldOutChangedIn = z
  .int()
  .min(1)
  .describe(
    "The first round in which a node's held-out samples had changed. If this field is set, the metrics of different rounds are not comparable, so no round counts as the best.",
  )

export const BestStatus = z
  .object({
    round: z.int().min(1).describe('Number of the best round. In a tie, the earliest round wins.'),
    metricName: z.string().max(63).describe('The metric that ranks rounds: until.metric if set, else loss.'),
    metrics: Metrics.describe('All scalar metrics of this round, on the held-out samples.'),
    chosenBy: z
      .string()
      .max(32)
      .optional()
      .describe("Set to Evaluators if the evaluators' scores chose the round. Otherwise omitted."),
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
