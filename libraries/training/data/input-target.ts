/* Finds the model inputs that an entry of spec.inputs describes. */
import { suggestNames } from '#util/text/close-matches.ts'
import { formatList } from '#util/text/shorten.ts'
import { ModelError } from '../errors.ts'
import { quote, type ValueInfo } from '../graph/graph.ts'
import { withBatchSize } from '../onnx/batch-axis.ts'

export interface InputTarget {
  /** The entry's position in spec.inputs. Default: 0. */
  readonly index?: number | undefined
  /** Without a name, the entry's values fill all inputs of the model in order. */
  readonly name?: string | undefined
}

const MAX_LISTED = 10

export const formatEntry = ({ index = 0 }: InputTarget): string => `spec.inputs[${index}]`

export const formatTarget = ({ name }: InputTarget): string =>
  name === undefined ? 'the model' : `input ${quote(name)}`

export const formatInputs = (inputs: readonly ValueInfo[]): string =>
  formatList(
    inputs.map(({ name }) => quote(name)),
    MAX_LISTED,
  )

export function selectInputs<Input extends ValueInfo>(
  inputs: readonly Input[],
  { name }: InputTarget,
): Input[] {
  return inputs.filter((input) => input.name === (name ?? input.name))
}

/** Returns the entry's inputs with batch size 1. A size that varies is NaN. */
export function selectSampleInputs(
  inputs: readonly ValueInfo[],
  target: InputTarget,
): ReturnType<typeof withBatchSize> {
  return selectInputs(withBatchSize(inputs, 1), target)
}

/** Throws unless the named entries and the model's inputs correspond one to one. */
export function assertSameInputs(inputs: readonly ValueInfo[], entries: readonly InputTarget[]): void {
  const names = inputs.map(({ name }) => name)
  const unknown = entries.find(({ name = '' }) => !names.includes(name))
  if (unknown) {
    const { name = '' } = unknown
    throw new ModelError(
      `${formatEntry(unknown)}.name is ${quote(name)}, but the model's inputs are ${formatInputs(inputs)}${suggestNames(name, names)}`,
    )
  }
  const unlisted = inputs.filter((input) => !entries.some(({ name }) => name === input.name))
  if (unlisted.length > 0) {
    throw new ModelError(
      `spec.inputs has no entry for the model's input ${formatInputs(unlisted)}; add one for each input. ${LABEL_INPUTS}`,
    )
  }
}

export const LABEL_INPUTS = `Label inputs do not count if only the output "loss" needs them, and it has one value per sample (reduction='none')`
