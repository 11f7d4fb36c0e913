/* Rejects the kinds of .tflite files that cannot be imported, each with its remedy. */
import { ModelError } from '../../errors.ts'
import { quote } from '../../graph/graph.ts'
import { ELEMENT_BYTES, QUANTIZATION, TENSOR, type TensorType, TYPE_NAMES } from './schema.ts'
import type { Table } from './table-reader.ts'

export interface OperatorCode {
  readonly name: string
  /** The name of a CUSTOM operator. */
  readonly custom: string
  readonly version: number
}

const MAX_NAMES = 10
const USE_ONNX = 'or export the model to ONNX'
/** The first match applies. */
const REMEDIES: readonly { pattern: RegExp; what: string; remedy: string }[] = [
  {
    pattern: /^"Flex/,
    what: 'TensorFlow (Flex) operators',
    remedy: `convert without SELECT_TF_OPS after replacing those layers (a recurrent layer needs unroll=True), ${USE_ONNX}`,
  },
  {
    pattern: /^"/,
    what: 'custom operators',
    remedy: 'convert the model without them, and apply them in the client',
  },
  {
    pattern: /^(WHILE|IF|CALL|CALL_ONCE)$|LSTM|RNN/,
    what: 'control flow or recurrent operators',
    remedy: `give recurrent layers unroll=True, ${USE_ONNX}`,
  },
  {
    pattern: /QUANT/,
    what: 'quantization operators',
    remedy: 'convert the float model, without converter.optimizations or quantization-aware training',
  },
  {
    pattern: /^UNSORTED_SEGMENT_PROD$/,
    what: 'operators for attention over a variable length',
    remedy: "give the model's input a fixed length",
  },
  { pattern: /^/, what: 'unsupported operators', remedy: `replace the layers that use them, ${USE_ONNX}` },
]

export function assertOperators(used: readonly OperatorCode[], isSupported: (name: string) => boolean): void {
  const rejected = [...new Set(used)].filter(({ name }) => !isSupported(name))
  const names = new Set(rejected.map(({ name, custom }) => (name === 'CUSTOM' ? quote(custom) : name)))
  const groups = Map.groupBy(names, (name) => REMEDIES.find(({ pattern }) => pattern.test(name)))
  const problems = [...groups].map(
    ([kind, found]) => `${kind?.what} (${found.slice(0, MAX_NAMES).join(', ')}): ${kind?.remedy}`,
  )
  if (problems.length > 0) throw new ModelError(`the .tflite file has ${problems.join('. It also has ')}`)
}

/** Covers full-integer, dynamic-range and float16 quantization. */
export function assertFloat(tensors: readonly Table[]): void {
  const found = tensors.find(
    (tensor) =>
      /^(b?float16|float8|u?int[24]$)/.test(getTypeName(tensor)) ||
      (tensor.table(TENSOR.quantization)?.bytes(QUANTIZATION.scale).length ?? 0) > 0,
  )
  if (!found) return
  throw new ModelError(
    `the .tflite file is quantized: tensor ${quote(found.string(TENSOR.name))} is ${getTypeName(found)}. Only ` +
      'float32 files can be imported: convert without converter.optimizations, and quantize a published version afterwards',
  )
}

export function toTensorType(tensor: Table, name: string): TensorType {
  const fail = (problem: string): never => {
    throw new ModelError(`tensor ${quote(name)} of the .tflite file ${problem}`)
  }
  if (tensor.has(TENSOR.sparsity)) fail('is sparse; convert without EXPERIMENTAL_SPARSITY')
  if (tensor.byte(TENSOR.isVariable) !== 0) fail('keeps state between calls; convert a stateless model')
  if (tensor.int(TENSOR.externalBuffer) !== 0) fail('is stored in another file; convert to a single file')
  const type = getTypeName(tensor)
  if (Object.hasOwn(ELEMENT_BYTES, type)) return type as TensorType
  return fail(`is ${type}; supported are ${Object.keys(ELEMENT_BYTES).join(', ')}`)
}

function getTypeName(tensor: Table): string {
  const code = tensor.byte(TENSOR.type)
  return TYPE_NAMES[code] ?? `of type ${code}`
}
