// Band-limited resampling with the filter of `scipy.signal.resample_poly`: a sinc under a Kaiser window.

const ZERO_CROSSINGS = 10
const KAISER_BETA = 5
/** Table entries per zero crossing. Common rates need fewer and are exact; others interpolate between entries. */
const MAX_RESOLUTION = 4096

/** The filter from its center outward. Most data sets have one rate, so the last table is kept. */
let table: { readonly resolution: number; readonly weights: Float64Array } | undefined

/** Number of source samples that the first `count` results depend on. */
export function countNeeded(count: number, from: number, to: number): number {
  return from === to ? count : Math.ceil((count * from + ZERO_CROSSINGS * Math.max(from, to)) / to)
}

/** Fills `into`. Samples beyond the source are 0. */
export function resample(source: Float32Array, from: number, to: number, into: Float32Array): void {
  if (from === to) {
    into.set(source)
    return
  }
  const divisor = findCommonDivisor(from, to)
  const up = to / divisor
  const down = from / divisor
  // Distances count steps of the common multiple of both rates; `period` of them lie between zero crossings.
  const period = Math.max(up, down)
  const resolution = Math.min(period, MAX_RESOLUTION)
  if (table?.resolution !== resolution) table = { resolution, weights: designFilter(resolution) }
  const { weights } = table
  const reach = ZERO_CROSSINGS * period
  const scale = resolution / period
  for (let index = 0; index < into.length; index++) {
    const center = index * down
    const last = Math.min(Math.floor((center + reach) / up), source.length - 1)
    let sum = 0
    for (let at = Math.max(Math.ceil((center - reach) / up), 0); at <= last; at++)
      sum += (source[at] ?? 0) * interpolate(weights, Math.abs(center - at * up) * scale)
    into[index] = sum * up * scale
  }
}

function interpolate(weights: Float64Array, position: number): number {
  const index = position | 0
  const weight = weights[index] ?? 0
  return weight + (position - index) * ((weights[index + 1] ?? 0) - weight)
}

/** The weights of both sides sum to 1. A trailing 0 serves the interpolation. */
function designFilter(resolution: number): Float64Array {
  const half = ZERO_CROSSINGS * resolution
  const weights = new Float64Array(half + 2)
  let sum = 0
  for (let index = 0; index <= half; index++) {
    const angle = (Math.PI * index) / resolution
    const sinc = index === 0 ? 1 : Math.sin(angle) / angle
    const weight = sinc * computeBessel(KAISER_BETA * Math.sqrt(1 - (index / half) ** 2))
    weights[index] = weight
    sum += index === 0 ? weight : 2 * weight
  }
  return weights.map((weight) => weight / sum)
}

/** The modified Bessel function I0, by its power series. */
function computeBessel(x: number): number {
  let sum = 1
  let term = 1
  for (let k = 1; term > 1e-16 * sum; k++) {
    term *= (x * x) / (4 * k * k)
    sum += term
  }
  return sum
}

function findCommonDivisor(one: number, other: number): number {
  return other === 0 ? one : findCommonDivisor(other, one % other)
}
