// Record format 1 may have thinned out the round that its METRIC column shows, so only that text has the value.

/** Reads "0.87" or "0.87 ± 0.03". */
export function parseMetricColumn(column = ''): { value: number; error: number | undefined } | undefined {
  const [value = NaN, error] = column.split('±').map((text) => Number.parseFloat(text))
  return Number.isFinite(value) ? { value, error } : undefined
}
