// Identifies a node's held-out samples by their content. The digest could confirm a guess about the data, so it never
// leaves the node.
import { createHash } from 'node:crypto'

import { memoize } from '#util/memoize.ts'
import type { SampleSource, TrainingManifest } from '#training/index.ts'
import { newBatch, sequentialIndices } from '#training/runtime/samples.ts'

/** Static data is hashed once. A source belongs to one manifest. */
const getCache = memoize((_source: SampleSource): { digest?: string } => ({}))

export async function digestHeldOut(source: SampleSource, manifest: TrainingManifest): Promise<string> {
  const cache = getCache(source)
  cache.digest ??= await hashSamples(source, manifest)
  return cache.digest
}

async function hashSamples(source: SampleSource, manifest: TrainingManifest): Promise<string> {
  const { count, content, labels } = source
  const hash = createHash('sha256').update(source.weights ?? '')
  if (content) {
    // Files have digests already, so they need not be decoded again.
    for (let index = 0; index < count; index++) hash.update(content.getDigest(index))
    return hash.update(labels ?? '').digest('hex')
  }
  const indices = sequentialIndices(count)
  for (let first = 0; first < count; first += manifest.batchSize) {
    const rows = indices.subarray(first, first + manifest.batchSize)
    const batch = newBatch(manifest, rows.length)
    await source.fill(rows, batch)
    hash.update(batch.x).update(batch.y)
  }
  return hash.digest('hex')
}
