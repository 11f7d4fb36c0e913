/* Imports a .tflite file as an ONNX file that remembers its origin, so that form.ts can write it back. */
import { formatList } from '#util/text/shorten.ts'
import { getDataNeedingSurvey, listSurveyedColumns } from '../data/learned-scales.ts'
import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import { DATA_KEY, withMetadata } from '../onnx/proto/metadata.ts'
import { isScale } from '../onnx/proto/scale-names.ts'
import { TENSOR_RECORD } from '../onnx/tensor-record.ts'
import { writeModel } from '../onnx/write.ts'
import { isTflite, listTensors, type TfliteModel } from './file/model.ts'
import { assertDataWithinLimit, readTflite } from './file/read.ts'
import { writeTflite } from './file/write.ts'
import { describeSource, listNotes } from './quantized/describe.ts'
import { assertBiasScale, listIntegerLayers } from './quantized/layers.ts'
import { readRecord, withRecord } from './quantized/record.ts'
import { isQuantized, openSource } from './quantized/source.ts'
import { QUANTIZED_KEY, SOURCE_KEY, writeRecipe } from './recipe.ts'
import { unfoldRescaling } from './rescaling.ts'
import { isSupported, OPSET, toTensorValue, translate } from './translate.ts'
import { type SeparatedModel, separateWeights } from './weights.ts'

export interface ImportedModel {
  readonly onnx: Uint8Array
  /** What the import changed, for the user. */
  readonly notes: readonly string[]
  /** The data description of a published version. `onnx` lacks it, because an EdgeModel has its own settings. */
  readonly description: string | undefined
}

/** These entries describe the layout of the original file, or the data settings of an earlier version. */
const OUTDATED_METADATA = new Set([
  'buffer_location',
  'OfflineMemoryAllocation',
  'model_control_dependencies',
  'debug_metadata',
  DATA_KEY,
])

/**
 * Returns any other format unchanged.
 * @param data the data settings that will be applied to the result, or ''
 */
export function toOnnx(bytes: Uint8Array, data = ''): Uint8Array {
  const onnx = isTflite(bytes) ? importTflite(bytes, data).onnx : bytes
  if (getDataNeedingSurvey(data) === undefined || !readRecord(onnx)) return onnx
  const names = listSurveyedColumns(data).map(({ name }) => `column ${quote(name)}`)
  throw new ModelError(
    `scale Standard or missing Mean (${formatList(names, 3) || 'the label'}) cannot be learned for a quantized .tflite ` +
      'file, because its firmware prepares the values; declare the Fixed numbers that the firmware uses, or no scale',
  )
}

/** For serving a file without an EdgeModel: a published version keeps its columns, classes and thresholds. */
export function toDescribedOnnx(bytes: Uint8Array): Uint8Array {
  const { onnx, description } = importTflite(bytes)
  return description === undefined ? onnx : withMetadata(onnx, DATA_KEY, description)
}

/** Throws a ModelError if the file cannot be imported. */
export function importTflite(bytes: Uint8Array, data = ''): ImportedModel {
  const source = readTflite(bytes, isSupported)
  if (isQuantized(source)) return importQuantized(bytes)
  if (data !== '') assertUnprepared(source)
  const metadata = source.metadata.filter(({ name }) => !OUTDATED_METADATA.has(name))
  const separated = separateWeights({ ...source, metadata })
  assertDataWithinLimit(listTensors(separated.model), bytes.length)
  const { model, weights, addedBiases, copies, rescaled } = unfoldRescaling(separated)
  const recorded = writeOnnx({ model, weights })
  const dropped = source.metadata.filter(({ name }) => OUTDATED_METADATA.has(name))
  const notes = [
    ...(addedBiases > 0 ? [`layers without a bias got one, starting at zero: ${addedBiases}`] : []),
    ...(copies > 0 ? [`weights that shared a constant got their own copy: ${copies}`] : []),
    ...rescaled.map(noteRescaled),
    ...dropped.map(({ name }) => `metadata ${quote(name)} describes the original file only, and was dropped`),
  ]
  const onnx = withMetadata(recorded, SOURCE_KEY, writeRecipe(writeTflite(model, weights)))
  const described = dropped.find(({ name }) => name === DATA_KEY)
  return { onnx, notes, description: described && Buffer.from(described.data).toString() }
}

function importQuantized(bytes: Uint8Array): ImportedModel {
  const source = openSource(bytes)
  assertDataWithinLimit(listTensors(source.stored.model), bytes.length)
  listIntegerLayers(source.stored.model).forEach(assertBiasScale)
  const recipe = writeRecipe([{ bytes }])
  const onnx = withMetadata(writeOnnx(source.trained), QUANTIZED_KEY, recipe)
  const notes = [...listNotes(source), ...source.trained.rescaled.map(noteRescaled)]
  return { onnx: withRecord(onnx, describeSource(source)), notes, description: undefined }
}

function writeOnnx({ model, weights }: Pick<SeparatedModel, 'model' | 'weights'>): Uint8Array {
  // Without an initializer, the compiler would train the Constant nodes.
  if (weights.size === 0)
    throw new ModelError('the .tflite file has no weights; expected a model with layers')
  const graph = translate(model, weights)
  const initializers = new Map([...weights].map((weight) => [weight.name, toTensorValue(weight)]))
  const record = JSON.stringify({ version: 1, names: [...initializers.keys()] })
  return withMetadata(writeModel({ ...graph, initializers }, 'tflite', OPSET), TENSOR_RECORD, record)
}

function noteRescaled(kernel: string): string {
  return `${quote(kernel)} seems to contain Rescaling(1/255), which is now a MUL before it`
}

function assertUnprepared(model: TfliteModel): void {
  const isAdded = (name: string): boolean =>
    isScale(name) || name === 'tributary.target' || name.endsWith('.iscategory')
  if (!listTensors(model).some(({ name }) => isAdded(name))) return
  throw new ModelError(
    'the .tflite file is a published version that already contains the operators of spec.inputs and spec.outputs, ' +
      "which would be applied twice; use that version's ONNX file, which carries both forms",
  )
}
