// Compares up to ten campaigns. The selection, the metric and the axis are in the address.
import { Button, Table } from '@mantine/core'
import { type ReactNode, useEffect, useState } from 'react'
import { type CampaignRef, type CampaignRow, type OverviewPage, ROUTES } from '#dashboard/api.ts'
import {
  type ComparisonTable,
  createComparisonChart,
  createComparisonTables,
} from '#dashboard/display/comparison.ts'
import { parseAxis, X_AXES } from '#dashboard/display/curves.ts'
import { type Comparison, MAX_COMPARED } from '#insights/comparison/comparison.ts'
import { Chart, Marker } from '../charts/chart.tsx'
import { CampaignTable, useSelection } from '../components/campaign-table.tsx'
import { Scroller } from '../components/data-table.tsx'
import { Choice } from '../components/filters.tsx'
import { Card, Empty, EmptyCard, Lines, Notes } from '../components/layout.tsx'
import { State } from '../components/state.tsx'
import { parseCampaignKey, toCampaignKey } from '../data/paths.ts'
import { useDocument } from '../data/use-document.ts'
import { setQuery, useQuery } from '../data/use-query.ts'
import { Banner, Loading, Page, PageHeader } from '../shell/page.tsx'

export function Compare(): ReactNode {
  return <Page live={useDocument<OverviewPage>(ROUTES.overview)}>{(page) => <Content page={page} />}</Page>
}

/** An address outlives its campaigns: the key of a deleted one is replaced by that of its newest record. */
function useCurrentSelection(campaigns: readonly CampaignRow[]): string[] {
  const given = useSelection()
  const current = given.map((key) => {
    const named = campaigns.filter(
      ({ ref, name }) => toCampaignKey({ ...ref, kind: 'campaigns', name }) === key,
    )
    return named[0] && named.every(({ ref }) => ref.kind === 'records') ? toCampaignKey(named[0].ref) : key
  })
  useEffect(() => {
    if (current.some((key, index) => key !== given[index])) setQuery({ c: current })
  })
  return [...new Set(current)]
}

function Content({ page: { campaigns, isLoadingRecords } }: { page: OverviewPage }): ReactNode {
  const selection = useCurrentSelection(campaigns)
  const known = new Set(campaigns.map(({ ref }) => toCampaignKey(ref)))
  const usable = selection.filter((key) => isLoadingRecords || known.has(key)).slice(0, MAX_COMPARED)
  const skipped = selection.filter((key) => !usable.includes(key))
  const refs = usable.flatMap((key) => parseCampaignKey(key) ?? [])
  const [isChoosing, setChoosing] = useState(selection.length < 2)
  const actions = (
    <>
      <Button
        size="xs"
        variant="default"
        onClick={() => {
          setChoosing(true)
          setQuery({ c: [] })
        }}
      >
        Clear selection
      </Button>
      <Button size="xs" variant="default" aria-expanded={isChoosing} onClick={() => setChoosing(!isChoosing)}>
        {isChoosing ? 'Hide campaigns' : 'Choose campaigns'}
      </Button>
    </>
  )
  // The list is above the result, so that a checkbox does not move when the result grows.
  return (
    <>
      <PageHeader
        title="Compare"
        facts={[`${refs.length} of at most ${MAX_COMPARED} campaigns selected`]}
        actions={actions}
      />
      {skipped.length > 0 && (
        <Banner
          tone="warn"
          title={`Left out, because they do not exist or exceed the limit: ${skipped.join(', ')}.`}
        >
          <button type="button" className="link" onClick={() => setQuery({ c: usable })}>
            Remove them
          </button>
        </Banner>
      )}
      {isChoosing && (
        <CampaignTable
          title="Campaigns"
          campaigns={campaigns}
          isLoadingRecords={isLoadingRecords}
          empty="There are no campaigns to compare yet."
        />
      )}
      {refs.length > 0 ? (
        <Result refs={refs} />
      ) : (
        <Empty>Choose campaigns to compare their curves and settings.</Empty>
      )}
    </>
  )
}

function Result({ refs }: { refs: CampaignRef[] }): ReactNode {
  const { document: comparison, problem } = useDocument<Comparison>(ROUTES.compare(refs))
  const hasFailed = problem !== undefined && problem.reason !== 'Loading'
  return (
    <>
      {hasFailed && (
        <Banner tone="bad" title="Cannot update the comparison.">
          {problem.message}
        </Banner>
      )}
      {!comparison && !hasFailed && <Loading height={480} />}
      {comparison && <Curves comparison={comparison} />}
      {comparison &&
        createComparisonTables(comparison).map((table) => (
          <Matrix key={table.title} table={table} comparison={comparison} />
        ))}
    </>
  )
}

const AXIS_OPTIONS = Object.entries(X_AXES).map(([value, { title }]) => ({
  value,
  label: `By ${title.toLowerCase()}`,
}))

function Curves({ comparison }: { comparison: Comparison }): ReactNode {
  const names = comparison.metrics.map(({ name }) => name)
  const wanted = useQuery('metric')
  const metric = names.includes(wanted) ? wanted : (names[0] ?? '')
  const axis = parseAxis(useQuery('axis'))
  const controls = (
    <>
      <Choice label="Metric" parameter="metric" value={metric} options={names} />
      <Choice label="Horizontal axis" parameter="axis" value={axis} options={AXIS_OPTIONS} />
    </>
  )
  return (
    <Card title="Learning curves" controls={names.length > 0 && controls}>
      <Chart
        size="large"
        spec={createComparisonChart(comparison, metric, axis)}
        empty="These campaigns have no values to draw yet."
      />
      <Notes
        notes={[
          ![metric, ''].includes(wanted) && `No selected campaign has the metric ${wanted}.`,
          ...comparison.notes,
        ]}
      />
    </Card>
  )
}

function Matrix({
  table: { title, subject, description, rows, empty },
  comparison,
}: {
  table: ComparisonTable
  comparison: Comparison
}): ReactNode {
  if (rows.length === 0) return <EmptyCard title={title}>{empty}</EmptyCard>
  return (
    <Card title={title} description={description}>
      <Scroller label={title}>
        <Table aria-label={title} verticalSpacing={8} className="comparison">
          <thead>
            <Table.Tr>
              <Table.Th scope="col">{subject}</Table.Th>
              {comparison.campaigns.map(({ label }, index) => (
                <Table.Th key={label} scope="col">
                  <Lines>
                    <Marker style={index} />
                    {label}
                  </Lines>
                </Table.Th>
              ))}
            </Table.Tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <Table.Tr key={row.title}>
                <Table.Th scope="row">
                  <Lines note={row.hint}>
                    {row.title.split(/(?<=\.)/).flatMap((part, index) => [part, <wbr key={index} />])}
                  </Lines>
                </Table.Th>
                {row.cells.map(({ text, note, isBest }, index) => (
                  <Table.Td key={index}>
                    <Lines note={note}>
                      {text} {isBest && <State state="Best" tone="good" />}
                    </Lines>
                  </Table.Td>
                ))}
              </Table.Tr>
            ))}
          </tbody>
        </Table>
      </Scroller>
    </Card>
  )
}
