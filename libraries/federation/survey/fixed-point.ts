// Represents doubles as bigint multiples of 2^-1074, so that sums are exact and independent of order.

/** Number of fractional bits in the result of `toFixedPoint`. */
export const SCALE_BITS = 1074n

const FRACTION = (1n << 52n) - 1n
const view = new DataView(new ArrayBuffer(8))

/** `value` must be finite. */
export function toFixedPoint(value: number): bigint {
  view.setFloat64(0, value)
  const bits = view.getBigUint64(0)
  const exponent = (bits >> 52n) & 0x7ffn
  const fraction = bits & FRACTION
  const size = exponent === 0n ? fraction : (fraction | (1n << 52n)) << (exponent - 1n)
  return value < 0 ? -size : size
}

/** Returns numerator / denominator as a double, accurate to one ulp. */
export function ratio(numerator: bigint, denominator: bigint): number {
  if (numerator === 0n) return 0
  const shift = BigInt(64 - bitLength(numerator) + bitLength(denominator))
  const quotient = shift >= 0n ? (numerator << shift) / denominator : numerator / (denominator << -shift)
  return Number(quotient) * 2 ** -Number(shift)
}

function bitLength(value: bigint): number {
  return (value < 0n ? -value : value).toString(2).length
}
