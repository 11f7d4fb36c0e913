import type { Random } from '#training/random.ts'

/** Draws from the open interval (0, 1). */
export function sampleUniform(random: Random): number {
  return (random.uint32() + 0.5) / 2 ** 32
}

/** Draws from the standard normal distribution (Box and Muller, 1958). */
export function sampleNormal(random: Random): number {
  const a = sampleUniform(random)
  const b = sampleUniform(random)
  return Math.sqrt(-2 * Math.log(a)) * Math.cos(2 * Math.PI * b)
}

/** Draws `count` weights that sum to 1 from the symmetric Dirichlet distribution. */
export function sampleDirichlet(alpha: number, count: number, random: Random): number[] {
  const logarithms = Array.from({ length: count }, () => sampleLogGamma(alpha, random))
  // Normalize by the largest value in log space, because with a small alpha all values may underflow.
  const largest = Math.max(...logarithms)
  const weights = logarithms.map((logarithm) => Math.exp(logarithm - largest))
  const sum = weights.reduce((total, weight) => total + weight, 0)
  return weights.map((weight) => weight / sum)
}

/** Draws the log of a Gamma variate (Marsaglia and Tsang, 2000). If shape < 1, draws with shape + 1 and rescales. */
function sampleLogGamma(shape: number, random: Random): number {
  if (shape < 1) return sampleLogGamma(shape + 1, random) + Math.log(sampleUniform(random)) / shape
  const d = shape - 1 / 3
  const c = 1 / Math.sqrt(9 * d)
  for (;;) {
    const x = sampleNormal(random)
    const v = (1 + c * x) ** 3
    if (v > 0 && Math.log(sampleUniform(random)) < (x * x) / 2 + d - d * v + d * Math.log(v))
      return Math.log(d * v)
  }
}
