// Caches predictions by request ID for up to a day, in bounded memory. Request data is never cached.
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import type { DataDescription } from '#training/data/data-description.ts'

import { findClassOutput, findMaskOutput, getClassNames } from '#answers/outputs/class-names.ts'
import type { ModelDescription } from '../runtime/messages.ts'
import type { TensorValue } from '#answers/tensors.ts'
import { type Prediction, toPredictions } from '#answers/outputs/predictions.ts'
import { type ModelName, modelKey } from '../store/verify.ts'

export interface CachedPrediction {
  readonly manifest: ModelVersionManifest
  /** Class names of the model that served the request. */
  readonly classes: readonly string[] | undefined
  /** The output from which `predict` is derived. */
  readonly classOutput: string | undefined
  readonly predictions: readonly Prediction[]
  /** Label values of a mask that do not count. */
  readonly ignore?: DataDescription['ignore']
}

/** `outputs` must be all outputs that the model computed. */
export function toCachedPrediction(
  manifest: ModelVersionManifest,
  outputs: readonly TensorValue[],
  { data = {} }: ModelDescription,
): CachedPrediction {
  const classes = getClassNames(data)
  const classOutput =
    classes && (findClassOutput(outputs, data) ?? findMaskOutput(outputs, data)?.output)?.name
  return { manifest, classes, classOutput, predictions: toPredictions(outputs, data), ignore: data.ignore }
}

interface Entry {
  readonly key: string
  readonly cached: CachedPrediction
  readonly size: number
  readonly cachedAtMs: number
  older: Entry | undefined
  newer: Entry | undefined
}

const MAX_ENTRIES = 10_000
const TTL_MS = 86_400_000
/** Each value takes about 8 bytes. */
const MAX_VALUES = 1_000_000

export class PredictionCache {
  readonly #entries = new Map<string, Entry>()
  readonly #now: () => number
  /** The entries form a list. To find a Map's first entry, V8 steps over the slots of thousands of deleted ones. */
  #oldest: Entry | undefined
  #newest: Entry | undefined
  #size = 0

  /** @param now monotonic clock, in milliseconds */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now
  }

  /** A reused request ID replaces the earlier entry. */
  add(id: string, cached: CachedPrediction): void {
    const key = `${modelKey(cached.manifest)} ${id}`
    this.#drop(key)
    const size = cached.predictions.reduce(
      (sum, prediction) => sum + estimateSize(prediction),
      key.length / 8,
    )
    const entry: Entry = { key, cached, size, cachedAtMs: this.#now(), older: this.#newest, newer: undefined }
    this.#link(this.#newest, entry)
    this.#newest = entry
    this.#entries.set(key, entry)
    this.#size += size
    while (this.#oldest) {
      const fits = this.#entries.size <= MAX_ENTRIES && this.#size <= MAX_VALUES
      if (fits && this.#isFresh(this.#oldest)) break
      this.#drop(this.#oldest.key)
    }
  }

  find(model: ModelName, id: string): CachedPrediction | undefined {
    const entry = this.#entries.get(`${modelKey(model)} ${id}`)
    return entry && this.#isFresh(entry) ? entry.cached : undefined
  }

  /** Call once the feedback has been scored. */
  forget(model: ModelName, id: string): void {
    this.#drop(`${modelKey(model)} ${id}`)
  }

  #isFresh({ cachedAtMs: since }: Entry): boolean {
    return this.#now() - since < TTL_MS
  }

  #drop(key: string): void {
    const entry = this.#entries.get(key)
    if (!entry) return
    this.#entries.delete(key)
    this.#size -= entry.size
    this.#link(entry.older, entry.newer)
    // Until the next full collection, a dead entry would keep all newer ones alive.
    entry.older = entry.newer = undefined
  }

  #link(older: Entry | undefined, newer: Entry | undefined): void {
    if (older) older.newer = newer
    else this.#oldest = newer
    if (newer) newer.older = older
    else this.#newest = older
  }
}

function estimateSize({ kind, values }: Prediction): number {
  if (kind === 'mask') return values.length / 4
  if (kind !== 'text') return values.length
  return (values as readonly string[]).reduce((sum, text) => sum + 1 + text.length / 4, 0)
}
