// Looks up the results of finished rounds. The best and the last finite round stay available after their directories
// are deleted.
import { isBetter } from '#federation/metrics/settings.ts'
import { summarizeEvaluations } from '#federation/metrics/summarize.ts'
import { EvaluationDetails } from '#federation/wire/generated/tributary.ts'
import { memoizeLast } from '#util/memoize.ts'
import { getTrainer, type TrainerPlan } from '../planned-trainer.ts'
import type { CommitRecord, ResultRecord } from '../store/records.ts'
import type {
  ClosedRecord,
  EvaluationRecord,
  FinishedRound,
  ResultsRecord,
  SummaryRecord,
} from '../store/results.ts'

interface RoundRecords {
  readonly number: number
  readonly commit: CommitRecord | undefined
  readonly result: ResultRecord | undefined
  readonly closed: ClosedRecord | undefined
  readonly evaluations: ReadonlyMap<string, EvaluationRecord>
}

interface CampaignRecords {
  readonly plan: TrainerPlan & {
    readonly bestBy?: string | undefined
    readonly evaluators?: { readonly chooseRound: boolean } | undefined
  }
  readonly rounds: ReadonlyMap<number, RoundRecords>
}

const cacheMeans = memoizeLast<SummaryRecord>()
const cacheFinished = memoizeLast<FinishedRound>()

/** An unfinished round, or one that an older release closed, has only the metrics that need no statistics. */
export function getSummary(round: RoundRecords): SummaryRecord {
  const { closed, evaluations } = round
  if (closed?.results) return closed.results.summary
  return cacheMeans(round, [evaluations.size], () => ({
    evaluations: evaluations.size,
    metrics: summarizeEvaluations([...evaluations.values()], undefined).metrics,
  }))
}

export function encodeDetails(details: EvaluationDetails): string {
  return Buffer.from(EvaluationDetails.encode(details).finish()).toString('base64')
}

export function decodeDetails({ details }: SummaryRecord): EvaluationDetails | undefined {
  return details === undefined ? undefined : EvaluationDetails.decode(Buffer.from(details, 'base64'))
}

/** The campaign-wide results as of the newest finished round. */
export function findNewestResults({ rounds }: Pick<CampaignRecords, 'rounds'>): ResultsRecord | undefined {
  const newestFirst = [...rounds.values()].sort((a, b) => b.number - a.number)
  return newestFirst.find(({ closed }) => closed?.results)?.closed?.results
}

export function findFinishedRound(campaign: CampaignRecords, number: number): FinishedRound | undefined {
  return listFinishedRounds(campaign).find(({ round }) => round === number)
}

/**
 * The earliest finished round with the best value of the plan's `bestBy`. If `bestBy` has changed, the candidates are
 * the retained rounds and the best round by the previous metric. A partly evaluated round counts only if no other round
 * has the metric, because a few easy nodes would make it unbeatable. No round is the best once the held-out samples
 * have changed, because the round with the easiest samples would win.
 */
export function findBestRound(campaign: CampaignRecords): FinishedRound | undefined {
  const { bestBy, evaluators } = campaign.plan
  if (bestBy === undefined) return undefined
  const candidates = evaluators?.chooseRound ? listScored(campaign, bestBy) : listEvaluated(campaign, bestBy)
  const declared = getTrainer(campaign.plan)?.metrics
  let best: Ranked | undefined
  for (const each of candidates) if (!best || isBetter(bestBy, each.value, best.value, declared)) best = each
  return best?.round
}

interface Ranked {
  readonly round: FinishedRound
  readonly value: number
}

function listEvaluated(campaign: CampaignRecords, metric: string): Ranked[] {
  const { heldOutChangedIn, ranking } = findNewestResults(campaign) ?? {}
  if (heldOutChangedIn !== undefined) return []
  const since = ranking?.since ?? 0
  const measured = listFinishedRounds(campaign).filter(
    ({ round, summary }) => round >= since && Object.hasOwn(summary.metrics, metric),
  )
  const preferred = measured.filter((round) => !round.isPartlyEvaluated)
  return (preferred.length > 0 ? preferred : measured).flatMap((round) => {
    const value = getRankedValue(round, metric)
    return value === undefined ? [] : { round, value }
  })
}

/** The rounds that all evaluators have scored. If the evaluators have changed, only the newest ones count. */
function listScored(campaign: CampaignRecords, metric: string): Ranked[] {
  const scored = listFinishedRounds(campaign).flatMap((round) => {
    const { basis = '', metrics = {} } = round.summary.scores ?? {}
    const value = Object.hasOwn(metrics, metric) ? metrics[metric] : undefined
    const isDiverged = campaign.rounds.get(round.round)?.closed?.results?.divergence !== undefined
    return basis === '' || value === undefined || isDiverged ? [] : { round, value, basis }
  })
  return scored.filter(({ basis }) => basis === scored.at(-1)?.basis)
}

const getRankedValue = ({ rank, summary }: FinishedRound, metric: string): number | undefined =>
  rank?.metric === metric ? rank.value : summary.metrics[metric]

/** Whether the round closed with the evaluations of fewer than half of the nodes that were asked. */
export function isPartlyEvaluated({ closed, result, evaluations }: RoundRecords): boolean {
  return closed !== undefined && 2 * evaluations.size < (result?.evaluators.length ?? 0)
}

/** Oldest first. */
function listFinishedRounds(campaign: CampaignRecords): FinishedRound[] {
  const retained = [...campaign.rounds.values()].flatMap((round) => toFinishedRound(round) ?? [])
  const { earlierBest, divergence } = findNewestResults(campaign) ?? {}
  const deleted = [earlierBest, divergence?.lastFinite].flatMap((kept) =>
    kept && !campaign.rounds.has(kept.round) ? kept : [],
  )
  return [...deleted, ...retained].sort((a, b) => a.round - b.round)
}

function toFinishedRound(round: RoundRecords): FinishedRound | undefined {
  const { number, commit, result, closed } = round
  if (!closed || !result || !commit) return undefined
  const ranking = closed.results?.ranking
  return cacheFinished(round, [closed], () => ({
    round: number,
    parameters: result.parameters,
    participants: commit.updates.length,
    samples: commit.updates.reduce((sum, update) => sum + update.samples, 0),
    ...(isPartlyEvaluated(round) && { isPartlyEvaluated: true }),
    ...(ranking?.round === number && { rank: { metric: ranking.metric, value: ranking.value } }),
    summary: getSummary(round),
    ...(closed.results?.form && { form: closed.results.form }),
  }))
}
