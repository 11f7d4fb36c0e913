// Handles one inference request. Only model failures increase the version's error rate. Aborted uploads, malformed
// bodies, undecodable files, non-finite inputs and overload rejections do not.

import type { TensorValue } from '#answers/tensors.ts'
import type { Catalog } from '../install/catalog.ts'
import { modelKey } from '../store/verify.ts'
import type { RecordsRequest } from './inference-request.ts'
import type * as Records from './records.ts'
import { listDefaultOutputs, listDerivedOutputs, selectOutputs } from '#answers/outputs/class-names.ts'
import { type DecodeContext, type DecodedRequest, decodeRequest } from './decode-request.ts'
import { HttpError } from './errors.ts'
import { respond, respondWithRecords } from './inference-response.ts'
import {
  estimateTensorBytes,
  findBadIndex,
  findBatchMismatch,
  findInputFlaw,
  findUnknownCategory,
  estimateWorkingBytes,
} from '../runtime/input-checks.ts'
import { InferenceError } from '../runtime/model-thread.ts'
import { type CachedPrediction, toCachedPrediction, type PredictionCache } from './prediction-cache.ts'
import type { CompletedInference } from '../monitoring/shadow-runner.ts'
import { InvalidOutputError } from '#answers/json-tensors.ts'
import type { Exchange, Reply } from './exchange.ts'

/** Memory for one sample of one output: a class name, plus the prediction cached for feedback and drift. */
const BYTES_PER_PREDICTION = 16

let recordsModule: typeof Records | undefined

export interface InferenceContext extends DecodeContext {
  readonly catalog: Pick<Catalog, 'counts' | 'conversions'>
  readonly cache: PredictionCache
  readonly onInference?: ((completed: CompletedInference) => void) | undefined
}

/** Turns the outputs of a run into its result. A failure of this step counts as one of the model. */
type Finish<Result> = (outputs: readonly TensorValue[], prediction: CachedPrediction) => Result

export async function infer(exchange: Exchange, context: InferenceContext): Promise<Reply> {
  const { serving, cache, memory } = context
  const { manifest, thread } = serving
  const { description } = thread
  const overhead = memory.bytes
  const request = await decodeRequest(exchange, context)
  if ('records' in request) return await inferRecords(exchange, request, context)
  const fileBytes = request.files?.reduce((sum, file) => sum + file.byteLength, 0) ?? 0
  memory.shrinkTo(overhead + fileBytes + estimateTensorBytes(request.inputs))
  const { names, isBare } = request
  const { anomaly } = description.data ?? {}
  // Feedback, drift and agreement need an anomaly detector's score, whichever outputs the client wants.
  const needsAll = anomaly ?? names.some((name) => listDerivedOutputs(description).includes(name))
  const job = { inputs: request.inputs, files: request.files, names: needsAll ? [] : names }
  return await compute(exchange, job, context, (results, prediction) => {
    const selected = isBare && names.length === 0 ? listDefaultOutputs(results, description) : names
    const outputs = selectOutputs(results, selected, description)
    const response = respond(request, { manifest, outputs, memory, anomalyThreshold: anomaly?.threshold })
    cache.add(request.id, prediction)
    return response
  })
}

async function inferRecords(
  exchange: Exchange,
  { id, records }: RecordsRequest,
  context: InferenceContext,
): Promise<Reply> {
  const { serving, catalog, cache, memory } = context
  const { manifest, thread } = serving
  const model = thread.description
  // The readers are loaded on demand, because they would prolong every agent's start.
  const { answerRecords } = (recordsModule ??= await import('./records.ts'))
  const run = async (inputs: readonly TensorValue[]) =>
    await compute(exchange, { inputs, names: [] }, context, assertFinite)
  const conversions = catalog.conversions.get(modelKey(manifest))
  const { json, outputs } = await answerRecords(records, { model, run, memory, conversions })
  if (outputs.length > 0) cache.add(id, toCachedPrediction(manifest, outputs, model))
  return respondWithRecords(id, manifest, json)
}

/** Runs the model, and counts the result for the version. */
async function compute<Result>(
  exchange: Exchange,
  { inputs, names, files }: Pick<DecodedRequest, 'inputs' | 'names'> & Pick<CompletedInference, 'files'>,
  context: InferenceContext,
  finish: Finish<Result>,
): Promise<Result> {
  const { serving, catalog, memory } = context
  const { manifest, thread } = serving
  const { description } = thread
  const flaw = findInputFlaw(inputs, description.inputs)
  const working = estimateWorkingBytes(inputs, description)
  memory.assertPossible(working)
  const before = memory.bytes
  const options = { signal: getSignal(exchange, thread.isBusy), onStart: () => memory.add(working) }
  try {
    const results = await catalog.counts.measureLatency(
      manifest,
      async () => await thread.run(inputs, names, options),
    )
    memory.shrinkTo(before)
    memory.add(
      estimateTensorBytes(results) +
        results.reduce((sum, { shape }) => sum + (shape[0] ?? 1) * BYTES_PER_PREDICTION, 0),
    )
    const prediction = toCachedPrediction(manifest, results, description)
    const result = finish(results, prediction)
    if (flaw !== undefined) return result
    const { classes, classOutput, predictions } = prediction
    context.onInference?.({ manifest, classes, classOutput, predictions, thread, inputs, files, names })
    catalog.counts.add(manifest, 'errorRate', { bad: 0, total: 1 })
    return result
  } catch (error) {
    if (!isModelFailure(error)) throw error
    const cause =
      flaw ??
      findBatchMismatch(inputs, description.inputs) ??
      findBadIndex(inputs, error) ??
      findUnknownCategory(error)
    if (cause !== undefined) throw new HttpError(400, `${cause}; the model failed: ${error.message}`)
    catalog.counts.add(manifest, 'errorRate', { bad: 1, total: 1 })
    throw error
  }
}

function isModelFailure(error: unknown): error is Error {
  return error instanceof InvalidOutputError || (error instanceof InferenceError && error.isModelFailure)
}

/** Some records may have no finite answer. If none has one, the model has failed, as it would for a tensor. */
function assertFinite(outputs: readonly TensorValue[]): readonly TensorValue[] {
  const broken = outputs.find(({ type, data }) => type.startsWith('float') && !data.some(Number.isFinite))
  if (broken) throw new InvalidOutputError(`output ${broken.name} is not finite`)
  return outputs
}

/** A signal is slow to create, and a connected client's request needs one only if it must wait. */
function getSignal(exchange: Exchange, mustWait: boolean): AbortSignal | undefined {
  const isConnected = exchange.bindings?.incoming.socket.destroyed === false
  return isConnected && !mustWait ? undefined : exchange.signal
}
