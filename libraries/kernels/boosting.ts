// Kernels of boosted trees, in TypeScript. native/boosting.c has the same in C, with bit-identical results.
// `cells` is a row-major table with the bin of each value.

export const LOSS_KINDS = { Squared: 0, Logistic: 1, Softmax: 2 } as const

/** Gradient, hessian, number of rows, and a word that pads them to one vector register. */
export const SUM_WORDS = 4
/** A split is a feature and two bins. A row goes left if its bin is at most the first, or equal to the second. */
export const SPLIT_WORDS = 3

export interface GradientJob {
  readonly kind: (typeof LOSS_KINDS)[keyof typeof LOSS_KINDS]
  /** One per output. A row's prediction is its score plus this. */
  readonly base: Float32Array
  /** Row-major, with one per output. */
  readonly scores: Float32Array
  /** Softmax: one class per row. Otherwise one value per output. NaN does not count. */
  readonly labels: Float32Array
  readonly weights: Float32Array
  /** The integers that stand for a gradient of 1 and a hessian of 1. */
  readonly gradientScale: number
  readonly hessianScale: number
  /** The rounding of each value depends on the sum of this and the value's index. */
  readonly seed: number
}

export interface HistogramJob {
  readonly cells: Uint16Array
  /** The position of each feature's first bin in a histogram, and then the number of all bins. */
  readonly offsets: Int32Array
  /** SUM_WORDS per row. */
  readonly gradients: Int32Array
  /** The leaf of each row. */
  readonly leaves: Uint8Array
  /** The rows of this leaf are left out. -1 leaves out none. */
  readonly skipped: number
}

export interface BoostingKernels {
  /**
   * Sets each cell to the number of its feature's edges that are at most the value, or to one more than all of them for
   * NaN. Feature `f` has the ascending `edges` from `starts[f]` to `starts[f + 1]`.
   */
  findBins(cells: Uint16Array, values: Float32Array, edges: Float32Array, starts: Int32Array): void
  /** `splits` is a complete binary tree in level order. Sets each row's position after `levels` levels. */
  findLeaves(leaves: Uint8Array, cells: Uint16Array, splits: Int32Array, levels: number): void
  /** Adds `values[leaves[row]]` to the score of `output` in each row. */
  addLeaves(scores: Float32Array, leaves: Uint8Array, values: Float32Array, output: number): void
  /**
   * Writes SUM_WORDS per row, for one output after the other. The rounding is stochastic, so it has no bias. Returns a
   * bound on the magnitude of any sum of them; the words are unusable if it is 2^31 or more. A row whose weight is below
   * 1/4 counts with a probability of four times that, or weightless rows could fill up the leaf of a single heavy one.
   */
  computeGradients(gradients: Int32Array, job: GradientJob): number
  /** `histograms` has SUM_WORDS for each bin of each leaf. Adds each row to one bin per feature. */
  addHistograms(histograms: Int32Array, job: HistogramJob): void
}

/** e^x for x ≤ 0, as (1 + y + y²/2 + y³/6)^1024 with y = x / 1024. A library's exp() differs between platforms. */
function exponential(x: number): number {
  const y = (x < -40 ? -40 : x) / 1024
  let value = 1 + y * (1 + y * (0.5 + y * 0.16666666666666666))
  for (let step = 0; step < 10; step++) value *= value
  return value
}

/** The finalizer of MurmurHash3. */
function mix(value: number): number {
  let bits = Math.imul(value ^ (value >>> 16), 0x85ebca6b)
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35)
  return (bits ^ (bits >>> 16)) >>> 0
}

