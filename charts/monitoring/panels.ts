// The kinds of panel that the dashboards use, and their common frame.
import type { Builder } from '@grafana/grafana-foundation-sdk/cog'
import * as common from '@grafana/grafana-foundation-sdk/common'
import * as dashboard from '@grafana/grafana-foundation-sdk/dashboard'
import * as prometheus from '@grafana/grafana-foundation-sdk/prometheus'
import * as stat from '@grafana/grafana-foundation-sdk/stat'
import * as table from '@grafana/grafana-foundation-sdk/table'
import * as timeseries from '@grafana/grafana-foundation-sdk/timeseries'

export const DATASOURCE = { type: 'prometheus', uid: '${datasource}' }

/** Legend and PromQL expression. */
type Series = readonly [legend: string, expr: string]
export type Panel = Builder<dashboard.Panel>

const query = (expr: string, index = 0): prometheus.DataqueryBuilder =>
  new prometheus.DataqueryBuilder()
    .datasource(DATASOURCE)
    .refId(String.fromCharCode(65 + index))
    .expr(expr)

/** A third of a row. */
export function graph(title: string, unit: string, ...series: Series[]): timeseries.PanelBuilder {
  return new timeseries.PanelBuilder()
    .title(title)
    .datasource(DATASOURCE)
    .span(8)
    .height(8)
    .unit(unit)
    .axisSoftMin(0)
    .fillOpacity(10)
    .legend(
      new common.VizLegendOptionsBuilder()
        .showLegend(true)
        .displayMode(common.LegendDisplayMode.List)
        .placement(common.LegendPlacement.Bottom),
    )
    .targets(series.map(([legend, expr], index) => query(expr, index).range().legendFormat(legend)))
}

/** A sixth of a row. `colors` are those of a value below 1, and of any other. */
export function figure(title: string, expr: string, colors: readonly [string, string]): stat.PanelBuilder {
  const steps = [
    { value: null, color: colors[0] },
    { value: 1, color: colors[1] },
  ]
  return new stat.PanelBuilder()
    .title(title)
    .datasource(DATASOURCE)
    .span(4)
    .height(4)
    .graphMode(common.BigValueGraphMode.None)
    .reduceOptions(new common.ReduceDataOptionsBuilder().calcs(['lastNotNull']))
    .thresholds(new dashboard.ThresholdsConfigBuilder().mode(dashboard.ThresholdsMode.Absolute).steps(steps))
    .withTarget(query(expr).instant())
}

/** Shows an empty result as 0, but only while `source` exists. Otherwise nothing is known, and 0 would reassure. */
export const orZero = (expr: string, source: string): string => `${expr} or 0 * max(${source})`

export const COLORS = {
  problem: ['green', 'red'],
  required: ['red', 'green'],
  neutral: ['text', 'text'],
} as const

/** Half of a row, with a column for each label. The value has a column only if it has a heading. */
export function list(
  title: string,
  columns: readonly string[],
  expr: string,
  value?: string,
): table.PanelBuilder {
  const options = {
    excludeByName: { Time: true, Value: value === undefined },
    indexByName: Object.fromEntries([...columns, 'Value'].map((column, index) => [column, index])),
    renameByName: { Value: value ?? '' },
  }
  return new table.PanelBuilder()
    .title(title)
    .datasource(DATASOURCE)
    .span(12)
    .height(8)
    .noValue('none')
    .withTarget(
      query(`max by (${columns.join(', ')}) (${expr})`)
        .instant()
        .format(prometheus.PromQueryFormat.Table),
    )
    .withTransformation({ id: 'organize', options })
}

export interface Layout {
  readonly title: string
  readonly variables?: readonly Builder<dashboard.VariableModel>[]
  /** Panels by row title. */
  readonly rows: Readonly<Record<string, readonly Panel[]>>
}

export function buildDashboard(uid: string, { title, variables = [], rows }: Layout): object {
  const source = new dashboard.DatasourceVariableBuilder('datasource').label('Data source').type('prometheus')
  const others = new dashboard.DashboardLinkBuilder('Tributary')
    .type(dashboard.DashboardLinkType.Dashboards)
    .tags(['tributary'])
    .keepTime(true)
  // eslint-disable-next-line @typescript-eslint/no-deprecated -- older releases of Grafana read only this format
  const builder = new dashboard.DashboardBuilder(title)
    .uid(uid)
    .tags(['tributary'])
    .refresh('1m')
    .time({ from: 'now-6h', to: 'now' })
    .tooltip(dashboard.DashboardCursorSync.Crosshair)
    .link(others)
    .variables([source, ...variables])
  for (const [row, panels] of Object.entries(rows)) {
    builder.withRow(new dashboard.RowBuilder(row))
    for (const panel of panels) builder.withPanel(panel)
  }
  const built = builder.build()
  return { ...built, panels: (built.panels ?? []).map((panel, index) => ({ ...panel, id: index + 1 })) }
}
