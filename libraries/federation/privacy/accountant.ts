// Rényi accounting of Gaussian noise. Neighboring inputs differ in one contribution, which is replaced by nothing.
// Every result is an upper bound. Pure, and without Node.js modules, so that schemas and pages may use it.

/** Stored curves are indexed like this list, so it must never change. */
export const ORDERS: readonly number[] = [
  ...Array.from({ length: 63 }, (_, index) => index + 2),
  72,
  80,
  96,
  112,
  128,
  160,
  192,
  256,
  384,
  512,
  768,
  1024,
]

/** The Rényi divergence at each of ORDERS. */
export type Curve = readonly number[]

export interface GaussianSteps {
  /** The noise's standard deviation divided by the sensitivity. */
  readonly noiseMultiplier: number
  /** The probability with which a step includes a contribution, independently and in secret. 1: no sampling. */
  readonly samplingRate: number
  readonly steps: number
}

export function gaussianCurve({ noiseMultiplier, samplingRate, steps }: GaussianSteps): Curve {
  if (!(noiseMultiplier > 0))
    throw new RangeError(`noiseMultiplier is ${noiseMultiplier}; it must be above 0`)
  if (!(samplingRate > 0 && samplingRate <= 1)) {
    throw new RangeError(`samplingRate is ${samplingRate}; it must be above 0 and at most 1`)
  }
  if (!(steps >= 0 && Number.isFinite(steps))) throw new RangeError(`steps is ${steps}; it must be 0 or more`)
  const slope = 1 / (2 * noiseMultiplier ** 2)
  return ORDERS.map(
    (order) => steps * (samplingRate === 1 ? order * slope : sampled(order, samplingRate, slope)),
  )
}

/** Releases in sequence, each of which may depend on the earlier ones. Without any, the curve is zero. */
export function compose(curves: readonly Curve[]): Curve {
  return ORDERS.map((_, index) => curves.reduce((sum, curve) => sum + at(curve, index), 0))
}

/** A contribution enters one of the two releases, and either may be the one. */
export function eitherCurve(first: Curve, second: Curve): Curve {
  return ORDERS.map((_, index) => Math.max(at(first, index), at(second, index)))
}

/** The conversion of Canonne, Kamath and Steinke (2020), at the best order. 0 if nothing was released. */
export function epsilonOf(curve: Curve, delta: number): number {
  if (!(delta > 0 && delta < 1)) throw new RangeError(`delta is ${delta}; it must be above 0 and below 1`)
  if (ORDERS.every((_, index) => at(curve, index) === 0)) return 0
  const bounds = ORDERS.map(
    (order, index) =>
      at(curve, index) + Math.log1p(-1 / order) - (Math.log(delta) + Math.log(order)) / (order - 1),
  )
  return Math.max(0, Math.min(...bounds))
}

/** A damaged curve must not pass for a cheap one: a missing, negative or NaN entry bounds nothing. */
function at(curve: Curve, index: number): number {
  const value = curve[index]
  return value !== undefined && value >= 0 ? value : Infinity
}

/**
 * One step with Poisson sampling (Mironov, Talwar and Zhang 2019): ln E[exp((k² − k) · slope)] / (order − 1), where k
 * is binomial. It sums the excess over 1, whose terms are all positive. Summing the expectation itself would round a
 * tiny divergence to 0, and millions of steps would be free.
 */
function sampled(order: number, rate: number, slope: number): number {
  const logOdds = Math.log(rate) - Math.log1p(-rate)
  let logProbability = order * Math.log1p(-rate) + Math.log(order) + logOdds
  let logExcess = -Infinity
  for (let k = 2; k <= order; k++) {
    logProbability += Math.log((order - k + 1) / k) + logOdds
    const exponent = (k * k - k) * slope
    logExcess = logAdd(logExcess, logProbability + exponent + Math.log(-Math.expm1(-exponent)))
  }
  return logAdd(0, logExcess) / (order - 1)
}

function logAdd(a: number, b: number): number {
  const larger = Math.max(a, b)
  const gap = Math.min(a, b) - larger
  return Number.isFinite(larger) ? larger + Math.log1p(Math.exp(gap)) : larger
}
