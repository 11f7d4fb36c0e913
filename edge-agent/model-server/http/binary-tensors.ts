// The "binary_tensor_data" format: little-endian, row-major, unpadded, 1-byte booleans, length-prefixed strings.
import { isUtf8 } from 'node:buffer'

import {
  ELEMENT_ARRAYS,
  type TensorData,
  type TensorDescription,
  type TensorValue,
} from '#answers/tensors.ts'
import { assertTypeAndShape, InvalidTensorError, DATATYPES, type JsonTensor } from '#answers/json-tensors.ts'

export interface BinaryTensor extends Omit<JsonTensor, 'data'> {
  readonly data: Uint8Array
}

export function fromBinary(given: BinaryTensor, expected: TensorDescription): TensorValue {
  assertTypeAndShape(given, expected)
  const { name, type } = expected
  const { shape, data: bytes } = given
  const count = shape.reduce((product, size) => product * size, 1)
  if (type === 'string') return { name, type, shape, data: readStrings(bytes, count, name) }
  const Elements = ELEMENT_ARRAYS[type]
  const size = count * Elements.BYTES_PER_ELEMENT
  if (bytes.byteLength !== size) {
    const expectedSize = `${size} expected for ${DATATYPES[type]} of shape [${shape.join(', ')}]`
    throw new InvalidTensorError(`input ${name}: ${bytes.byteLength} bytes given, ${expectedSize}`)
  }
  if (type === 'bool' && bytes.some((byte) => byte > 1))
    throw new InvalidTensorError(`input ${name}: a byte is neither 0 nor 1; expected booleans`)
  // Copy, so that the buffer is aligned for any element size.
  return { name, type, shape, data: new Elements(new Uint8Array(bytes).buffer) }
}

export function toBinary({ data }: Pick<TensorValue, 'data'>): Uint8Array {
  if (isStrings(data)) return Buffer.concat(data.flatMap(writeString))
  return new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
}

function isStrings(data: TensorData): data is readonly string[] {
  return Array.isArray(data)
}

function writeString(text: string): Buffer[] {
  const length = Buffer.alloc(4)
  length.writeUInt32LE(Buffer.byteLength(text))
  return [length, Buffer.from(text)]
}

/** Yields views of the length-prefixed elements of a BYTES tensor. `content` names them in the error. */
export function* splitElements(bytes: Uint8Array, name: string, content = 'bytes'): Generator<Buffer> {
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  for (let offset = 0, index = 0; offset < view.byteLength; index++) {
    const start = offset + 4
    offset = start <= view.byteLength ? start + view.readUInt32LE(offset) : Infinity
    if (offset > view.byteLength) throw malformedElement(name, index, content)
    yield view.subarray(start, offset)
  }
}

function malformedElement(name: string, index: number, content: string): InvalidTensorError {
  return new InvalidTensorError(
    `input ${name}: element ${index} is not a 4-byte length followed by that many ${content}`,
  )
}

function readStrings(bytes: Uint8Array, count: number, name: string): string[] {
  const content = 'bytes of UTF-8'
  const strings: string[] = []
  for (const text of splitElements(bytes, name, content)) {
    if (!isUtf8(text)) throw malformedElement(name, strings.length, content)
    strings.push(text.toString('utf8'))
  }
  if (strings.length === count) return strings
  throw new InvalidTensorError(`input ${name}: ${strings.length} strings given, ${count} expected`)
}