/** Fills `into` with the row's predictions: numbers, or probabilities. */
function predict(into: Float64Array, { kind, base, scores }: GradientJob, row: number): void {
  into.forEach((_, output) => {
    into[output] = (scores[row * base.length + output] as number) + (base[output] as number)
  })
  if (kind === LOSS_KINDS.Squared) return
  const largest = Math.max(...into)
  let total = 0
  into.forEach((score, output) => {
    const power = exponential(kind === LOSS_KINDS.Softmax ? score - largest : -Math.abs(score))
    total += power
    into[output] = kind === LOSS_KINDS.Softmax ? power : (score < 0 ? power : 1) / (1 + power)
  })
  if (kind === LOSS_KINDS.Softmax) into.forEach((power, output) => (into[output] = power / total))
}

function computeGradients(gradients: Int32Array, job: GradientJob): number {
  const { kind, base, labels, weights, gradientScale, hessianScale, seed } = job
  const predictions = new Float64Array(base.length)
  let bound = 0
  weights.forEach((weight, row) => {
    predict(predictions, job, row)
    let largest = 0
    predictions.forEach((prediction, output) => {
      const index = row * base.length + output
      const label = labels[kind === LOSS_KINDS.Softmax ? row : index] as number
      const at = (output * weights.length + row) * SUM_WORDS
      gradients.fill(0, at, at + SUM_WORDS)
      if (Number.isNaN(label)) return
      const target = kind === LOSS_KINDS.Softmax ? Number(label === output) : label
      const curvature = kind === LOSS_KINDS.Squared ? 1 : prediction * (1 - prediction)
      const bits = mix((seed + index) | 0)
      const gradient = Math.floor((prediction - target) * weight * gradientScale + (bits & 0xffff) / 65536)
      const hessian = Math.floor(curvature * weight * hessianScale + (bits >>> 16) / 65536)
      const size = Math.max(Math.abs(gradient), hessian, 1)
      largest = Math.max(largest, size < 2 ** 31 ? size : Infinity)
      if (size < 2 ** 31) gradients.set([gradient, hessian, Number(weight * 2 ** 18 > bits >>> 16)], at)
    })
    bound += largest
  })
  return bound
}

function countEdges(edges: Float32Array, first: number, end: number, value: number): number {
  let low = first
  for (let high = end; low < high;) {
    const middle = (low + high) >>> 1
    if ((edges[middle] as number) <= value) low = middle + 1
    else high = middle
  }
  return low - first
}

export const referenceBoosting: BoostingKernels = {
  findBins(cells, values, edges, starts) {
    const width = starts.length - 1
    values.forEach((value, index) => {
      const first = starts[index % width] as number
      const end = starts[(index % width) + 1] as number
      cells[index] = Number.isNaN(value) ? end - first + 1 : countEdges(edges, first, end, value)
    })
  },
  findLeaves(leaves, cells, splits, levels) {
    const width = cells.length / leaves.length
    for (let row = 0; row < leaves.length; row++) {
      let node = 0
      for (let level = 0; level < levels; level++) {
        const at = node * SPLIT_WORDS
        const bin = cells[row * width + (splits[at] as number)] as number
        node = 2 * node + (bin <= (splits[at + 1] as number) || bin === splits[at + 2] ? 1 : 2)
      }
      leaves[row] = node + 1 - 2 ** levels
    }
  },
  addLeaves(scores, leaves, values, output) {
    const outputs = scores.length / leaves.length
    leaves.forEach((leaf, row) => {
      scores[row * outputs + output] = (scores[row * outputs + output] as number) + (values[leaf] as number)
    })
  },
  computeGradients,
  addHistograms(histograms, { cells, offsets, gradients, leaves, skipped }) {
    const width = offsets.length - 1
    const bins = offsets[width] as number
    leaves.forEach((leaf, row) => {
      if (leaf === skipped) return
      for (let feature = 0; feature < width; feature++) {
        const at =
          (leaf * bins + (offsets[feature] as number) + (cells[row * width + feature] as number)) * SUM_WORDS
        for (let word = 0; word < SUM_WORDS - 1; word++)
          histograms[at + word] =
            (histograms[at + word] as number) + (gradients[row * SUM_WORDS + word] as number)
      }
    })
  },
}
