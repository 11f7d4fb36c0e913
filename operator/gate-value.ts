// A gate's measured value in messages.

/** Without the words, the value of the latency gate reads like seconds. */
export function describeGateValue(metric: string, value: number): string {
  return metric === 'latencyP95Seconds' ? `a share of ${value} within the limit` : String(value)
}
