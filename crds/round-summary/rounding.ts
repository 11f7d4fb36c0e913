// Rounds the values of a status, log or record, and sorts its metrics by name, so that equal values serialize identically.

export const roundValue = (value: number): number => Number(value.toPrecision(6))

export function toStatusMetrics(metrics: Readonly<Record<string, number>>): Record<string, number> {
  const sorted = Object.entries(metrics).sort(([a], [b]) => (a < b ? -1 : 1))
  return Object.fromEntries(sorted.map(([name, value]) => [name, roundValue(value)]))
}
