// Records what training pods report: evaluations, survey summaries and failures. Duplicates are harmless.
import { getPlanType } from '#federation/campaign-types.ts'
import { isDigest } from '#util/digest.ts'
import type {
  AggregatorMessage,
  Conflict,
  DataSummary,
  EvaluationResult,
  InitialEvaluation,
  MemberDropped,
  MemberFailure,
  ParticipantFailure,
} from '../../wire/generated/tributary.ts'
import { reduceEvaluation } from './protected-pods.ts'
import { getRoundKind } from './round-kinds.ts'
import { sanitizeComparison, sanitizeForm, validateEvaluation } from './validate-evaluation.ts'
import { saveConflict, recordZoneDrop } from '../updates/accept-update.ts'
import { recordRejection } from '../updates/record-rejection.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import type { FailureRecord } from '../store/records.ts'
import type { EvaluationRecord } from '../store/results.ts'
import { getTrainer } from '../planned-trainer.ts'
import { findTrainingRound } from '../placement.ts'
import { TrainerReport } from '#federation/trainer/report.ts'
import { DataReport } from '#federation/wire/reports/data-report.ts'
import { AcceleratorUse } from '#federation/wire/reports/accelerator.ts'

const MAX_REASON_LENGTH = 64
const MAX_MESSAGE_LENGTH = 1024

/** A node's message as forwarded by its edge controller. */
type ForwardedReport = Exclude<NonNullable<AggregatorMessage['kind']>, { $case: 'hello' | 'report' }>

export async function recordForwarded(
  campaign: Campaign,
  report: ForwardedReport,
  nowMs: number,
): Promise<void> {
  switch (report.$case) {
    case 'evaluation': {
      const { node, result } = report.value
      return result && recordEvaluation(campaign, node, result)
    }
    case 'failure': {
      const { node, failure, attempt } = report.value
      return failure && recordFailure(campaign, node, { ...failure, attempt })
    }
    case 'dropped':
      return recordDropped(campaign, report.value)
    case 'conflict':
      return recordConflict(campaign, report.value, nowMs)
    case 'rejection':
      return recordRejection(campaign, report.value)
  }
}

async function recordDropped(campaign: Campaign, { node, round: number }: MemberDropped): Promise<void> {
  const round = campaign.rounds.get(number)
  if (round) await recordZoneDrop(campaign, round, node)
}

/** @param refusedMs a time on the hub's clock, because an edge controller's clock may be skewed */
async function recordConflict(
  campaign: Campaign,
  { node: participant, round: number, acceptedDigest: accepted, refusedDigest: refused }: Conflict,
  refusedMs: number,
): Promise<void> {
  const round = campaign.rounds.get(number)
  if (!round || !isDigest(accepted) || !isDigest(refused)) return
  await saveConflict(campaign, round, { participant, accepted, refused, refusedMs })
}

export async function recordEvaluation(
  campaign: Campaign,
  node: string,
  reported: EvaluationResult,
): Promise<void> {
  const kind = getRoundKind(campaign.plan)
  const result = reduceEvaluation(campaign.plan, reported)
  const message = kind.validate(campaign.plan, result)
  if (message !== undefined) {
    return recordFailure(campaign, node, { round: result.round, reason: 'EvaluationRefused', message })
  }
  await campaign.lockedFor(node, async () => {
    const round = campaign.rounds.get(result.round)
    if (!round || round.evaluations.has(node)) return
    if (!kind.accepts(round, node, result)) return
    const initial = result.initial && sanitizeInitial(result.initial, campaign)
    const form = campaign.start?.graphs.quantizedForm && result.form && sanitizeForm(result.form)
    await saveEvaluation(
      round,
      { participant: node, zone: kind.findZone?.(campaign.plan, node) },
      { ...result, initial, form, comparison: sanitizeComparison(result.comparison) },
    )
  })
  campaign.changedFor(node)
}

