// Parses an inference request: JSON with records or inline tensors, or JSON followed by binary tensors.
import { randomUUID } from 'node:crypto'

import * as z from 'zod'

import { HttpError } from './errors.ts'
import { type Exchange, warn } from './exchange.ts'
import { hasLongInteger, mayHaveLongInteger, quoteLongIntegers } from '#answers/long-integers.ts'
import { ELEMENT_ARRAYS, type TensorDescription } from '#answers/tensors.ts'
import {
  AnyArray,
  boundedArray,
  decodeJson,
  EXAMPLE,
  findPlainJsonEnd,
  reserveForJson,
  validate,
} from './request-body.ts'
import type { Reservation } from './request-budget.ts'
import { DATATYPES } from '#answers/json-tensors.ts'
import { parseLenientJson } from '#data-readers/formats/json/parse.ts'
import { product } from '#util/sum.ts'
import { type FloatList, readFloatList } from './float-list.ts'

/** Header with the JSON's length in bytes, when binary tensors follow it. */
export const JSON_LENGTH = 'Inference-Header-Content-Length'
export const JSON_LENGTH_HEADER = JSON_LENGTH.toLowerCase()

export const MAX_ID_LENGTH = 1024

/** A shorter body is parsed as quickly by JSON.parse. */
const MIN_LARGE_BYTES = 2048
/** Two bytes of JSON may become a float32, which is then copied into the tensor. */
const FLOAT_BYTES_PER_BYTE = 4

const parameters = z.record(z.string(), z.unknown()).nullish()
type Parameters = z.infer<typeof parameters>

const Input = z.object({
  name: z.string(),
  shape: boundedArray(z.int().min(0), 16),
  datatype: z.string(),
  parameters,
  data: AnyArray.nullish(),
})
type Input = z.infer<typeof Input>

const InferRequest = z.object({
  id: z.string().max(MAX_ID_LENGTH).nullish(),
  parameters,
  /** A table request has one input per column. */
  inputs: boundedArray(Input, 4096),
  outputs: boundedArray(z.object({ name: z.string(), parameters }), 64).nullish(),
})

const Records = z.object({ id: z.string().max(MAX_ID_LENGTH).nullish(), instances: AnyArray })

export interface RecordsRequest {
  readonly id: string
  readonly records: readonly unknown[]
}

export interface RequestTensor {
  readonly name: string
  readonly shape: readonly number[]
  readonly datatype: string
  /** Flat or nested elements, or their raw bytes. */
  readonly data: readonly unknown[] | Uint8Array
}

export interface InferenceRequest {
  /** The client's request ID, or a generated one. */
  readonly id: string
  readonly inputs: readonly RequestTensor[]
  /** Maps each requested output to whether it should be binary. An empty map requests all outputs. */
  readonly outputs: ReadonlyMap<string, boolean>
  /** Default encoding for outputs that are not listed: true for binary. */
  readonly binary: boolean
}

/** Also reserves the memory for converting the inputs to tensors. */
export function parseInferenceRequest(
  exchange: Exchange,
  body: Buffer,
  modelInputs: readonly TensorDescription[],
  memory: Reservation,
): InferenceRequest | RecordsRequest {
  const length = readJsonLength(exchange, body)
  memory.add(body.byteLength - length)
  if (length === 0 && body.byteLength > 0) return parseRawRequest(body, modelInputs)
  const json = body.subarray(0, length)
  const large = length === body.length && parseLargeTensor(exchange, body, modelInputs, memory)
  if (large) return large
  reserveForJson(json, memory)
  const value = decodeJson(exchange, json)
  const { inputs: tensors, instances } = (value ?? {}) as Record<string, unknown>
  if ((tensors === undefined) === (instances === undefined))
    throw new HttpError(400, `send either ${EXAMPLE}`)
  if (instances === undefined)
    return parseTensors(exchange, validate(value, InferRequest), { body, length }, memory)
  const { id, instances: rounded } = validate(value, Records)
  const records = withExactIntegers(rounded, json, memory)
  if (Object.keys(value as object).some((key) => !(key in Records.shape)))
    warn(exchange, 'fields other than id and instances were ignored')
  return { id: id ?? randomUUID(), records }
}

/** Returns undefined unless the request is the model's only input, as many float32 numbers that fit their shape. */
function parseLargeTensor(
  exchange: Exchange,
  body: Buffer,
  [own, other]: readonly TensorDescription[],
  memory: Reservation,
): InferenceRequest | undefined {
  if (body.length < MIN_LARGE_BYTES || own?.type !== 'float32' || other) return undefined
  memory.add(FLOAT_BYTES_PER_BYTE * body.length)
  const list = readFloatList(body)
  if (!list) return undefined
  const { rest, values } = list
  reserveForJson(rest, memory)
  const value = parseLenientJson(rest.toString())
  const request = InferRequest.safeParse(value).data
  if (!request || 'instances' in (value as object) || !holdsList(request.inputs, list, own)) return undefined
  const parsed = parseTensors(exchange, request, { body: rest, length: rest.length }, memory)
  const data = new Uint8Array(values.buffer, 0, values.byteLength)
  return { ...parsed, inputs: parsed.inputs.map((input) => ({ ...input, data })) }
}

function holdsList(
  [input, other]: readonly Input[],
  { values, rowLength }: FloatList,
  own: TensorDescription,
): boolean {
  if (!input || other || input.name !== own.name || input.datatype !== DATATYPES.float32) return false
  const { shape, data } = input
  const hasRows = rowLength === undefined || (shape.length === 2 && shape[1] === rowLength)
  return data?.length === 0 && hasRows && product(shape) === values.length
}

