// The row of one round. Every row has the same columns, so that engines which infer a schema agree on it. Names are
// lowercase for Athena, and differ from the partition keys. Metric names are values, because users choose them.
import * as z from 'zod'
import type { EvaluatorScores } from '#crds/federated-round/evaluators.ts'
import { keep, omit, toColumns } from '#crds/round-summary/rules.ts'
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import { getKnownSamples } from '#crds/round-summary/summary.ts'
import { name, uid } from '#federation/coordinator/plan/fields.ts'
import { ROW_FORMAT_VERSION } from './layout.ts'

export const ExportedCampaign = z.object({
  uid,
  namespace: name,
  name,
  task: z.enum(['Training', 'Evaluation', 'Statistics']),
  /** Name of the EdgeModel. */
  model: z.string().optional(),
})
export type ExportedCampaign = z.output<typeof ExportedCampaign>

/** JSON.stringify writes NaN and infinities as null. */
export function toLine(campaign: ExportedCampaign, round: LoggedRound): string {
  const row = {
    format_version: ROW_FORMAT_VERSION,
    campaign: campaign.name,
    campaign_uid: campaign.uid,
    task: campaign.task,
    model: campaign.model,
    ...toColumns<LoggedRound, unknown>(round, {
      round: true,
      attempts: { attempts: round.attempts ?? 1 },
      startedAt: { started_at: round.startedAt && toTimestamp(round.startedAt) },
      completedAt: { completed_at: toTimestamp(round.completedAt) },
      ...keep('updates', 'wanted'),
      late: { late_counted: round.late?.counted ?? 0, late_dropped: round.late?.dropped ?? 0 },
      samples: { samples: getKnownSamples(round) },
      evaluations: true,
      bytesUp: 'bytes_up',
      bytesDown: 'bytes_down',
      trainingLoss: 'training_loss',
      baseline: { baseline_type: round.baseline?.type },
      metrics: { metrics: listMetrics(round) },
      metricError: 'metric_error',
      coverage: { covered_nodes: round.coverage?.nodes, eligible_nodes: round.coverage?.eligible },
      evaluators: { evaluators: round.evaluators && toScores(round.evaluators) },
      ...omit('Each entry of metrics has its own.', 'spread'),
      ...omit('A query adds up the rows.', 'totalBytesUp', 'totalBytesDown', 'totalSeconds', 'partialTotals'),
      ...omit('The table has no column for it yet.', 'clipping'),
    }),
  }
  return `${JSON.stringify(row, (_key, value: unknown) => value ?? null)}\n`
}

function listMetrics({ metrics, baseline, spread = [] }: LoggedRound): object[] {
  const baselines = new Map(Object.entries(baseline?.metrics ?? {}))
  return Object.entries(metrics).map(([name, value]) => {
    const { worst, median, best } = { ...spread.find(({ metric }) => metric === name) }
    return { name, value, baseline: baselines.get(name), worst, median, best }
  })
}

function toScores({ nodes, expected, samples, partial = false, metrics }: EvaluatorScores): object {
  const list = Object.entries(metrics).map(([name, value]) => ({ name, value }))
  return { nodes, expected, samples, partial, metrics: list }
}

/** In UTC. Athena's TIMESTAMP has no "T" and no zone. */
function toTimestamp(time: string): string {
  return new Date(time).toISOString().replace('T', ' ').replace('Z', '')
}
