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
    counted: count('Updates in this round that were trained from the parameters of an earlier round.'),
    dropped: count('Nodes that submitted an update, or were still training, after it could no longer count.'),
  })
  .optional()
  .describe('Late updates. Omitted if there are none.')

export const Spread = z
  .array(
    z.object({
      metric: z.string().max(63).describe('Name of the metric.'),
      worst: z.number().describe('Value of the worst node.'),
      median: z.number().describe('Value of the median node.'),
      best: z.number().describe('Value of the best node.'),
    }),
  )
  .max(32)

export const RoundSummary = z.object({
  round: z.int().min(1).describe('Round number, from 1.'),
  attempts: z.int().min(2).optional().describe('Attempts that the round took. Omitted for one.'),
  updates: count('Merged updates, or results if the task does not train.'),
  wanted: count(
    'Expected updates: one per selected node. With overProvision, this is perRound. With FedBuff, it is the buffer size.',
  ),
  samples: count('Training samples behind the merged model; 0 if privacy withholds them.'),
  evaluations: count('Nodes whose evaluation is in the metrics.'),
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
    'Means of the other declared metrics that container trainers sent with their updates, weighted by samples.',
  ),
  receivedMetrics: Metrics.optional().describe(
    "Means of the metrics that container trainers measured before they trained, such as an NVFlare script's score. They describe the model that this round started from, or an older one for a late update.",
  ),
  cutOff: z
    .int()
    .min(1)
    .optional()
    .describe(
      'Nodes that were asked, but still working when the round had enough updates. Omitted if there are none.',
    ),
  spread: Spread.optional().describe('How metricName and best.metricName vary between the nodes.'),
  startedAt: z.iso.datetime().optional().describe("Start of the round's first attempt."),
  completedAt: z.iso.datetime().describe('Time the round completed.'),
  bytesUp: count('Size of the merged updates as the hub received them. A zone sum counts once.').optional(),
  bytesDown: count(
    "Bytes that the hub sent to the campaign's pods since the previous round. Unset if the hub restarted meanwhile.",
  ).optional(),
  totalBytesUp: count('Sum of bytesUp over all rounds so far, including thinned ones.').optional(),
  totalBytesDown: count('Sum of bytesDown over all rounds so far, including thinned ones.').optional(),
  totalSeconds: z
    .number()
    .min(0)
    .optional()
    .describe('Duration of all rounds so far, including thinned ones, without the time between rounds.'),
  partialTotals: z
    .boolean()
    .optional()
    .describe(
      'True if the totals are lower bounds, because the hub restarted or did not log earlier rounds.',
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
