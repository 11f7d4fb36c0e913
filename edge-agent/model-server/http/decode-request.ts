// Turns a request's body into the model's input tensors, whether it holds tensors, table columns or files.
// Records are passed on, because each of them may fail on its own.
import { randomUUID } from 'node:crypto'

import { sum } from '#util/sum.ts'
import { ANOMALY_SCORE } from '#training/data/data-description.ts'

import type { ActiveModel } from '../install/catalog.ts'
import type { MediaDecoder } from '../media/decoder.ts'
import { findMediaInput, type MediaInput } from '../media/media-input.ts'
import { findBodyFiles, findTensorFiles } from '../media/request-files.ts'
import { findBatchMismatch } from '../runtime/input-checks.ts'
import type { ModelDescription } from '../runtime/messages.ts'
import type { TensorDescription, TensorValue } from '#answers/tensors.ts'
import { fromBinary } from './binary-tensors.ts'
import { hasClassNames, listDerivedOutputs, NO_THRESHOLD, PREDICT } from '#answers/outputs/class-names.ts'
import { HttpError } from './errors.ts'
import { type Exchange, warn } from './exchange.ts'
import {
  type InferenceRequest,
  MAX_ID_LENGTH,
  parseInferenceRequest,
  type RecordsRequest,
  type RequestTensor,
} from './inference-request.ts'
import { DATATYPES, fromJson, InvalidTensorError } from '#answers/json-tensors.ts'
import { countPaddedValues } from './padded-lists.ts'
import { type BodyLimits, readBody } from './request-body.ts'
import type { Reservation } from './request-budget.ts'
import type { TableInput } from './table-columns.ts'
import { detectTableInputs, fromTable } from './table-request.ts'
import { replaceCodes } from '#answers/inputs/codes.ts'

/** Heap needed to convert a table, in addition to the parsed JSON. */
const BYTES_PER_CELL = 48
const BYTES_PER_ROW = 64
/** The worst case is an empty string: it takes 4 bytes on the wire, but a whole slot of a growing array. */
const MEMORY_PER_STRING_BYTE = 8

const REPLACED = 'missing codes or unknown categories were read as missing values'

export interface DecodeContext extends BodyLimits {
  readonly serving: ActiveModel
  readonly decoder: MediaDecoder | undefined
}

/** Only `files` references the body, so the body of any other request can be freed. */
export interface DecodedRequest extends Omit<InferenceRequest, 'inputs'> {
  readonly inputs: readonly TensorValue[]
  /** Requested output names; empty means all. */
  readonly names: readonly string[]
  /** The files that `inputs` were made from. */
  readonly files?: readonly Uint8Array[]
  /** Set if the body is only files. Without requested outputs, the response then starts with `predict`. */
  readonly isBare?: boolean
}

/** Its `inputs` lack the one that the files become. */
interface FileRequest extends DecodedRequest {
  readonly files: readonly Uint8Array[]
  readonly media: MediaInput
}

export async function decodeRequest(
  exchange: Exchange,
  context: DecodeContext,
): Promise<DecodedRequest | RecordsRequest> {
  const body = await readBody(exchange, context)
  // The queue may have filled during the upload, and parsing costs far more than refusing.
  context.serving.thread.assertHasRoom()
  const request = parseBody(exchange, body, context)
  if (!('media' in request)) return request
  const expected = context.serving.thread.description.inputs
  const { tensor, isCut } = await decodeFiles(exchange, request, context)
  if (isCut) warn(exchange, "a recording is longer than the model's input; only its start was used")
  return { ...request, inputs: combineInputs([tensor, ...request.inputs], expected) }
}

/** Puts tensors of different origins in the model's order. A model might broadcast one row to all its samples. */
function combineInputs(
  tensors: readonly TensorValue[],
  expected: readonly TensorDescription[],
): TensorValue[] {
  const inputs = expected.flatMap(({ name }) => tensors.filter((tensor) => tensor.name === name))
  const mismatch = findBatchMismatch(inputs, expected)
  if (mismatch === undefined) return inputs
  throw new InvalidTensorError(`${mismatch}; send one row of each column for each file or sample`)
}

/** Synchronous, so that only one request at a time holds parsed JSON. */
function parseBody(
  exchange: Exchange,
  body: Buffer,
  context: DecodeContext,
): DecodedRequest | FileRequest | RecordsRequest {
  const { description } = context.serving.thread
  const { memory } = context
  const media = findMediaInput(description)
  const others = description.inputs.filter(({ name }) => name !== media?.name)
  const bare = media && findBodyFiles(exchange, body, media, others)
  if (bare) {
    const { id, outputs } = parseQuery(exchange)
    const names = resolveOutputNames(outputs, description)
    const inputs = toInputTensors(exchange, bare.tensors, others, memory)
    return { id, outputs, binary: false, names, media, files: bare.files, inputs, isBare: true }
  }
  const parsed = parseInferenceRequest(exchange, body, description.inputs, memory)
  if ('records' in parsed) return parsed
  const { id, outputs, binary, inputs: given } = parsed
  const found = media && findTensorFiles(given, media, others)
  const inputs = toInputTensors(
    exchange,
    found?.tensors ?? given,
    found ? others : description.inputs,
    memory,
  )
  const request = { id, outputs, binary, inputs, names: resolveOutputNames(outputs, description) }
  return found ? { ...request, media, files: found.files } : request
}

