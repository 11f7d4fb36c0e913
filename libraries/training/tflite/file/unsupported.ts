/* Rejects the kinds of .tflite files that cannot be imported, each with its remedy. */
import { ModelError } from '../../errors.ts'
import { quote } from '../../graph/graph.ts'
import { ELEMENT_BYTES, TENSOR, type TensorType, TYPE_NAMES } from './schema.ts'
import type { TableReader } from './table-reader.ts'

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
    pattern: /^"(edgetpu-custom-op|ethos-u)"$/,
    what: 'operators that were compiled for an accelerator',
    remedy:
      "use the file from before that step, and run the accelerator's compiler on each published version",
  },
  {
    pattern: /^"/,
    what: 'custom operators',
    remedy: 'convert the model without them, and apply them in the client',
  },
  {
    pattern: /^(CALL_ONCE|VAR_HANDLE|SVDF)$|_VARIABLE$/,
    what: 'operators that keep state between calls',
    remedy: 'convert the non-streaming form of the model',
  },
  {
    pattern: /^(WHILE|IF|CALL)$|LSTM|RNN/,
    what: 'control flow or recurrent operators',
    remedy: `give recurrent layers unroll=True, ${USE_ONNX}`,
  },
  {
    pattern: /QUANT/,
    what: 'operators that only simulate quantization',
    remedy: 'convert with converter.optimizations',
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

export function assertPlain(tensor: TableReader, name: string): void {
  if (tensor.has(TENSOR.sparsity)) fail(name, 'is sparse; convert without EXPERIMENTAL_SPARSITY')
  if (tensor.byte(TENSOR.isVariable) !== 0) fail(name, 'keeps state between calls; convert a stateless model')
  if (tensor.int(TENSOR.externalBuffer) !== 0)
    fail(name, 'is stored in another file; convert to a single file')
}

/** For a tensor that is not quantized. */
export function toTensorType(tensor: TableReader, name: string): TensorType {
  const type = getTypeName(tensor)
  if (Object.hasOwn(ELEMENT_BYTES, type)) return type as TensorType
  return fail(
    name,
    `is ${type}; supported are ${Object.keys(ELEMENT_BYTES).join(', ')}, and int8 with a scale`,
  )
}

function fail(tensor: string, problem: string): never {
  throw new ModelError(`tensor ${quote(tensor)} of the .tflite file ${problem}`)
}

export function getTypeName(tensor: TableReader): string {
  const code = tensor.byte(TENSOR.type)
  return TYPE_NAMES[code] ?? `of type ${code}`
}
