// A filterable list of campaigns, from which some can be selected for a comparison.
import { Checkbox } from '@mantine/core'
import type { ReactNode } from 'react'
import { Link } from 'wouter'
import { appendCoverage } from '#crds/common/coverage.ts'
import type { CampaignRow } from '#dashboard/api.ts'
import type { ChartSpec } from '#dashboard/display/chart.ts'
import { formatCount, formatNoisy, NONE } from '#dashboard/display/format.ts'
import { MAX_COMPARED } from '#insights/comparison/comparison.ts'
import { Canvas } from '../charts/chart.tsx'
import { toCampaignKey, toPath } from '../data/paths.ts'
import { setQuery, useQuery, useWholeQuery } from '../data/use-query.ts'
import { type Column, DataTable } from './data-table.tsx'
import { Filter, matchesSearch, Search } from './filters.tsx'
import { Card, Lines, Meter, Notes } from './layout.tsx'
import { getStateLabel, getTone, State } from './state.tsx'
import { Age } from './time.tsx'

const PAGE = 'campaigns'

export function useSelection(): string[] {
  return [...new Set(useWholeQuery().getAll('c'))]
}

interface Props {
  title: string
  campaigns: readonly CampaignRow[]
  isLoadingRecords?: boolean
  empty: string
  controls?: ReactNode
}

export function CampaignTable({ title, campaigns, isLoadingRecords, empty, controls }: Props): ReactNode {
  const search = useQuery('search')
  const phase = useQuery('phase')
  const selection = useSelection()
  const rows = campaigns.filter(
    (row) =>
      [row.phase, ''].includes(phase) &&
      matchesSearch(search, `${row.ref.namespace}/${row.ref.name}`, row.model),
  )
  const phases = campaigns.map((row) => row.phase).sort()
  const filters = (
    <>
      <Search label="Search campaigns" parameter="search" resets={PAGE} />
      <Filter
        label="Phase"
        all="All phases"
        parameter="phase"
        resets={PAGE}
        values={phases}
        toLabel={getStateLabel}
      />
      {controls}
    </>
  )
  return (
    <Card title={title} controls={campaigns.length > 0 && filters}>
      <DataTable
        label="Campaigns"
        parameter={PAGE}
        rows={rows}
        rowKey={({ ref }) => toCampaignKey(ref)}
        columns={[createSelectColumn(selection), ...COLUMNS]}
        empty={campaigns.length > 0 ? 'No campaign matches the filters.' : empty}
      />
      <Notes
        notes={[
          selection.length >= MAX_COMPARED && `At most ${MAX_COMPARED} campaigns can be compared.`,
          isLoadingRecords && 'Deleted campaigns are still loading.',
        ]}
      />
    </Card>
  )
}

function createSelectColumn(selection: string[]): Column<CampaignRow> {
  return {
    title: 'Compare',
    heading: <span className="hidden">Compare</span>,
    cell: ({ ref }) => {
      const key = toCampaignKey(ref)
      const isSelected = selection.includes(key)
      return (
        <Checkbox
          className="select"
          size="xs"
          radius="sm"
          aria-label={`Compare ${ref.namespace}/${ref.name}`}
          checked={isSelected}
          disabled={!isSelected && selection.length >= MAX_COMPARED}
          onChange={() =>
            setQuery({ c: isSelected ? selection.filter((each) => each !== key) : [...selection, key] })
          }
        />
      )
    },
  }
}

function createTrend({ metric, trend }: CampaignRow): ChartSpec {
  return {
    type: 'sparkline',
    x: { title: 'Round', unit: 'count' },
    y: { title: metric?.name ?? 'Metric', unit: 'number' },
    series: [{ label: 'Last rounds', style: 0, points: trend.map((y, x) => ({ x, y })) }],
  }
}

export function ModelLink({ row: { ref, model, run } }: { row: CampaignRow }): ReactNode {
  if (!model || run) return model ?? NONE
  return <Link href={toPath('models', { namespace: ref.namespace, name: model })}>{model}</Link>
}

const COLUMNS: Column<CampaignRow>[] = [
  {
    title: 'Name',
    cell: ({ ref, name, task, run }) => (
      <Lines
        note={[ref.namespace, task !== 'Training' && task, ref.kind === 'records' && !run && 'deleted']
          .filter(Boolean)
          .join(' · ')}
      >
        <Link href={toPath(ref.kind, ref)}>{run ? `${name}@${run}` : name}</Link>
      </Lines>
    ),
  },
  { title: 'Phase', cell: ({ phase }) => <State state={phase} /> },
  {
    title: 'Round',
    cell: ({ round, rounds, phase }) =>
      phase === 'Completed' ? (
        formatCount(round)
      ) : (
        <>
          {formatCount(round)} <span className="muted">of {formatCount(rounds)}</span>
          <Meter value={round} total={rounds} tone={getTone(phase)} />
        </>
      ),
  },
  {
    title: 'Updates',
    cell: ({ updates }) =>
      updates?.wanted ? `${formatCount(updates.received)} of ${formatCount(updates.wanted)}` : NONE,
  },
  {
    title: 'Metric',
    cell: ({ metric }) => (
      <Lines note={metric && appendCoverage(metric.name, metric.coverage)}>
        {formatNoisy(metric?.value, metric?.error)}
      </Lines>
    ),
  },
  {
    title: 'Trend',
    cell: (row) => (row.trend.length > 1 ? <Canvas spec={createTrend(row)} className="sparkline" /> : NONE),
  },
  {
    title: 'Model',
    cell: (row) => (
      <Lines note={row.modelVersion && `published ${row.modelVersion}`}>
        <ModelLink row={row} />
      </Lines>
    ),
  },
  { title: 'Created', cell: ({ createdAt }) => <Age time={createdAt} /> },
]
