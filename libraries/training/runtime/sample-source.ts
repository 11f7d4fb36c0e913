/*
 * The interface through which training and evaluation read samples. A source writes the requested samples into the
 * caller's buffers, so a data set need not fit in memory. The same indices and draws always give the same values.
 */
import type { TrainingManifest } from '../manifest.ts'
import { checkCount, checkLabels, checkSamples, copyRows, type Samples } from './samples.ts'

export { copyRows }

/** Class indices (Int32Array) or target values (Float32Array), row-major. Ignored labels are -1 or NaN. */
export type Labels = Samples['y']

/** Buffers for consecutive samples. They may have more rows than are requested. */
export type SampleRows = Pick<Samples, 'x' | 'y'>

export interface SampleSource {
  readonly count: number
  /** The labels of all samples. Absent if they are too large to hold, as masks are. */
  readonly labels?: Labels | undefined
  /** One positive weight per sample. Default: 1. */
  readonly weights?: Float32Array | undefined
  /** Set if a guarantee protects whole groups: a number for each sample, which only the samples of its group share. */
  readonly protectedGroups?: Uint32Array | undefined
  /**
   * Writes the inputs and labels of `indices`, which may repeat, into the first rows of `into`. Inputs are finite, or
   * NaN if missing. `draws` has one random number per index, which determines its augmentation; evaluation has none.
   */
  fill: (indices: Uint32Array, into: SampleRows, draws?: Uint32Array) => void | Promise<void>
  /** Set if the samples come from files. Lets callers cache what they compute from a sample. */
  readonly content?: SampleContent | undefined
  /** Set if the samples are rows of arrays in memory, which training then reads without copying. */
  readonly resident?: ResidentSamples | undefined
}

export interface SampleContent {
  /** Identifies the decoding, size and crop. */
  readonly preprocessing: string
  /** SHA-256 of the sample's file. */
  getDigest: (index: number) => Uint8Array
  /** 0 if the draw gives the same input as evaluation, 1 if flipped, undefined if inputs rarely repeat. */
  getVariant: (draw: number) => number | undefined
  /** The digests of the whole data set, even if this source is a subset of it. */
  listDigests: () => Iterable<Uint8Array>
  /** Writes only the labels, as `fill` would with the same draws. Required if the source has no `labels`. */
  fillLabels?: ((indices: Uint32Array, into: Labels, draws?: Uint32Array) => void | Promise<void>) | undefined
}

export interface ResidentSamples {
  readonly samples: Samples
  /** The row of `samples` for each index of the source. Absent if they are equal. */
  readonly rows?: Uint32Array | undefined
}

/** Wraps arrays without copying them. Returns a source unchanged. */
export function toSource(samples: Samples | SampleSource): SampleSource {
  if ('fill' in samples) return samples
  const { x, y, count, weights } = samples
  const fill: SampleSource['fill'] = (indices, into) => {
    copyRows(x, count, indices, into.x)
    copyRows(y, count, indices, into.y)
  }
  return { count, labels: y, weights, fill, resident: { samples } }
}

/** Validates arrays completely. Of a source, only the labels are validated, because reading it may be slow. */
export function toCheckedSource(samples: Samples | SampleSource, manifest: TrainingManifest): SampleSource {
  if (!('fill' in samples)) {
    checkSamples(samples, manifest)
    return toSource(samples)
  }
  const { count, labels } = samples
  checkCount(count)
  if (labels) checkLabels({ y: labels, count }, manifest.label)
  return samples
}

/** Returns a view whose sample `i` is sample `indices[i]` of the source. Copies at most the labels. */
export function selectSource(source: SampleSource, indices: Uint32Array): SampleSource {
  const { count, labels, weights, protectedGroups, content, resident } = source
  return {
    count: indices.length,
    labels: labels && selectRows(labels, count, indices),
    weights: weights && selectRows(weights, count, indices),
    ...(protectedGroups && { protectedGroups: mapIndices(indices, protectedGroups) }),
    fill: async (own, into, draws) => await source.fill(mapIndices(own, indices), into, draws),
    content: content && selectContent(content, indices),
    resident: resident && { samples: resident.samples, rows: mapIndices(indices, resident.rows) },
  }
}

/** Returns a view of the samples with other weights, or with none. */
export function withWeights(
  samples: Samples | SampleSource,
  weights: Float32Array | undefined,
): Samples | SampleSource {
  if (!samples.weights && !weights) return samples
  if (!('fill' in samples)) return { ...samples, weights }
  const { count, labels, protectedGroups, content, fill } = samples
  return { count, labels, protectedGroups, content, fill, weights }
}

function selectContent(content: SampleContent, indices: Uint32Array): SampleContent {
  return {
    preprocessing: content.preprocessing,
    getDigest: (index) => content.getDigest(indices[index] ?? 0),
    getVariant: (draw) => content.getVariant(draw),
    listDigests: () => content.listDigests(),
    fillLabels:
      content.fillLabels &&
      (async (own, into, draws) => await content.fillLabels?.(mapIndices(own, indices), into, draws)),
  }
}

/** Looks up each index in `rows`. Without `rows`, returns `indices` itself. */
export function mapIndices(indices: Uint32Array, rows: Uint32Array | undefined): Uint32Array {
  return rows ? indices.map((index) => rows[index] ?? 0) : indices
}

/** Returns rows of `values`, which has `count` rows: a view if they are consecutive, and otherwise a copy. */
export function selectRows<Values extends Labels>(
  values: Values,
  count: number,
  indices: Uint32Array,
): Values {
  const size = count > 0 ? values.length / count : 0
  const first = indices[0] ?? 0
  if (indices.every((index, row) => index === first + row))
    return values.subarray(first * size, (first + indices.length) * size) as Values
  const selected = new (values instanceof Int32Array ? Int32Array : Float32Array)(indices.length * size)
  copyRows(values, count, indices, selected)
  return selected as Values
}