function parseTensors(
  exchange: Exchange,
  request: z.infer<typeof InferRequest>,
  { body, length }: { readonly body: Buffer; readonly length: number },
  memory: Reservation,
): InferenceRequest {
  const json = body.subarray(0, length)
  const binary = readFlag(exchange, request.parameters, 'binary_data_output') ?? false
  const outputs = (request.outputs ?? []).map(({ name, parameters }) => {
    for (const unsupported of ['classification', 'shared_memory_region'])
      if (parameters?.[unsupported])
        warn(exchange, `parameter ${unsupported} is not supported and was ignored`)
    return [name, readFlag(exchange, parameters, 'binary_data') ?? binary] as const
  })
  const inputs = withBinaryData(
    exchange,
    withLongIntegers(request.inputs, json, memory),
    body.subarray(length),
  )
  return { id: request.id ?? randomUUID(), inputs, outputs: new Map(outputs), binary }
}

/** Parses a body that is just the raw bytes of the model's only input. The body's length gives the shape. */
function parseRawRequest(
  data: Uint8Array,
  [input, ...others]: readonly TensorDescription[],
): InferenceRequest {
  const dynamicAxes = input?.shape.filter((size) => size === -1).length ?? 0
  if (!input || others.length > 0 || input.type === 'string' || dynamicAxes > 1) {
    const allowed = 'a single numeric input and at most one dynamic dimension'
    throw new HttpError(400, `${JSON_LENGTH} is 0: a body without JSON requires a model with ${allowed}`)
  }
  const { name, type, shape } = input
  const bytes = shape.reduce((total, size) => Math.abs(total * size), ELEMENT_ARRAYS[type].BYTES_PER_ELEMENT)
  const sizes = shape.map((size) => (size === -1 ? Math.floor(data.byteLength / bytes) : size))
  const inputs = [{ name, shape: sizes, datatype: DATATYPES[type], data }]
  return { id: randomUUID(), inputs, outputs: new Map(), binary: true }
}

function readJsonLength(exchange: Exchange, body: Buffer): number {
  const bodyBytes = body.byteLength
  const given = exchange.header(JSON_LENGTH_HEADER)
  if (given === undefined) return bodyBytes
  const length = /^\d{1,15}$/.test(given) ? Number(given) : Infinity
  const end = length === bodyBytes ? undefined : findPlainJsonEnd(body)
  if (end !== undefined && (length < end || length > bodyBytes)) {
    warn(exchange, `${JSON_LENGTH} was ignored: the body is plain JSON`)
    return bodyBytes
  }
  if (length <= bodyBytes) return length
  throw new HttpError(
    400,
    `${JSON_LENGTH} is ${given}; expected the JSON's length within the ${bodyBytes} bytes`,
  )
}

/** Reparses 64-bit integers as digit strings if a JavaScript number would lose precision. */
function withLongIntegers(inputs: Input[], json: Uint8Array, memory: Reservation): Input[] {
  const losesDigits = ({ datatype, data, shape }: Input) =>
    (datatype === 'INT64' || datatype === 'UINT64') && hasLongInteger(data ?? [], shape.length)
  if (!inputs.some(losesDigits)) return inputs
  reserveForJson(json, memory, 2)
  const text = new TextDecoder().decode(json)
  const exact = InferRequest.parse(parseLenientJson(quoteLongIntegers(text))).inputs
  return inputs.map((input, index) => (losesDigits(input) ? { ...input, data: exact[index]?.data } : input))
}

/** A category or a group may be an ID of 16 or more digits, which a number would round to its neighbor. */
function withExactIntegers(records: unknown[], json: Buffer, memory: Reservation): unknown[] {
  if (!mayHaveLongInteger(records)) return records
  reserveForJson(json, memory, 2)
  return Records.parse(parseLenientJson(quoteLongIntegers(new TextDecoder().decode(json)))).instances
}

/** Binary tensors are concatenated in input order. */
function withBinaryData(exchange: Exchange, inputs: readonly Input[], bytes: Uint8Array): RequestTensor[] {
  let offset = 0
  const given = inputs.map(({ name, shape, datatype, parameters, data }, index) => {
    const size = parameters?.['binary_data_size'] ?? undefined
    const field = `inputs.${index}.parameters.binary_data_size`
    if (size === undefined && data) return { name, shape, datatype, data }
    if (size === undefined) throw new HttpError(400, `inputs.${index}.data: expected a list, or ${field}`)
    if (data && bytes.byteLength === 0) {
      warn(exchange, 'parameter binary_data_size was ignored: the input has data')
      return { name, shape, datatype, data }
    }
    if (data) throw new HttpError(400, `inputs.${index} has both data and binary data; expected one of them`)
    if (!Number.isSafeInteger(size) || Number(size) < 0)
      throw new HttpError(400, `${field} is ${JSON.stringify(size)}; expected a number of bytes`)
    const end = offset + Number(size)
    if (end > bytes.byteLength)
      throw new HttpError(
        400,
        `${field} is ${end - offset}, but ${bytes.byteLength - offset} bytes follow the JSON; ${JSON_LENGTH} must give the JSON's length`,
      )
    const tensor = { name, shape, datatype, data: bytes.subarray(offset, end) }
    offset = end
    return tensor
  })
  if (offset === bytes.byteLength) return given
  throw new HttpError(400, `${bytes.byteLength - offset} bytes after the JSON belong to no input`)
}

function readFlag(exchange: Exchange, parameters: Parameters, name: string): boolean | undefined {
  const value = parameters?.[name] ?? undefined
  if (value === undefined || typeof value === 'boolean') return value
  if (typeof value === 'object') throw new HttpError(400, `parameter ${name}: expected true or false`)
  warn(exchange, `parameter ${name} was ignored: expected true or false`)
  return undefined
}
