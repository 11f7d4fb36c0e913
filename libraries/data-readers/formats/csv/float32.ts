// Converts a decimal mantissa and exponent to float32, bit-identical to parsing the number's text.

/** Powers of ten. The first 23 are exact in float64. */
export const POWERS = Float64Array.from({ length: 61 }, (_, exponent) => Number(`1e${exponent}`))
const MAX_EXACT_POWER = 22
/** Integers with up to this many digits are exact in float64. */
const EXACT_DIGITS = 15
const MAX_DIGITS = 30
/** Upper bound on the accumulated relative rounding error. */
const MAX_ERROR = 2 ** -46

/** Returns mantissa × 10^scale, or undefined if its float32 rounding might differ from parsing the text. */
export function scaleMantissa(mantissa: number, digits: number, scale: number): number | undefined {
  const power = POWERS[Math.abs(scale)]
  if (power === undefined || digits > MAX_DIGITS) return undefined
  const value = scale < 0 ? mantissa / power : mantissa * power
  if (digits <= EXACT_DIGITS && Math.abs(scale) <= MAX_EXACT_POWER) return value
  const rounded = Math.fround(value * (1 - MAX_ERROR))
  return rounded === Math.fround(value * (1 + MAX_ERROR)) && Number.isFinite(rounded) ? rounded : undefined
}
