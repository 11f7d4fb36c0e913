/*
 * Reads an untrusted .tflite file. Throws a ModelError, and nothing else, if it is damaged, too large or has an
 * unsupported operator. Quantized constants are decoded to float32. Other constants are views into the file.
 */
import { sumBy } from '#util/sum.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { ModelError } from '../../errors.ts'
import { quote } from '../../graph/graph.ts'
import { elementCount } from '../../manifest.ts'
import { DEFAULT_LIMITS } from '../../onnx/read.ts'
import { findArchive } from './archive.ts'
import { decodeValues, STORED_ARRAYS } from './encoding.ts'
import { isTflite, type Operator, type Options, type Port, type Tensor, type TfliteModel } from './model.ts'
import { readEncoding } from './read-encoding.ts'
import * as schema from './schema.ts'
import { damagedError, TableReader } from './table-reader.ts'
import { assertOperators, assertPlain, type OperatorCode, toTensorType } from './unsupported.ts'

const { BUFFER, CODE, METADATA, MODEL, OPERATOR, SIGNATURE, SUBGRAPH, TENSOR, TENSOR_MAP } = schema
const LIMITS = { tensors: 40_000, operators: 10_000, operands: 1_024, ports: 64, entries: 256 }
/** The converter stores equal constants once, so a model may be larger than its file. */
const MAX_EXPANSION = 16

export function readTflite(bytes: Uint8Array, isSupported: (operator: string) => boolean): TfliteModel {
  const root = openRoot(bytes)
  const graphs = root.tables(MODEL.subgraphs, LIMITS.entries, 'subgraphs')
  const graph = pick(graphs, 0, 'subgraph')
  const codes = root.tables(MODEL.codes, LIMITS.entries, 'operator codes').map(readCode)
  const operators = graph.tables(SUBGRAPH.operators, LIMITS.operators, 'operators')
  const stored = graph.tables(SUBGRAPH.tensors, LIMITS.tensors, 'tensors')
  const getCode = (operator: TableReader): OperatorCode =>
    pick(codes, operator.int(OPERATOR.code), 'operator code')
  assertOperators(operators.map(getCode), isSupported)
  const signatures = root.tables(MODEL.signatures, LIMITS.entries, 'signatures')
  if (graphs.length > 1 || signatures.length > 1) {
    throw new ModelError(
      `the .tflite file has ${graphs.length} subgraphs and ${signatures.length} signatures; expected one: convert ` +
        "only the inference function, with signature_keys=['serving_default']",
    )
  }
  const buffers = root.tables(MODEL.buffers, LIMITS.tensors, 'buffers').map(readBuffer)
  const encoded = stored.map((tensor) => readTensor(tensor, buffers))
  const metadata = root.tables(MODEL.metadata, LIMITS.entries, 'metadata entries').map((entry) => ({
    name: entry.string(METADATA.name),
    data: pick(buffers, entry.int(METADATA.buffer), 'buffer'),
  }))
  assertDataWithinLimit([...encoded, ...metadata], bytes.length)
  const tensors = encoded.map(decodeConstant)
  const readList = (id: number): Tensor[] =>
    graph.ints(id, LIMITS.ports, 'inputs or outputs').map((index) => pick(tensors, index, 'tensor'))
  const ports = { inputs: readList(SUBGRAPH.inputs), outputs: readList(SUBGRAPH.outputs) }
  return {
    name: graph.string(SUBGRAPH.name),
    description: root.string(MODEL.description),
    ...ports,
    operators: operators.map((operator) => readOperator(operator, getCode(operator), tensors)),
    signature: signatures[0] && readSignatureDef(signatures[0], tensors, ports),
    metadata,
    archive: findArchive(bytes),
  }
}

export function assertDataWithinLimit(
  items: readonly Pick<Tensor, 'data' | 'encoding'>[],
  fileBytes: number,
): void {
  const total = sumBy(items, ({ data, encoding }) =>
    data && encoding ? schema.ELEMENT_BYTES.float32 * elementCount(encoding.shape) : data?.length,
  )
  const limit = Math.min(DEFAULT_LIMITS.bytes, MAX_EXPANSION * fileBytes + 2 ** 24)
  if (total > limit)
    throw new ModelError(
      `the .tflite file's constants have ${total} bytes once unshared; the limit is ${limit}`,
    )
}

function openRoot(bytes: Uint8Array): TableReader {
  if (!isTflite(bytes)) throw damagedError(`it lacks the identifier ${schema.IDENTIFIER}`)
  if (bytes.length > DEFAULT_LIMITS.bytes)
    throw new ModelError(`the model has ${bytes.length} bytes; the limit is ${DEFAULT_LIMITS.bytes}`)
  const root = TableReader.root(bytes)
  const version = root.int(MODEL.version)
  if (version !== schema.SCHEMA_VERSION) throw damagedError(`its schema version is ${version}, not 3`)
  return root
}

