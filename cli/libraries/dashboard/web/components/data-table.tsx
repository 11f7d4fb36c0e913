// Tables that render one page of rows at a time, and scroll sideways inside their card.
import { Pagination, Table } from '@mantine/core'
import { type ReactNode, useState } from 'react'
import { formatCount } from '#dashboard/display/format.ts'
import { setQuery, usePageNumber } from '../data/use-query.ts'
import { Empty } from './layout.tsx'

const PAGE_SIZE = 10

export interface Column<Row> {
  title: string
  /** Replaces the title in the heading. */
  heading?: ReactNode
  isNumeric?: boolean
  cell: (row: Row) => ReactNode
}

interface TableProps<Row> {
  label: string
  /** `false` omits a column. */
  columns: readonly (Column<Row> | false)[]
  rows: readonly Row[]
  rowKey: (row: Row, index: number) => string
  empty?: ReactNode
}

/** Can be focused, so that the keyboard can scroll it. */
export function Scroller({ label, children }: { label: string; children: ReactNode }): ReactNode {
  return (
    <div className="scroller" role="group" aria-label={`${label}, scrollable`} tabIndex={0}>
      {children}
    </div>
  )
}

export function PlainTable<Row>({ label, columns, rows, rowKey, empty }: TableProps<Row>): ReactNode {
  if (rows.length === 0) return empty && <Empty>{empty}</Empty>
  const shown = columns.filter((column) => column !== false)
  return (
    <Scroller label={label}>
      <Table aria-label={label} verticalSpacing={8}>
        <thead>
          <Table.Tr>
            {shown.map(({ title, heading, isNumeric }, index) => (
              <Table.Th key={index} scope="col" data-numeric={isNumeric}>
                {heading ?? title}
              </Table.Th>
            ))}
          </Table.Tr>
        </thead>
        <tbody>
          {rows.map((row, position) => (
            <Table.Tr key={rowKey(row, position)}>
              {shown.map(({ cell, isNumeric }, index) => (
                <Table.Td key={index} data-numeric={isNumeric}>
                  {cell(row)}
                </Table.Td>
              ))}
            </Table.Tr>
          ))}
        </tbody>
      </Table>
    </Scroller>
  )
}

interface PagerProps {
  label: string
  total: number
  size: number
  page: number
  onChange: (page: number) => void
}

export function Pager({ label, total, size, page, onChange }: PagerProps): ReactNode {
  if (total <= size) return null
  const first = (page - 1) * size + 1
  const last = Math.min(page * size, total)
  return (
    <div className="pager">
      <span className="muted">{`${formatCount(first)}–${formatCount(last)} of ${formatCount(total)}`}</span>
      <Pagination
        role="group"
        aria-label={`Pages of ${label}`}
        size="sm"
        gap={4}
        total={Math.ceil(total / size)}
        value={page}
        onChange={onChange}
        getItemProps={(number) => ({ 'aria-label': `Page ${number}` })}
        getControlProps={(control) => ({ 'aria-label': `${control === 'next' ? 'Next' : 'Previous'} page` })}
      />
    </div>
  )
}

interface PagedProps<Item> {
  label: string
  items: readonly Item[]
  size?: number | undefined
  /** Keeps the page number in the address, under this name. */
  parameter?: string | undefined
  children: (items: readonly Item[]) => ReactNode
}

export function Paged<Item>({
  label,
  items,
  size = PAGE_SIZE,
  parameter,
  children,
}: PagedProps<Item>): ReactNode {
  const [local, setLocal] = useState(1)
  const inAddress = usePageNumber(parameter ?? '')
  const page = Math.max(1, Math.min(parameter ? inAddress : local, Math.ceil(items.length / size)))
  const onChange = parameter ? (next: number) => setQuery({ [parameter]: String(next) }) : setLocal
  return (
    <>
      {children(items.slice((page - 1) * size, page * size))}
      <Pager label={label} total={items.length} size={size} page={page} onChange={onChange} />
    </>
  )
}

export function DataTable<Row>(
  props: TableProps<Row> & Pick<PagedProps<Row>, 'size' | 'parameter'>,
): ReactNode {
  return (
    <Paged label={props.label} items={props.rows} size={props.size} parameter={props.parameter}>
      {(rows) => <PlainTable {...props} rows={rows} />}
    </Paged>
  )
}
