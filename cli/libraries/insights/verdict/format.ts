// Formats the numbers of a verdict.
import { formatWithError } from '#crds/common/with-error.ts'
import type { Difference, ShownVerdict } from './verdict.ts'

export const PERCENTAGES = ['accuracy', 'balancedAccuracy']

export const MAX_NAMES = 3

export const SAMPLES = {
  TestSet: 'the test set',
  HeldOut: "the nodes' held-out samples",
  Nodes: "the nodes' samples",
  Evaluators: "the evaluators' data",
}

export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

export function formatResult(verdict: ShownVerdict, value: number | undefined): string {
  const { metricError } = verdict
  return value === undefined || metricError === undefined
    ? formatScore(verdict, value)
    : formatWithError(value, metricError)
}

export function formatScore(verdict: ShownVerdict, value: number | undefined): string {
  if (value === undefined) return ''
  return `${formatValue(verdict, value)}${PERCENTAGES.includes(verdict.metric) ? ' %' : ''}`
}

export function formatDifference(verdict: ShownVerdict, difference: Difference | undefined): string {
  if (!difference) return ''
  const { value, margin } = difference
  const format = (size: number): string => formatValue(verdict, size, verdict.overall.overAlone?.margin)
  return `${value < 0 ? '-' : '+'}${format(Math.abs(value))}${margin === undefined ? '' : ` ± ${format(margin)}`}`
}

/** A column lines up: its decimals give the federated score three digits, or four if `margin` would have only one. */
export function formatValue({ metric, overall }: ShownVerdict, value: number, margin = Infinity): string {
  if (PERCENTAGES.includes(metric)) return (100 * value).toFixed(1)
  const size = Math.abs(overall.federated ?? 0) || 1
  const usual = 2 - Math.floor(Math.log10(size))
  const decimals = Math.max(0, margin < 10 ** (1 - usual) ? usual + 1 : usual)
  return decimals > 6 || Math.abs(value) >= 1e7 ? value.toExponential(1) : value.toFixed(decimals)
}
