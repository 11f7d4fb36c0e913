// Builds a CampaignRecord's spec from a campaign and its rounds. Pure. Rounds of the previous record are only ever
// thinned, so a hub that has lost its data cannot empty a record.
import { withCoverageColumn } from '../common/coverage.ts'
import { COPY_OF_LABEL } from '../common/names.ts'
import type { FederatedRoundSpec, FederatedRoundStatus } from '../federated-round/federated-round.ts'
import { formatMetricValue } from '../federated-round/privacy-status.ts'
import type { EvaluationStatus } from '../federated-round/results.ts'
import { getCampaignType } from '../federated-round/spec-access.ts'
import { toRecordedRound, type LoggedRound, type RecordedRound } from '../round-summary/stored.ts'
import type { CampaignRecordSpec } from './campaign-record.ts'
import { MAX_SPEC_BYTES, measureJson, RECORD_FORMAT_VERSION } from './limits.ts'
import { toRecordedSpec } from './recorded-spec.ts'
import { rankRounds, toBestDetails, toRecordedScores, toRecordedStatistics, type Best } from './results.ts'
import { thinRounds } from './thinning.ts'
import { getEffectiveSpec, type StoredCampaign } from '../federated-round/effective.ts'

/** A FederatedRound. */
export interface RecordedCampaign {
  readonly metadata: StoredCampaign['metadata'] & {
    readonly name: string
    readonly uid?: string | undefined
    readonly labels?: Readonly<Record<string, string>> | undefined
    readonly creationTimestamp?: string | undefined
    readonly deletionTimestamp?: string | undefined
  }
  readonly spec: FederatedRoundSpec
  readonly status?: FederatedRoundStatus | undefined
}

export interface Progress {
  readonly nowMs: number
  /** Rounds from the hub's log, in any order. The status and the previous record supply others. */
  readonly rounds: readonly LoggedRound[]
  /** Rounds in the log that the caller skipped, because thinning would drop them. */
  readonly skipped?: { readonly rounds: readonly number[]; readonly stride: number } | undefined
  /** The best round with its details. Default: that of the status, which has details only for one round. */
  readonly best?:
    | (Pick<Best, 'metricName' | 'chosenBy'> & { readonly evaluation: EvaluationStatus })
    | undefined
  readonly heldOutChangedIn?: number | undefined
}

type Summary = Omit<CampaignRecordSpec, 'updatedAt' | 'roundCounts' | 'rounds'>

export function buildRecord(
  campaign: RecordedCampaign,
  progress: Progress,
  previous?: CampaignRecordSpec,
): CampaignRecordSpec {
  const { metadata, status = {} } = campaign
  const described = describeCampaign(campaign, progress.nowMs, previous)
  const { metric, metricName, baseVersion, modelVersion, publishedRound, initial, statistics } = status
  const summary: Summary = {
    formatVersion: RECORD_FORMAT_VERSION,
    campaign: described,
    ...describeOutcome(status, metadata.deletionTimestamp),
    startedAt: previous?.startedAt ?? described.createdAt,
    ...withoutUndefined({ metric, metricName, baseVersion, modelVersion, publishedRound, initial }),
    ...withoutUndefined({ metricCoverage: status.metricCoverage, guarantee: status.privacy?.guarantee }),
    ...(status.evaluators && { evaluators: toRecordedScores(status.evaluators) }),
    ...(statistics && { statistics: toRecordedStatistics(statistics) }),
  }
  // The previous coverage must not outlive its metric.
  const kept = previous && metric !== undefined ? withoutCoverage(previous) : previous
  return addProgress({ ...kept, ...summary }, progress, { previous, status })
}

/** Ends the record of a campaign whose FederatedRound has vanished at an unknown time. */
export function closeRecord(previous: CampaignRecordSpec, progress: Progress): CampaignRecordSpec {
  const { best } = previous
  const record = addProgress(previous, progress, { previous, status: best ? { best } : {} })
  if (record.outcome !== 'Running') return record
  return { ...record, outcome: 'Deleted', endedAt: record.rounds.at(-1)?.completedAt ?? previous.updatedAt }
}

function describeCampaign(
  campaign: RecordedCampaign,
  nowMs: number,
  previous: CampaignRecordSpec | undefined,
): CampaignRecordSpec['campaign'] {
  const { metadata, spec } = campaign
  const { uid = '', creationTimestamp: createdAt = toTime(nowMs) } = metadata
  const copyOf = metadata.labels?.[COPY_OF_LABEL]
  const original = previous?.campaign ?? { uid, createdAt }
  return {
    name: metadata.name,
    uid: original.uid,
    createdAt: original.createdAt,
    task: getCampaignType(spec).task,
    ...withoutUndefined({
      model: spec.modelRef?.name,
      copyOf: copyOf === '' ? undefined : copyOf,
    }),
    ...toRecordedSpec(getEffectiveSpec(campaign)),
  }
}

/** Omits the condition's message, which may name nodes. */
function describeOutcome(
  { conditions = [], history = [] }: FederatedRoundStatus,
  deletedAt: string | undefined,
): Pick<Summary, 'outcome' | 'reason' | 'endedAt'> {
  const end = conditions.find(
    ({ type, status }) => status === 'True' && ['Complete', 'Failed'].includes(type),
  )
  if (!end)
    return deletedAt === undefined ? { outcome: 'Running' } : { outcome: 'Deleted', endedAt: deletedAt }
  const outcome = end.type === 'Complete' ? 'Completed' : 'Failed'
  const beforeRestore = end.reason === 'Restored' ? history[0]?.completedAt : undefined
  return { outcome, reason: end.reason.slice(0, 64), endedAt: beforeRestore ?? end.lastTransitionTime }
}

