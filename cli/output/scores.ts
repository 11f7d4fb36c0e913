// Formats a model's metrics on one line.
import { METRIC_NAMES } from '#federation/metrics/settings.ts'
import type { AnomalyRates } from '#simulation/anomalies.ts'
import { formatNumber } from '#simulation/report/units.ts'
import { formatPercent } from '#util/text/percent.ts'

const PERCENTAGES = ['accuracy', 'balancedAccuracy']

/** Omits the loss unless it is the only metric, because it cannot be computed from an agent's predictions. */
export function formatScores(metrics: Readonly<Record<string, number>>): string {
  const redundant = ['loss', ...('rootMeanSquaredError' in metrics ? ['meanSquaredError'] : [])]
  const all = METRIC_NAMES.filter((name) => name in metrics)
  const names = all.length > 1 ? all.filter((name) => !redundant.includes(name)) : all
  const format = (name: string, value = NaN): string =>
    `${name} ${PERCENTAGES.includes(name) ? formatPercent(value) : formatNumber(value)}`
  return names.length === 0
    ? 'no metric is finite'
    : names.map((name) => format(name, metrics[name])).join(', ')
}

export function formatAnomalyRates({
  auc,
  detectionRate,
  falseAlarmRate,
  alarmRate,
}: AnomalyRates): string[] {
  const isMarked = detectionRate !== undefined || falseAlarmRate !== undefined
  return [
    ...(auc === undefined ? [] : [`auc ${formatNumber(auc)}`]),
    ...(detectionRate === undefined ? [] : [`anomalies found ${formatPercent(detectionRate)}`]),
    ...(falseAlarmRate === undefined ? [] : [`false alarms ${formatPercent(falseAlarmRate)}`]),
    ...(alarmRate === undefined || isMarked ? [] : [`above the threshold ${formatPercent(alarmRate)}`]),
  ]
}
