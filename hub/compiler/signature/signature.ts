// Reads what the clients of a model file depend on: its format, its inputs and outputs, and its data description.
import { TensorProto_DataType as DataType, type ValueInfoProto } from 'onnx-buf'
import { type DataDescription, descriptionIn } from '#training/data/data-description.ts'
import { decodeModel } from '#training/onnx/read.ts'
import { readRecord, type SourceDescription } from '#training/tflite/quantized/record.ts'
import { readSafetensorsFile } from '../tensors/safetensors-file.ts'

export interface TensorSignature {
  readonly name: string
  /** Undefined if the file leaves the type of an output to the runtime. */
  readonly type: string | undefined
  /** -1 for a size that may vary. Undefined if the file declares no shape. */
  readonly shape: readonly number[] | undefined
}

export type Signature =
  | {
      readonly format: 'ONNX'
      readonly inputs: readonly TensorSignature[]
      readonly outputs: readonly TensorSignature[]
      readonly description: DataDescription
      /** Set if the .tflite form is quantized. */
      readonly form?: SourceDescription | undefined
    }
  /** The user's own server loads the tensors by name. */
  | { readonly format: 'safetensors'; readonly tensors: readonly TensorSignature[] }

const TYPE_NAMES: Readonly<Record<string, string>> = { float: 'float32', double: 'float64' }

export function readOnnxSignature(bytes: Uint8Array): Signature {
  const { input = [], output = [], initializer = [] } = decodeModel(bytes).graph ?? {}
  // Older exporters list the weights as inputs too.
  const weights = new Set(initializer.map(({ name }) => name))
  return {
    format: 'ONNX',
    inputs: input.filter(({ name }) => !weights.has(name)).map(toTensorSignature),
    outputs: output.map(toTensorSignature),
    description: descriptionIn(bytes) ?? {},
    form: readRecord(bytes),
  }
}

export function readSafetensorsSignature(bytes: Buffer): Signature {
  const tensors = [...readSafetensorsFile(bytes).tensors]
  return {
    format: 'safetensors',
    tensors: tensors.map(([name, { dtype, shape }]) => ({ name, type: dtype, shape })),
  }
}

function toTensorSignature({ name, type }: ValueInfoProto): TensorSignature {
  if (type?.value.case !== 'tensorType') return { name, type: type?.value.case, shape: undefined }
  const { elemType, shape } = type.value.value
  const typeName = (DataType[elemType] ?? String(elemType)).toLowerCase()
  const sizes = shape?.dim.map(({ value }) => (value.case === 'dimValue' ? Number(value.value) : -1))
  return { name, type: TYPE_NAMES[typeName] ?? typeName, shape: sizes }
}
