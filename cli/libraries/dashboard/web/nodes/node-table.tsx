// The nodes of an object, filtered and paged by the hub; or else the problem nodes that its status names.
import type { ReactNode } from 'react'
import { NONE, pluralize } from '#dashboard/display/format.ts'
import type { NodePages } from '#federation/wire/node-pages.ts'
import { type Column, DataTable, Pager, PlainTable } from '../components/data-table.tsx'
import { Filter, Search } from '../components/filters.tsx'
import { Card, Lines, Message, Notes } from '../components/layout.tsx'
import { getStateLabel, getTone, State, type Tone } from '../components/state.tsx'
import { Age } from '../components/time.tsx'
import { setQuery, usePageNumber, useWholeQuery } from '../data/use-query.ts'
import { Loading } from '../shell/page.tsx'
import { describeZone, type MaybeDetail, NO_ZONE, NODES_PER_PAGE } from './use-nodes.ts'

type NodePage = NodePages[keyof NodePages]
type Node = NodePage['items'][number]

interface ProblemNode {
  node: string
  reason: string
  message: string
}

interface Props<Page extends NodePage> {
  title: string
  detail: MaybeDetail<Page>
  /** Between the node's state and its message. */
  columns: (Column<Page['items'][number]> | false)[]
  /** From the status. */
  problems: readonly ProblemNode[] | undefined
  /** Problem nodes that did not fit into the status, if it counts them. */
  unlisted?: number
  tones?: Record<string, Tone>
  filter?: ReactNode
  /** Shown above the table. */
  children?: ReactNode
}

const FILTERS = { zone: '', state: '', node: '', version: '', nodes: '' }

/** Replaces the table's filters, and moves the focus there. */
export function showNodes(filters: Partial<typeof FILTERS>): void {
  setQuery({ ...FILTERS, ...filters })
  const table = document.getElementById('nodes')
  table?.focus({ preventScroll: true })
  table?.scrollIntoView({ block: 'nearest' })
}

export function NodeTable<Page extends NodePage>(props: Props<Page>): ReactNode {
  const { title, detail, filter, children } = props
  const { data, unavailable } = detail
  const query = useWholeQuery()
  const isFiltered = Object.keys(FILTERS).some((name) => query.has(name))
  const controls = (
    <>
      {data && <Filters page={data} />}
      {data && filter}
      {isFiltered && (
        <button type="button" className="link" onClick={() => showNodes({})}>
          Clear filters
        </button>
      )}
    </>
  )
  return (
    <div id="nodes" tabIndex={-1}>
      <Card title={title} controls={controls}>
        {children}
        {data && <Rows {...props} page={data} />}
        {unavailable !== undefined && <Problems {...props} unavailable={unavailable} />}
        {!data && unavailable === undefined && <Loading height={120} />}
      </Card>
    </div>
  )
}

function Filters({ page }: { page: NodePage }): ReactNode {
  const zones = page.zones.map(({ name }) => name).sort()
  return (
    <>
      <Search label="Search nodes" parameter="node" resets="nodes" />
      <Filter
        label="Zone"
        all="All zones"
        parameter="zone"
        resets="nodes"
        values={zones}
        toLabel={describeZone}
      />
      <Filter
        label="State"
        all="All states"
        parameter="state"
        resets="nodes"
        values={Object.keys(page.states)}
        toLabel={getStateLabel}
      />
    </>
  )
}

const NAME: Column<Node> = {
  title: 'Node',
  cell: ({ name, zone }) => <Lines note={zone !== NO_ZONE && zone}>{name}</Lines>,
}
const CONTACT: Column<Node> = {
  title: 'Last contact',
  cell: ({ connected, lastContact }) => (connected ? 'connected' : <Age time={lastContact} />),
}
const MESSAGE: Column<Node> = {
  title: 'Message',
  cell: ({ reason, message }) => <Message>{[reason, message].filter(Boolean).join(': ')}</Message>,
}

function Rows<Page extends NodePage>({
  title,
  page,
  columns,
  tones,
}: Props<Page> & { page: Page }): ReactNode {
  const items: readonly Node[] = page.items
  const state: Column<Node> = {
    title: 'State',
    cell: (node) => <State state={node.state} tone={tones?.[node.state]} />,
  }
  const number = usePageNumber('nodes')
  const isShort = page.next !== undefined && items.length < NODES_PER_PAGE
  return (
    <>
      <PlainTable<Page['items'][number]>
        label={title}
        rows={items}
        rowKey={({ name }) => name}
        columns={[
          NAME,
          state,
          ...columns,
          CONTACT,
          items.some((node) => node.reason ?? node.message) && MESSAGE,
        ]}
        empty={
          page.nodes > 0
            ? 'No node matches the filters on this page.'
            : 'The hub knows no nodes of this object.'
        }
      />
      <Pager
        label={title}
        total={page.matching}
        size={NODES_PER_PAGE}
        page={Math.min(number, Math.ceil(page.matching / NODES_PER_PAGE))}
        onChange={(next) => setQuery({ nodes: String(next) })}
      />
      <Notes
        notes={[...page.notes, isShort && 'Some nodes did not fit on this page. Search for them by name.']}
      />
    </>
  )
}

/** The length of a status's list of nodes. */
const MAX_NAMED = 50

function Problems({
  problems = [],
  unlisted,
  unavailable,
}: Pick<Props<NodePage>, 'problems' | 'unlisted'> & { unavailable: string }): ReactNode {
  const more = unlisted
    ? `Not named in the status: ${pluralize(unlisted, 'more node')}.`
    : problems.length >= MAX_NAMED && `A status names at most ${MAX_NAMED} nodes, so there may be more.`
  return (
    <>
      <Notes notes={[unavailable]} />
      <DataTable
        label="Problem nodes"
        rows={problems}
        rowKey={({ node }, index) => `${node}/${index}`}
        empty="The status names no node with a problem."
        columns={[
          { title: 'Node', cell: ({ node }) => <Lines>{node}</Lines> },
          { title: 'Problem', cell: ({ reason }) => <ProblemState reason={reason} /> },
          { title: 'Message', cell: ({ message }) => <Message>{message || NONE}</Message> },
        ]}
      />
      <Notes notes={[more]} />
    </>
  )
}

function ProblemState({ reason }: { reason: string }): ReactNode {
  return <State state={reason} tone={getTone(reason) === 'bad' ? 'bad' : 'warn'} />
}
