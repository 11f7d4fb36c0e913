// What a tree ensemble takes over from the version that its campaign starts from: the input, the output and their meaning.
import { descriptionIn } from '#training/data/data-description.ts'
import { listInputs } from '#training/data/inputs.ts'
import { expandScales, type PlannedColumn, readEntries } from '#training/data/planned-inputs.ts'
import { ModelError } from '#training/errors.ts'
import { quote, type ValueInfo } from '#training/graph/graph.ts'
import { ActivationMatcher, isLogarithm } from '#training/onnx/final-activation.ts'
import { decodeModel, type Model } from '#training/onnx/read.ts'

export interface TreeSignature {
  readonly input: ValueInfo
  /** `shape` is absent if the file declares none. */
  readonly output: { readonly name: string; readonly shape?: ValueInfo['shape'] | undefined }
  /** The column of each value of a sample, with its position in the survey. */
  readonly values: readonly (PlannedColumn & { readonly place: number })[]
  /** What the output holds for classes. */
  readonly form: 'Logits' | 'Probabilities' | 'Logarithms'
}

const REMEDY = 'start from the model that `tributary init --model trees` writes'

export function readTreeSignature(bytes: Uint8Array, model: Model): TreeSignature {
  const description = descriptionIn(bytes)
  const [entry, ...otherEntries] = listInputs(description)
  if (!entry?.columns || otherEntries.length > 0)
    throw new ModelError("trees need a table: give the EdgeModel's spec.inputs one entry, with its columns")
  if (description?.anomaly)
    throw new ModelError('trees need a label: remove outputs[0].reconstruct, or trainer')
  const input = getOnly('input', model.inputs)
  if (input.type !== 'float32')
    throw new ModelError(
      `input ${quote(input.name)} has type ${input.type}, but trees need float32; ${REMEDY}`,
    )
  const output = { ...getOnly('output', model.outputs), shape: readOutputShape(bytes) }
  const columns = entry.columns.map((column, place) => ({ ...column, place }))
  // A single column without a size may be an array. Only a column with a scale gets its size from the model.
  const [sized = {}] = readEntries(bytes, {
    ...entry,
    columns: columns.map((column) => ({ ...column, width: 1 })),
  })
  const ending = new ActivationMatcher(model.nodes, model.initializers).findFinalActivation(output.name)
  const declared = description?.holds === 'Probabilities' ? 'Probabilities' : 'Logits'
  return {
    input,
    output,
    values: expandScales(sized) as unknown as TreeSignature['values'],
    form: ending ? (isLogarithm(ending) ? 'Logarithms' : 'Probabilities') : declared,
  }
}

function getOnly<Value>(what: string, values: readonly Value[]): Value {
  const [only] = values
  if (only !== undefined && values.length === 1) return only
  throw new ModelError(`the model has ${values.length} ${what}s, but trees have one; ${REMEDY}`)
}

function readOutputShape(bytes: Uint8Array): ValueInfo['shape'] | undefined {
  const type = decodeModel(bytes).graph?.output[0]?.type?.value
  const axes = type?.case === 'tensorType' ? type.value.shape?.dim : undefined
  return axes?.map(({ value }) => (value.case === 'dimValue' ? Number(value.value) : (value.value ?? '')))
}
