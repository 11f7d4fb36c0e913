// The chart and the tables of a comparison, shared by the compare page and the report.
import type { ComparedCampaign, ComparedMetric, Comparison } from '#insights/comparison/comparison.ts'
import { type ChartSpec, createReference, type Series } from './chart.ts'
import { type AxisName, listMetricPoints, readMetric, X_AXES } from './curves.ts'
import { formatBytes, formatCount, formatDuration, formatNumber, NONE, toWords } from './format.ts'

export function createComparisonChart(
  { campaigns, metrics }: Comparison,
  metric: string,
  axis: AxisName,
): ChartSpec {
  const series = campaigns.map(({ label, curve }, style): Series => {
    const points = listMetricPoints(curve, metric, axis)
    return { label: points.length > 0 ? label : `${label} (no values)`, style, points }
  })
  // Baselines differ if the data does, and then no single line is right.
  const baselines = new Set(campaigns.flatMap(({ baseline }) => readMetric(baseline?.metrics, metric) ?? []))
  const baseline = baselines.size === 1 ? [...baselines][0] : undefined
  return {
    type: 'line',
    x: X_AXES[axis],
    y: { title: metric, unit: 'number' },
    series: [...series, ...createReference('Baseline', baseline, series)],
    better: metrics.find(({ name }) => name === metric)?.better,
  }
}

export interface ComparisonRow {
  title: string
  hint?: string | undefined
  /** One per campaign. */
  cells: { text: string; note?: string | undefined; isBest?: boolean }[]
}

export interface ComparisonTable {
  title: string
  description?: string
  /** Heading of the first column. */
  subject: string
  rows: ComparisonRow[]
  /** Shown if there are no rows. */
  empty: string
}

const FACTS: Record<string, (campaign: ComparedCampaign) => string> = {
  Phase: ({ phase, deleted }) => `${toWords(phase)}${deleted && phase !== 'Deleted' ? ' (deleted)' : ''}`,
  Task: ({ task }) => task,
  Model: ({ model }) => model ?? NONE,
  'Base version': ({ baseVersion }) => (baseVersion ? `v${baseVersion}` : NONE),
  Published: ({ modelVersion }) => modelVersion ?? NONE,
  Started: ({ startedAt }) => (startedAt ? `${startedAt.slice(0, 16).replace('T', ' ')} UTC` : NONE),
  Rounds: ({ curve, plannedRounds, phase }) =>
    formatCount(curve.rounds) + (phase === 'Completed' ? '' : ` of ${formatCount(plannedRounds)}`),
  Duration: ({ seconds }) => formatDuration(seconds),
  Transferred: ({ bytes }) => formatBytes(bytes),
}

export function createComparisonTables({ campaigns, metrics, settings }: Comparison): ComparisonTable[] {
  return [
    {
      title: 'Results',
      description:
        'The value of the published round, or else the last; below it, that of the best round if it differs.',
      subject: 'Metric',
      rows: [...metrics.map(createMetricRow), ...createTestRows(campaigns)],
      empty: 'No campaign has metrics yet.',
    },
    {
      title: 'Settings that differ',
      subject: 'Setting',
      rows: settings.map(({ path, values }) => ({
        title: path,
        cells: values.map((value) => ({ text: value ?? 'not set' })),
      })),
      empty:
        campaigns.length > 1
          ? 'All compared settings are equal.'
          : 'Add another campaign to see differences.',
    },
    {
      title: 'Summary',
      subject: 'Property',
      rows: Object.entries(FACTS).map(([title, read]) => ({
        title,
        cells: campaigns.map((campaign) => ({ text: read(campaign) })),
      })),
      empty: '',
    },
  ]
}

/** Marks the leading result, unless all campaigns that have one are equal. A metric that ended early cannot lead. */
function createMetricRow({ name, better, values }: ComparedMetric): ComparisonRow {
  const results = values.map(
    (value) => value?.published?.value ?? (value?.lastRound ? undefined : value?.last),
  )
  const known = results.filter((result) => result !== undefined)
  const pick = better === 'Higher' ? Math.max : Math.min
  const leading = better && new Set(known).size > 1 ? pick(...known) : NaN
  return {
    title: name,
    hint: better && `${better.toLowerCase()} is better`,
    cells: values.map((summary, index) => {
      if (!summary) return { text: NONE }
      const { round, value } = summary.published ?? { round: summary.lastRound, value: summary.last }
      const { best } = summary
      return {
        text: round === undefined ? formatNumber(value) : formatInRound({ round, value }),
        note: best && best.value !== value ? formatInRound(best) : undefined,
        isBest: results[index] === leading,
      }
    }),
  }
}

const formatInRound = ({ round, value }: { round: number; value: number }): string =>
  `${formatNumber(value)} in round ${round}`

/** Only the verdicts of local runs have scores on a test set. */
function createTestRows(campaigns: readonly ComparedCampaign[]): ComparisonRow[] {
  const tested = campaigns.map(({ verdict }) => (verdict?.scoredOn === 'TestSet' ? verdict : undefined))
  return [...new Set(tested.flatMap((verdict) => verdict?.metric ?? []))].map((metric) => ({
    title: `${metric} on the test set`,
    cells: tested.map((verdict) => {
      const { federated, samples } = verdict?.metric === metric ? verdict.overall : {}
      return {
        text: federated === undefined ? NONE : `${formatNumber(federated)} (${formatCount(samples)} samples)`,
      }
    }),
  }))
}
