/* Writes a .tflite file. Every constant gets a buffer of its own inside the FlatBuffer, as microcontrollers need. */
import type { Piece } from '../recipe.ts'
import { moveArchive } from './archive.ts'
import { listTensors, type Operator, type Port, type Tensor, type TfliteModel } from './model.ts'
import * as schema from './schema.ts'
import { type Field, type Fields, writeFlatBuffer } from './table-writer.ts'

const { BUFFER, CODE, METADATA, MODEL, OPERATOR, SIGNATURE, SUBGRAPH, TENSOR, TENSOR_MAP } = schema
/** Stands for all higher codes in the one-byte field. */
const LAST_DEPRECATED_CODE = 127

const byte = (value: number): Field => ({ kind: 'byte', value })
const int = (value: number): Field => ({ kind: 'int', value })
const ints = (value: readonly number[]): Field => ({ kind: 'ints', value })
const string = (value: string): Field => ({ kind: 'string', value })
const tables = (value: readonly Fields[]): Field => ({ kind: 'tables', value })

/** @param weights the tensors whose bytes are in the ONNX initializer of the same name */
export function writeTflite(model: TfliteModel, weights: ReadonlySet<Tensor> = new Set()): Piece[] {
  // Buffer 0 is empty by convention, and stands for no data.
  const buffers: Fields[] = [{}]
  const addBuffer = (value: Piece): Field => int(buffers.push({ [BUFFER.data]: { kind: 'data', value } }) - 1)
  const indices = new Map(listTensors(model).map((tensor, index) => [tensor, index]))
  const indexOf = (tensor: Tensor | undefined): number => (tensor && indices.get(tensor)) ?? -1
  const tensors = [...indices.keys()].map((tensor) => {
    const initializer = weights.has(tensor) ? tensor.name : undefined
    return writeTensor(tensor, tensor.data && addBuffer({ bytes: tensor.data, initializer }))
  })
  const codes = new Map(model.operators.map((operator) => [getCodeKey(operator), operator]))
  const codeKeys = [...codes.keys()]
  const operators = model.operators.map((operator) => ({
    [OPERATOR.code]: int(codeKeys.indexOf(getCodeKey(operator))),
    [OPERATOR.inputs]: ints(operator.inputs.map(indexOf)),
    [OPERATOR.outputs]: ints(operator.outputs.map(indexOf)),
    ...writeOptions(operator),
  }))
  const graph = {
    [SUBGRAPH.tensors]: tables(tensors),
    [SUBGRAPH.inputs]: ints(model.inputs.map(indexOf)),
    [SUBGRAPH.outputs]: ints(model.outputs.map(indexOf)),
    [SUBGRAPH.operators]: tables(operators),
    [SUBGRAPH.name]: string(model.name),
  }
  const metadata = model.metadata.map(({ name, data }) => ({
    [METADATA.name]: string(name),
    [METADATA.buffer]: addBuffer({ bytes: data }),
  }))
  const root = {
    [MODEL.version]: int(schema.SCHEMA_VERSION),
    [MODEL.codes]: tables([...codes.values()].map(writeCode)),
    [MODEL.subgraphs]: tables([graph]),
    [MODEL.description]: string(model.description),
    [MODEL.buffers]: tables(buffers),
    [MODEL.metadata]: tables(metadata),
    [MODEL.signatures]: tables(writeSignatures(model, indexOf)),
  }
  const pieces = writeFlatBuffer(root, schema.IDENTIFIER)
  const size = pieces.reduce((sum, { bytes }) => sum + bytes.length, 0)
  return model.archive ? [...pieces, { bytes: moveArchive(model.archive, size) }] : pieces
}

function getCodeKey({ name, version }: Operator): string {
  return `${name} ${version}`
}

function writeCode({ name, version }: Operator): Fields {
  const code = schema.OPERATOR_NAMES.indexOf(name)
  return {
    [CODE.deprecatedCode]: byte(Math.min(code, LAST_DEPRECATED_CODE)),
    [CODE.version]: int(version),
    [CODE.code]: int(code),
  }
}

function writeTensor({ name, type, shape, allocated }: Tensor, buffer: Field | undefined): Fields {
  return {
    [TENSOR.shape]: ints(allocated ?? shape.map(Math.abs)),
    [TENSOR.type]: byte(schema.TYPE_NAMES.indexOf(type)),
    [TENSOR.buffer]: buffer,
    [TENSOR.name]: string(name),
    [TENSOR.signature]: shape.includes(-1) ? ints(shape) : undefined,
    [TENSOR.hasRank]: byte(1),
  }
}

/** Leaves out default values, since older runtimes may not know their fields. */
function writeOptions({ name, options }: Operator): Fields {
  const known = schema.OPTIONS[name]
  if (!known || !options) return {}
  const fields = known.fields.map(({ name: key, kind, fallback }, id): [number, Field | undefined] => {
    const value = options[key] ?? fallback
    if (typeof value !== 'number') return [id, ints(value)]
    return [id, value === fallback || kind === 'ints' ? undefined : { kind, value }]
  })
  return {
    [OPERATOR.optionsType]: byte(known.type),
    [OPERATOR.options]: { kind: 'table', value: Object.fromEntries(fields) },
  }
}

function writeSignatures({ signature }: TfliteModel, indexOf: (tensor: Tensor) => number): Fields[] {
  if (!signature) return []
  const writePort = ({ name, tensor }: Port): Fields => ({
    [TENSOR_MAP.name]: string(name),
    [TENSOR_MAP.tensor]: int(indexOf(tensor)),
  })
  return [
    {
      [SIGNATURE.inputs]: tables(signature.inputs.map(writePort)),
      [SIGNATURE.outputs]: tables(signature.outputs.map(writePort)),
      [SIGNATURE.key]: string(signature.key),
    },
  ]
}
