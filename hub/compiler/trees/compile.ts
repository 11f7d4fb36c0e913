// The job that starts a campaign that grows trees. It uses only the model's signature, so every campaign grows a new
// ensemble. Nothing from the survey enters the descriptor, which a site can therefore compile for itself.
import { readFile } from 'node:fs/promises'
import type { CompiledTraining, CompileSettings } from '#federation/coordinator/compiler.ts'
import { GRID_CELLS } from '#federation/trees/bins.ts'
import type { TreeDescriptor } from '#federation/trees/descriptor.ts'
import { encodeForest } from '#federation/trees/forest.ts'
import { getLayout, getMaxLengths } from '#federation/trees/layout.ts'
import { plantForest } from '#federation/trees/plant.ts'
import { TreeSettings } from '#federation/trees/settings.ts'
import type { TreeShape } from '#federation/trees/shape.ts'
import { resolveClassWeights } from '#training/compiler/class-weights.ts'
import { compileEvaluation } from '#training/compiler/evaluation/compile.ts'
import { TrainingConfiguration } from '#training/configuration.ts'
import { withLearnedScales } from '#training/data/data.ts'
import { readStoredScales } from '#training/data/stored-scales.ts'
import { ModelError } from '#training/errors.ts'
import { quote } from '#training/graph/graph.ts'
import { elementCount, type TrainingManifest } from '#training/manifest.ts'
import { readMetadata } from '#training/onnx/proto/metadata.ts'
import { DEFAULT_LIMITS, readModel } from '#training/onnx/read.ts'
import { FORM_KEY, QUANTIZED_KEY } from '#training/tflite/recipe.ts'
import { formatBytes } from '#util/text/bytes.ts'
import { toJsonBytes, type WriteOutput } from '../output.ts'
import { readTreeSignature, type TreeSignature } from './signature.ts'

/** The hub holds a round's sum in memory, and chooses the splits on its main thread. */
const MAX_HISTOGRAM_BYTES = 64 * 2 ** 20
/** Each node of a tree takes about ten of the fields that the reader of ONNX files allows. */
const MAX_NODES = DEFAULT_LIMITS.tokens / 12

const NO_TFLITE_FORM =
  'the model comes from a .tflite file, but trees have no such form, so microcontrollers get none of their versions'

const hasTfliteForm = (model: Uint8Array): boolean =>
  [FORM_KEY, QUANTIZED_KEY].some((key) => readMetadata(model, key) !== undefined)

export async function compileTrees(
  path: string,
  { configuration, trees = '', survey }: CompileSettings,
  output: WriteOutput,
): Promise<CompiledTraining> {
  const bytes = await readFile(path)
  const model = readModel(bytes)
  const signature = readTreeSignature(bytes, model)
  const training = TrainingConfiguration.parse(JSON.parse(configuration))
  const { manifest: samples } = await compileEvaluation(model, { loss: training.loss })
  const shape = buildShape(TreeSettings.parse(JSON.parse(trees)), signature, samples)
  const maxBytes = checkSize(shape)
  const { data = '', columns = [], labels = [], classes } = survey ?? {}
  const scaled = data === '' ? bytes : withLearnedScales(bytes, data, columns, labels)
  const forest = plantForest(shape, {
    features: signature.values.map(({ place }) => columns[place]),
    label: labels[0],
    labelScale: readStoredScales(scaled).label,
    classes,
    ...resolveClassWeights(training, samples.label),
  })
  const descriptor: TreeDescriptor = { version: 1, trees: shape, samples }
  return {
    manifest: await output(toJsonBytes(descriptor)),
    parameters: await output(encodeForest(forest)),
    sumLength: getLayout(shape, forest).length,
    maxSumLength: maxBytes / Int32Array.BYTES_PER_ELEMENT,
    maxRounds: countFittingRounds(shape),
    trainableCount: 0,
    tensors: [],
    ...(hasTfliteForm(bytes) && { warnings: [NO_TFLITE_FORM] }),
  }
}

function countFittingRounds({ outputs, depth }: TreeShape): number {
  const rounds = Math.floor(MAX_NODES / (outputs * (2 ** (depth + 1) - 1)))
  if (rounds > 0) return rounds
  throw new ModelError(
    `${outputs} trees of depth ${depth} might not fit into a model file; lower trainer.trees.depth`,
  )
}

function buildShape(
  { substitutes = [], ...settings }: TreeSettings,
  { values, form }: TreeSignature,
  { loss, label, input }: TrainingManifest,
): TreeShape {
  const size = elementCount(input.shape.slice(1))
  if (size !== values.length)
    throw new ModelError(
      `spec.inputs describes ${values.length} values, but the model takes ${size} per sample; set size on columns that are arrays`,
    )
  const labels = elementCount(label.shape.slice(1))
  if (label.classes !== undefined && labels > 1)
    throw new ModelError(
      `trees predict one class per sample, but the model has ${labels}; use the built-in engine`,
    )
  if (form === 'Logarithms' && loss.type !== 'SoftmaxCrossEntropy')
    throw new ModelError("trees cannot end in the logarithm of a Sigmoid; remove it from the model's output")
  const wide = values.find(({ categories = [] }) => categories.length > GRID_CELLS)
  if (wide)
    throw new ModelError(
      `column ${quote(wide.name)} has more than ${GRID_CELLS} categories; join the rare ones`,
    )
  const byColumn = new Map(substitutes.map(({ column, value }) => [column, value]))
  const features = values.map(({ name, categories }) =>
    categories ? { categories: categories.length } : { substitute: byColumn.get(name) },
  )
  const { classes = 0 } = label
  if (classes > 2) return { ...settings, features, loss: 'Softmax', outputs: classes }
  return {
    ...settings,
    features,
    loss: loss.type === 'MeanSquaredError' ? 'Squared' : 'Logistic',
    outputs: labels,
  }
}

/** Returns the most bytes that a round's histograms can take, or throws if that is too many. */
function checkSize(shape: TreeShape): number {
  const { features, outputs } = shape
  const { first, later } = getMaxLengths(shape)
  const ofGrid = first * Int32Array.BYTES_PER_ELEMENT
  const bytes = Math.max(ofGrid, later * Int32Array.BYTES_PER_ELEMENT)
  if (bytes <= MAX_HISTOGRAM_BYTES) return bytes
  const remedy =
    ofGrid > MAX_HISTOGRAM_BYTES
      ? 'use fewer columns or a shorter window'
      : 'lower trainer.trees.depth or bins'
  throw new ModelError(
    `a round's histograms for ${features.length} input values and ${outputs} outputs may take ${formatBytes(bytes)}, ` +
      `but the limit is ${formatBytes(MAX_HISTOGRAM_BYTES)}; ${remedy}`,
  )
}
