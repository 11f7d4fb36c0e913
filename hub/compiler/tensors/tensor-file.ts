// A model file as a container trainer sees it: named tensors, whatever the file's format.
import type { TensorDescriptor } from '#federation/trainer/descriptor.ts'
import type { Tensor } from '#util/safetensors/file.ts'
import { ModelError } from '#training/errors.ts'
import {
  findDuplicates,
  listExamples,
  MAX_NAME_LENGTH,
  MAX_TENSORS,
  type TensorRecord,
} from '#training/onnx/tensor-record.ts'

/** Each of `names` is either in `tensors` or an alias of a tensor there. */
export interface TensorFile extends TensorRecord, Pick<TensorDescriptor, 'source' | 'ordered'> {
  /** The trainer's tensors, without an exporter's constants. Their data may be views into the file. */
  readonly tensors: ReadonlyMap<string, Tensor>
  /** What had to be guessed to read the file. */
  readonly warnings: readonly string[]
  /** Returns the pieces of the file with new data for these tensors. Call it at most once. */
  replace(tensors: readonly Tensor[]): readonly Uint8Array[]
}

/** Throws ModelError unless the names fit a tensor descriptor and the safetensors files that trainers exchange. */
export function assertNames(names: readonly string[]): void {
  if (names.length > MAX_TENSORS)
    throw new ModelError(`the model has ${names.length} tensors; the limit is ${MAX_TENSORS}`)
  const invalid = [
    ...names.filter((name) => name === '' || name === '__metadata__' || name.length > MAX_NAME_LENGTH),
    ...findDuplicates(names),
  ]
  if (invalid.length === 0) return
  throw new ModelError(
    `tensor names must be unique, have 1 to ${MAX_NAME_LENGTH} characters and not be __metadata__; rename ` +
      listExamples(invalid),
  )
}

const { compare } = new Intl.Collator('en', { numeric: true })

/** For a file without a recorded order. Positions as names, such as numpy.savez() gives, are an order themselves. */
export function guessOrder(
  names: readonly string[],
): Pick<TensorFile, 'names' | 'ordered' | 'frozen' | 'buffers'> {
  const isPositional = [/^\d+$/, /^arr_\d+$/].some((pattern) => names.every((name) => pattern.test(name)))
  return {
    names: names.toSorted((a, b) => compare(a, b) || (a < b ? -1 : 1)),
    ordered: isPositional || names.length === 1,
    frozen: new Set(),
    buffers: new Set(),
  }
}
