import type { ReactNode } from 'react'
import { formatCount } from '#dashboard/display/format.ts'
import { sum } from '#util/sum.ts'
import { DataTable } from './data-table.tsx'
import { Lines, Meter } from './layout.tsx'

type Counts = Record<string, number> | undefined

function sortCounts(counts: Counts): [string, number][] {
  return Object.entries(counts ?? {}).sort(([, a], [, b]) => b - a)
}

export function describeCounts(counts: Counts): string {
  return sortCounts(counts)
    .map(([reason, count]) => `${formatCount(count)} ${reason}`)
    .join(', ')
}

/** Counts by reason, the largest first. */
export function Reasons({
  label,
  counts,
  empty,
}: {
  label: string
  counts: Counts
  empty: string
}): ReactNode {
  const total = sum(Object.values(counts ?? {}))
  return (
    <DataTable
      label={label}
      rows={sortCounts(counts)}
      rowKey={([reason]) => reason}
      empty={empty}
      columns={[
        { title: 'Reason', cell: ([reason]) => <Lines>{reason}</Lines> },
        { title: 'Share', cell: ([, count]) => <Meter value={count} total={total} tone="warn" /> },
        { title: 'Count', isNumeric: true, cell: ([, count]) => formatCount(count) },
      ]}
    />
  )
}
