// Compares the parameters of two models.

/**
 * Returns max |expected - actual| / max |expected|, since rounding error scales with the largest values. Throws if the
 * lengths differ, and returns NaN if any value is NaN.
 */
export function relativeDistance(wanted: Float32Array, found: Float32Array): number {
  if (wanted.length !== found.length)
    throw new RangeError(`${found.length} parameters, expected ${wanted.length}`)
  let largest = 0
  let distance = 0
  for (const [index, value] of wanted.entries()) {
    largest = Math.max(largest, Math.abs(value))
    distance = Math.max(distance, Math.abs(value - (found[index] ?? Number.NaN)))
  }
  return distance === 0 ? 0 : distance / largest
}
