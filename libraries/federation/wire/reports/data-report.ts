// A node's data set report, and the rule for warning about dropped data.
import * as z from 'zod'
import { formatPercent } from '#util/text/percent.ts'

import { SKIP_REASONS, type SkipReason, WANTED_SKIPS } from './skipped.ts'

/** This limit applies both to a single report and to a sum of reports. */
export const MAX_REASONS = 64
export const MAX_NOTES = 10
export const MAX_NOTE_LENGTH = 512
/** Dropping more than this share of the data triggers a warning. */
const WARNING_SHARE = 0.01

/** Capped so that fleet-wide sums remain safe integers. */
const Count = z.int().min(0).max(1e11)

/** The schema also accepts unknown reasons, because a later release may add some. */
export const SkipCounts = z
  .record(z.string().regex(/^[a-z][A-Za-z0-9]{0,62}$/), Count)
  .refine((counts) => Object.keys(counts).length <= MAX_REASONS)
export type SkipCounts = Readonly<Record<string, number>>

export const DataReport = z.object({
  rows: Count,
  samples: Count,
  skipped: SkipCounts,
  notes: z
    .array(z.string())
    .transform((notes) => notes.slice(0, MAX_NOTES).map((note) => note.slice(0, MAX_NOTE_LENGTH))),
})
export type DataReport = z.infer<typeof DataReport>

/** Sums the counts and sorts them by reason. Keeps only the most frequent reasons, to bound the result's size. */
export function sumCounts(all: Iterable<SkipCounts>): Record<string, number> {
  const sums = new Map<string, number>()
  for (const counts of all)
    for (const [reason, count] of Object.entries(counts)) sums.set(reason, (sums.get(reason) ?? 0) + count)
  const byReason = ([one]: [string, number], [other]: [string, number]): number => (one < other ? -1 : 1)
  const frequent = [...sums].sort((one, other) => other[1] - one[1] || byReason(one, other))
  return Object.fromEntries(frequent.slice(0, MAX_REASONS).sort(byReason))
}

/** Formats counts in descending order, such as `invalidTime 3, comment 1`. */
export function formatCounts(counts: SkipCounts): string {
  return Object.entries(counts)
    .sort(([, one], [, other]) => other - one)
    .map(([reason, count]) => `${reason} ${count}`)
    .join(', ')
}

/** Undefined unless the node drops more than `limit` of its data, by default 1 %. */
export function describeLoss(
  { rows, samples, skipped }: DataReport,
  limit = WARNING_SHARE,
): string | undefined {
  const lostRows = filterLosses(skipped, 'row')
  const lostSamples = filterLosses(skipped, 'sample')
  const share = 1 - keptShare(rows, lostRows) * keptShare(samples, lostSamples)
  // The margin absorbs rounding at exactly 1 %.
  if (share <= limit + 1e-12) return undefined
  return `${formatPercent(share)} of the data is dropped: ${formatCounts({ ...lostRows, ...lostSamples })}`
}

/** Human-readable lines with the skip counts and notes. Empty if there is nothing to report. */
export function describeData(report: DataReport): string[] {
  const { samples, skipped, notes } = report
  const counts = formatCounts(skipped)
  const loss = describeLoss(report)
  return [...(counts ? [`${samples} samples; skipped: ${counts}`] : []), ...(loss ? [loss] : []), ...notes]
}

/** Excludes the reasons that the manifests ask for, because no data is lost by them. */
function filterLosses(skipped: SkipCounts, unit: 'row' | 'sample'): SkipCounts {
  const isLoss = (reason: string): boolean =>
    reason !== 'gap' &&
    !WANTED_SKIPS.includes(reason) &&
    Object.hasOwn(SKIP_REASONS, reason) &&
    SKIP_REASONS[reason as SkipReason].unit === unit
  return Object.fromEntries(Object.entries(skipped).filter(([reason]) => isLoss(reason)))
}

function keptShare(kept: number, lost: SkipCounts): number {
  const total = Object.values(lost).reduce((sum, count) => sum + count, kept)
  return total === 0 ? 1 : kept / total
}
