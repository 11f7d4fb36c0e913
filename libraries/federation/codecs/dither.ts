// Subtractive dither (Roberts 1962; Schuchman 1964; for federated learning, Shlezinger et al. 2020, "UVeQFed"). Sender
// and receiver share random offsets u, uniform over [-1/2, 1/2). A value v, in steps, is encoded as n = round(v + u)
// and decoded as n - u. The error is uniform over [-1/2, 1/2] steps and independent of v: unbiased like stochastic
// rounding, with at most half the variance.

/** Returns the offset for element `index`. It is a SplitMix32 hash of index and seed, so access can be random. */
export function ditherAt(seed: number, index: number): number {
  let z = (seed + Math.imul(index, 0x9e3779b9)) | 0
  z = Math.imul(z ^ (z >>> 16), 0x21f0aaad)
  z = Math.imul(z ^ (z >>> 15), 0x735a2d97)
  return (z ^ (z >>> 15)) / 2 ** 32
}
