// Measures how far each loaded version's predictions drift from its first day, as one index per day. Predictions and
// their counts never leave the node. A day is extended until it has at least 1,000 predictions.
import { z } from 'zod'

import { writeRecord } from '#federation/coordinator/store/files.ts'
import { formatVersion } from '#federation/format-version.ts'

import type { ModelVersionManifest } from '#federation/artefact/manifest.ts'

import { type WarningLog, readExpendableRecord } from './expendable-record.ts'
import type { Prediction } from './predictions.ts'
import type { RememberedAnswer } from './remembered-answers.ts'
import { type Answer, countedIn, groupOf, groupsOf, stabilityIndex } from './stability.ts'
import { type ModelName, keyOf } from './verify.ts'

const DAY_MS = 86_400_000
const ENOUGH = 1_000
/** String predictions are truncated to this length. */
const LONGEST_ANSWER = 64

const AnswerOf = z.union([z.number(), z.string()])

const Watch = z.object({
  /** Digest of the model file. */
  digest: z.string(),
  /** Name of the monitored output. */
  output: z.string(),
  isOrdered: z.boolean(),
  sinceMs: z.number(),
  /** Number of predictions since `sinceMs`. */
  total: z.int(),
  /** Random sample of the first day's predictions; cleared when that day ends. */
  sample: z.array(AnswerOf).max(ENOUGH),
  /** Histogram bins, fixed at the end of the first day. */
  groups: z.array(AnswerOf).optional(),
  reference: z.array(z.number()),
  counts: z.array(z.number()),
  /** Stability index of the last complete day. */
  index: z.number().optional(),
})
type Watch = z.infer<typeof Watch>

/** Model keys contain a slash, so they cannot collide with `formatVersion`. */
const DriftRecord = z
  .looseObject({ formatVersion })
  .transform((record) => Object.entries(record).filter(([key]) => key !== 'formatVersion'))
  .pipe(z.array(z.tuple([z.string(), Watch])))

export interface AnswerDriftOptions {
  /** File that persists the counts across restarts. */
  readonly file: string
  /** Milliseconds since the epoch. */
  readonly now?: () => number
  /** Uniform in [0, 1). */
  readonly random?: () => number
}

export class AnswerDrift {
  readonly #options: Required<AnswerDriftOptions>
  #watches = new Map<string, Watch>()

  constructor(options: AnswerDriftOptions) {
    this.#options = { now: Date.now, random: Math.random, ...options }
  }

  /** A corrupt file must not prevent serving; the first day then starts over. */
  async load(log?: WarningLog): Promise<void> {
    this.#watches = new Map(await readExpendableRecord(this.#options.file, DriftRecord, log))
  }

  /** @param models the models on this node; counts for all others are dropped */
  async save(models: readonly ModelName[]): Promise<void> {
    const kept = new Set(models.map(keyOf))
    for (const key of this.#watches.keys()) if (!kept.has(key)) this.#watches.delete(key)
    await writeRecord(this.#options.file, Object.fromEntries(this.#watches))
  }

  add(
    answer: Pick<RememberedAnswer, 'predictions' | 'classOutput'> & { manifest: ModelVersionManifest },
  ): void {
    const watch = this.#watchOf(answer)
    const said = answer.predictions.find(({ name }) => name === watch?.output)
    if (!watch || !said) return
    for (const value of said.values) this.#count(watch, answerOf(value, watch.isOrdered))
    const nowMs = this.#options.now()
    // A clock correction can jump in either direction.
    if (watch.total >= ENOUGH && Math.abs(nowMs - watch.sinceMs) >= DAY_MS) endDay(watch, nowMs)
  }

  /** Returns the drift index, or undefined until the second day has ended. */
  of({ model, ...name }: Pick<ModelVersionManifest, 'namespace' | 'name' | 'model'>): number | undefined {
    const watch = this.#watches.get(keyOf(name))
    return watch?.digest === model.digest ? watch.index : undefined
  }

  #watchOf({ manifest, predictions, classOutput }: Parameters<AnswerDrift['add']>[0]): Watch | undefined {
    const known = this.#watches.get(keyOf(manifest))
    const { digest } = manifest.model
    if (known?.digest === digest) return known
    const output: Prediction | undefined =
      predictions.find(({ name }) => name === classOutput) ?? predictions[0]
    if (!output) return undefined
    const begun: Watch = {
      ...{ digest, output: output.name, isOrdered: output.kind === 'number' },
      ...{ sinceMs: this.#options.now(), total: 0, sample: [], reference: [], counts: [] },
    }
    this.#watches.set(keyOf(manifest), begun)
    return begun
  }

  /** Counts a prediction in its bin. On the first day, adds it to a uniform reservoir sample instead. */
  #count(watch: Watch, answer: Answer): void {
    const { groups, isOrdered, sample, counts } = watch
    watch.total += 1
    if (groups) {
      const group = groupOf(answer, groups, isOrdered)
      counts[group] = (counts[group] ?? 0) + 1
    } else if (sample.length < ENOUGH) sample.push(answer)
    else {
      const place = Math.floor(this.#options.random() * watch.total)
      if (place < ENOUGH) sample[place] = answer
    }
  }
}

function endDay(watch: Watch, nowMs: number): void {
  const { isOrdered, sample, reference, counts } = watch
  if (watch.groups) watch.index = Number(stabilityIndex(reference, counts).toFixed(3))
  else {
    watch.groups = groupsOf(sample, isOrdered)
    watch.reference = countedIn(watch.groups, sample, isOrdered)
    watch.sample = []
  }
  watch.counts = watch.reference.map(() => 0)
  watch.total = 0
  watch.sinceMs = nowMs
}

/** Maps non-finite numbers to the largest finite one, because JSON cannot store them. */
function answerOf(value: number | string, isOrdered: boolean): Answer {
  if (!isOrdered) return String(value).slice(0, LONGEST_ANSWER)
  return Number.isFinite(value) ? Number(value) : Number.MAX_VALUE
}
