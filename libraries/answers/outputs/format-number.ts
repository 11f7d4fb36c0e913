// Writes the numbers of an answer.

const POWERS = Array.from({ length: 23 }, (_, exponent) => Number(`1e${exponent}`))

/** A float32 value gets only the digits that identify it: 0.1, not 0.10000000149011612. */
export function formatNumber(value: number): string {
  if (Math.fround(value) !== value || Number.isInteger(value)) return String(value)
  const magnitude = Math.floor(Math.log10(Math.abs(value)))
  // Arithmetic is several times faster than toPrecision, but powers of ten are exact only up to 1e22.
  for (let digits = 7; digits <= 9; digits++) {
    const scale = POWERS[digits - 1 - magnitude]
    const rounded = scale ? Math.round(value * scale) / scale : Number(value.toPrecision(digits))
    if (Math.fround(rounded) === value) return String(rounded)
  }
  return String(value)
}
