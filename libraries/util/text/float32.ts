/** Shortest decimal that round-trips as float32 (0.1, not 0.10000000149); null for NaN and infinities. */
export function toShortestDecimal(value: number): number | null {
  if (!Number.isFinite(value)) return null
  if (Number.isInteger(value) && Math.abs(value) <= 2 ** 24) return value
  for (let digits = 1; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits))
    if (Math.fround(short) === value) return short
  }
  return Number(value.toPrecision(9))
}
