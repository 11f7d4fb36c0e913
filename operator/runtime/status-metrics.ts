// Sorts the metrics of a status by name and rounds their values, so that equal values serialize identically.

export function toStatusMetrics(metrics: Readonly<Record<string, number>>): Record<string, number> {
  return Object.fromEntries(
    Object.entries(metrics)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, value]) => [name, Number(value.toPrecision(6))]),
  )
}
