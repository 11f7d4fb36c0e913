// The nodes' evaluations, and the results that the hub stores in a round's closed.json. Each round carries the
// campaign-wide results forward, so one write updates all of them and old rounds can be deleted.
import * as z from 'zod'
import { Coverage } from '#federation/wire/reports/coverage.ts'
import { TrainerReport } from '#federation/trainer/report.ts'
import { AcceleratorUse } from '#federation/wire/reports/accelerator.ts'
import { DataReport } from '#federation/wire/reports/data-report.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { FormResults } from '#training/tflite/quantized/verdict.ts'

const Metrics = z.record(z.string(), z.number())
const Ratio = z.object({ sum: z.number(), count: z.number() })

export const EvaluationRecord = z.object({
  participant: z.string(),
  samples: z.number(),
  metrics: Metrics,
  /** The metrics that a container trainer reported as ratios. Its statistics file has them too. */
  ratios: z.record(z.string(), Ratio).optional(),
  /** See EvaluationResult in the proto. */
  noisedMetric: Ratio.optional(),
  /** Digest of the node's feature column names. */
  columns: z.string().optional(),
  heldOutChanged: z.boolean().optional(),
  /** Set if the node is below the floor. With held values, that can be so despite many samples. */
  isBelowFloor: z.boolean().optional(),
  device: AcceleratorUse.optional(),
  data: DataReport.optional(),
  trainer: TrainerReport.optional(),
  /** Set if the node has a statistics file; says whether that includes an initial evaluation. */
  stored: z.object({ initial: z.boolean() }).optional(),
  /** The node's zone in a Statistics task. */
  zone: z.string().optional(),
})
export type EvaluationRecord = z.infer<typeof EvaluationRecord>

/** See Scores in the proto. */
const ScoresRecord = z.object({
  nodes: z.number(),
  expected: z.number(),
  samples: z.number(),
  metrics: Metrics,
  base: Metrics,
  basis: z.string(),
  issues: z.array(z.object({ node: z.string(), reason: z.string(), message: z.string() })),
  skipped: Metrics,
  notes: z.array(z.string()),
  comparable: z.object({ basis: z.string(), count: z.number() }).optional(),
})

/** See Comparison in the proto. */
const ComparisonRecord = z.object({
  nodes: z.number(),
  samples: z.number(),
  metrics: Metrics,
  base: Metrics,
  baseline: Metrics,
  wasTrainedOn: z.boolean(),
  balancedSamples: z.number(),
  leftOut: Metrics,
})

/** The combined evaluations of one set of parameters. */
const SummaryRecord = z.object({
  evaluations: z.number(),
  metrics: Metrics,
  /** With a guarantee, the standard deviation of the metric's noise. */
  metricError: z.number().optional(),
  coverage: Coverage.optional(),
  /** An encoded EvaluationDetails message. */
  details: z.base64().optional(),
  scores: ScoresRecord.optional(),
  comparison: ComparisonRecord.extend({ published: ComparisonRecord.optional() }).optional(),
})
export type SummaryRecord = z.infer<typeof SummaryRecord>

/** A round's metric as if all nodes that have ever evaluated had done so. See hub/campaigns/results/ranking.ts. */
const Rank = z.object({ metric: z.string(), value: z.number() })

/** Everything that is needed to publish a round. */
const FinishedRound = z.object({
  round: z.number(),
  parameters: z.object({ digest: z.string(), size: z.number() }),
  participants: z.number(),
  samples: z.number(),
  /** Fewer than half of the round's evaluators reported. */
  isPartlyEvaluated: z.boolean().optional(),
  rank: Rank.optional(),
  summary: SummaryRecord,
  form: FormResults.optional(),
})
export type FinishedRound = z.infer<typeof FinishedRound>

export const Outlier = z.object({ node: z.string(), round: z.number(), message: z.string() })
export type Outlier = z.infer<typeof Outlier>

const OutliersRecord = z.object({
  nodes: z.array(Outlier),
  /** The highest typical value of each compared quantity in any round so far. */
  peaks: z.record(z.string(), z.number()),
})
export type OutliersRecord = z.infer<typeof OutliersRecord>

const ParticipationRecord = z.object({
  /** Above 1 if an older release closed the earlier rounds. */
  sinceRound: z.number(),
  /** For each node, the rounds that asked it in vain. It is 0 once the node has counted in any round. */
  missedRounds: z.array(z.tuple([z.string(), z.number()])),
  /** See UncountedNodes in the proto. */
  uncounted: z
    .object({
      nodes: z.array(z.string()),
      count: z.number(),
      rounds: z.number(),
      others: z.number(),
      sinceRound: z.number(),
      isEarly: z.boolean(),
    })
    .optional(),
})
export type ParticipationRecord = z.infer<typeof ParticipationRecord>

const ResultsRecord = z.object({
  formatVersion,
  summary: SummaryRecord,
  /** Only if the nodes were asked to evaluate a quantized form. */
  form: FormResults.optional(),
  /** Why the summary has no metrics. */
  noMetrics: z.string().optional(),
  /** JSON: the result of a Statistics task. */
  statistics: z.string().optional(),
  /** The parameters that round 1 started from. */
  initial: SummaryRecord.optional(),
  /** See TrainerResults in the proto. */
  trainer: z
    .object({ training: Metrics, received: Metrics, warnings: z.record(z.string(), z.string()) })
    .optional(),
  /** The rank of the newest round that has one. The rounds before `since` lack a node, so they are not comparable. */
  ranking: Rank.extend({
    round: z.number(),
    since: z.number(),
    nodes: z.array(z.object({ node: z.string(), samples: z.number(), value: z.number() })),
  }).optional(),
  /** The best of the rounds before this one. */
  earlierBest: FinishedRound.optional(),
  /** The first round that a node evaluated on other samples than an earlier round. */
  heldOutChangedIn: z.number().optional(),
  /** Set if this round's model is not finite. `lastFinite` can be published instead. */
  divergence: z.object({ sinceRound: z.number(), lastFinite: FinishedRound.optional() }).optional(),
  outliers: OutliersRecord,
  participation: ParticipationRecord.optional(),
  /** Only with masked integers: identifies the summed groups, and names the first round that had other ones. */
  members: z.object({ digest: z.string(), changedIn: z.number().optional() }).optional(),
})
export type ResultsRecord = z.infer<typeof ResultsRecord>

/** The bytes that the campaign's pods downloaded since the previous round closed. */
const SentRecord = z.object({ bytes: z.number(), isPartial: z.boolean().optional() })
export type SentRecord = z.infer<typeof SentRecord>

/** Only the hub writes `results` and `sent`. */
export const ClosedRecord = z.object({
  closedMs: z.number(),
  results: ResultsRecord.optional(),
  sent: SentRecord.optional(),
})
export type ClosedRecord = z.infer<typeof ClosedRecord>