interface Known {
  readonly previous: CampaignRecordSpec | undefined
  readonly status: FederatedRoundStatus
}

function addProgress(described: Summary, progress: Progress, known: Known): CampaignRecordSpec {
  const { previous, status } = known
  const { best: recorded, ...unranked } = described
  const heldOutChangedIn = progress.heldOutChangedIn ?? status.heldOutChangedIn
  const summary = { ...unranked, ...withoutUndefined({ heldOutChangedIn }) }
  const all = mergeRounds(status.history ?? [], previous?.rounds ?? [], progress.rounds)
  const best = chooseBest(all, { ...summary, best: recorded }, progress, status)
  const baseline = all.findLast((round) => round.baseline)?.baseline ?? status.evaluation?.baseline
  const updated = {
    ...withLastMetric(summary, all.at(-1)),
    ...withoutUndefined({ best, baseline }),
    startedAt: findStart(summary, all[0]),
    updatedAt: toTime(progress.nowMs),
  }
  const shown = [summary.metricName, best?.metricName]
  const { rounds, stride } = thinRounds(
    all.map((round) => toRecordedRound(round, shown)),
    {
      stride: Math.max(previous?.roundCounts.stride ?? 1, progress.skipped?.stride ?? 1),
      bestRound: best?.round,
      maxBytes: MAX_SPEC_BYTES - measureJson({ ...updated, rounds: [] }) - ROUND_COUNTS_BYTES,
    },
  )
  const finished = all.at(-1)?.round ?? 0
  const missing = countMissing(
    [...all.map(({ round }) => round), ...(progress.skipped?.rounds ?? [])],
    finished,
    previous,
  )
  const thinned = finished - rounds.length - missing
  return { ...updated, roundCounts: { finished, kept: rounds.length, thinned, missing, stride }, rounds }
}

/** Also leaves room for the `endedAt` of `closeRecord`. */
const ROUND_COUNTS_BYTES = 192

/** The log can be ahead of the status. A completed campaign may show its best round instead of its last. */
function withLastMetric(summary: Summary, last: RecordedRound | undefined): Summary {
  const { outcome, metricName = '' } = summary
  if (outcome === 'Completed' || !last || !Object.hasOwn(last.metrics, metricName)) return summary
  const metric = formatMetricValue(last.metrics[metricName] ?? 0, last.metricError)
  return { ...withoutCoverage(summary), metric, ...withCoverageColumn(last.coverage) }
}

const withoutCoverage = ({ metricCoverage: _coverage, ...summary }: Summary): Summary => summary

/** A restored campaign was created after its rounds. */
function findStart({ startedAt }: Summary, first: RecordedRound | undefined): string {
  if (!first) return startedAt
  const earliest = first.startedAt ?? first.completedAt
  const isExact = first.round === 1 && first.startedAt !== undefined
  return isExact || Date.parse(earliest) < Date.parse(startedAt) ? earliest : startedAt
}

/** A later list takes precedence. Returns the rounds oldest first. */
function mergeRounds(...lists: (readonly LoggedRound[])[]): LoggedRound[] {
  const byNumber = new Map(lists.flat().map((round) => [round.round, round]))
  return [...byNumber.values()].sort((a, b) => a.round - b.round)
}

function chooseBest(
  rounds: readonly RecordedRound[],
  { best: previous, campaign, heldOutChangedIn }: Summary,
  progress: Progress,
  status: FederatedRoundStatus,
): Best | undefined {
  const ranked = [progress.best && toBest(progress.best), status.best]
  // Only the hub knows which of the evaluators' scores are comparable, so their rounds are never ranked here.
  const candidates = campaign.spec.evaluators?.chooseRound
    ? [...ranked, previous].filter((each) => each?.chosenBy)
    : heldOutChangedIn === undefined
      ? [...ranked, rankRounds(rounds, campaign.spec), previous].filter((each) => !each?.chosenBy)
      : []
  const best = candidates.find((each) => each !== undefined)
  if (!best) return undefined
  const details = [progress.best?.evaluation, status.evaluation].find((each) => each?.round === best.round)
  const { chosenBy: _chosenBy, ...known } = { ...(previous?.round === best.round && previous) }
  return { ...known, ...best, ...(details && toBestDetails(details)) }
}

function toBest({ evaluation: { round, metrics }, ...choice }: NonNullable<Progress['best']>): Best {
  return { round, ...choice, metrics }
}

/** Adds the gaps among the new rounds. The count decreases again if earlier rounds turn up. */
function countMissing(
  seen: readonly number[],
  finished: number,
  previous: CampaignRecordSpec | undefined,
): number {
  const before = previous?.roundCounts ?? { finished: 0, missing: 0 }
  const distinct = [...new Set(seen)]
  const added = distinct.filter((round) => round > before.finished).length
  return Math.max(
    0,
    Math.min(before.missing + finished - before.finished - added, finished - distinct.length),
  )
}

const toTime = (unixMs: number): string => new Date(unixMs).toISOString()

type Defined<T> = { [Key in keyof T]?: Exclude<T[Key], undefined> }

function withoutUndefined<T extends object>(fields: T): Defined<T> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as Defined<T>
}
