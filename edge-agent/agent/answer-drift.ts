// How much the answers of each loaded version differ from those of its first day: one number, once a day. The answers are counted here,
// and neither they nor their counts leave the node. A day is longer where fewer than 1,000 answers were given in it.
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
/** Of a text. */
const LONGEST_ANSWER = 64

const AnswerOf = z.union([z.number(), z.string()])

const Watch = z.object({
  /** Of the model's file. */
  digest: z.string(),
  /** The output that is watched. */
  output: z.string(),
  isOrdered: z.boolean(),
  sinceMs: z.number(),
  /** Answers since then. */
  total: z.int(),
  /** Some of the first day's answers, while it lasts. */
  sample: z.array(AnswerOf).max(ENOUGH),
  /** Once it is over. */
  groups: z.array(AnswerOf).optional(),
  reference: z.array(z.number()),
  counts: z.array(z.number()),
  /** Of the last whole day. */
  index: z.number().optional(),
})
type Watch = z.infer<typeof Watch>

/** Keys of models have a slash, so none collides with the version marker. */
const DriftRecord = z
  .looseObject({ formatVersion })
  .transform((record) => Object.entries(record).filter(([key]) => key !== 'formatVersion'))
  .pipe(z.array(z.tuple([z.string(), Watch])))

export interface AnswerDriftOptions {
  /** What was counted outlives the process here. */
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

  /** A damaged file is no reason to serve nothing: the first day begins anew. */
  async load(log?: WarningLog): Promise<void> {
    this.#watches = new Map(await readExpendableRecord(this.#options.file, DriftRecord, log))
  }

  /** @param models that the node has; what was counted of others is forgotten */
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
    // A clock that is set right may jump either way.
    if (watch.total >= ENOUGH && Math.abs(nowMs - watch.sinceMs) >= DAY_MS) endDay(watch, nowMs)
  }

  /** Undefined until a day after the first one is over. */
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

  /** Of the first day a sample stays in which each answer is as likely as any other. */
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

/** What is not finite is above all numbers: a file could not hold it. */
function answerOf(value: number | string, isOrdered: boolean): Answer {
  if (!isOrdered) return String(value).slice(0, LONGEST_ANSWER)
  return Number.isFinite(value) ? Number(value) : Number.MAX_VALUE
}
