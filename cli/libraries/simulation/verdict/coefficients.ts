// Finds the coefficients of a linear model by changing one input at a time. They are in the columns' own units, because
// the model contains its scales and encodings. A model counts as linear only if they reproduce its scores on real
// samples, so its operators do not matter.
import { correctLogits } from '#answers/outputs/probabilities.ts'
import { type Coefficients, MAX_COEFFICIENTS, MAX_NAME_LENGTH } from '#insights/verdict/explanation.ts'
import { getLossActivation } from '#training/configuration.ts'
import type { DataDescription } from '#training/data/data-description.ts'
import { listInputs } from '#training/data/inputs.ts'
import { formatValueName } from '#training/data/windows.ts'
import { elementCount, getScoring } from '#training/manifest.ts'
import { newBatch } from '#training/runtime/samples.ts'
import { sum, sumBy } from '#util/sum.ts'
import type { Draw } from './importance.ts'
import type { EvaluationContext } from './scored-samples.ts'

/** Beside so long a step, the rounding of the intercept vanishes, whatever the unit of the column. */
const STEP = 2 ** 30
/** Each term costs one sample, also in a model that turns out not to be linear. */
const MAX_TERMS = 1024
const CHECKED_SAMPLES = 200
/** As a share of the terms that a score adds up. It allows for float32. */
const TOLERANCE = 1e-5

/** The sample that is 0 everywhere, apart from `value` at `place`. */
interface Probe {
  readonly term: Omit<Coefficients['terms'][number], 'values'>
  readonly place: number
  readonly value: number
}

/** Returns undefined if the model is not linear, or has too many coefficients to list. */
export async function findCoefficients(
  draw: Pick<Draw, 'x' | 'count' | 'parameters' | 'groups'>,
  description: DataDescription | undefined,
  { trainer, signal }: Pick<EvaluationContext, 'trainer' | 'signal'>,
): Promise<Coefficients | undefined> {
  const { manifest } = trainer
  const { loss, label } = getScoring(manifest) ?? {}
  if (!loss || !label) return undefined
  const probes = listProbes(draw.groups, description)
  const size = elementCount(label.shape.slice(1))
  const classes = loss.type === 'SoftmaxCrossEntropy' ? (label.classes ?? 0) : 1
  const mostTerms = Math.min(MAX_TERMS, MAX_COEFFICIENTS / (size * classes))
  if (probes.length > mostTerms || (classes > 1 && size > 1)) return undefined
  const width = draw.x.length / draw.count
  const samples = Array.from({ length: Math.min(draw.count, CHECKED_SAMPLES) }, (_, row) =>
    draw.x.subarray(row * width, (row + 1) * width),
  )
  const count = 1 + probes.length + samples.length
  const { x, y } = newBatch(manifest, count)
  for (const [at, { place, value }] of probes.entries()) x[(1 + at) * width + place] = value
  x.set(draw.x.subarray(0, samples.length * width), (1 + probes.length) * width)
  const scores: number[][] = []
  const evaluation = trainer.evaluate({
    samples: { x, y, count },
    parameters: draw.parameters,
    signal,
    onBatch: ({ predictions, rows }) => scores.push(...toScores(predictions, rows, classes === 2)),
  })
  // A model that uses a number as an index fails on the long step, and it is not linear.
  if (!(await evaluation.catch(() => signal.throwIfAborted()))) return undefined
  const [intercepts = [], ...others] = scores
  const slopes = probes.map(({ value }, at) =>
    intercepts.map((base, output) => ((others[at]?.[output] ?? NaN) - base) / (value === STEP ? STEP : 1)),
  )
  const isReproduced = (sample: Float32Array, row: number): boolean =>
    intercepts.every((base, output) => {
      const parts = probes.map((probe, at) => getFactor(probe, sample) * (slopes[at]?.[output] ?? NaN))
      const error = base + sum(parts) - (others[probes.length + row]?.[output] ?? NaN)
      return Number.isFinite(error) && Math.abs(error) <= TOLERANCE * sumBy([1, base, ...parts], Math.abs)
    })
  if (intercepts.length === 0 || !samples.every(isReproduced)) return undefined
  const terms = probes.map(({ term }, at) => ({ ...term, values: slopes[at] ?? [] }))
  return {
    ...describeScores(getLossActivation(loss), intercepts.length, description?.classes),
    intercepts: correctLogits(intercepts, description?.classWeights),
    terms,
  }
}

function listProbes(groups: Draw['groups'], description: DataDescription | undefined): Probe[] {
  const columns = listInputs(description).flatMap(({ columns = [], window }) =>
    columns.map((column) => ({ ...column, rows: window?.rows })),
  )
  return groups.flatMap(({ name, places }) => {
    const { categories, optional, rows } = columns.find((column) => column.name === name) ?? {}
    return places.flatMap((place, at): Probe[] => {
      const indexed = places.length === rows ? formatValueName(name, rows - 1 - at) : `${name}.${at}`
      const column = shorten(places.length > 1 ? indexed : name)
      const present = categories?.map((text, value) => ({
        term: { column, category: shorten(text) },
        place,
        value,
      }))
      return [
        ...(present ?? [{ term: { column }, place, value: STEP }]),
        ...(optional ? [{ term: { column, isMissing: true }, place, value: NaN }] : []),
      ]
    })
  })
}

const shorten = (name: string): string => name.slice(0, MAX_NAME_LENGTH)

/** Returns the number that a sample multiplies the probe's coefficient with. */
function getFactor({ place, value }: Probe, sample: Float32Array): number {
  const cell = sample[place] ?? NaN
  if (value === STEP) return Number.isNaN(cell) ? 0 : cell
  return Number(cell === value || Object.is(cell, value))
}

/** The logits of two classes become the log-odds of the second. */
function toScores(predictions: Float32Array, rows: number, isPair: boolean): number[][] {
  const size = predictions.length / rows
  return Array.from({ length: rows }, (_, row) => {
    const own = [...predictions.subarray(row * size, (row + 1) * size)]
    return isPair ? [(own[1] ?? NaN) - (own[0] ?? NaN)] : own
  })
}

function describeScores(
  activation: string | undefined,
  count: number,
  classes: readonly string[] = [],
): Pick<Coefficients, 'kind' | 'outputs' | 'against'> {
  const getClass = (index: number): string => shorten(classes[index] ?? String(index))
  const list = (getName: (index: number) => string) => Array.from({ length: count }, (_, at) => getName(at))
  if (activation && count === 1) return { kind: 'LogOdds', outputs: [getClass(1)], against: getClass(0) }
  if (activation === 'Softmax') return { kind: 'Logits', outputs: list(getClass) }
  return { kind: activation ? 'LogOdds' : 'Values', outputs: list((index) => `Output ${index + 1}`) }
}
