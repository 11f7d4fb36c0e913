// Evaluates a round's quantized form on held-out samples, and measures its activations on training samples.
import { readFile } from 'node:fs/promises'

import { type Evaluation, evaluateWithStatistics } from '#federation/metrics/evaluate.ts'
import type { EvaluationSettings } from '#federation/metrics/settings.ts'
import { ActivationCollector, CALIBRATION_SAMPLES } from '#federation/metrics/statistics/activations.ts'
import type { FormEvaluation } from '#federation/wire/generated/tributary.ts'
import { redactGraphError } from '#util/redact-errors.ts'
import { sumBy } from '#util/sum.ts'
import { Random } from '#training/random.ts'
import { type LoadedForm, loadQuantizedForm, type RoundParameters } from '#training/runtime/quantized-form.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'
import { selectLabeled } from '#data-readers/sample-set.ts'
import { raiseFloor } from '#federation/statistics/held-floor.ts'

import type { DividedSamples } from '../data/campaign-samples.ts'

/** The form runs one sample at a time, within the deadline of the round's evaluation. */
const MAX_SAMPLES = 1_024
/** The round's own statistics may already fill most of a message. */
const MAX_VALUES = 20_000
/** A value that exceeds its range by a smaller share of it is not reported as clipped. */
const MAX_OVERSHOOT = 0.02

export interface FormRequest extends RoundParameters {
  readonly samples: Pick<DividedSamples, 'training' | 'heldOut'>
  readonly settings: EvaluationSettings
  /** The round's own evaluation, unless that used personal parameters. */
  readonly float32: Evaluation | undefined
  readonly signal: AbortSignal
}

/** Rejects only on abort, because a failure must not cost the round its evaluation. */
export async function evaluateForm(graph: string, request: FormRequest): Promise<FormEvaluation> {
  try {
    await using form = await loadQuantizedForm(await readFile(graph), request)
    return { digest: form.digest, ...(await compare(form, request)), ...(await calibrate(form, request)) }
  } catch (error) {
    request.signal.throwIfAborted()
    return { digest: '', failure: redactGraphError(error) }
  }
}

async function compare(
  form: LoadedForm,
  request: FormRequest,
): Promise<Pick<FormEvaluation, 'float32' | 'quantized'>> {
  const { heldOut } = request.samples
  // A subset is at most half. Otherwise the difference from the round's evaluation could describe a single sample.
  const isWhole = heldOut.count <= MAX_SAMPLES
  const samples = isWhole ? heldOut : draw(heldOut, Math.min(MAX_SAMPLES, heldOut.count >> 1))
  const settings = { ...request.settings, anomalyQuantile: undefined, measuresClassWeights: false }
  const run = async (parameters: Float32Array): Promise<Evaluation> =>
    await evaluateWithStatistics(form, { parameters, samples, signal: request.signal }, settings)
  const float32 = (isWhole ? request.float32 : undefined) ?? (await run(form.parameters.float32))
  const quantized = await run(form.parameters.quantized)
  const vectors = [float32, quantized].flatMap(({ statistics }) => Object.values(statistics?.values ?? {}))
  if (sumBy(vectors, ({ values }) => values.length) <= 2 * MAX_VALUES) return { float32, quantized }
  return {
    float32: { ...float32, statistics: undefined },
    quantized: { ...quantized, statistics: undefined },
  }
}

async function calibrate(form: LoadedForm, request: FormRequest): Promise<Omit<FormEvaluation, 'digest'>> {
  if (!form.hasRanges) return {}
  const {
    signal,
    settings: { minimumSamples },
  } = request
  // The floor hides the most extreme samples, so they must be a small share.
  const samples = draw(request.samples.training, Math.max(CALIBRATION_SAMPLES, 4 * minimumSamples))
  const floor = Math.max(1, raiseFloor(minimumSamples, samples))
  if (samples.count < floor) return { isTooSmall: true }
  const collector = new ActivationCollector()
  const clipped = { inputs: 0, outputs: 0 }
  await form.evaluate(
    { parameters: form.parameters.float32, samples, signal },
    (reach, [inputs = 0, outputs = 0]) => {
      collector.add(reach)
      clipped.inputs += Number(inputs > MAX_OVERSHOOT)
      clipped.outputs += Number(outputs > MAX_OVERSHOOT)
    },
  )
  return {
    activations: collector.finish(floor),
    clipsInputs: clipped.inputs >= floor,
    clipsOutputs: clipped.outputs >= floor,
  }
}

/** Draws the same samples in every round. */
function draw(source: DividedSamples['heldOut'], count: number): DividedSamples['heldOut'] {
  const order = sequentialIndices(source.count)
  new Random(1).shuffle(order)
  return selectLabeled(source, order.slice(0, count).sort())
}
