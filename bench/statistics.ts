import { sum } from '#util/sum.ts'

export const mean = (values: readonly number[]): number => sum(values) / values.length

/** Of two middle values, the greater one is returned. */
export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN
}
