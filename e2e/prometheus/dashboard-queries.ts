// Reads the queries of a Grafana dashboard, with its variables set to All.

interface Dashboard {
  readonly panels: readonly { title: string; targets?: { expr: string }[] }[]
  readonly templating: {
    readonly list: readonly { name: string; type: string; query: string; allValue?: string }[]
  }
}

export interface DashboardQuery {
  readonly title: string
  readonly expr: string
}

export function listDashboardQueries(json: string): DashboardQuery[] {
  const { panels, templating } = JSON.parse(json) as Dashboard
  const variables = templating.list.filter(({ type }) => type === 'query')
  const values = new Map([
    ['__rate_interval', '1m'],
    ...variables.map(({ name, allValue }) => [name, allValue] as const),
  ])
  const interpolate = (expr: string): string =>
    expr.replaceAll(/\$(\w+)/g, (_, name: string) => {
      const value = values.get(name)
      if (value === undefined) throw new Error(`the dashboard has no variable ${name}: ${expr}`)
      return value
    })
  return [
    ...variables.map(({ name, query }) => ({
      title: `variable ${name}`,
      expr: query.replace(/^label_values\((.+), (\w+)\)$/, 'count by ($2) ($1)'),
    })),
    ...panels.flatMap(({ title, targets = [] }) => targets.map(({ expr }) => ({ title, expr }))),
  ].map(({ title, expr }) => ({ title, expr: interpolate(expr) }))
}
