// Rounds the values of a status, log or record, and sorts its metrics by name, so that equal values serialize identically.
import { sortKeys } from '#util/sorted-json.ts'

export const roundValue = (value: number): number => Number(value.toPrecision(6))

export function toStatusMetrics(metrics: Readonly<Record<string, number>>): Record<string, number> {
  return sortKeys(
    Object.fromEntries(Object.entries(metrics).map(([name, value]) => [name, roundValue(value)])),
  )
}
