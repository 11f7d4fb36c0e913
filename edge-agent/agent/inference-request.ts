// What an inference request says: JSON, with tensors in it or in binary behind it, as the protocol's extension
// "binary_tensor_data" has them, and packed or not. What is not understood is refused with the field and a remedy.
import { randomUUID } from 'node:crypto'
import { promisify } from 'node:util'
import { gunzip, inflate } from 'node:zlib'

import type { Context } from 'hono'
import { z } from 'zod'

import { hasLongInteger, quoteLongIntegers } from './long-integers.ts'
import { ELEMENT_ARRAYS, type TensorDescription } from './model-jobs.ts'
import { DATATYPES } from './tensors.ts'

/** Length of the JSON, in bytes, where binary tensors follow it. */
export const JSON_LENGTH = 'Inference-Header-Content-Length'

const parameters = z.record(z.string(), z.unknown()).nullish()
type Parameters = z.infer<typeof parameters>

const Input = z.object({
  name: z.string(),
  shape: z.array(z.int().min(0)).max(16),
  datatype: z.string(),
  parameters,
  data: z.array(z.unknown()).nullish(),
})
type Input = z.infer<typeof Input>

const InferRequest = z.object({
  id: z.string().max(1024).nullish(),
  parameters,
  /** One a column, where a table is sent. */
  inputs: z.array(Input).max(4096),
  outputs: z
    .array(z.object({ name: z.string(), parameters }))
    .max(64)
    .nullish(),
})

export interface GivenTensor {
  readonly name: string
  readonly shape: readonly number[]
  readonly datatype: string
  /** Elements, flat or nested, or their bytes. */
  readonly data: readonly unknown[] | Uint8Array
}

export interface InferenceRequest {
  /** The client's, or one that is made here. */
  readonly id: string
  readonly inputs: readonly GivenTensor[]
  /** The outputs that are asked for, and whether in binary; none means all. */
  readonly outputs: ReadonlyMap<string, boolean>
  /** Whether outputs that are not named are wanted in binary. */
  readonly binary: boolean
}

/** A request that cannot be granted, with its HTTP status. */
export class Refusal extends Error {
  readonly status: 400 | 404 | 405 | 413 | 415
  readonly headers: Record<string, string>

  constructor(status: Refusal['status'], message: string, headers: Record<string, string> = {}) {
    super(message)
    this.status = status
    this.headers = headers
  }
}

/** @param model the inputs that the model has */
export async function readInferenceRequest(
  c: Context,
  model: readonly TensorDescription[],
  maximumBytes: number,
): Promise<InferenceRequest> {
  const body = await unpackedBody(c, maximumBytes)
  const length = jsonLength(c, body)
  if (length === 0 && body.byteLength > 0) return rawRequest(body, model)
  const text = new TextDecoder().decode(body.subarray(0, length))
  const request = parse(c, text, InferRequest)
  const binary = flagOf(c, request.parameters, 'binary_data_output') ?? false
  const outputs = (request.outputs ?? []).map(({ name, parameters }) => {
    for (const unsupported of ['classification', 'shared_memory_region'])
      if (parameters?.[unsupported]) warn(c, `parameter ${unsupported} is not supported and was ignored`)
    return [name, flagOf(c, parameters, 'binary_data') ?? binary] as const
  })
  const inputs = withBinaryData(c, withLongIntegers(request.inputs, text), body.subarray(length))
  return { id: request.id ?? randomUUID(), inputs, outputs: new Map(outputs), binary }
}

/** A body that is JSON alone. */
export async function readJson<Schema extends z.ZodType>(
  c: Context,
  schema: Schema,
  maximumBytes: number,
): Promise<z.output<Schema>> {
  return parse(c, new TextDecoder().decode(await unpackedBody(c, maximumBytes)), schema)
}

/** A body that is nothing but the bytes of the model's one input, whose shape follows from their number. */
function rawRequest(data: Uint8Array, [input, ...others]: readonly TensorDescription[]): InferenceRequest {
  const varying = input?.shape.filter((size) => size === -1).length ?? 0
  if (!input || others.length > 0 || input.type === 'string' || varying > 1) {
    const allowed = 'one input of numbers, of which one dimension varies'
    throw new Refusal(400, `${JSON_LENGTH} is 0: a body without JSON is for a model with ${allowed}`)
  }
  const { name, type, shape } = input
  const bytes = shape.reduce(
    (product, size) => Math.abs(product * size),
    ELEMENT_ARRAYS[type].BYTES_PER_ELEMENT,
  )
  const sizes = shape.map((size) => (size === -1 ? Math.floor(data.byteLength / bytes) : size))
  const inputs = [{ name, shape: sizes, datatype: DATATYPES[type], data }]
  return { id: randomUUID(), inputs, outputs: new Map(), binary: true }
}

const UNPACK = { gzip: promisify(gunzip), deflate: promisify(inflate) }

