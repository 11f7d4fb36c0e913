// Finds the files in a request to a model that takes images or recordings: the whole body, the parts of a form, or the
// elements of a BYTES tensor. A file's own bytes decide its format, because clients send arbitrary content types.

import { sniffFormat } from '#data-readers/media/sniff.ts'
import { isMissing } from '#data-readers/table/missing.ts'
import { parseNumber } from '#data-readers/table/parse-cell.ts'

import { splitElements } from '../http/binary-tensors.ts'
import { HttpError } from '../http/errors.ts'
import { JSON_LENGTH_HEADER, type RequestTensor } from '../http/inference-request.ts'
import { DATATYPES, flatten, InvalidTensorError } from '#answers/json-tensors.ts'
import { formatNames } from '../http/table-request.ts'
import { ELEMENT_ARRAYS, type TensorDescription } from '#answers/tensors.ts'
import type { MediaInput } from './media-input.ts'
import { splitMultipart } from './multipart.ts'
import type { Exchange } from '../http/exchange.ts'

const MAX_FILES = 256
const JSON_START = /^\uFEFF?\s*([{[]|$)/
const DATA_URI = /^data:[^,]{0,200};base64,/
const NOT_BASE64 = /[^\w+/=\s-]/

interface RequestFiles {
  readonly files: Uint8Array[]
  /** The request's other tensors, for the model's other inputs. */
  readonly tensors: RequestTensor[]
}

/**
 * Returns undefined if the body is a request of the Open Inference Protocol.
 * @param others the model's other inputs, whose columns are the text fields of a form
 */
export function findBodyFiles(
  exchange: Exchange,
  body: Buffer,
  input: MediaInput,
  others: readonly TensorDescription[],
): RequestFiles | undefined {
  const type = exchange.header('content-type') ?? ''
  const jsonLength = exchange.header(JSON_LENGTH_HEADER)
  const isProtocol =
    jsonLength === undefined
      ? JSON_START.test(body.toString('utf8', 0, 64))
      : jsonLength !== '0' || !isRawFile(body, type, input)
  if (isProtocol) return undefined
  const columns = new Map(
    others.flatMap(({ columns = [] }) => columns.map((column) => [column.name, column])),
  )
  const isForm = jsonLength === undefined && /^multipart\/form-data/i.test(type)
  const { files, fields } = isForm
    ? splitMultipart(body, type, MAX_FILES, columns)
    : { files: [body], fields: [] }
  assertCount(files.length, input)
  if (columns.size > 0 && fields.length === 0)
    throw new HttpError(
      400,
      `the model also takes the columns ${formatNames([...columns.keys()])}; send a form with a field for each (curl -F file=@FILE -F NAME=VALUE), or tensors`,
    )
  const tensors = [...Map.groupBy(fields, ({ name }) => name)].map(([name, own]) =>
    toColumnTensor(
      name,
      own.map(({ text }) => text),
      columns.get(name)?.categories !== undefined,
    ),
  )
  return { files, tensors }
}

/** Text that is no number stays text, so that the column's error can quote it. */
function toColumnTensor(name: string, texts: readonly string[], isCategorical: boolean): RequestTensor {
  const toNumber = (text: string) => (isMissing(text) ? null : (parseNumber(text, '.')?.value ?? text))
  const [datatype, data] = isCategorical
    ? [DATATYPES.string, texts]
    : [DATATYPES.float64, texts.map(toNumber)]
  return { name, shape: [texts.length], datatype, data }
}

/** A body without JSON may also be a tensor whose first values happen to look like a file's signature. */
function isRawFile(body: Buffer, contentType: string, { type, sampleShape }: MediaInput): boolean {
  if (/^(image|audio)\//i.test(contentType)) return true
  const sampleBytes = sampleShape.reduce(
    (bytes, size) => bytes * size,
    ELEMENT_ARRAYS[type].BYTES_PER_ELEMENT,
  )
  return body.byteLength % sampleBytes !== 0 && sniffFormat(body) !== undefined
}

/** Returns undefined unless the request has a BYTES tensor for the model's input. */
export function findTensorFiles(
  given: readonly RequestTensor[],
  input: MediaInput,
  others: readonly TensorDescription[],
): RequestFiles | undefined {
  if (others.length === 0 && given.length > 1) return undefined
  const tensor = given.find(({ name, datatype }) => name === input.name && datatype === DATATYPES.string)
  return tensor && { files: toFiles(tensor, input), tensors: given.filter((other) => other !== tensor) }
}

function toFiles(tensor: RequestTensor, input: MediaInput): Uint8Array[] {
  const { name, shape, data } = tensor
  const [count = 1, ...rest] = shape
  if (rest.some((size) => size !== 1))
    throw new InvalidTensorError(
      `input ${name}: shape [${shape.join(', ')}] given, [files] expected for BYTES`,
    )
  assertCount(count, input)
  if (data instanceof Uint8Array) return splitFiles(data, count, name)
  return flatten({ ...tensor, data }, name).map((element, index) => fromJsonElement(element, index, name))
}

function splitFiles(bytes: Uint8Array, count: number, name: string): Buffer[] {
  const files: Buffer[] = []
  for (const element of splitElements(bytes, name)) if (files.push(element) > count) break
  if (files.length === count) return files.map(fromBinaryElement)
  const given = files.length > count ? 'more' : files.length
  throw new InvalidTensorError(`input ${name}: ${given} files given, ${count} expected for its shape`)
}

/** Clients of TensorFlow Serving and of KServe's first protocol wrap the text as {"b64": …}. */
function fromJsonElement(element: unknown, index: number, name: string): Buffer {
  const text = typeof element === 'object' && element !== null && 'b64' in element ? element.b64 : element
  const file = typeof text === 'string' ? fromBase64(text) : undefined
  if (file) return file
  throw new InvalidTensorError(
    `input ${name}: element ${index} is not base64; expected a file's bytes in base64`,
  )
}

/** Clients send strings in binary by default, also if the strings are already base64. */
function fromBinaryElement(element: Buffer): Buffer {
  return sniffFormat(element) ? element : (fromBase64(element.toString('latin1')) ?? element)
}

/** Accepts both alphabets, line breaks and a data URI. Node.js would skip all other characters silently. */
function fromBase64(text: string): Buffer | undefined {
  const encoded = text.replace(DATA_URI, '')
  return NOT_BASE64.test(encoded) ? undefined : Buffer.from(encoded, 'base64')
}

function assertCount(count: number, { name, batchSize }: MediaInput): void {
  if (count > MAX_FILES)
    throw new HttpError(413, `input ${name}: more than ${MAX_FILES} files given; send fewer`)
  if (count === 0 || (batchSize >= 0 && count !== batchSize))
    throw new HttpError(
      400,
      `input ${name}: ${count} files given, ${batchSize < 0 ? 'at least 1' : batchSize} expected`,
    )
}
