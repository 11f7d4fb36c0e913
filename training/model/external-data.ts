/*
 * Inlines ONNX external data (tensors stored in separate files, PyTorch's default), because a model must be a single
 * file. The caller opens the files and decides which paths are allowed.
 */
import { toBinary } from '@bufbuild/protobuf'
import { type GraphProto, ModelProtoSchema, type TensorProto, TensorProto_DataLocation } from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { quoted } from './graph.ts'
import { decodeModel, DEFAULT_LIMITS } from './model.ts'
import { describeTensor, externalDataError, isExternal, sizeOf } from './tensor-proto.ts'

export interface DataPlace {
  /** Path relative to the model's directory. Untrusted: the caller must validate it. */
  location: string
  offset: number
  length: number
}

/** @param read must return exactly `length` bytes */
export async function selfContained(
  bytes: Uint8Array,
  read: (place: DataPlace) => Promise<Uint8Array<ArrayBuffer>>,
): Promise<Uint8Array> {
  const model = decodeModel(bytes)
  const external = tensorsOf(model.graph).filter(isExternal)
  if (external.length === 0) return bytes
  const places = external.map((tensor) => ({ tensor, place: placeOf(tensor) }))
  const total = places.reduce((sum, { place }) => sum + place.length, bytes.length)
  if (total > DEFAULT_LIMITS.bytes) {
    throw new ModelError(
      `the model has ${total} bytes with its external data; the limit is ${DEFAULT_LIMITS.bytes}`,
    )
  }
  for (const { tensor, place } of places) {
    tensor.rawData = await read(place)
    tensor.externalData = []
    tensor.dataLocation = TensorProto_DataLocation.DEFAULT
  }
  return toBinary(ModelProtoSchema, model)
}

/** Throws a ModelError if any tensor, also in a subgraph, is stored in another file. */
export function assertSelfContained(graph: GraphProto): void {
  const external = tensorsOf(graph).find(isExternal)
  if (external) throw externalDataError(external, describeTensor(external.name))
}

function tensorsOf(graph: GraphProto | undefined): TensorProto[] {
  const attributes = graph?.node.flatMap(({ attribute }) => attribute) ?? []
  const inBodies = attributes.flatMap(({ g }) => (g ? tensorsOf(g) : []))
  return [
    ...(graph?.initializer ?? []),
    ...attributes.flatMap(({ t, tensors }) => [...(t ? [t] : []), ...tensors]),
    ...inBodies,
  ]
}

function placeOf(tensor: TensorProto): DataPlace {
  const what = describeTensor(tensor.name)
  const entries = new Map(tensor.externalData.map(({ key, value }) => [key, value]))
  const numberOf = (key: string, otherwise: number): number => {
    const text = entries.get(key) ?? String(otherwise)
    if (/^\d{1,15}$/.test(text)) return Number(text)
    throw new ModelError(
      `${what}: external data has the ${key} ${quoted(text)}, expected a non-negative integer`,
    )
  }
  const location = entries.get('location') ?? ''
  if (location === '') throw new ModelError(`${what}: external data names no file`)
  const size = sizeOf(tensor, what, DEFAULT_LIMITS)
  const length = numberOf('length', size)
  if (length !== size) {
    throw new ModelError(`${what}: external data has ${length} bytes, but type and shape need ${size}`)
  }
  return { location, offset: numberOf('offset', 0), length }
}
