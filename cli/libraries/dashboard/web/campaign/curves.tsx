// The charts over the rounds of a training campaign.
import type { ReactNode } from 'react'
import { appendCoverage } from '#crds/common/coverage.ts'
import type { CampaignPage } from '#dashboard/api.ts'
import { formatCount } from '#dashboard/display/format.ts'
import { Chart } from '../charts/chart.tsx'
import { Choice } from '../components/filters.tsx'
import { Card, Columns, Notes } from '../components/layout.tsx'
import { useQuery } from '../data/use-query.ts'
import { createBytesChart, createLearningCurve, createLossCurve, createUpdatesChart } from './charts.ts'
import { listMetricNames } from './results.ts'

const NO_ROUND = 'No round has finished yet.'
const ERROR_BARS = 'The guarantee adds noise to the metric. Bars show one standard deviation.'

function describeOmitted({
  curve: { points, rounds, omitted },
  record,
  isLoadingRecords,
}: CampaignPage): string | undefined {
  if (omitted === 0) return undefined
  const shown = `Shows ${formatCount(points.length)} of ${formatCount(rounds)} rounds`
  if (!record)
    return `${shown}: ${isLoadingRecords ? 'the record is loading' : 'there is no record of the others'}.`
  // The status supplies some of the rounds that the record lacks.
  const missing = Math.min(record.spec.roundCounts.missing, omitted)
  const thinned = Math.min(record.spec.roundCounts.thinned, omitted - missing)
  const counts = {
    'thinned out evenly': thinned,
    lost: missing,
    'not recorded yet': omitted - thinned - missing,
  }
  const causes = Object.entries(counts).flatMap(([cause, count]) =>
    count > 0 ? `${formatCount(count)} ${cause}` : [],
  )
  return `${shown}; ${causes.join(', ')}.`
}

function describePartial({ curve }: CampaignPage): string | undefined {
  const last = curve.points.findLast(({ evaluators }) => evaluators?.partial)
  return last && `Partial scores of the evaluators decide nothing. The last are those of round ${last.round}.`
}

export function Curves({ page }: { page: CampaignPage }): ReactNode {
  const names = listMetricNames(page)
  const wanted = useQuery('metric')
  const metric = names.includes(wanted) ? wanted : (names[0] ?? '')
  const hasRounds = page.curve.rounds > 0
  const isNoised = page.curve.points.some(({ metricError }) => metricError !== undefined)
  const partial = page.curve.points.findLast(({ coverage }) => coverage)
  const covered = partial && `${appendCoverage(`Round ${partial.round} was evaluated`, partial.coverage)}.`
  const noLoss = isNoised ? 'The guarantee withholds the loss.' : 'No round has a loss.'
  return (
    <Columns>
      <Card
        title="Learning curve"
        controls={
          names.length > 0 && <Choice label="Metric" parameter="metric" value={metric} options={names} />
        }
      >
        <Chart
          spec={createLearningCurve(page, metric)}
          empty={hasRounds ? 'No round has metrics.' : NO_ROUND}
        />
        <Notes notes={[isNoised && ERROR_BARS, covered, describePartial(page), describeOmitted(page)]} />
      </Card>
      {metric !== 'loss' && (
        <Card title="Loss">
          <Chart spec={createLossCurve(page.curve)} empty={hasRounds ? noLoss : NO_ROUND} />
        </Card>
      )}
    </Columns>
  )
}

export function Traffic({ page }: { page: CampaignPage }): ReactNode {
  const { points } = page.curve
  if (points.length === 0) return null
  const counted = points.findLast(({ bytes }) => bytes !== undefined)
  // The record lags by up to 30 s. This text comes and goes, so it stands where it cannot move the page.
  const lag =
    counted && counted !== points.at(-1) ? `up to round ${formatCount(counted.round)} so far` : undefined
  return (
    <Columns>
      <Card title="Updates per round">
        <Chart size="small" spec={createUpdatesChart(page.curve)} empty={NO_ROUND} />
        <Notes notes={[describeOmitted(page)]} />
      </Card>
      <Card title="Bytes per round" controls={<span className="muted small">{lag}</span>}>
        <Chart size="small" spec={createBytesChart(page)} empty="No bytes have been recorded." />
      </Card>
    </Columns>
  )
}
