// A table of PrivacyBudgets, or why they cannot be shown.
import type { ReactNode } from 'react'
import type { BudgetRow, Detail } from '#dashboard/api.ts'
import { formatCount, NONE } from '#dashboard/display/format.ts'
import { type Column, DataTable } from './data-table.tsx'
import { Card, Empty, Lines, Meter } from './layout.tsx'

const COLUMNS: Column<BudgetRow>[] = [
  { title: 'Name', cell: ({ name, namespace }) => <Lines note={namespace}>{name}</Lines> },
  { title: 'Data set', cell: ({ dataset }) => <Lines>{dataset}</Lines> },
  { title: 'Protects', cell: ({ protects }) => protects },
  { title: 'Epsilon, with reservations', cell: (row) => <Usage {...row} /> },
  { title: 'Spent', isNumeric: true, cell: ({ spentEpsilon }) => spentEpsilon ?? NONE },
  { title: 'Delta', isNumeric: true, cell: ({ delta }) => delta.toExponential() },
  { title: 'Campaigns', isNumeric: true, cell: ({ campaigns }) => formatCount(campaigns) },
]

function Usage({ epsilon, limit, problem }: BudgetRow): ReactNode {
  // A damaged account has the epsilon "unbounded".
  const value = Number(epsilon ?? 0)
  const isWithin = value <= limit && problem === undefined
  return (
    <Lines note={problem}>
      {epsilon ?? NONE} of {limit}
      <Meter value={value <= limit ? value : limit} total={limit} tone={isWithin ? 'busy' : 'bad'} />
    </Lines>
  )
}

/** Without `empty`, there is no card unless it has something to show. */
export function Budgets({
  budgets,
  empty,
}: {
  budgets: Detail<BudgetRow[]>
  empty?: string | undefined
}): ReactNode {
  const { data, unavailable } = budgets
  if (data?.length === 0 && empty === undefined) return null
  return (
    <Card title="Privacy budgets">
      {data ? (
        <DataTable
          label="Privacy budgets"
          rows={data}
          rowKey={({ namespace, name }) => `${namespace}/${name}`}
          columns={COLUMNS}
          empty={empty}
        />
      ) : (
        <Empty>{unavailable}</Empty>
      )}
    </Card>
  )
}
