/* Imports a .tflite file as an ONNX file that remembers its origin, so that form.ts can write it back. */
import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import { DATA_KEY, withMetadata } from '../onnx/proto/metadata.ts'
import { isScale } from '../onnx/proto/scale-names.ts'
import { TENSOR_RECORD } from '../onnx/tensor-record.ts'
import { writeModel } from '../onnx/write.ts'
import { isTflite, listTensors, type TfliteModel } from './file/model.ts'
import { assertDataWithinLimit, readTflite } from './file/read.ts'
import { writeTflite } from './file/write.ts'
import { SOURCE_KEY, writeRecipe } from './recipe.ts'
import { unfoldRescaling } from './rescaling.ts'
import { isSupported, OPSET, toTensorValue, translate } from './translate.ts'
import { separateWeights } from './weights.ts'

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
  return isTflite(bytes) ? importTflite(bytes, data).onnx : bytes
}

/** For serving a file without an EdgeModel: a published version keeps its columns, classes and thresholds. */
export function toDescribedOnnx(bytes: Uint8Array): Uint8Array {
  const { onnx, description } = importTflite(bytes)
  return description === undefined ? onnx : withMetadata(onnx, DATA_KEY, description)
}

/** Throws a ModelError if the file cannot be imported. */
export function importTflite(bytes: Uint8Array, data = ''): ImportedModel {
  const source = readTflite(bytes, isSupported)
  if (data !== '') assertUnprepared(source)
  const metadata = source.metadata.filter(({ name }) => !OUTDATED_METADATA.has(name))
  const separated = separateWeights({ ...source, metadata })
  assertDataWithinLimit(listTensors(separated.model), bytes.length)
  const { model, weights, addedBiases, copies, renamed, rescaled } = unfoldRescaling(separated)
  // Without an initializer, the compiler would train the Constant nodes.
  if (weights.size === 0)
    throw new ModelError('the .tflite file has no float32 weights; expected a model with layers')
  const graph = translate(model, weights)
  const initializers = new Map([...weights].map((weight) => [weight.name, toTensorValue(weight)]))
  const record = JSON.stringify({ version: 1, names: [...initializers.keys()] })
  const recorded = withMetadata(
    writeModel({ ...graph, initializers }, 'tflite', OPSET),
    TENSOR_RECORD,
    record,
  )
  const dropped = source.metadata.filter(({ name }) => OUTDATED_METADATA.has(name))
  const notes = [
    ...(addedBiases > 0 ? [`layers without a bias got one, starting at zero: ${addedBiases}`] : []),
    ...(copies > 0 ? [`weights that shared a constant got their own copy: ${copies}`] : []),
    ...noteRenamed(renamed),
    ...rescaled.map(
      (name) => `${quote(name)} seems to contain Rescaling(1/255), which is now a MUL before it`,
    ),
    ...dropped.map(({ name }) => `metadata ${quote(name)} describes the original file only, and was dropped`),
  ]
  const onnx = withMetadata(recorded, SOURCE_KEY, writeRecipe(writeTflite(model, weights)))
  const described = dropped.find(({ name }) => name === DATA_KEY)
  return { onnx, notes, description: described && Buffer.from(described.data).toString() }
}

function noteRenamed(renamed: readonly string[]): string[] {
  const [first] = renamed
  if (first === undefined) return []
  return [
    `weights that release 0.3.0 named after another layer: ${renamed.length}, such as ${quote(first)}; recheck ` +
      'frozenParameters and other settings that were written for those names',
  ]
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
