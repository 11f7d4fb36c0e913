/* Inlines ONNX external data, because a model must be a single file. The caller validates and opens the paths. */
import { toBinary } from '@bufbuild/protobuf'
import { type GraphProto, ModelProtoSchema, type TensorProto, TensorProto_DataLocation } from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import { decodeModel, DEFAULT_LIMITS } from './read.ts'
import { describeTensor, externalDataError, isExternal, getByteSize } from './proto/tensor-proto.ts'

export interface ExternalDataRef {
  /** Path relative to the model's directory. Untrusted: the caller must validate it. */
  location: string
  offset: number
  length: number
}

/** @param read must return exactly `length` bytes */
export async function inlineExternalData(
  bytes: Uint8Array,
  read: (place: ExternalDataRef) => Promise<Uint8Array<ArrayBuffer>>,
): Promise<Uint8Array> {
  const model = decodeModel(bytes)
  const external = listTensors(model.graph).filter(isExternal)
  if (external.length === 0) return bytes
  const places = external.map((tensor) => ({ tensor, place: parseExternalDataRef(tensor) }))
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

/** Throws a ModelError if any tensor of the graph or its subgraphs is stored in another file. */
export function assertSelfContained(graph: GraphProto): void {
  const external = listTensors(graph).find(isExternal)
  if (external) throw externalDataError(external, describeTensor(external.name))
}

function listTensors(graph: GraphProto | undefined): TensorProto[] {
  const attributes = graph?.node.flatMap(({ attribute }) => attribute) ?? []
  const inBodies = attributes.flatMap(({ g }) => (g ? listTensors(g) : []))
  return [
    ...(graph?.initializer ?? []),
    ...attributes.flatMap(({ t, tensors }) => [...(t ? [t] : []), ...tensors]),
    ...inBodies,
  ]
}

function parseExternalDataRef(tensor: TensorProto): ExternalDataRef {
  const what = describeTensor(tensor.name)
  const entries = new Map(tensor.externalData.map(({ key, value }) => [key, value]))
  const readInteger = (key: string, fallback: number): number => {
    const text = entries.get(key) ?? String(fallback)
    if (/^\d{1,15}$/.test(text)) return Number(text)
    throw new ModelError(
      `${what}: external data has the ${key} ${quote(text)}, expected a non-negative integer`,
    )
  }
  const location = entries.get('location') ?? ''
  if (location === '') throw new ModelError(`${what}: external data names no file`)
  const size = getByteSize(tensor, what, DEFAULT_LIMITS)
  const length = readInteger('length', size)
  if (length !== size) {
    throw new ModelError(`${what}: external data has ${length} bytes, but type and shape need ${size}`)
  }
  return { location, offset: readInteger('offset', 0), length }
}
