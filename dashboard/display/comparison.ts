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
  Rounds: ({ curve, plannedRounds }) => `${formatCount(curve.rounds)} of ${formatCount(plannedRounds)}`,
  Duration: ({ seconds }) => formatDuration(seconds),
  Transferred: ({ bytes }) => formatBytes(bytes),
}

export function createComparisonTables({ campaigns, metrics, settings }: Comparison): ComparisonTable[] {
  return [
    {
      title: 'Results',
      description: 'The value of the last round; below it, that of the best round if it differs.',
      subject: 'Metric',
      rows: metrics.map(createMetricRow),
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

/** Marks the leading last value, unless all campaigns that have one are equal. An earlier round's value cannot lead. */
function createMetricRow({ name, better, values }: ComparedMetric): ComparisonRow {
  const lasts = values.flatMap((value) => (value && value.lastRound === undefined ? value.last : []))
  const pick = better === 'Higher' ? Math.max : Math.min
  const leading = better && new Set(lasts).size > 1 ? pick(...lasts) : undefined
  return {
    title: name,
    hint: better && `${better.toLowerCase()} is better`,
    cells: values.map((value) => {
      if (!value) return { text: NONE }
      const { last, lastRound, best } = value
      const note =
        best && best.value !== last ? `${formatNumber(best.value)} in round ${best.round}` : undefined
      if (lastRound !== undefined) return { text: `${formatNumber(last)} in round ${lastRound}`, note }
      return { text: formatNumber(last), note, isBest: last === leading }
    }),
  }
}
