/*
 * Keeps a backbone's features on disk. A key consists of the file's digest, a digest of the backbone and the
 * preprocessing, and the variant, so a renamed file is still cached and an edited one is not.
 */
import { createHash } from 'node:crypto'

import { type CacheLimits, type CacheProblem, RecordCache } from '#util/cache/record-cache.ts'

import type { SampleContent } from '../sample-source.ts'

export interface FeatureCacheSettings extends CacheLimits {
  /** The cache owns this directory. A `maximumBytes` of 0 turns the cache off. */
  readonly dir: string
  /** Set if several data sets share the directory, as in a simulation. Nothing is purged then. */
  readonly keepsOthers?: boolean
}

/** The cached features of one data set and backbone. */
export interface CachedFeatures {
  /** `draw` is absent in evaluation. On a miss, `into` may have been overwritten. */
  get: (index: number, draw: number | undefined, into: Float32Array) => boolean
  put: (index: number, draw: number | undefined, features: Float32Array) => void
}

const DIGEST_BYTES = 32
const CONTEXT_BYTES = 16

const RECOMPUTED = 'so the frozen layers run again in every epoch'
/** The texts contain no counts, so that equal notes of many nodes are shown once. */
const NOTES: Readonly<Record<CacheProblem | 'Off' | 'Augmented' | 'NoFiles', string>> = {
  NoFiles: `the feature cache is off, because the data set is a table rather than image or audio files, ${RECOMPUTED}`,
  Off: `the feature cache is off, because the data set's cacheSize is 0, ${RECOMPUTED}`,
  Augmented: `the feature cache is off for training, because training.augmentation has more than horizontalFlip, ${RECOMPUTED}`,
  CacheFull: `the feature cache is full, ${RECOMPUTED} for the remaining samples; raise the data set's cacheSize`,
  DiskFull: `the feature cache stopped growing because the disk is nearly full, ${RECOMPUTED} for the remaining samples`,
  DiskUnusable: `the feature cache cannot be written, ${RECOMPUTED}; check the node's disk`,
}

export class FeatureCache {
  readonly #settings: FeatureCacheSettings
  readonly #records: RecordCache
  readonly #problems = new Set<keyof typeof NOTES>()

  constructor(settings: FeatureCacheSettings) {
    this.#settings = settings
    this.#records = new RecordCache(settings.dir, settings)
  }

  /** Why features were not cached since the last purge. The notes contain nothing of the data. */
  get notes(): string[] {
    return [...this.#problems].sort().map((problem) => NOTES[problem])
  }

  /** @param backbone identifies the backbone with its weights */
  select(backbone: string, content: SampleContent | undefined): CachedFeatures | undefined {
    if (!content) {
      this.#problems.add('NoFiles')
      return undefined
    }
    const context = hashContext(backbone, content)
    const isOff = this.#settings.maximumBytes === 0
    const getKey = (index: number, draw: number | undefined): Buffer | undefined => {
      const variant = draw === undefined ? 0 : content.getVariant(draw)
      if (!isOff && variant !== undefined)
        return Buffer.concat([content.getDigest(index), context, Uint8Array.of(variant)])
      this.#problems.add(isOff ? 'Off' : 'Augmented')
      return undefined
    }
    return {
      get: (index, draw, into) => {
        const key = getKey(index, draw)
        return key !== undefined && this.#records.get(key, into)
      },
      put: (index, draw, features) => {
        const key = getKey(index, draw)
        if (key && !this.#records.put(key, features))
          this.#problems.add(this.#records.usage.problem ?? 'CacheFull')
      },
    }
  }

  /** Deletes the features of files that left the data set, and those of another backbone or preprocessing. */
  purge(backbone: string, content: SampleContent): void {
    if (this.#settings.keepsOthers) return
    const context = hashContext(backbone, content)
    const files = new Set<string>()
    for (const digest of content.listDigests()) files.add(Buffer.from(digest).toString('latin1'))
    this.#records.retain(
      (key) =>
        context.equals(key.subarray(DIGEST_BYTES, -1)) && files.has(key.toString('latin1', 0, DIGEST_BYTES)),
    )
    for (const problem of ['CacheFull', 'DiskFull', 'DiskUnusable'] as const) this.#problems.delete(problem)
  }
}

function hashContext(backbone: string, { preprocessing }: SampleContent): Buffer {
  return createHash('sha256')
    .update(JSON.stringify([backbone, preprocessing]))
    .digest()
    .subarray(0, CONTEXT_BYTES)
}
