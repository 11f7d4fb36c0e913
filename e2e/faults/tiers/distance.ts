// Compares the parameters of two models.

/** Returns max |expected - actual| / max |expected|, because rounding error scales with the largest value. */
export function relativeDistance(expected: Float32Array, actual: Float32Array): number {
  if (expected.length !== actual.length)
    throw new RangeError(`${actual.length} parameters, expected ${expected.length}`)
  let largest = 0
  let distance = 0
  for (const [index, value] of expected.entries()) {
    largest = Math.max(largest, Math.abs(value))
    distance = Math.max(distance, Math.abs(value - (actual[index] ?? Number.NaN)))
  }
  return distance === 0 ? 0 : distance / largest
}
