// Cuts off lines that have diverged, because an axis that included them would flatten all other lines. Pure.

export interface Point {
  readonly x: number
  readonly y: number
  /** The true value of a point that was moved to the edge of the chart. */
  readonly cutFrom?: number
}

/** A line has diverged if it gets this many times worse than its first value, */
const GROWTH = 10
/** or than another line. The start of the divergence may not have been evaluated. */
const DISTANCE = 1000
/** The axis ends at this multiple of the other lines' largest magnitude, */
const HEADROOM = 1.5
/** unless they would still fill this share of an axis that includes everything. */
const READABLE_SHARE = 0.25

const getMagnitude = (values: readonly number[]): number => Math.max(0, ...values.map(Math.abs))

/** Moves the points beyond the edge onto it. Nothing is cut off on the better side, or if all lines have diverged. */
export function cutOffDiverged<Line extends { readonly points: readonly Point[] }>(
  lines: readonly Line[],
  better: 'Higher' | 'Lower' | undefined,
): readonly Line[] {
  if (better === undefined) return lines
  const sign = better === 'Lower' ? 1 : -1
  // From here on, a larger value is worse.
  const all = lines.map(({ points }) => points.map(({ y }) => sign * y))
  const smallest = Math.min(...all.map(getMagnitude).filter((magnitude) => magnitude > 0))
  const hasDiverged = (values: readonly number[]): boolean =>
    Math.max(...values) > Math.min(GROWTH * Math.abs(values[0] ?? 0), DISTANCE * smallest)
  const calm = Math.max(0, ...all.filter((values) => !hasDiverged(values)).map(getMagnitude))
  if (calm === 0 || all.every((values) => READABLE_SHARE * Math.max(...values) <= calm)) return lines
  const edge = HEADROOM * calm
  const cut = (point: Point): Point =>
    sign * point.y > edge ? { x: point.x, y: sign * edge, cutFrom: point.y } : point
  return lines.map((line) => ({ ...line, points: line.points.map(cut) }))
}

/** The value that is farthest beyond the edge, if any point was cut off. */
export function findExtreme(points: readonly Point[]): number | undefined {
  return points.flatMap(({ cutFrom }) => cutFrom ?? []).sort((a, b) => Math.abs(b) - Math.abs(a))[0]
}
