// The end of a DP-SGD step in one pass: the last addition, Gaussian noise on a grid, and the division. Math libraries
// differ in their last bits, so the logarithm, sine and cosine are Taylor polynomials of correctly rounded operations.
// The normal numbers err by less than 10⁻¹³. native/noise.c follows this file operation by operation.

/** A sum whose last term has not been added yet. Both arrays have the same length. */
export interface OpenSum {
  readonly sums: Float64Array
  readonly values: Float32Array
}

export interface NoiseGrid {
  readonly spacing: number
  /** The noise's standard deviation, in steps of the grid. */
  readonly deviation: number
  readonly divisor: number
}

/** A pair of normal numbers takes 64 bits for its radius, and then 64 for its angle. */
export const BYTES_PER_PAIR = 16

/** Float64 holds every integer up to twice this, and no fraction from here on. */
const TWO_TO_52 = 2 ** 52
/** The upper halves of the bits of 1, and of the square root of 1/2. */
const ONE = 0x3ff0_0000
const ROOT_OF_HALF = 0x3fe6_a09e

type Polynomial = readonly [number, number, number, number, number, number, number, number, number, number]

/** Ten coefficients each, the highest first, of polynomials in x²: atanh(x) / x, sin(x) / x and cos(x). */
const LOGARITHM = listCoefficients((power) => 1 / (2 * power + 1))
const SINE = listCoefficients((power) => (-1) ** power / factorial(2 * power + 1))
const COSINE = listCoefficients((power) => (-1) ** power / factorial(2 * power))

const bits = new DataView(new ArrayBuffer(8))

/** See `Kernels.takeNoisyMean`. */
export function takeNoisyMean({ sums, values }: OpenSum, random: Uint8Array, grid: NoiseGrid): boolean {
  const normals = toNormals(random, Math.ceil(values.length / 2))
  const stepsPerUnit = 1 / grid.spacing
  const factor = grid.spacing / grid.divisor
  let isExact = true
  for (let i = 0; i < values.length; i++) {
    const steps = ((sums[i] as number) + (values[i] as number)) * stepsPerUnit
    isExact &&= Math.abs(steps) <= TWO_TO_52
    values[i] = (roundToEven(steps) + roundToEven(grid.deviation * (normals[i] as number))) * factor
    sums[i] = 0
  }
  return isExact
}

/** Box and Muller's transform. The smallest uniform number is 2⁻⁶⁵, so the tails reach beyond 9.4 deviations. */
export function toNormals(random: Uint8Array, pairs: number): Float64Array {
  const words = new DataView(random.buffer, random.byteOffset, random.byteLength)
  const normals = new Float64Array(2 * pairs)
  for (let i = 0; i < pairs; i++) {
    const radius = Math.sqrt(-2 * logarithm(readUniform(words, BYTES_PER_PAIR * i)))
    // The angle is 0, 1 or 2 half turns, plus or minus at most a quarter turn. One half turn changes both signs.
    const halves = 2 * readUniform(words, BYTES_PER_PAIR * i + 8)
    const whole = roundToEven(halves)
    const angle = (halves - whole) * Math.PI
    const signedRadius = radius * (1 - 2 * whole * (2 - whole))
    normals[2 * i] = signedRadius * evaluate(COSINE, angle * angle)
    normals[2 * i + 1] = signedRadius * (angle * evaluate(SINE, angle * angle))
  }
  return normals
}

function readUniform(words: DataView, at: number): number {
  return (words.getUint32(at, true) + (words.getUint32(at + 4, true) + 0.5) * 2 ** -32) * 2 ** -32
}

/** Splits the value into a power of two and a mantissa m between √½ and √2. ln m is 2 atanh((m − 1) / (m + 1)). */
function logarithm(value: number): number {
  bits.setFloat64(0, value)
  const upper = bits.getUint32(0)
  const biased = (upper + (ONE - ROOT_OF_HALF)) >>> 20
  bits.setUint32(0, upper - (biased << 20) + ONE)
  const mantissa = bits.getFloat64(0)
  const ratio = (mantissa - 1) / (mantissa + 1)
  return (biased - 1023) * Math.LN2 + 2 * ratio * evaluate(LOGARITHM, ratio * ratio)
}

function roundToEven(value: number): number {
  const shift = value < 0 ? -TWO_TO_52 : TWO_TO_52
  return value + shift - shift
}

/** Horner's method in two chains, which a processor runs side by side. */
function evaluate(c: Polynomial, x: number): number {
  const square = x * x
  const odd = (((c[0] * square + c[2]) * square + c[4]) * square + c[6]) * square + c[8]
  const even = (((c[1] * square + c[3]) * square + c[5]) * square + c[7]) * square + c[9]
  return odd * x + even
}

function listCoefficients(getCoefficient: (power: number) => number): Polynomial {
  return Array.from({ length: 10 }, (_, index) => getCoefficient(9 - index)) as unknown as Polynomial
}

/** Exact up to 22. */
function factorial(n: number): number {
  return n === 0 ? 1 : n * factorial(n - 1)
}
