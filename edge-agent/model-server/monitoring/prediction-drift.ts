// Computes an index of how far each loaded version's predictions have drifted since its first period. Predictions and
// their counts never leave the node. A period is extended until it has at least 1,000 predictions.
import * as z from 'zod'

import { writeRecord } from '#util/files/records.ts'
import { formatVersion } from '#util/files/format-version.ts'

import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'

import { type WarningLog, readOptionalRecord } from '../store/optional-record.ts'
import type { Prediction } from '#answers/outputs/predictions.ts'
import type { CachedPrediction } from '../http/prediction-cache.ts'
import { type PredictedValue, countPerBin, findBin, computeBins, stabilityIndex } from './stability-index.ts'
import { type ModelName, modelKey } from '../store/verify.ts'

const DAY_SECONDS = 86_400
const MIN_PREDICTIONS = 1_000
const MAX_STRING_LENGTH = 64

const PredictedValueSchema = z.union([z.number(), z.string()])

const DriftState = z.object({
  /** Digest of the model file. */
  digest: z.string(),
  /** Name of the monitored output. */
  output: z.string(),
  isOrdered: z.boolean(),
  /** Kept, so that it also applies after a restart without the hub. Absent in files of 0.4.0 and older. */
  periodSeconds: z.number().default(DAY_SECONDS),
  sinceMs: z.number(),
  /** Number of predictions since `sinceMs`. */
  total: z.int(),
  /** Random sample of the first period's predictions; cleared when that period ends. */
  sample: z.array(PredictedValueSchema).max(MIN_PREDICTIONS),
  /** Histogram bins, fixed at the end of the first period. */
  groups: z.array(PredictedValueSchema).optional(),
  reference: z.array(z.number()),
  counts: z.array(z.number()),
  /** Stability index of the last complete period. */
  index: z.number().optional(),
})
type DriftState = z.infer<typeof DriftState>

/** Model keys contain a slash, so they cannot collide with `formatVersion`. */
const DriftRecord = z
  .looseObject({ formatVersion })
  .transform((record) => Object.entries(record).filter(([key]) => key !== 'formatVersion'))
  .pipe(z.array(z.tuple([z.string(), DriftState])))

export interface PredictionDriftOptions {
  readonly file: string
  /** Milliseconds since the epoch. */
  readonly now?: () => number
  /** Uniform in [0, 1). */
  readonly random?: () => number
}

export class PredictionDrift {
  readonly #options: Required<PredictionDriftOptions>
  #states = new Map<string, DriftState>()
  /** The periods that the hub has sent to this process. */
  readonly #periods = new Map<string, number>()

  constructor(options: PredictionDriftOptions) {
    this.#options = { now: Date.now, random: Math.random, ...options }
  }

  /** A corrupt file must not prevent serving; the baseline is then collected again. */
  async load(log?: WarningLog): Promise<void> {
    this.#states = new Map(await readOptionalRecord(this.#options.file, DriftRecord, log))
  }

  /** Drops the counts of all models that are not in `models`. */
  async save(models: readonly ModelName[]): Promise<void> {
    const retained = new Set(models.map(modelKey))
    for (const key of this.#states.keys()) if (!retained.has(key)) this.#states.delete(key)
    for (const key of this.#periods.keys()) if (!retained.has(key)) this.#periods.delete(key)
    await writeRecord(this.#options.file, Object.fromEntries(this.#states))
  }

  /** Periods of different lengths are not comparable, so a change discards the counts. */
  setPeriod(model: ModelName, seconds = DAY_SECONDS): void {
    const key = modelKey(model)
    this.#periods.set(key, seconds)
    if (this.#states.get(key)?.periodSeconds !== seconds) this.#states.delete(key)
  }

  add(
    answer: Pick<CachedPrediction, 'predictions' | 'classOutput'> & { manifest: ModelVersionManifest },
  ): void {
    const state = this.#getOrCreateState(answer)
    const prediction = answer.predictions.find(({ name }) => name === state?.output)
    if (!state || !prediction) return
    for (const value of this.#listValues(prediction))
      this.#count(state, toPredictedValue(value, state.isOrdered))
    const nowMs = this.#options.now()
    // A clock correction can jump in either direction.
    if (state.total >= MIN_PREDICTIONS && Math.abs(nowMs - state.sinceMs) >= state.periodSeconds * 1000)
      endPeriod(state, nowMs)
  }

  /** Returns the drift index, or undefined until the second period has ended. */
  getIndex({
    model,
    ...name
  }: Pick<ModelVersionManifest, 'namespace' | 'name' | 'model'>): number | undefined {
    const state = this.#states.get(modelKey(name))
    return state?.digest === model.digest ? state.index : undefined
  }

  /** A mask contributes one random pixel. Its pixels are not independent, so more would understate the noise. */
  #listValues({ kind, values, width }: Prediction): Iterable<number | string> {
    if (kind !== 'mask') return values
    const pick = (_: unknown, sample: number) =>
      values[sample * width + Math.floor(this.#options.random() * width)] ?? NaN
    return Array.from({ length: values.length / width }, pick)
  }

  #getOrCreateState({
    manifest,
    predictions,
    classOutput,
  }: Parameters<PredictionDrift['add']>[0]): DriftState | undefined {
    const known = this.#states.get(modelKey(manifest))
    const { digest } = manifest.model
    if (known?.digest === digest) return known
    const output: Prediction | undefined =
      predictions.find(({ name }) => name === classOutput) ?? predictions[0]
    if (!output) return undefined
    const created: DriftState = {
      digest,
      output: output.name,
      isOrdered: output.kind === 'number',
      periodSeconds: this.#periods.get(modelKey(manifest)) ?? known?.periodSeconds ?? DAY_SECONDS,
      sinceMs: this.#options.now(),
      total: 0,
      sample: [],
      reference: [],
      counts: [],
    }
    this.#states.set(modelKey(manifest), created)
    return created
  }

  /** Adds a prediction to its bin. In the first period there are no bins, so it goes into a reservoir sample. */
  #count(state: DriftState, answer: PredictedValue): void {
    const { groups, isOrdered, sample, counts } = state
    state.total += 1
    if (groups) {
      const group = findBin(answer, groups, isOrdered)
      counts[group] = (counts[group] ?? 0) + 1
    } else if (sample.length < MIN_PREDICTIONS) sample.push(answer)
    else {
      const slot = Math.floor(this.#options.random() * state.total)
      if (slot < MIN_PREDICTIONS) sample[slot] = answer
    }
  }
}

function endPeriod(state: DriftState, nowMs: number): void {
  const { isOrdered, sample, reference, counts } = state
  if (state.groups) state.index = Number(stabilityIndex(reference, counts).toFixed(3))
  else {
    state.groups = computeBins(sample, isOrdered)
    state.reference = countPerBin(state.groups, sample, isOrdered)
    state.sample = []
  }
  state.counts = state.reference.map(() => 0)
  state.total = 0
  state.sinceMs = nowMs
}

/** Maps non-finite numbers to the largest finite one, because JSON cannot store them. */
function toPredictedValue(value: number | string, isOrdered: boolean): PredictedValue {
  if (!isOrdered) return String(value).slice(0, MAX_STRING_LENGTH)
  return Number.isFinite(value) ? Number(value) : Number.MAX_VALUE
}