/** The limit holds for the packed body already; here it holds for what comes out. */
async function unpackedBody(c: Context, maximumBytes: number): Promise<Uint8Array> {
  const body = new Uint8Array(await c.req.arrayBuffer())
  const encoding = c.req.header('Content-Encoding')?.trim().toLowerCase() ?? 'identity'
  if (encoding === 'identity' || encoding === '') return body
  if (isJsonObject(body)) {
    warn(c, 'Content-Encoding was ignored: the body is plain JSON')
    return body
  }
  if (encoding !== 'gzip' && encoding !== 'deflate') {
    const accepted = { 'Accept-Encoding': 'gzip, deflate' }
    throw new Refusal(
      415,
      `Content-Encoding ${encoding} is not understood; send gzip, deflate or none`,
      accepted,
    )
  }
  try {
    return await UNPACK[encoding](body, { maxOutputLength: maximumBytes })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE')
      throw new Refusal(413, `the unpacked request body is larger than ${maximumBytes} bytes`)
    throw new Refusal(400, `the request body is not ${encoding}, as its Content-Encoding says`)
  }
}

function jsonLength(c: Context, body: Uint8Array): number {
  const bodyBytes = body.byteLength
  const given = c.req.header(JSON_LENGTH)
  if (given === undefined) return bodyBytes
  const length = /^\d{1,15}$/.test(given) ? Number(given) : Infinity
  if (
    length !== bodyBytes &&
    isJsonObject(body) &&
    (length > bodyBytes || !isJsonObject(body.subarray(0, length)))
  ) {
    warn(c, `${JSON_LENGTH} was ignored: the body is plain JSON`)
    return bodyBytes
  }
  if (length <= bodyBytes) return length
  throw new Refusal(
    400,
    `${JSON_LENGTH} is ${given}; expected the JSON's length within the ${bodyBytes} bytes`,
  )
}

function parse<Schema extends z.ZodType>(c: Context, text: string, schema: Schema): z.output<Schema> {
  const result = schema.safeParse(parseJson(c, text))
  if (result.success) return result.data
  const issue = result.error.issues[0]
  throw new Refusal(400, `${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'malformed'}`)
}

/** Types that clients put on JSON, curl's among them. */
const MAY_BE_JSON = /json|octet-stream|x-www-form-urlencoded|text\/plain/

function parseJson(c: Context, text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    const type = c.req.header('Content-Type')?.toLowerCase()
    if (type === undefined || MAY_BE_JSON.test(type)) throw new Refusal(400, 'the request body is not JSON')
    throw new Refusal(415, `Content-Type ${type} is not understood; send application/json`)
  }
}

/** Elements of 64 bits whose digits a number would lose are given as strings of digits. */
function withLongIntegers(inputs: Input[], text: string): Input[] {
  const losesDigits = ({ datatype, data, shape }: Input) =>
    (datatype === 'INT64' || datatype === 'UINT64') && hasLongInteger(data ?? [], shape.length)
  if (!inputs.some(losesDigits)) return inputs
  const exact = InferRequest.parse(JSON.parse(quoteLongIntegers(text))).inputs
  return inputs.map((input, index) => (losesDigits(input) ? { ...input, data: exact[index]?.data } : input))
}

/** The bytes of binary tensors follow one another in the order of the inputs. */
function withBinaryData(c: Context, inputs: readonly Input[], bytes: Uint8Array): GivenTensor[] {
  let offset = 0
  const given = inputs.map(({ name, shape, datatype, parameters, data }, index) => {
    const size = parameters?.['binary_data_size'] ?? undefined
    const field = `inputs.${index}.parameters.binary_data_size`
    if (size === undefined && data) return { name, shape, datatype, data }
    if (size === undefined) throw new Refusal(400, `inputs.${index}.data: expected a list, or ${field}`)
    if (data && bytes.byteLength === 0) {
      warn(c, 'parameter binary_data_size was ignored: the input has data')
      return { name, shape, datatype, data }
    }
    if (data) throw new Refusal(400, `inputs.${index} has both data and binary data; expected one of them`)
    if (!Number.isSafeInteger(size) || Number(size) < 0)
      throw new Refusal(400, `${field} is ${JSON.stringify(size)}; expected a number of bytes`)
    const end = offset + Number(size)
    if (end > bytes.byteLength)
      throw new Refusal(
        400,
        `${field} is ${end - offset}, but ${bytes.byteLength - offset} bytes follow the JSON; ${JSON_LENGTH} says where it ends`,
      )
    const tensor = { name, shape, datatype, data: bytes.subarray(offset, end) }
    offset = end
    return tensor
  })
  if (offset === bytes.byteLength) return given
  throw new Refusal(400, `${bytes.byteLength - offset} bytes follow the JSON that belong to no input`)
}

function flagOf(c: Context, parameters: Parameters, name: string): boolean | undefined {
  const value = parameters?.[name] ?? undefined
  if (value === undefined || typeof value === 'boolean') return value
  if (typeof value === 'object') throw new Refusal(400, `parameter ${name}: expected true or false`)
  warn(c, `parameter ${name} was ignored: expected true or false`)
  return undefined
}

/** Release 0.1.0 ignored these headers and parameters, so they get a warning, as from the Kubernetes API, and no error. */
function warn(c: Context, text: string): void {
  if (!c.res.headers.get('Warning')?.includes(text)) c.header('Warning', `299 - "${text}"`, { append: true })
}

function isJsonObject(bytes: Uint8Array): boolean {
  const text = new TextDecoder().decode(bytes)
  try {
    return /^\s*\{/.test(text) && JSON.parse(text) !== null
  } catch {
    return false
  }
}
