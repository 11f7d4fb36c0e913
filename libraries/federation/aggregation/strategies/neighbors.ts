// Pairwise distances and nearest neighbors from the Gram matrix, for Krum, Bulyan and nearest-neighbor mixing. Ties go
// to the earlier participant. Uses typed arrays so that sorting thousands of pairs creates no garbage.

/** The row-major n × n matrix of squared distances ‖a‖² + ‖b‖² − 2·a·b, clamped at 0. */
export function squaredDistances(gram: Float64Array, n: number): Float64Array {
  const distances = new Float64Array(n * n)
  for (let k = 0; k < n; k++) {
    const own = gram[k * n + k] as number
    for (let l = 0; l < k; l++) {
      const distance = own + (gram[l * n + l] as number) - 2 * (gram[k * n + l] as number)
      if (!(distance > 0)) continue
      distances[k * n + l] = distance
      distances[l * n + k] = distance
    }
  }
  return distances
}

/** Returns one group per update: the indices of the update and its `count` nearest neighbors, ascending. */
export function nearestGroups(distances: Float64Array, n: number, count: number): Int32Array[] {
  const sorted = new Float64Array(n)
  return Array.from({ length: n }, (_, own) => {
    const row = distances.subarray(own * n, (own + 1) * n)
    // Index 0 of the sorted row is the update's distance to itself.
    sorted.set(row)
    const farthest = sorted.sort()[count] as number
    return groupWithin(row, own, { count, farthest })
  })
}

function groupWithin(
  row: Float64Array,
  own: number,
  { count, farthest }: { count: number; farthest: number },
): Int32Array {
  const nearer = row.reduce((found, distance, k) => found + Number(k !== own && distance < farthest), 0)
  let atTheLimit = count - nearer
  const group = new Int32Array(count + 1)
  let size = 0
  for (const [k, distance] of row.entries()) {
    if (k === own || distance < farthest) group[size++] = k
    else if (distance === farthest && atTheLimit > 0) {
      group[size++] = k
      atTheLimit -= 1
    }
  }
  return group
}
