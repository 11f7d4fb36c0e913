/* The forecast target: the congestion level of a road segment over several minutes. */
export const LEVELS = ['free', 'slow', 'jammed'] as const
export const HISTORY_MINUTES = 10

/** Speed thresholds between the Highway Capacity Manual's levels A-B, C-D and E-F, as fractions of the limit. */
const FREE_FROM = 0.67
const JAMMED_BELOW = 0.4

/** Averages the per-minute speeds (fractions of the limit), weighted by density. An empty road gives 1. */
export function computeServiceLevel(speed: ArrayLike<number>, density: ArrayLike<number>): number {
  let [vehicles, weighted] = [0, 0]
  for (let minute = 0; minute < speed.length; minute++) {
    vehicles += density[minute] ?? 0
    weighted += (density[minute] ?? 0) * (speed[minute] ?? 0)
  }
  return vehicles > 0 ? weighted / vehicles : 1
}

export function classifyCongestion(speed: ArrayLike<number>, density: ArrayLike<number>): number {
  const mean = computeServiceLevel(speed, density)
  if (mean < JAMMED_BELOW) return LEVELS.indexOf('jammed')
  return LEVELS.indexOf(mean < FREE_FROM ? 'slow' : 'free')
}
