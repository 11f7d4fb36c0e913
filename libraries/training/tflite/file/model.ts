/* A .tflite file with one subgraph, as plain values. Tensors are identified by reference; the writer numbers them. */
import { isSafetensors } from '#util/safetensors/header.ts'
import { TENSOR_ARRAYS, type TensorData } from '../../graph/graph.ts'
import type { Encoding } from './encoding.ts'
import { IDENTIFIER, type TensorType } from './schema.ts'

export interface Tensor {
  readonly name: string
  readonly type: TensorType
  /** A dynamic size is -1. */
  readonly shape: readonly number[]
  /** The sizes that a runtime allocates until an input is resized. Absent means 1 for each dynamic size. */
  readonly allocated?: readonly number[]
  /** Set for a constant. Little-endian, and not necessarily aligned. */
  readonly data?: Uint8Array | undefined
  /** Set for a quantized tensor. Its `type` is float32, and its `data` has the real values. */
  readonly encoding?: Encoding | undefined
}

/** A tensor of integers with a scale. */
export type Scaled = Tensor & { readonly encoding: Encoding }

export function isScaled(tensor: Tensor | undefined): tensor is Scaled {
  return tensor?.encoding !== undefined && tensor.encoding.type !== 'float16'
}

export type Options = Readonly<Record<string, number | readonly number[]>>

export interface Operator {
  /** For example, CONV_2D. */
  readonly name: string
  readonly version: number
  /** An omitted optional input is undefined. */
  readonly inputs: readonly (Tensor | undefined)[]
  readonly outputs: readonly Tensor[]
  readonly options?: Options | undefined
}

export interface Port {
  readonly name: string
  readonly tensor: Tensor
}

export interface TfliteModel {
  readonly name: string
  readonly description: string
  readonly inputs: readonly Tensor[]
  readonly outputs: readonly Tensor[]
  readonly operators: readonly Operator[]
  readonly signature?: { key: string; inputs: readonly Port[]; outputs: readonly Port[] } | undefined
  readonly metadata: readonly { name: string; data: Uint8Array }[]
  /** The appended ZIP archive of associated files, with offsets from its own start. */
  readonly archive?: Uint8Array | undefined
}

/** Needs only the first 9 bytes. */
export function isTflite(bytes: Uint8Array): boolean {
  return Buffer.from(bytes.subarray(4, 8)).toString('latin1') === IDENTIFIER && !isSafetensors(bytes)
}

/** The model's inputs or outputs, named and ordered as in its signature if it has one. */
export function listPorts(model: TfliteModel, side: 'inputs' | 'outputs'): readonly Port[] {
  return model.signature?.[side] ?? model[side].map((tensor) => ({ name: tensor.name, tensor }))
}

/** Lists each tensor once, in order of first use. */
export function listTensors({ inputs, outputs, operators }: TfliteModel): Tensor[] {
  const used = operators.flatMap((operator) => [...operator.inputs, ...operator.outputs])
  return [...new Set([...inputs, ...used, ...outputs])].filter((tensor) => tensor !== undefined)
}

/** Returns a copy. It is empty unless the tensor is a constant. */
export function readValues({ type, data = new Uint8Array() }: Tensor): TensorData {
  return new TENSOR_ARRAYS[type](new Uint8Array(data).buffer)
}

export function constantTensor(
  name: string,
  shape: readonly number[],
  values: Float32Array | Int32Array,
): Tensor {
  const type = values instanceof Float32Array ? 'float32' : 'int32'
  return { name, type, shape, data: new Uint8Array(values.buffer, values.byteOffset, values.byteLength) }
}
