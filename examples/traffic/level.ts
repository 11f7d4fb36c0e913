/* The forecast target: the congestion level of a road segment over several minutes. */
export const HISTORY_MINUTES = 10

/** Averages the per-minute speeds (fractions of the limit), weighted by density. An empty road gives 1. */
export function computeServiceLevel(speed: ArrayLike<number>, density: ArrayLike<number>): number {
  let vehicles = 0
  let weighted = 0
  for (let minute = 0; minute < speed.length; minute++) {
    vehicles += density[minute] ?? 0
    weighted += (density[minute] ?? 0) * (speed[minute] ?? 0)
  }
  return vehicles > 0 ? weighted / vehicles : 1
}
