// Caches recent predictions by request ID until their feedback arrives, for at most a day and only in bounded memory.
// Stores one predicted value per sample and output, and no request data.
import type { ModelVersionManifest } from '#federation/artefact/manifest.ts'

import { outputOfClasses } from './class-names.ts'
import type { ModelDescription, TensorValue } from './model-jobs.ts'
import { type Prediction, predictionsOf } from './predictions.ts'
import { type ModelName, keyOf } from './verify.ts'

export interface RememberedAnswer {
  readonly manifest: ModelVersionManifest
  /** Class names of the model that served the request. */
  readonly classes: readonly string[] | undefined
  /** The output from which `predict` is derived. */
  readonly classOutput: string | undefined
  readonly predictions: readonly Prediction[]
}

/** @param outputs all outputs that the model computed */
export function rememberedAnswer(
  manifest: ModelVersionManifest,
  outputs: readonly TensorValue[],
  { data = {} }: ModelDescription,
): RememberedAnswer {
  const { classes } = data
  const classOutput = classes && outputOfClasses(outputs, data)?.name
  return { manifest, classes, classOutput, predictions: predictionsOf(outputs, data) }
}

interface Entry extends RememberedAnswer {
  readonly size: number
  readonly since: number
}

const MAXIMUM_ANSWERS = 10_000
const KEPT_MS = 86_400_000
/** Each value takes about 8 bytes. */
const MAXIMUM_VALUES = 1_000_000

export class RememberedAnswers {
  /** Oldest first. */
  readonly #answers = new Map<string, Entry>()
  readonly #now: () => number
  #size = 0

  /** @param now monotonic clock, in milliseconds */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now
  }

  /** A reused request ID replaces the earlier entry. */
  add(id: string, answer: RememberedAnswer): void {
    const key = `${keyOf(answer.manifest)} ${id}`
    this.#drop(key)
    const size = answer.predictions.reduce((sum, prediction) => sum + sizeOf(prediction), key.length / 8)
    this.#answers.set(key, { ...answer, size, since: this.#now() })
    this.#size += size
    for (const [oldest, entry] of this.#answers) {
      const fits = this.#answers.size <= MAXIMUM_ANSWERS && this.#size <= MAXIMUM_VALUES
      if (fits && this.#isKept(entry)) break
      this.#drop(oldest)
    }
  }

  find(model: ModelName, id: string): RememberedAnswer | undefined {
    const answer = this.#answers.get(`${keyOf(model)} ${id}`)
    return answer && this.#isKept(answer) ? answer : undefined
  }

  /** Call once the feedback has been scored. */
  forget(model: ModelName, id: string): void {
    this.#drop(`${keyOf(model)} ${id}`)
  }

  #isKept({ since }: Entry): boolean {
    return this.#now() - since < KEPT_MS
  }

  #drop(key: string): void {
    this.#size -= this.#answers.get(key)?.size ?? 0
    this.#answers.delete(key)
  }
}

function sizeOf({ kind, values }: Prediction): number {
  if (kind !== 'text') return values.length
  return (values as readonly string[]).reduce((sum, text) => sum + 1 + text.length / 4, 0)
}
