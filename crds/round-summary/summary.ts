// The one summary of a finished round. Every status, record, curve and export derives from it; see rules.ts.
import * as z from 'zod'
import { Coverage } from '../common/coverage-fields.ts'
import type { TaskTraits } from '#federation/campaign-types.ts'
import type { RoundState, Scores } from '#federation/wire/generated/tributary.ts'
import { MetricError, RoundClipping } from '../federated-round/privacy-status.ts'
import { Baseline, count, Metrics } from '../federated-round/results.ts'
import { EvaluatorScores } from '../federated-round/evaluators.ts'

export const Late = z
  .object({
    counted: count('Number of updates that were trained for an earlier round but count in this one.'),
    dropped: count('Number of nodes whose update, finished or not, was dropped because it was too late.'),
  })
  .optional()
  .describe('Late updates. Omitted if there are none.')

export const Spread = z
  .array(
    z.object({
      metric: z.string().max(63).describe('Name of the metric.'),
      worst: z.number().describe('The metric on the worst node.'),
      median: z.number().describe('The metric on the median node.'),
      best: z.number().describe('The metric on the best node.'),
    }),
  )
  .max(32)

export const RoundSummary = z.object({
  round: z.int().min(1).describe('Round number, from 1.'),
  attempts: z.int().min(2).optional().describe('Attempts that the round took, if more than one.'),
  updates: count('Number of merged updates. In Evaluation and Statistics tasks, the number of results.'),
  wanted: count(
    'Number of updates that the round expected, normally one per selected node. With overProvision, it expected perRound updates. With FedBuff, it expected bufferSize updates.',
  ),
  samples: count('Number of samples that the merged updates were trained on; 0 if spec.privacy hides it.'),
  evaluations: count('Number of nodes whose evaluations the metrics include.'),
  late: Late,
  metrics: Metrics.describe('Metrics of the merged model over the held-out samples.'),
  metricError: MetricError,
  coverage: Coverage,
  evaluators: EvaluatorScores.optional(),
  clipping: RoundClipping.optional(),
  trainingLoss: z
    .number()
    .optional()
    .describe("Mean of the nodes' loss while training, weighted by samples."),
  trainingMetrics: Metrics.optional().describe(
    'The metrics other than loss that container trainers sent with their updates. Each is a mean over the nodes, weighted by samples.',
  ),
  receivedMetrics: Metrics.optional().describe(
    'Metrics of the model that the nodes received, before they trained it. Only container trainers report them, such as NVFlare scripts. Each is a mean over the nodes. A node whose update was late measured the model of an earlier round.',
  ),
  cutOff: z
    .int()
    .min(1)
    .optional()
    .describe(
      'Number of nodes that were still training when the round closed because it had enough updates. Omitted if there are none.',
    ),
  spread: Spread.optional().describe('How the metrics in metricName and best.metricName vary by node.'),
  startedAt: z.iso.datetime().optional().describe("Start of the round's first attempt."),
  completedAt: z.iso.datetime().describe('Time the round completed.'),
  bytesUp: count("Bytes of the merged updates, as sent to the hub. A zone's sum is one update.").optional(),
  bytesDown: count(
    "Bytes that the hub sent to the campaign's pods since the previous round. Unset if the hub restarted meanwhile.",
  ).optional(),
  totalBytesUp: count('Sum of bytesUp up to this round, including rounds not listed here.').optional(),
  totalBytesDown: count('Sum of bytesDown up to this round, including rounds not listed here.').optional(),
  totalSeconds: z
    .number()
    .min(0)
    .optional()
    .describe('Total duration of this round and all earlier ones, without the pauses between rounds.'),
  partialTotals: z
    .boolean()
    .optional()
    .describe(
      'True if totalBytesUp, totalBytesDown and totalSeconds may be too low, because the hub restarted or did not log some earlier rounds.',
    ),
  baseline: Baseline.optional(),
})
export type RoundSummary = z.output<typeof RoundSummary>

/** The hub adds these fields from its own records when it logs a round. */
export const ONLY_FROM_HUB = [
  'baseline',
  'spread',
  'startedAt',
  'bytesUp',
  'bytesDown',
  'totalBytesUp',
  'totalBytesDown',
  'totalSeconds',
  'partialTotals',
] as const
export type ReportedRound = Omit<RoundSummary, (typeof ONLY_FROM_HUB)[number]>

/** Summarizes the state that the hub discloses. The values are not rounded yet. */
export function toRoundSummary(state: RoundState, { hasUpdates }: TaskTraits): ReportedRound {
  const { attempt, trainingLoss, trainer, cutOff = 0 } = state
  return {
    round: state.round,
    attempts: attempt > 1 ? attempt : undefined,
    updates: state.received,
    wanted: state.wanted,
    samples: state.samples,
    evaluations: state.evaluations,
    late: state.late && state.late.counted + state.late.dropped > 0 ? state.late : undefined,
    metrics: state.metrics,
    metricError: state.metricError,
    coverage: state.coverage,
    evaluators: state.scores && toEvaluatorScores(state.scores),
    clipping: state.clipping,
    trainingLoss: hasUpdates && Number.isFinite(trainingLoss) ? trainingLoss : undefined,
    trainingMetrics: unlessEmpty(trainer?.training),
    receivedMetrics: unlessEmpty(trainer?.received),
    cutOff: cutOff > 0 ? cutOff : undefined,
    completedAt: new Date(state.closedUnixMs).toISOString(),
  } satisfies Record<keyof ReportedRound, unknown>
}

export function toEvaluatorScores({ nodes, expected, samples, metrics, basis }: Scores): EvaluatorScores {
  return { nodes, expected, samples, metrics, ...(basis === '' && { partial: true }) }
}

const unlessEmpty = (metrics: Record<string, number> = {}) =>
  Object.keys(metrics).length > 0 ? metrics : undefined

/** Stored rounds have 0 where `privacy` withholds the count. Exports must not present that as a count. */
export const getKnownSamples = ({ samples }: Pick<RoundSummary, 'samples'>): number | undefined =>
  samples === 0 ? undefined : samples
