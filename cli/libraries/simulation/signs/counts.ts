// Signs that a node's samples are far more or fewer than its readings.
import { formatCounts } from '#federation/wire/reports/data-report.ts'
import { SKIP_REASONS, type SkipReason, WANTED_SKIPS } from '#federation/wire/reports/skipped.ts'
import { sum } from '#util/sum.ts'
import type { NodeTable } from './node-table.ts'

const MAX_PER_READING = 5
const MAX_READINGS = 10
/** A step is meant to combine readings, so it is suspect only if it leaves few samples. */
const FEW_SAMPLES = 100

export function listCountSigns({
  dataset,
  rows,
  samples: { rows: samples, skipped = {} },
}: NodeTable): string[] {
  const { readings = rows.rows } = rows
  const countsEvents = dataset.columns?.some(({ aggregate }) => aggregate === 'Count')
  if (samples > MAX_PER_READING * readings && !countsEvents)
    return [
      `${readings} readings of the busiest column became ${samples} samples, so most samples repeat others; raise stepSeconds, or check the data set's time`,
    ]
  const lost = Object.entries(skipped).filter(
    ([reason]) =>
      !WANTED_SKIPS.includes(reason) && ['row', 'sample'].includes(SKIP_REASONS[reason as SkipReason].unit),
  )
  if (sum(lost.map(([, count]) => count)) > samples)
    return [
      `only ${samples} samples are left, because most of the data is skipped (${formatCounts(Object.fromEntries(lost))}); tributary data inspect explains these reasons`,
    ]
  if (readings <= MAX_READINGS * samples || samples >= FEW_SAMPLES) return []
  return [
    `${readings} readings became only ${samples} samples; check the data set's time, groupBy and stepSeconds, and the input's window`,
  ]
}
