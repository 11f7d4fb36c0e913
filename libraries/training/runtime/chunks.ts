/*
 * Loads the samples of each graph call. Samples that are already in memory are not copied. Other sources fill one
 * reused buffer, whose size does not depend on the size of the data set.
 */
import { getRowBytes, MAX_CHUNK_BYTES } from '../compiler/memory/sample-bytes.ts'
import type { TrainingManifest } from '../manifest.ts'
import { Random } from '../random.ts'
import type { Chunk } from './run.ts'
import { mapIndices, type SampleSource } from './sample-source.ts'
import { getSampleWeight, pickWeights } from './sample-weights.ts'
import { checkLabels, newBatch, type Samples, sequentialIndices } from './samples.ts'

const AUGMENTATION_STREAM = 3

export interface ChunkLoader {
  /** The most samples that one chunk holds: a whole number of batches. */
  readonly size: number
  /** The chunk is valid until the next call. */
  load: (indices: Uint32Array) => Chunk | Promise<Chunk>
}

/** `seed` determines the draws for augmentation. */
export function createChunkLoader(
  source: SampleSource,
  manifest: TrainingManifest,
  seed: number,
): ChunkLoader {
  const { batchSize, stepsPerCall } = manifest
  const { resident } = source
  if (!resident) return createStreamingLoader(source, manifest, seed)
  return {
    size: batchSize * stepsPerCall,
    load: (indices) => ({
      samples: resident.samples,
      batches: cutBatches(mapIndices(indices, resident.rows), batchSize),
    }),
  }
}

function createStreamingLoader(source: SampleSource, manifest: TrainingManifest, seed: number): ChunkLoader {
  const { batchSize, stepsPerCall, label } = manifest
  const fitting = Math.floor(MAX_CHUNK_BYTES / (batchSize * getRowBytes(manifest)))
  const size = batchSize * Math.max(1, Math.min(stepsPerCall, fitting, Math.ceil(source.count / batchSize)))
  const { x, y } = newBatch(manifest, size)
  const rows = sequentialIndices(size)
  const random = new Random(seed, AUGMENTATION_STREAM)
  const load = async (indices: Uint32Array): Promise<Chunk> => {
    const count = indices.length
    const samples: Samples = { x, y, count: size, weights: pickWeights(source, indices) }
    const draws = indices.map(() => random.uint32())
    await source.fill(indices, samples, draws)
    const batches = cutBatches(rows.subarray(0, count), batchSize)
    if (source.labels) return { samples, batches }
    checkLabels({ y: y.subarray(0, count * (y.length / size)), count }, label)
    // Only now is it known which samples have no label that counts. A batch of such samples would divide by 0.
    const counting = batches.map((batch) =>
      batch.filter((row) => getSampleWeight(samples, row, manifest) > 0),
    )
    return { samples, batches: counting.filter((batch) => batch.length > 0) }
  }
  return { size, load }
}

function cutBatches(rows: Uint32Array, batchSize: number): Uint32Array[] {
  return Array.from({ length: Math.ceil(rows.length / batchSize) }, (_, index) =>
    rows.subarray(index * batchSize, (index + 1) * batchSize),
  )
}