/** A body of files has no room for the request's ID and outputs. */
function parseQuery(exchange: Exchange): Pick<InferenceRequest, 'id' | 'outputs'> {
  const { id = [], outputs = [], ...others } = exchange.queries()
  if (Object.keys(others).length > 0)
    warn(exchange, 'query parameters other than id and outputs were ignored')
  const [given = randomUUID()] = id
  if (given.length > MAX_ID_LENGTH)
    throw new HttpError(400, `id: expected at most ${MAX_ID_LENGTH} characters`)
  const names = outputs.flatMap((list) => list.split(',')).filter((name) => name !== '')
  return { id: given, outputs: new Map(names.map((name) => [name, false])) }
}

async function decodeFiles(
  exchange: Exchange,
  { files, media, isBare }: FileRequest,
  { decoder, memory }: DecodeContext,
) {
  if (!decoder) throw new HttpError(415, 'this server decodes no files; send a tensor')
  try {
    return await decoder.decode(files, media, { memory, signal: exchange.signal })
  } catch (error) {
    const mayBeMangled = isBare && exchange.header('content-type')?.includes('x-www-form-urlencoded')
    if (!mayBeMangled || !(error instanceof HttpError) || error.status !== 400) throw error
    throw new HttpError(400, `${error.message} (with curl, use --data-binary @FILE: -d drops bytes)`)
  }
}

function toInputTensors(
  exchange: Exchange,
  given: readonly RequestTensor[],
  expected: readonly TensorDescription[],
  memory: Reservation,
): TensorValue[] {
  const inputs = buildTensors(exchange, given, expected, memory)
  for (const [index, input] of expected.entries())
    if (replaceCodes(inputs[index] as TensorValue, input)) warn(exchange, REPLACED)
  return inputs
}

function buildTensors(
  exchange: Exchange,
  inputs: readonly RequestTensor[],
  expected: readonly TensorDescription[],
  memory: Reservation,
): TensorValue[] {
  for (const { datatype, data } of inputs)
    if (datatype === DATATYPES.string && data instanceof Uint8Array)
      memory.add(data.length * MEMORY_PER_STRING_BYTE, data.length * MEMORY_PER_STRING_BYTE)
  const table = detectTableInputs(inputs, expected)
  const hasMask = expected.some(({ columns }) => columns?.some(({ padding }) => padding?.mask !== undefined))
  if (table.length === 0 && !hasMask) return toOwnTensors(inputs, expected)
  const own = expected.filter(({ name }) => !table.some((input) => input.name === name))
  const isOwn = ({ name }: RequestTensor): boolean => own.some((input) => input.name === name)
  const columns = inputs.filter((tensor) => !isOwn(tensor))
  reserveForTable(columns, table, memory)
  const onCut = () => warn(exchange, "a list is longer than the model's input; only its start was used")
  return combineInputs(
    [
      ...fromTable(columns, table, { onCut, onReplaced: () => warn(exchange, REPLACED) }),
      ...toOwnTensors(inputs.filter(isOwn), own),
    ],
    expected,
  )
}

function reserveForTable(
  given: readonly RequestTensor[],
  table: readonly TableInput[],
  memory: Reservation,
): void {
  const cells = given.map(countElements)
  const columns = table.flatMap((input) => input.columns)
  // Each padded value has one in its mask.
  const all = sum(cells) + 2 * countPaddedValues(given, columns)
  const bytes = all * BYTES_PER_CELL + Math.max(0, ...cells) * BYTES_PER_ROW
  memory.add(bytes, bytes)
}

function toOwnTensors(
  inputs: readonly RequestTensor[],
  expected: readonly TensorDescription[],
): TensorValue[] {
  const known = expected.map(({ name }) => name).join(', ')
  for (const [index, { name }] of inputs.entries()) {
    if (!expected.some((input) => input.name === name)) {
      throw new InvalidTensorError(`input ${name} is not one of the model's: ${known}`)
    }
    if (inputs.findIndex((input) => input.name === name) !== index)
      throw new InvalidTensorError(`input ${name} is given twice`)
  }
  return expected.map((description) => {
    const given = inputs.find(({ name }) => name === description.name)
    if (!given) throw new InvalidTensorError(`input ${description.name} is missing; the model needs ${known}`)
    const { data } = given
    return data instanceof Uint8Array
      ? fromBinary({ ...given, data }, description)
      : fromJson({ ...given, data }, description)
  })
}

/** Caps the count at the data length, so that an oversized shape causes a shape error, not a memory error. */
function countElements({ shape, data }: RequestTensor): number {
  const claimed = shape.reduce((product, size) => product * size, 1) || 0
  const [first] = data
  if (Array.isArray(data) && Array.isArray(first) && shape.length <= 2)
    return data.reduce<number>((count, row) => count + (Array.isArray(row) ? row.length : 1), 0)
  return Array.isArray(first) ? claimed : Math.min(claimed, data.length)
}

function resolveOutputNames(outputs: InferenceRequest['outputs'], description: ModelDescription): string[] {
  const names = [...outputs.keys()]
  const known = description.outputs.map(({ name }) => name)
  known.push(...listDerivedOutputs(description))
  const { anomaly } = description.data ?? {}
  if (anomaly && anomaly.threshold === undefined && names.includes(PREDICT) && hasClassNames(description))
    throw new InvalidTensorError(
      `output ${PREDICT}: ${NO_THRESHOLD}; request ${ANOMALY_SCORE}, or train the model`,
    )
  const unknown = names.find((name) => !known.includes(name))
  if (unknown === undefined) return names
  throw new InvalidTensorError(`output ${unknown} is not one of the model's: ${known.join(', ')}`)
}
