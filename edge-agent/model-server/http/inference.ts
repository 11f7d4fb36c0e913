// Handles one inference request. Only model failures increase the version's error rate. Aborted uploads, malformed
// bodies, undecodable files, non-finite inputs and overload rejections do not.
import type { Context } from 'hono'

import type { InferenceStats } from '../monitoring/inference-stats.ts'
import { hasClassNames, listDefaultOutputs, PREDICT, selectOutputs } from '#answers/outputs/class-names.ts'
import { type DecodeContext, type DecodedRequest, decodeRequest } from './decode-request.ts'
import { HttpError } from './errors.ts'
import { respond } from './inference-response.ts'
import {
  estimateTensorBytes,
  findBadIndex,
  findBatchMismatch,
  findInputFlaw,
  findUnknownCategory,
  estimateWorkingBytes,
} from '../runtime/input-checks.ts'
import { InferenceError } from '../runtime/model-thread.ts'
import { toCachedPrediction, type PredictionCache } from './prediction-cache.ts'
import { getBindings } from './request-body.ts'
import type { CompletedInference } from '../monitoring/shadow-runner.ts'
import { InvalidOutputError } from '#answers/json-tensors.ts'

/** Memory for one sample of one output: a class name, plus the prediction cached for feedback and drift. */
const BYTES_PER_PREDICTION = 16

export interface InferenceContext extends DecodeContext {
  readonly counts: InferenceStats
  readonly cache: PredictionCache
  readonly onInference?: ((completed: CompletedInference) => void) | undefined
}

export async function infer(c: Context, context: InferenceContext): Promise<Response> {
  const { serving, counts, memory } = context
  const { manifest, thread } = serving
  const overhead = memory.bytes
  const request = await decodeRequest(c, context)
  const fileBytes = request.files?.reduce((sum, file) => sum + file.byteLength, 0) ?? 0
  memory.shrinkTo(overhead + fileBytes + estimateTensorBytes(request.inputs))
  const flaw = findInputFlaw(request.inputs, thread.description.inputs)
  try {
    const { response, answered: completed } = await compute(c, request, context)
    if (flaw !== undefined) return response
    context.onInference?.(completed)
    counts.add(manifest, 'errorRate', { bad: 0, total: 1 })
    return response
  } catch (error) {
    if (!isModelFailure(error)) throw error
    const { inputs } = request
    const cause =
      flaw ??
      findBatchMismatch(inputs, thread.description.inputs) ??
      findBadIndex(inputs, error) ??
      findUnknownCategory(error)
    if (cause !== undefined) throw new HttpError(400, `${cause}; the model failed: ${error.message}`)
    counts.add(manifest, 'errorRate', { bad: 1, total: 1 })
    throw error
  }
}

function isModelFailure(error: unknown): error is Error {
  return error instanceof InvalidOutputError || (error instanceof InferenceError && error.isModelFailure)
}

async function compute(c: Context, request: DecodedRequest, context: InferenceContext) {
  const { serving, counts, cache, memory } = context
  const { manifest, thread } = serving
  const { description } = thread
  const { inputs, names, files } = request
  const needsClassNames = names.includes(PREDICT) && hasClassNames(description)
  const { anomaly } = description.data ?? {}
  // Feedback, drift and agreement need an anomaly detector's score, whichever outputs the client wants.
  const requested = needsClassNames || anomaly ? [] : names
  const working = estimateWorkingBytes(inputs, description)
  memory.assertPossible(working)
  const before = memory.bytes
  const options = { signal: getSignal(c, thread.isBusy), onStart: () => memory.add(working) }
  const results = await counts.measureLatency(
    manifest,
    async () => await thread.run(inputs, requested, options),
  )
  memory.shrinkTo(before)
  memory.add(
    estimateTensorBytes(results) +
      results.reduce((sum, { shape }) => sum + (shape[0] ?? 1) * BYTES_PER_PREDICTION, 0),
  )
  const selected = request.isBare && names.length === 0 ? listDefaultOutputs(results, description) : names
  const outputs = selectOutputs(results, selected, description)
  const response = respond(request, { manifest, outputs, memory, anomalyThreshold: anomaly?.threshold })
  const prediction = toCachedPrediction(manifest, results, description)
  cache.add(request.id, prediction)
  const { classes, classOutput, predictions } = prediction
  const answered = { manifest, classes, classOutput, predictions, thread, inputs, files, names: requested }
  return { response, answered }
}

/** A signal is slow to create, and a connected client's request needs one only if it must wait. */
function getSignal(c: Context, mustWait: boolean): AbortSignal | undefined {
  const isConnected = getBindings(c)?.incoming.socket.destroyed === false
  return isConnected && !mustWait ? undefined : c.req.raw.signal
}
