// Holds out the same share of each class. The choice depends only on the labels and the shuffled order.

/**
 * Returns which samples are held out (1). `order` is a permutation of the samples; each class holds out its first ones.
 * Every class keeps a training sample, so fewer than `heldOut` are chosen if most classes have a single sample.
 */
export function chooseStratified(
  labels: Float32Array | Int32Array,
  order: Uint32Array,
  heldOut: number,
): Uint8Array {
  const quotas = allocateQuotas(countByClass(labels), heldOut / order.length, heldOut)
  const chosen = new Uint8Array(order.length)
  for (const sample of order) {
    const label = labels[sample] as number
    const quota = quotas.get(label) ?? 0
    if (quota === 0) continue
    quotas.set(label, quota - 1)
    chosen[sample] = 1
  }
  return chosen
}

export function countByClass(labels: Iterable<number>): Map<number, number> {
  const counts = new Map<number, number>()
  for (const label of labels) counts.set(label, (counts.get(label) ?? 0) + 1)
  return counts
}

/** The largest remainder method. Ties favor the lower class. */
function allocateQuotas(
  counts: ReadonlyMap<number, number>,
  share: number,
  total: number,
): Map<number, number> {
  const classes = [...counts].map(([label, count]) => {
    const quota = Math.min(count - 1, Math.floor(count * share))
    return { label, count, quota, remainder: count * share - quota }
  })
  const left = total - classes.reduce((sum, { quota }) => sum + quota, 0)
  const open = classes.filter(({ count, quota }) => quota < count - 1)
  open.sort((one, other) => other.remainder - one.remainder || one.label - other.label)
  for (const entry of open.slice(0, left)) entry.quota += 1
  return new Map(classes.map(({ label, quota }) => [label, quota]))
}

/** Whether each sample has a single label that can be a class index. */
export function isOneClassEach(labels: Float32Array | Int32Array, count: number): boolean {
  return labels.length === count && labels.every((label) => Number.isInteger(label) && label >= 0)
}
