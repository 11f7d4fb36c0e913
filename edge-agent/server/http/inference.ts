// Handles one inference request. Only model failures increase the version's error rate. Aborted uploads, malformed
// bodies, non-finite inputs and overload rejections do not.
import type { Context } from 'hono'

import { ANOMALY_SCORE } from '#training/data/data-description.ts'

import type { InferenceStats } from '../monitoring/inference-stats.ts'
import { fromBinary } from './binary-tensors.ts'
import type { ActiveModel } from '../install/catalog.ts'
import { hasClassNames, NO_THRESHOLD, PREDICT, selectOutputs } from './class-names.ts'
import { HttpError } from './errors.ts'
import { type RequestTensor, type InferenceRequest, parseInferenceRequest } from './inference-request.ts'
import { respond } from './inference-response.ts'
import {
  estimateTensorBytes,
  findBatchMismatch,
  findInputFlaw,
  estimateWorkingBytes,
} from '../runtime/input-checks.ts'
import type { ModelDescription, TensorDescription, TensorValue } from '../runtime/messages.ts'
import { InferenceError } from '../runtime/model-thread.ts'
import { toCachedPrediction, type PredictionCache } from './prediction-cache.ts'
import { type BodyLimits, getBindings, readBody } from './request-body.ts'
import type { Reservation } from './request-budget.ts'
import type { CompletedInference } from '../monitoring/shadow-runner.ts'
import { checkCategories, fromTable, detectTableInputs } from './table-request.ts'
import { InvalidOutputError, InvalidTensorError, fromJson } from './json-tensors.ts'

/** Heap needed to convert a table, in addition to the parsed JSON. */
const BYTES_PER_CELL = 48
const BYTES_PER_ROW = 64
/** Memory for one sample of one output: a class name, plus the prediction cached for feedback and drift. */
const BYTES_PER_PREDICTION = 16

export interface InferenceContext extends BodyLimits {
  readonly serving: ActiveModel
  readonly counts: InferenceStats
  readonly cache: PredictionCache
  readonly onInference?: ((completed: CompletedInference) => void) | undefined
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
  memory.shrinkTo(overhead + estimateTensorBytes(request.inputs))
  const flaw = findInputFlaw(request.inputs, thread.description.inputs)
  try {
    const { response, answered: completed } = await compute(c, request, context)
    if (flaw !== undefined) return response
    context.onInference?.(completed)
    counts.add(manifest, 'errorRate', { bad: 0, total: 1 })
    return response
  } catch (error) {
    if (!isModelFailure(error)) throw error
    const cause = flaw ?? findBatchMismatch(request.inputs, thread.description.inputs)
    if (cause !== undefined) throw new HttpError(400, `${cause}; the model failed: ${error.message}`)
    counts.add(manifest, 'errorRate', { bad: 1, total: 1 })
    throw error
  }
}

function isModelFailure(error: unknown): error is Error {
  return error instanceof InvalidOutputError || (error instanceof InferenceError && error.isModelFailure)
}

/** Nothing is awaited between parsing and conversion, so only one request at a time holds parsed JSON. */
async function decode(c: Context, context: InferenceContext): Promise<Decoded> {
  const { description } = context.serving.thread
  const { memory } = context
  const request = parseInferenceRequest(c, await readBody(c, context), description.inputs, memory)
  const inputs = toInputTensors(request.inputs, description.inputs, memory)
  return { ...request, inputs, names: resolveOutputNames(request, description) }
}

async function compute(c: Context, request: Decoded, context: InferenceContext) {
  const { serving, counts, cache, memory } = context
  const { manifest, thread } = serving
  const { description } = thread
  const { inputs, names } = request
  const needsClassNames = names.includes(PREDICT) && hasClassNames(description)
  const { anomaly } = description.data ?? {}
  // Feedback, drift and agreement need an anomaly detector's score, whichever outputs the client wants.
  const requested = needsClassNames || anomaly ? [] : names
  const working = estimateWorkingBytes(inputs, description)
  memory.assertPossible(working)
  const before = memory.bytes
  // A signal is slow to create, and a connected client's request needs one only if it must wait.
  const canStart = !thread.isBusy && getBindings(c)?.incoming.socket.destroyed === false
  const options = { signal: canStart ? undefined : c.req.raw.signal, onStart: () => memory.add(working) }
  const results = await counts.measureLatency(
    manifest,
    async () => await thread.run(inputs, requested, options),
  )
  memory.shrinkTo(before)
  memory.add(
    estimateTensorBytes(results) +
      results.reduce((sum, { shape }) => sum + (shape[0] ?? 1) * BYTES_PER_PREDICTION, 0),
  )
  const outputs = selectOutputs(results, names, description)
  const response = respond(request, { manifest, outputs, memory, anomalyThreshold: anomaly?.threshold })
  const prediction = toCachedPrediction(manifest, results, description)
  cache.add(request.id, prediction)
  return { response, answered: { ...prediction, thread, inputs, names: requested } }
}

function toInputTensors(
  inputs: readonly RequestTensor[],
  expected: readonly TensorDescription[],
  memory: Reservation,
): TensorValue[] {
  const table = detectTableInputs(inputs, expected)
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
      throw new InvalidTensorError(`input ${name} is not one of the model's: ${known}`)
    }
    if (inputs.findIndex((input) => input.name === name) !== index)
      throw new InvalidTensorError(`input ${name} is given twice`)
  }
  return expected.map((description) => {
    const given = inputs.find(({ name }) => name === description.name)
    if (!given) throw new InvalidTensorError(`input ${description.name} is missing; the model needs ${known}`)
    const { data } = given
    const tensor =
      data instanceof Uint8Array
        ? fromBinary({ ...given, data }, description)
        : fromJson({ ...given, data }, description)
    checkCategories(tensor, description)
    return tensor
  })
}

/** Caps the count at the data length, so that an oversized shape causes a shape error, not a memory error. */
function countElements({ shape, data }: RequestTensor): number {
  const claimed = shape.reduce((product, size) => product * size, 1) || 0
  const [first] = data
  return Array.isArray(first) ? claimed : Math.min(claimed, data.length)
}

function resolveOutputNames({ outputs }: InferenceRequest, description: ModelDescription): string[] {
  const names = [...outputs.keys()]
  const known = description.outputs.map(({ name }) => name)
  if (hasClassNames(description)) known.push(PREDICT)
  const { anomaly } = description.data ?? {}
  if (anomaly && anomaly.threshold === undefined && names.includes(PREDICT) && hasClassNames(description))
    throw new InvalidTensorError(
      `output ${PREDICT}: ${NO_THRESHOLD}; request ${ANOMALY_SCORE}, or train the model`,
    )
  const unknown = names.find((name) => !known.includes(name))
  if (unknown === undefined) return names
  throw new InvalidTensorError(`output ${unknown} is not one of the model's: ${known.join(', ')}`)
}