/** The statistics are written first, because the record is the commit point. */
async function saveEvaluation(
  round: Round,
  sender: Pick<EvaluationRecord, 'participant' | 'zone'>,
  result: EvaluationResult,
): Promise<void> {
  const { samples, metrics, noisedMetric, columns, heldOutChanged, statistics, initial, form, comparison } =
    result
  // A newer release may send unknown values. Drop the affected status details, but keep the evaluation.
  const { data: device } = AcceleratorUse.safeParse(result.device)
  const { data } = DataReport.safeParse(result.data)
  const { data: trainer } = TrainerReport.safeParse(result.trainer)
  const stored = (statistics ?? initial ?? form ?? comparison) && { initial: initial !== undefined }
  if (stored) await round.statistics.write(sender.participant, { statistics, initial, form, comparison })
  const ratios = statistics?.ratios && { ratios: statistics.ratios.values }
  const isBelowFloor = statistics?.withheld === 'TooFewSamples' || undefined
  const details = { columns, heldOutChanged, isBelowFloor, device, data, trainer, stored }
  await round.addEvaluation({ ...sender, samples, metrics, noisedMetric, ...ratios, ...details })
}

/** An invalid initial evaluation must not cost the node its evaluation. It is counted as withheld instead. */
function sanitizeInitial(initial: InitialEvaluation, { plan }: Campaign): InitialEvaluation {
  if (validateEvaluation(initial, getTrainer(plan)) === undefined) return initial
  return { samples: 0, metrics: {}, statistics: { values: {}, withheld: 'EvaluationRefused' } }
}

/** Records a node's data summary. The summary is ignored once the campaign has started. */
export async function recordSummary(campaign: Campaign, node: string, summary: DataSummary): Promise<void> {
  if (campaign.start || !campaign.current?.isChosen(node)) return
  const message = campaign.survey?.add(node, summary)
  if (message !== undefined)
    return recordFailure(campaign, node, { round: summary.round, reason: 'SummaryRefused', message })
  campaign.changedFor(node)
}

/** Includes `attempt` if the report might be delivered again during a later attempt. */
type ReportedFailure = ParticipantFailure & Pick<MemberFailure, 'attempt'>

export async function recordFailure(
  campaign: Campaign,
  node: string,
  failure: ReportedFailure,
): Promise<void> {
  await campaign.lockedFor(node, async () => {
    const stale = findTrainingRound(campaign, node)
    const round = failure.round === stale?.number ? stale : campaign.current
    // Ignore failures of earlier rounds. A failure without a round applies to the current one.
    if (!round || (failure.round !== 0 && failure.round !== round.number)) return
    if (round !== stale && round.closed) return
    if ((failure.attempt ?? Number.POSITIVE_INFINITY) < round.attempt.attempt) return
    const during = round !== stale && round.result ? 'evaluation' : 'training'
    await saveFailure(campaign, round, { ...failure, node, during })
  })
  campaign.changedFor(node)
}

async function saveFailure(
  { plan }: Campaign,
  round: Round,
  failure: ReportedFailure & Pick<FailureRecord, 'during'> & { readonly node: string },
): Promise<void> {
  const { node, during } = failure
  const known = round.getFailure(node)
  if (known?.during === during) return
  const cause = limitCause(failure)
  if (known?.during !== 'training' || !getPlanType(plan).runsUserCode)
    return round.addFailure({ participant: node, attempt: round.attempt.attempt, during, ...cause })
  // The training failure stays the one that is shown. A report with an attempt is an edge controller's repeat of it.
  if (failure.attempt === undefined && round.awaitsEvaluation(node))
    await round.addFailure({ ...known, evaluation: cause })
}

export function limitCause({ reason, message }: ParticipantFailure): Omit<ParticipantFailure, 'round'> {
  return { reason: reason.slice(0, MAX_REASON_LENGTH), message: message.slice(0, MAX_MESSAGE_LENGTH) }
}
