// Learning curves. A record is up to 30 s old and a status has only the last ten rounds, so a live curve needs both.
import { keep, omit, selectFields, type Omitted, type Selection } from '#crds/round-summary/rules.ts'
import { getKnownSamples, type RoundSummary } from '#crds/round-summary/summary.ts'
import type { CampaignSource } from './campaign-source.ts'

const IN_CURVE = {
  ...keep('round', 'metrics', 'trainingLoss', 'updates', 'wanted', 'samples', 'completedAt', 'partialTotals'),
  ...keep('evaluations', 'coverage', 'metricError', 'clipping', 'evaluators'),
  ...omit(
    'bytes and totalBytes add up both directions.',
    'bytesUp',
    'bytesDown',
    'totalBytesUp',
    'totalBytesDown',
  ),
  ...omit('seconds is known for the rounds of a status too.', 'startedAt', 'totalSeconds'),
  ...omit('Pages and comparisons read these from the record.', 'baseline', 'spread'),
  ...omit('A record lacks these, so most points would too.', 'trainingMetrics', 'receivedMetrics', 'cutOff'),
  ...omit('No chart shows these yet.', 'attempts', 'late'),
} satisfies Selection<RoundSummary>

export interface CurvePoint extends Omit<RoundSummary, Omitted<typeof IN_CURVE> | 'samples'> {
  /** Absent if `privacy` withholds it. */
  samples?: number | undefined
  /** Seconds from the campaign's start to the end of this round. */
  seconds: number
  /** Bytes of this round. Absent until the record has the round. */
  bytes?: number | undefined
  /** Bytes of all rounds up to this one, including those that were thinned out. */
  totalBytes?: number | undefined
}

export interface Curve {
  /** Ascending by round. */
  points: CurvePoint[]
  /** Number of finished rounds. */
  rounds: number
  /** Finished rounds without a point: the record is thinned, or there is no record. */
  omitted: number
  /** Those among them that the record's next write will add. */
  pending: number
  /** The metrics before round 1. */
  initial?: Record<string, number> | undefined
  /** The first round that was evaluated on other samples. If set, only evaluators can choose a best round. */
  heldOutChangedIn?: number | undefined
}

export function buildCurve(source: CampaignSource): Curve {
  const { campaign, record } = source
  const known: RoundSummary[] = [...(campaign?.status?.history ?? []), ...(record?.spec.rounds ?? [])]
  const byRound = new Map(known.map((round) => [round.round, round]))
  const startMs = Date.parse(getStartTime(source) ?? '')
  const points = [...byRound.values()]
    .sort((a, b) => a.round - b.round)
    .map((round) => toPoint(round, startMs))
  const rounds = points.at(-1)?.round ?? 0
  const initial = (campaign?.status?.initial ?? record?.spec.initial)?.metrics
  const recorded = record?.spec.outcome === 'Running' ? record.spec.roundCounts.finished : rounds
  const pending = Math.max(0, rounds - recorded) - points.filter(({ round }) => round > recorded).length
  return { points, rounds, omitted: rounds - points.length, pending, initial, ...findHeldOutChange(source) }
}

function findHeldOutChange({ campaign, record }: CampaignSource): Pick<Curve, 'heldOutChangedIn'> {
  const heldOutChangedIn = campaign?.status?.heldOutChangedIn ?? record?.spec.heldOutChangedIn
  return heldOutChangedIn === undefined ? {} : { heldOutChangedIn }
}

/** The start of round 1. Without a record, the campaign's creation. */
export function getStartTime({ campaign, record }: CampaignSource): string | undefined {
  return record?.spec.startedAt ?? campaign?.metadata.creationTimestamp
}

function toPoint(recorded: RoundSummary, startMs: number): CurvePoint {
  return {
    ...selectFields(recorded, IN_CURVE),
    samples: getKnownSamples(recorded),
    seconds: Math.max(0, (Date.parse(recorded.completedAt) - startMs) / 1000) || 0,
    bytes: addKnown(recorded.bytesUp, recorded.bytesDown),
    totalBytes: addKnown(recorded.totalBytesUp, recorded.totalBytesDown),
  }
}

function addKnown(up: number | undefined, down: number | undefined): number | undefined {
  return up === undefined && down === undefined ? undefined : (up ?? 0) + (down ?? 0)
}

/** Trainers name their own metrics, and `constructor` is a valid name. */
export function getMetric(
  { metrics }: { metrics: Record<string, number> },
  name: string,
): number | undefined {
  return Object.hasOwn(metrics, name) ? metrics[name] : undefined
}
