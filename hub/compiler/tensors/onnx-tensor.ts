// Converts an ONNX initializer to a safetensors tensor. Unlike the built-in engine, trainers may use 16-bit floats.
import { type TensorProto, TensorProto_DataType as DataType } from 'onnx-buf'
import type { Tensor } from '#util/safetensors/file.ts'
import { isFloatDtype } from '#util/safetensors/floats.ts'
import { countBytes, type Dtype, DTYPE_BYTES } from '#util/safetensors/header.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { ModelError } from '#training/errors.ts'
import { describeTensor, externalDataError, isExternal } from '#training/onnx/proto/tensor-proto.ts'
import { DEFAULT_LIMITS } from '#training/onnx/read.ts'

const DTYPES: ReadonlyMap<number, Dtype> = new Map([
  [DataType.DOUBLE, 'F64'],
  [DataType.FLOAT, 'F32'],
  [DataType.FLOAT16, 'F16'],
  [DataType.BFLOAT16, 'BF16'],
  [DataType.INT64, 'I64'],
  [DataType.INT32, 'I32'],
  [DataType.INT16, 'I16'],
  [DataType.INT8, 'I8'],
  [DataType.UINT64, 'U64'],
  [DataType.UINT32, 'U32'],
  [DataType.UINT16, 'U16'],
  [DataType.UINT8, 'U8'],
  [DataType.BOOL, 'BOOL'],
])

export function isFloatInitializer({ dataType }: TensorProto): boolean {
  const dtype = DTYPES.get(dataType)
  return dtype !== undefined && isFloatDtype(dtype)
}

/** The data is a view of `raw_data`, if the initializer has that field. Throws ModelError. */
export function toTensor(proto: TensorProto): Tensor {
  const what = describeTensor(proto.name)
  if (isExternal(proto)) throw externalDataError(proto, what)
  const dtype = DTYPES.get(proto.dataType)
  if (!dtype) {
    const type = DataType[proto.dataType]?.toLowerCase() ?? proto.dataType
    throw new ModelError(
      `${what} has element type ${type}, which a trainer cannot be given; export it as float32`,
    )
  }
  const shape = proto.dims.map(Number)
  if (shape.length > DEFAULT_LIMITS.rank)
    throw new ModelError(`${what} has ${shape.length} dimensions; the limit is ${DEFAULT_LIMITS.rank}`)
  const data = proto.rawData.length > 0 ? proto.rawData : toBytes(readTypedField(proto, dtype))
  const isValid = shape.every((size) => Number.isSafeInteger(size) && size >= 0)
  if (!isValid || data.length !== countBytes({ dtype, shape }))
    throw new ModelError(`${what} has ${data.length} bytes, which do not fit its shape [${shape.join(', ')}]`)
  return { name: proto.name, dtype, shape, data }
}

/** `int32_data` holds every type of up to 16 bits too, floats as their bit patterns. */
function readTypedField(proto: TensorProto, dtype: Dtype): ArrayBufferView {
  if (dtype === 'F32') return Float32Array.from(proto.floatData)
  if (dtype === 'F64') return Float64Array.from(proto.doubleData)
  if (dtype === 'I64') return BigInt64Array.from(proto.int64Data)
  if (dtype === 'U64') return BigUint64Array.from(proto.uint64Data)
  if (dtype === 'U32') return Uint32Array.from(proto.uint64Data, Number)
  if (dtype === 'I32') return Int32Array.from(proto.int32Data)
  return DTYPE_BYTES[dtype] === 2 ? Uint16Array.from(proto.int32Data) : Uint8Array.from(proto.int32Data)
}
