// Clipping scales an update down to a norm, which bounds how far one participant can move a mean.

/** Keeps an adaptive norm, and the noise that scales with it, far from the limits of float32. */
const MIN_NORM = 1e-12
const MAX_NORM = 1e9
const ADAPTATION_RATE = 0.5

/** The factor that scales a vector of norm `norm` down to at most `limit`. */
export function clippingFactor(norm: number, limit: number): number {
  return norm > limit ? limit / norm : 1
}

/**
 * The geometric rule of Andrew et al. (NeurIPS 2021). It changes the norm by a bounded factor per round, so even a
 * round with a hostile majority cannot lift the limit, as it could if the norm jumped to the observed quantile.
 * @param share of the updates that were within `norm`; noise may put it outside 0 to 1
 */
export function adaptNorm(norm: number, share: number, quantile: number): number {
  const next = norm * Math.exp(-ADAPTATION_RATE * (clamp(share, 0, 1) - quantile))
  return clamp(next, MIN_NORM, MAX_NORM)
}

export function clamp(value: number, lowest: number, highest: number): number {
  return Math.min(highest, Math.max(lowest, value))
}
