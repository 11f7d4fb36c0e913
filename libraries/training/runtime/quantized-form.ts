/* Builds the quantized form of a round's parameters exactly as the hub will, and runs it as an ONNX graph. */
import { computeDigest } from '#util/digest.ts'
import { readManifest, type TrainingManifest } from '../manifest.ts'
import { readMetadata } from '../onnx/proto/metadata.ts'
import { listTrainedWeights } from '../onnx/trained-weights.ts'
import { FORM_GRAPH_KEY, FormGraph, OVERSHOOT, REACH } from '../tflite/quantized/form-graph.ts'
import { type Ranges, requantize, type Weights } from '../tflite/quantized/requantize.ts'
import { listFeeds, ROUNDS } from '../tflite/quantized/simulate.ts'
import { evaluateSamples } from './evaluation.ts'
import type { Tensors } from './feeds.ts'
import { loadOnCpu } from './loaded-graph.ts'
import type { EvaluateRequest, EvaluateResult } from './requests.ts'
import { toCheckedSource } from './sample-source.ts'

export interface RoundParameters {
  readonly manifest: TrainingManifest
  readonly parameters: Float32Array
  /** Absent until the campaign has calibrated any. */
  readonly ranges: Ranges | undefined
}

export interface LoadedForm extends AsyncDisposable {
  /** The digest of the .tflite file. */
  readonly digest: string
  readonly manifest: TrainingManifest
  /** The parameters for `evaluate` that select the quantized form, or the float32 model. */
  readonly parameters: Readonly<Record<'quantized' | 'float32', Float32Array>>
  /** Whether the form has activation ranges to measure. */
  readonly hasRanges: boolean
  /** Calls `onProbe` for each batch, which is one sample unless the model has a larger, fixed batch. */
  evaluate: (
    request: EvaluateRequest,
    onProbe?: (reach: Float32Array, overshoot: Float32Array) => void,
  ) => Promise<EvaluateResult>
}

/** @param file the result of `compileQuantizedForm` */
export async function loadQuantizedForm(file: Uint8Array, round: RoundParameters): Promise<LoadedForm> {
  const built = buildForm(FormGraph.parse(JSON.parse(readMetadata(file, FORM_GRAPH_KEY) ?? '')), round)
  const { manifest } = built
  const graph = await loadOnCpu(file, manifest.threads, {})
  return {
    ...built,
    hasRanges: graph.outputNames.some((name) => name === REACH || name === OVERSHOOT),
    evaluate: async (request, onProbe) => {
      const evaluate = async (feeds: Tensors) => {
        const { [REACH]: reach, [OVERSHOOT]: overshoot, ...outputs } = await graph.run(feeds)
        onProbe?.(toValues(reach), toValues(overshoot))
        return outputs
      }
      return await evaluateSamples(
        { manifest, evaluate },
        { ...request, samples: toCheckedSource(request.samples, manifest) },
      )
    },
    [Symbol.asyncDispose]: graph.release,
  }
}

function toValues(output: { data: unknown } | undefined): Float32Array {
  return (output?.data as Float32Array | undefined) ?? new Float32Array()
}

function buildForm(
  described: FormGraph,
  round: RoundParameters,
): Pick<LoadedForm, 'digest' | 'manifest' | 'parameters'> {
  const decode = (text: string): Uint8Array<ArrayBuffer> => new Uint8Array(Buffer.from(text, 'base64'))
  const weights = new Map<string, Float32Array>(
    described.frozen.map(([name, text]) => [name, new Float32Array(decode(text).buffer)]),
  )
  for (const [{ name }, values] of listTrainedWeights(round.manifest, round.parameters, (base) =>
    weights.get(base),
  ))
    weights.set(name, values)
  const form = requantize(decode(described.source), weights, round.ranges ?? described.ranges ?? [])
  const manifest = readManifest(described.manifest)
  const feeds = listFeeds(form)
  const exact = new Map([...feeds, ...weights]).set(ROUNDS, Float32Array.of(0))
  const parameters = { quantized: flatten(manifest, feeds), float32: flatten(manifest, exact) }
  return { digest: computeDigest(form.file), manifest, parameters }
}

function flatten({ parameters, parameterCount }: TrainingManifest, values: Weights): Float32Array {
  const vector = new Float32Array(parameterCount)
  for (const { name, offset } of parameters) vector.set(values.get(name) ?? [], offset)
  return vector
}
