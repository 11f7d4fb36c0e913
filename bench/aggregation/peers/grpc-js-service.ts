// The gRPC method used to benchmark default grpc-js: a client stream of opaque bytes.
import { makeGenericClientConstructor, type MethodDefinition } from '@grpc/grpc-js'

const identity = (bytes: Buffer): Buffer => bytes

export const SEND: MethodDefinition<Buffer, Buffer> = {
  path: '/tributary.bench/Send',
  requestStream: true,
  responseStream: false,
  requestSerialize: identity,
  requestDeserialize: identity,
  responseSerialize: identity,
  responseDeserialize: identity,
}

export const SendClient = makeGenericClientConstructor({ send: SEND }, 'tributary.bench')
