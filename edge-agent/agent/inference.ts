// Handles one inference request within its memory reservation, and decides whether it counts toward the version's error
// rate. Aborted uploads, malformed bodies, non-finite inputs and shed load never count.
import type { Context } from 'hono'

import type { AnswerCounts } from './answer-counts.ts'
import { fromBinary } from './binary-tensors.ts'
import type { Serving } from './catalogue.ts'
import { hasClassNames, PREDICT, withClassNames } from './class-names.ts'
import { Refusal } from './http-errors.ts'
import { type GivenTensor, type InferenceRequest, parseInferenceRequest } from './inference-request.ts'
import { respond } from './inference-response.ts'
import { bytesOf, findBatchMismatch, findInputFlaw, workingBytesOf } from './input-traits.ts'
import type { ModelDescription, TensorDescription, TensorValue } from './model-jobs.ts'
import { InferenceError } from './model-thread.ts'
import { rememberedAnswer, type RememberedAnswers } from './remembered-answers.ts'
import { type BodyLimits, readBody } from './request-body.ts'
import type { Reservation } from './request-budget.ts'
import type { Answered } from './shadow.ts'
import { checkCategories, fromTable, tableInputs } from './table-request.ts'
import { BadOutput, BadTensor, fromJson } from './tensors.ts'

/** Heap needed to convert a table, in addition to the parsed JSON. */
const BYTES_PER_CELL = 48
const BYTES_PER_ROW = 64
/** Per sample and output: the prediction kept for feedback and drift, plus a class name. */
const BYTES_PER_PREDICTION = 16

export interface InferenceContext extends BodyLimits {
  readonly serving: Serving
  readonly counts: AnswerCounts
  readonly remembered: RememberedAnswers
  readonly onAnswer?: ((answered: Answered) => void) | undefined
}

/** A decoded request. It no longer references the body, so the body can be freed. */
interface Decoded extends Omit<InferenceRequest, 'inputs'> {
  readonly inputs: readonly TensorValue[]
  /** Requested output names; empty means all. */
  readonly names: readonly string[]
}

export async function infer(c: Context, context: InferenceContext): Promise<Response> {
  const { serving, counts, memory } = context
  const { manifest, thread } = serving
  const overhead = memory.bytes
  const request = await decode(c, context)
  memory.shrinkTo(overhead + bytesOf(request.inputs))
  const flaw = findInputFlaw(request.inputs, thread.description.inputs)
  try {
    const { response, answered } = await compute(c, request, context)
    if (flaw !== undefined) return response
    context.onAnswer?.(answered)
    counts.add(manifest, 'errorRate', { bad: 0, total: 1 })
    return response
  } catch (error) {
    if (!isModelFailure(error)) throw error
    const cause = flaw ?? findBatchMismatch(request.inputs, thread.description.inputs)
    if (cause !== undefined) throw new Refusal(400, `${cause}; the model failed: ${error.message}`)
    counts.add(manifest, 'errorRate', { bad: 1, total: 1 })
    throw error
  }
}

function isModelFailure(error: unknown): error is Error {
  return error instanceof BadOutput || (error instanceof InferenceError && error.isModelFailure)
}

/** Nothing is awaited between parsing and conversion, so only one request at a time holds parsed JSON. */
async function decode(c: Context, context: InferenceContext): Promise<Decoded> {
  const { description } = context.serving.thread
  const { memory } = context
  const request = parseInferenceRequest(c, await readBody(c, context), description.inputs, memory)
  const inputs = inputTensors(request.inputs, description.inputs, memory)
  return { ...request, inputs, names: outputNames(request, description) }
}

async function compute(c: Context, request: Decoded, context: InferenceContext) {
  const { serving, counts, remembered, memory } = context
  const { manifest, thread } = serving
  const { description } = thread
  const { inputs, names } = request
  const isNamed = names.includes(PREDICT) && hasClassNames(description)
  const asked = isNamed ? [] : names
  const working = workingBytesOf(inputs, description)
  memory.assertPossible(working)
  const before = memory.bytes
  const options = { signal: c.req.raw.signal, onStart: () => memory.add(working) }
  const made = await counts.timed(manifest, async () => await thread.run(inputs, asked, options))
  memory.shrinkTo(before)
  memory.add(bytesOf(made) + made.reduce((sum, { shape }) => sum + (shape[0] ?? 1) * BYTES_PER_PREDICTION, 0))
  const outputs = isNamed ? withClassNames(made, names, description) : made
  const response = respond(c, request, { manifest, outputs, memory })
  const answer = rememberedAnswer(manifest, made, description)
  remembered.add(request.id, answer)
  return { response, answered: { ...answer, thread, inputs, names: asked } }
}

function inputTensors(
  inputs: readonly GivenTensor[],
  expected: readonly TensorDescription[],
  memory: Reservation,
): TensorValue[] {
  const table = tableInputs(inputs, expected)
  if (table) {
    const cells = inputs.map(countElements)
    const bytes = cells.reduce(
      (sum, count) => sum + count * BYTES_PER_CELL,
      Math.max(...cells) * BYTES_PER_ROW,
    )
    memory.add(bytes, bytes)
    return fromTable(inputs, table)
  }
  const known = expected.map(({ name }) => name).join(', ')
  for (const [index, { name }] of inputs.entries()) {
    if (!expected.some((input) => input.name === name)) {
      throw new BadTensor(`input ${name} is not one of the model's: ${known}`)
    }
    if (inputs.findIndex((input) => input.name === name) !== index)
      throw new BadTensor(`input ${name} is given twice`)
  }
  return expected.map((description) => {
    const given = inputs.find(({ name }) => name === description.name)
    if (!given) throw new BadTensor(`input ${description.name} is missing; the model needs ${known}`)
    const { data } = given
    const tensor =
      data instanceof Uint8Array
        ? fromBinary({ ...given, data }, description)
        : fromJson({ ...given, data }, description)
    checkCategories(tensor, description)
    return tensor
  })
}

/** Caps the count at the data length, so that an inflated shape later fails with a shape error, not a memory error. */
function countElements({ shape, data }: GivenTensor): number {
  const claimed = shape.reduce((product, size) => product * size, 1) || 0
  const [first] = data
  return Array.isArray(first) ? claimed : Math.min(claimed, data.length)
}

function outputNames({ outputs }: InferenceRequest, description: ModelDescription): string[] {
  const names = [...outputs.keys()]
  const known = description.outputs.map(({ name }) => name)
  if (hasClassNames(description)) known.push(PREDICT)
  const unknown = names.find((name) => !known.includes(name))
  if (unknown === undefined) return names
  throw new BadTensor(`output ${unknown} is not one of the model's: ${known.join(', ')}`)
}
