// The result of a Statistics task: a histogram per column, for the fleet or one zone, and for all rows or one group.
import type { ReactNode } from 'react'
import type { StatisticsStatus } from '#crds/federated-round/statistics.ts'
import type { CampaignPage } from '#dashboard/api.ts'
import { formatCount, formatNumber, formatShare, pluralize } from '#dashboard/display/format.ts'
import { Chart } from '../charts/chart.tsx'
import { Paged } from '../components/data-table.tsx'
import { Filter } from '../components/filters.tsx'
import { Card, Empty, EmptyCard, Notes } from '../components/layout.tsx'
import { useQuery } from '../data/use-query.ts'
import { describeZone, NO_ZONE } from '../nodes/use-nodes.ts'
import { createHistogram, type StatisticsColumn } from './histogram.ts'

type Result = StatisticsStatus & { omittedGroups?: number | undefined; omittedColumns?: number | undefined }

export function Statistics({ page: { campaign, record } }: { page: CampaignPage }): ReactNode {
  const result: Result | undefined = campaign?.status?.statistics ?? record?.spec.statistics
  if (result) return <Histograms result={result} />
  return <EmptyCard title="Histograms">There is no result yet.</EmptyCard>
}

function Histograms({ result }: { result: Result }): ReactNode {
  const zone = useQuery('area')
  const group = useQuery('group')
  const zones = new Map(result.zones?.map((each) => [each.zone || NO_ZONE, each]))
  const part = zone === '' ? result : zones.get(zone)
  const groups = new Map(part?.groups?.map((each) => [each.category ?? '(other)', each]))
  const selected = group === '' ? part : groups.get(group)
  // Only the overall columns name their bins.
  const columns = (selected?.columns ?? []).map((column) => {
    const { binEdges, categories } = result.columns.find(({ name }) => name === column.name) ?? {}
    return { ...column, binEdges, categories }
  })
  const controls = (
    <>
      <Filter
        label="Zone of the histograms"
        all="All zones"
        parameter="area"
        values={zones.keys()}
        toLabel={describeZone}
      />
      <Filter label="Group" all="All groups" parameter="group" values={groups.keys()} />
    </>
  )
  const description =
    part && selected && `${pluralize(selected.rows, 'row')} on ${pluralize(part.nodes, 'node')}.`
  return (
    <Card title="Histograms" description={description} controls={controls}>
      {columns.length === 0 && <Empty>There are no statistics for this selection.</Empty>}
      <Paged label="histograms" items={columns} size={6} parameter="columns">
        {(items) => (
          <div className="histograms">
            {items.map((column) => (
              <Histogram key={column.name} column={column} />
            ))}
          </div>
        )}
      </Paged>
      <Notes notes={listOmissions(result, part?.suppressedShare ?? 0)} />
    </Card>
  )
}

function listOmissions(
  { omittedZones, omittedGroups, omittedColumns }: Result,
  suppressed: number,
): (string | false)[] {
  const omitted = Object.entries({ zone: omittedZones, group: omittedGroups, column: omittedColumns })
  return [
    suppressed > 0 &&
      `Nodes withheld ${formatShare(suppressed)} of the values, because their cells were small.`,
    ...omitted.map(([noun, count = 0]) => count > 0 && `Not stored separately: ${pluralize(count, noun)}.`),
  ]
}

function Histogram({ column }: { column: StatisticsColumn }): ReactNode {
  const {
    name,
    count,
    missing,
    mean,
    deviation,
    quantiles = [],
    suppressed = 0,
    withheldFromMean = 0,
  } = column
  const facts = [
    pluralize(count, 'value'),
    missing > 0 && `${formatCount(missing)} missing`,
    mean !== undefined && `mean ${formatNumber(mean)}`,
    deviation !== undefined && `deviation ${formatNumber(deviation)}`,
    ...quantiles.map(({ quantile, value }) => `${formatShare(quantile)} quantile ${formatNumber(value)}`),
    suppressed > 0 && `${formatCount(suppressed)} withheld from the histogram`,
    withheldFromMean > 0 && `${formatCount(withheldFromMean)} withheld from the mean`,
  ]
  return (
    <div>
      <h3>{name}</h3>
      <p className="muted small">{facts.filter(Boolean).join(' · ')}</p>
      <Chart
        spec={createHistogram(column)}
        empty="No histogram: this column has neither binEdges nor categories."
      />
    </div>
  )
}
