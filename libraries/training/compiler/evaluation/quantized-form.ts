/* Compiles the graph with which nodes evaluate and calibrate the quantized form of a campaign's parameters. */
import { toBytes } from '#util/typed-arrays.ts'
import { getLossActivation, readConfiguration, type TrainingConfiguration } from '../../configuration.ts'
import { elementCount, type TrainingManifest } from '../../manifest.ts'
import { ActivationMatcher } from '../../onnx/final-activation.ts'
import { withMetadata } from '../../onnx/proto/metadata.ts'
import { type Model, readModel } from '../../onnx/read.ts'
import { collectConstants } from '../../onnx/transforms/fixed-batch.ts'
import { COMPILED_OPSET, writeModel } from '../../onnx/write.ts'
import { FORM_GRAPH_KEY, type FormGraph } from '../../tflite/quantized/form-graph.ts'
import { warnAboutPixelRange } from '../../tflite/quantized/pixel-range.ts'
import { readRecord } from '../../tflite/quantized/record.ts'
import { withRounding } from '../../tflite/quantized/simulate.ts'
import type { QuantizedSource } from '../../tflite/quantized/source.ts'
import { openVersion } from '../../tflite/quantized/version.ts'
import { type AnalyzedModel, analyzeModel } from '../analyze.ts'
import { estimateFileBytes } from '../memory/estimate.ts'
import { prepareSupervised } from '../labels/resolve.ts'
import { describeEvaluation } from './compile.ts'
import { withProbes } from './form-probes.ts'
import { buildEvaluation } from './sizing.ts'

/** A node holds the source's weights, their rounded values and one vector each for both modes, besides garbage. */
const WEIGHT_COPIES = 6

/**
 * @param campaign the descriptor of the campaign's own graphs
 * @param output the output that the campaign trains
 */
export async function compileQuantizedForm(
  onnx: Uint8Array,
  campaign: TrainingManifest,
  output: string | undefined,
): Promise<{ file: Uint8Array; memoryBytes: number; warnings: string[] }> {
  const { source, weights } = openVersion(onnx)
  const model = readModel(onnx)
  // Devices take one sample at a time, and calibration needs the reach of each sample.
  const [fixed] = model.inputs[0]?.shape ?? []
  const batchSize = typeof fixed === 'number' ? fixed : 1
  const { loss, threads } = campaign
  const analyzed = await analyze(
    model,
    source,
    readConfiguration({ loss, threads, output, batchSize, optimizer: { type: 'SGD' } }),
  )
  const evaluation = await buildEvaluation(analyzed, batchSize)
  const manifest = { ...describeEvaluation(analyzed.settings, evaluation), ...describeFed(analyzed) }
  const trained = new Set(campaign.parameters.map(({ name }) => name))
  const record = readRecord(onnx)
  const described: FormGraph = {
    formatVersion: 1,
    manifest,
    source: toBase64(source.file),
    frozen: [...weights]
      .filter(([name]) => !trained.has(name))
      .map(([name, values]) => [name, toBase64(values)]),
    ranges: record?.nextRanges ?? record?.ranges,
  }
  const graph = writeModel(withProbes(evaluation.graph, source), 'quantized-form', COMPILED_OPSET)
  const file = withMetadata(graph, FORM_GRAPH_KEY, JSON.stringify(described))
  const weightBytes = WEIGHT_COPIES * Float32Array.BYTES_PER_ELEMENT * manifest.parameterCount
  const memoryBytes = estimateFileBytes(file.length) + evaluation.arenaBytes + weightBytes
  return { file, memoryBytes, warnings: warnAboutPixelRange(model, source) }
}

function toBase64(values: ArrayBufferView): string {
  return Buffer.from(toBytes(values)).toString('base64')
}

/** A device reads rounded probabilities, among which classes can tie. The loss therefore must not bypass the Softmax. */
async function analyze(
  plain: Model,
  source: QuantizedSource,
  given: TrainingConfiguration,
): Promise<AnalyzedModel> {
  const { model, fed } = withRounding(plain, source)
  const { prepared, settings } = prepareSupervised(model, given, { forwardOnly: true, fed })
  const ending = new ActivationMatcher(plain.nodes, collectConstants(plain)).findFinalActivation(
    prepared.output,
  )
  const isProbability =
    ending && ending.kind === getLossActivation(settings.loss) && ending.node.op !== 'LogSoftmax'
  const supervision = { ...prepared.supervision, ...(isProbability && { holds: 'Probabilities' as const }) }
  return analyzeModel({ ...prepared, supervision, plainForms: true }, settings)
}

function describeFed({
  prepared,
}: AnalyzedModel): Pick<TrainingManifest, 'parameters' | 'parameterCount' | 'trainableCount'> {
  let count = 0
  const parameters = prepared.parameters.map(({ name, value: { shape } }) => {
    const offset = count
    count += elementCount(shape)
    return { name, shape: [...shape], offset, trainable: true, output: name, initializer: name }
  })
  return { parameters, parameterCount: count, trainableCount: count }
}
