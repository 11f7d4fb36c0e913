/* Converts between TensorProto and IR tensors (little-endian). Sizes are validated before any allocation. */
import { create } from '@bufbuild/protobuf'
import {
  type TensorProto,
  TensorProto_DataLocation as DataLocation,
  TensorProto_DataType as DataType,
  TensorProtoSchema,
} from 'onnx-buf'

import { ModelError } from '../../errors.ts'
import {
  type ElementType,
  quote,
  TENSOR_ARRAYS,
  type TensorData,
  type TensorValue,
} from '../../graph/graph.ts'

export interface TensorLimits {
  rank: number
  elements: number
}

const ELEMENT_TYPES: ReadonlyMap<number, ElementType> = new Map([
  [DataType.FLOAT, 'float32'],
  [DataType.DOUBLE, 'float64'],
  [DataType.INT8, 'int8'],
  [DataType.UINT8, 'uint8'],
  [DataType.INT16, 'int16'],
  [DataType.UINT16, 'uint16'],
  [DataType.INT32, 'int32'],
  [DataType.INT64, 'int64'],
  [DataType.BOOL, 'bool'],
])
const DATA_TYPES = {
  float32: DataType.FLOAT,
  float64: DataType.DOUBLE,
  int8: DataType.INT8,
  uint8: DataType.UINT8,
  int16: DataType.INT16,
  uint16: DataType.UINT16,
  int32: DataType.INT32,
  int64: DataType.INT64,
  bool: DataType.BOOL,
}

export function toElementType(dataType: number, what: string): ElementType {
  const type = ELEMENT_TYPES.get(dataType)
  if (type) return type
  const name = DataType[dataType]?.toLowerCase() ?? String(dataType)
  const remedy = name.includes('float') ? ': export the model in float32' : ''
  throw new ModelError(
    `${what} has element type ${name}; supported are float (float32), double, int32, int64, bool and integers of 8 or 16 bits${remedy}`,
  )
}

export function toDataType(type: ElementType): number {
  return DATA_TYPES[type]
}

export function readTensor(proto: TensorProto, what: string, limits: TensorLimits): TensorValue {
  if (isExternal(proto)) throw externalDataError(proto, what)
  const type = toElementType(proto.dataType, what)
  const shape = readShape(proto, what, limits)
  const count = shape.reduce((product, size) => product * size, 1)
  const data = proto.rawData.length > 0 ? fromRaw(proto.rawData, type, what) : fromFields(proto, type)
  if (data.length !== count) {
    throw new ModelError(
      `${what} holds ${data.length} elements, but its shape [${shape.join(', ')}] has ${count}`,
    )
  }
  return { type, shape, data }
}

/** Whether the tensor's data is stored in a separate file (see external-data.ts). */
export function isExternal({ dataLocation, externalData }: TensorProto): boolean {
  return dataLocation === DataLocation.EXTERNAL || externalData.length > 0
}

export function externalDataError({ externalData }: TensorProto, what: string): ModelError {
  const file = externalData.find(({ key }) => key === 'location')?.value ?? ''
  return new ModelError(
    `${what} is external data stored in the file ${quote(file)}, but a model must be a single file. Export with ` +
      'external_data=False, or join the files with "tributary model pack"',
  )
}

export function getByteSize(proto: TensorProto, what: string, limits: TensorLimits): number {
  const shape = readShape(proto, what, limits)
  const { BYTES_PER_ELEMENT } = TENSOR_ARRAYS[toElementType(proto.dataType, what)]
  return shape.reduce((product, size) => product * size, BYTES_PER_ELEMENT)
}

/** The result shares memory with the tensor's data. */
export function writeTensor(name: string, { type, shape, data }: TensorValue): TensorProto {
  const rawData = new Uint8Array(data.buffer as ArrayBuffer, data.byteOffset, data.byteLength)
  return create(TensorProtoSchema, { name, dataType: DATA_TYPES[type], dims: shape.map(BigInt), rawData })
}

function readShape(proto: TensorProto, what: string, limits: TensorLimits): number[] {
  if (proto.dims.length > limits.rank) {
    throw new ModelError(`${what} has ${proto.dims.length} dimensions; the limit is ${limits.rank}`)
  }
  let count = 1
  for (const size of proto.dims) {
    if (size < 0n) throw new ModelError(`${what} has a dimension of ${size}; dimensions must not be negative`)
    count *= Number(size)
    if (count > limits.elements) {
      throw new ModelError(`${what} has more than ${limits.elements} elements, which exceeds the limit`)
    }
  }
  return proto.dims.map(Number)
}

function fromRaw(raw: Uint8Array, type: ElementType, what: string): TensorData {
  const { BYTES_PER_ELEMENT } = TENSOR_ARRAYS[type]
  if (raw.length % BYTES_PER_ELEMENT !== 0) {
    throw new ModelError(
      `${what} has ${raw.length} bytes of raw_data; ${type} needs a multiple of ${BYTES_PER_ELEMENT}`,
    )
  }
  const array: new (buffer: ArrayBuffer) => TensorData = TENSOR_ARRAYS[type]
  return new array(new Uint8Array(raw).buffer)
}

function fromFields(proto: TensorProto, type: ElementType): TensorData {
  if (type === 'float32') return Float32Array.from(proto.floatData)
  if (type === 'float64') return Float64Array.from(proto.doubleData)
  if (type === 'int64') return BigInt64Array.from(proto.int64Data)
  const data = new TENSOR_ARRAYS[type](proto.int32Data.length)
  data.set(proto.int32Data)
  return data
}

export function describeTensor(name: string): string {
  return `initializer ${quote(name)}`
}
