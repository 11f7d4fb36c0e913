// Turns learning curves into chart series.
import type { Curve, CurvePoint } from '#insights/curve.ts'
import { getRoundMetric, isEvaluatorMetric } from '#insights/evaluators.ts'
import type { Axis, Series } from './chart.ts'

export const X_AXES = {
  round: { title: 'Round', unit: 'count', read: (point) => point.round },
  time: { title: 'Time since start', unit: 'seconds', read: (point) => point.seconds },
  bytes: { title: 'Bytes transferred', unit: 'bytes', read: (point) => point.totalBytes },
} satisfies Record<string, Axis & { read: (point: CurvePoint) => number | undefined }>
export type AxisName = keyof typeof X_AXES

export function parseAxis(name: string): AxisName {
  return Object.hasOwn(X_AXES, name) ? (name as AxisName) : 'round'
}

/** Container trainers choose the names of their metrics, so a name can be that of an Object.prototype member. */
export function readMetric<T>(metrics: Record<string, T> | undefined, name: string): T | undefined {
  return metrics && Object.hasOwn(metrics, name) ? metrics[name] : undefined
}

export function listPoints(
  { points }: Curve,
  read: (point: CurvePoint) => number | undefined,
  axis: AxisName = 'round',
): Series['points'] {
  return points.flatMap((point) => {
    const x = X_AXES[axis].read(point)
    const y = read(point)
    return x === undefined || y === undefined ? [] : [{ x, y }]
  })
}

/** Starts at 0 with the model before round 1, if it was evaluated. */
export function listMetricPoints(curve: Curve, metric: string, axis: AxisName = 'round'): Series['points'] {
  const initial = readMetric(curve.initial, metric)
  // A guarantee releases only one metric, so a round's error is that of whichever metric it has.
  const points = curve.points.flatMap((point) => {
    const x = X_AXES[axis].read(point)
    const y = getRoundMetric(point, metric)
    const error = isEvaluatorMetric(metric) ? undefined : point.metricError
    return x === undefined || y === undefined ? [] : [{ x, y, ...(error !== undefined && { error }) }]
  })
  return initial === undefined ? points : [{ x: 0, y: initial }, ...points]
}
