// Combines what container trainers reported apart from their evaluations: the metrics of their training, and warnings.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { isPrivate } from '#federation/coordinator/plan/protection.ts'
import { getTrainer } from '#federation/coordinator/planned-trainer.ts'
import type { ResultsRecord } from '#federation/coordinator/store/results.ts'
import { summarizeEvaluations } from '#federation/metrics/summarize.ts'
import { selectWarnings, type UpdateMetrics } from '#federation/trainer/report.ts'

type Results = Pick<ResultsRecord, 'trainer'>

/** A warning stays for the rest of the campaign, because the updates that it concerns stay in the model. */
export function summarizeTrainers({ plan, counted }: Campaign, round: Round, earlier: Results = {}): Results {
  const declared = getTrainer(plan)?.metrics
  if (!declared) return {}
  const reports = [...round.evaluations.values()]
    .flatMap(({ participant, trainer }) => (trainer ? [{ participant, ...trainer }] : []))
    .sort((a, b) => (a.participant < b.participant ? -1 : 1))
  if (reports.length === 0 && !earlier.trainer) return {}
  // A node that failed in this round still reports the metrics of its last update.
  const merged = reports.filter(
    (report) =>
      !isPrivate(plan) && counted.get(round.number).get(report.participant)?.trainedFrom === report.round,
  )
  const average = (kind: keyof UpdateMetrics): Record<string, number> => {
    const nodes = merged.map(({ participant, [kind]: ratios }) => ({
      participant,
      samples: 0,
      metrics: {},
      ratios,
    }))
    const means = Object.entries(summarizeEvaluations(nodes, undefined).metrics)
    return Object.fromEntries(means.filter(([name]) => declared.some(({ as }) => as === name)))
  }
  const firstNodes = { ...earlier.trainer?.warnings }
  for (const report of reports) for (const code of report.warnings) firstNodes[code] ??= report.participant
  // Each node may name other keys, so their union needs the limit too.
  const kept = selectWarnings(Object.keys(firstNodes))
  const warnings = Object.fromEntries(Object.entries(firstNodes).filter(([code]) => kept.includes(code)))
  return { trainer: { training: average('training'), received: average('received'), warnings } }
}