function pick<Item>(items: readonly Item[], index: number, what: string): Item {
  const item = items[index]
  if (item === undefined) throw damagedError(`it refers to ${what} ${index} and has ${items.length}`)
  return item
}

/** Codes above 126 are only in the newer field, and old files have only the older one. */
function readCode(table: TableReader): OperatorCode {
  const code = Math.max(table.byte(CODE.deprecatedCode), table.int(CODE.code))
  const name = schema.OPERATOR_NAMES[code] ?? `number ${code}`
  return { name, custom: table.string(CODE.customCode), version: table.int(CODE.version, 1) }
}

/** An offset above 1 places the data after the FlatBuffer. */
function readBuffer(table: TableReader): Uint8Array {
  const offset = table.long(BUFFER.offset)
  return offset > 1 ? table.range(offset, table.long(BUFFER.size)) : table.bytes(BUFFER.data)
}

function readTensor(table: TableReader, buffers: readonly Uint8Array[]): Tensor {
  const name = table.string(TENSOR.name)
  assertPlain(table, name)
  const readShape = (id: number): number[] => table.ints(id, DEFAULT_LIMITS.rank, 'dimensions in a tensor')
  const allocated = readShape(TENSOR.shape)
  const signature = readShape(TENSOR.signature)
  const shape = signature.length > 0 ? signature : allocated
  if (
    allocated.some((size) => size < 0) ||
    shape.some((size) => size < -1) ||
    shape.length !== allocated.length
  )
    throw damagedError(`tensor ${quote(name)} has shape [${shape.join(', ')}]`)
  const data = pick(buffers, table.int(TENSOR.buffer), 'buffer')
  const encoding = readEncoding(table, name, { shape: allocated, data })
  const type = encoding ? 'float32' : toTensorType(table, name)
  const elementBytes = encoding ? STORED_ARRAYS[encoding.type].BYTES_PER_ELEMENT : schema.ELEMENT_BYTES[type]
  const expected = elementCount(allocated) * elementBytes
  if (data.length === 0) return { name, type, shape, allocated, encoding }
  if (data.length !== expected)
    throw damagedError(`tensor ${quote(name)} has ${data.length} bytes, and its shape needs ${expected}`)
  return { name, type, shape: allocated, data, encoding }
}

function decodeConstant(tensor: Tensor): Tensor {
  return tensor.data && tensor.encoding ? { ...tensor, data: toBytes(decodeValues(tensor.encoding)) } : tensor
}

function readOperator(
  table: TableReader,
  { name, version }: OperatorCode,
  tensors: readonly Tensor[],
): Operator {
  const readList = (id: number): number[] => table.ints(id, LIMITS.operands, 'operands in an operator')
  return {
    name,
    version,
    inputs: readList(OPERATOR.inputs).map((index) =>
      index === -1 ? undefined : pick(tensors, index, 'tensor'),
    ),
    outputs: readList(OPERATOR.outputs).map((index) => pick(tensors, index, 'tensor')),
    options: readOptions(table, name),
  }
}

function readOptions(operator: TableReader, name: string): Options | undefined {
  const table = operator.table(OPERATOR.options)
  const type = operator.byte(OPERATOR.optionsType)
  if (!table || type === 0) return undefined
  const known = schema.OPTIONS[name]
  if (known && known.type !== type) throw damagedError(`operator ${name} has options of type ${type}`)
  if (table.hasFrom(known?.fields.length ?? 0))
    throw new ModelError(`operator ${name} has an option that this release does not know; upgrade Tributary`)
  if (!known) return undefined
  const read = ({ kind, fallback }: schema.OptionsTable['fields'][number], id: number): Options[string] =>
    kind === 'ints'
      ? table.ints(id, DEFAULT_LIMITS.rank, 'dimensions in an option')
      : table[kind](id, fallback)
  return Object.fromEntries(known.fields.map((field, id) => [field.name, read(field, id)]))
}

function readSignatureDef(
  table: TableReader,
  tensors: readonly Tensor[],
  graph: Pick<TfliteModel, 'inputs' | 'outputs'>,
): TfliteModel['signature'] {
  const readPorts = (side: 'inputs' | 'outputs'): Port[] => {
    const ports = table.tables(SIGNATURE[side], LIMITS.ports, side).map((port) => ({
      name: port.string(TENSOR_MAP.name),
      tensor: pick(tensors, port.int(TENSOR_MAP.tensor), 'tensor'),
    }))
    if (new Set(ports.map(({ tensor }) => tensor)).symmetricDifference(new Set(graph[side])).size > 0)
      throw damagedError(`its signature and its graph have different ${side}`)
    return ports
  }
  return { key: table.string(SIGNATURE.key), inputs: readPorts('inputs'), outputs: readPorts('outputs') }
}
