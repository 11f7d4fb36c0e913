/* Loads the model that testdata/make_recorded.py wrote with tributary_fl.torch, and PyTorch's results. */
import { readFileSync } from 'node:fs'

import { create } from '@bufbuild/protobuf'
import { StringStringEntryProtoSchema } from 'onnx-buf'
import { z } from 'zod'

import { InferenceSession, Tensor } from '../onnx/onnx-runtime.ts'
import { serializeModel } from '../onnx/proto/serialize.ts'
import { decodeModel } from '../onnx/read.ts'
import { TENSOR_RECORD } from '../onnx/tensor-record.ts'

export function recordedFile(name: string): Buffer {
  return readFileSync(new URL(`../testdata/recorded/${name}`, import.meta.url))
}

const numbers = z.array(z.number())

/** `trained` is the state dict after five steps of SGD, and `outputs` are its predictions for `x`. */
export const RECORDED = z
  .object({
    x: numbers,
    y: numbers,
    losses: numbers,
    trained: z.record(z.string(), numbers),
    outputs: numbers,
  })
  .parse(JSON.parse(recordedFile('net.jsonl').toString()))

/** Returns PyTorch's trained values as a parameter vector. */
export function toTrainedVector(parameters: readonly { name: string }[]): Uint8Array {
  return new Uint8Array(
    Float32Array.from(parameters.flatMap(({ name }) => RECORDED.trained[name] ?? [])).buffer,
  )
}

export async function predictRecorded(model: Uint8Array, x = RECORDED.x): Promise<number[]> {
  const session = await InferenceSession.create(model, { intraOpNumThreads: 1, logSeverityLevel: 4 })
  const { output } = await session.run({ x: new Tensor('float32', x, [RECORDED.y.length, 3, 4, 4]) })
  await session.release()
  return Array.from(output?.data ?? [], Number)
}

/** Sets the metadata `tributary.tensors` of an ONNX file. */
export function withRecord(bytes: Uint8Array, record: object): Uint8Array {
  const model = decodeModel(bytes)
  const value = JSON.stringify({ version: 1, ...record })
  model.metadataProps = [
    ...model.metadataProps.filter(({ key }) => key !== TENSOR_RECORD),
    create(StringStringEntryProtoSchema, { key: TENSOR_RECORD, value }),
  ]
  return serializeModel(model)
}
