/** The latency gate measures a fraction of requests. A bare number would be mistaken for seconds. */
export function describeGateValue(metric: string, value: number): string {
  return metric === 'latencyP95Seconds' ? `a share of ${value} within the limit` : String(value)
}
