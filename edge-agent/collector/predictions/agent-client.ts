// Inference client for the node's agent. Never passes on the agent's error text, which may quote the sample.
import type { IncomingMessage } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'

import * as z from 'zod'

import { describeUntrained, UntrainedParts } from '#federation/artifact/untrained.ts'
import { ReasonedError } from '#util/errors.ts'
import { readStreamBounded } from '#util/files/bounded.ts'
import { OUTPUT_KINDS } from '#training/data/output-kind.ts'
import type { RequestTensor } from '../../model-server/http/inference-request.ts'
import { NOT_ADMITTED, type Problem, type ProblemReason } from '../problems.ts'
import { AgentAccessError, AgentConnection, type AgentProtection } from './agent-connection.ts'
import type { Prediction } from './prediction.ts'
import { explainRejection } from './rejection.ts'
import type { ModelUse } from './settings.ts'
import type { SampleRow } from './sample-buffer.ts'
import { summarize } from './summary.ts'

export interface PredictionRequest {
  /** <namespace>.<name> */
  readonly model: string
  readonly output?: ModelUse['output']
  readonly columns: readonly string[]
  /** Oldest row first. */
  readonly sample: readonly SampleRow[]
  /** Total time allowed for the request, including retries. */
  readonly patienceMs: number
  readonly wantsSummary?: boolean
  /** See `listLearned`. */
  readonly learned?: readonly string[] | undefined
}

class PredictionError extends ReasonedError<ProblemReason> {
  override readonly name = 'PredictionError'
}

/** The agent refuses requests until it has another version, so a retry would not help. */
class UntrainedError extends PredictionError {}

const ModelMetadata = z.object({
  versions: z.tuple([z.string()]),
  platform: z.string().optional(),
  inputs: z
    .array(z.object({ parameters: z.object({ content_types: z.array(z.string()).optional() }).optional() }))
    .default([]),
  outputs: z
    .array(z.object({ name: z.string(), datatype: z.string(), shape: z.array(z.number()) }))
    .catch([]),
  parameters: z
    .object({
      classes: z.array(z.string()).optional(),
      class_weights: z.array(z.number()).optional(),
      steps: z.number().optional(),
      holds: z.enum(OUTPUT_KINDS).optional().catch(undefined),
      anomaly: z.boolean().optional(),
      anomaly_threshold: z.number().optional(),
      placeholders: z.array(z.string()).optional(),
      untrained: UntrainedParts.optional(),
    })
    .optional(),
})
const InferenceResponse = z.object({
  model_version: z.string(),
  parameters: z.object({ anomaly_threshold: z.number().optional() }).optional(),
  outputs: z
    .array(
      z.object({
        name: z.string().default(''),
        shape: z.array(z.number()).default([]),
        data: z.array(z.unknown()),
      }),
    )
    .min(1),
})

/** Name of the output that contains the predicted class name. */
const PREDICT = 'predict'
const MAX_RESPONSE_BYTES = 1024 * 1024
/** Statuses with which the agent rejects the sample itself. */
const REJECTIONS = new Set<number | undefined>([400, 413, 415])
/** Short, because a restarting agent is back within seconds. */
const RETRY_MS = 250

interface Classes {
  readonly version: string
  /** Undefined if the model's classes have no names. */
  readonly names: readonly string[] | undefined
  readonly takesJpeg: boolean
  /** The output from which the agent derives the class. */
  readonly scores: string | undefined
  readonly parameters: z.infer<typeof ModelMetadata>['parameters']
}

export class AgentClient {
  readonly #connection: AgentConnection
  readonly #signal: AbortSignal
  /** Class names by model, cached until the model version changes. */
  readonly #classes = new Map<string, Classes>()

  /** `address` is a URL such as http://192.0.2.7:8000. `signal` aborts all requests. */
  constructor(address: string, signal: AbortSignal, protection?: AgentProtection) {
    this.#connection = new AgentConnection(address, protection)
    this.#signal = signal
  }

  /** Retries while the agent is unreachable. Returns a problem on timeout or if the sample is rejected. */
  async predict(request: PredictionRequest): Promise<Prediction | Problem> {
    const deadline = AbortSignal.any([this.#signal, AbortSignal.timeout(request.patienceMs)])
    let failure: PredictionError | undefined
    for (;;) {
      try {
        return await this.#predictOnce(request, deadline)
      } catch (error) {
        // Drop the cached classes: the model may have been replaced.
        this.#classes.delete(request.model)
        // An attempt aborted by the timeout must not hide why the earlier attempts failed.
        failure = deadline.aborted && failure ? failure : this.#toPredictionError(error)
        const { reason, message } = failure
        if (failure instanceof UntrainedError) return { reason, message, isUntrained: true }
        if (reason !== 'AgentUnreachable') return { reason, message }
        await delay(RETRY_MS, undefined, { signal: deadline }).catch(() => {})
        if (deadline.aborted) return { reason, message }
      }
    }
  }

  async #predictOnce(request: PredictionRequest, signal: AbortSignal): Promise<Prediction> {
    const { model } = request
    const path = `/v2/models/${encodeURIComponent(model)}`
    const classes = this.#classes.get(model) ?? (await this.#fetchClasses(request, path, signal))
    const isAutoencoder = request.output === 'Anomaly' || classes.parameters?.anomaly === true
    if (isAutoencoder) assertClassifies(model, classes)
    const { query, body } = buildInferRequest(request, classes)
    const answer = await this.#send(`${path}/infer${query}`, request, { body, signal })
    const result = InferenceResponse.parse(answer)
    const isCurrent = result.model_version === classes.version
    if (!isCurrent) this.#classes.delete(model)
    // The version that has answered may be an untrained one, after a rollback.
    if (!isCurrent && request.learned) return await this.#predictOnce(request, signal)
    if (request.sample[0]?.jpeg) assertNoMask(request, result)
    const prediction = {
      ...toPrediction(result, classes.names, request.output),
      ...checkLearned(request, classes),
    }
    if (!request.wantsSummary) return prediction
    const facts = { model, isAutoencoder, modelVersion: Number(result.model_version), names: classes.names }
    const { holds, class_weights: classWeights } = { ...classes.parameters }
    return { ...prediction, summary: summarize(result.outputs, { ...facts, holds, classWeights }) }
  }

  async #fetchClasses(request: PredictionRequest, path: string, signal: AbortSignal): Promise<Classes> {
    const metadata = ModelMetadata.parse(await this.#send(path, request, { signal }))
    const { versions, platform, inputs, parameters } = metadata
    if (platform === 'safetensors')
      throw new PredictionError(
        'ModelMismatch',
        `${request.model} is a safetensors file, which the agent cannot run: use an EdgeModel with an ONNX source`,
      )
    if (parameters?.untrained) {
      const message = `version ${versions[0]} of ${request.model} ${describeUntrained(parameters.untrained)}`
      throw new UntrainedError('ModelMismatch', message)
    }
    const takesJpeg = inputs.some((input) => input.parameters?.content_types?.includes('image/jpeg'))
    const scores = findScores(metadata)
    const classes = { version: versions[0], names: parameters?.classes, takesJpeg, parameters, scores }
    this.#classes.set(request.model, classes)
    return classes
  }

  async #send(
    path: string,
    request: PredictionRequest,
    { body, signal }: { body?: string | Uint8Array; signal: AbortSignal },
  ) {
    const response = await this.#connection.send(path, body, signal)
    assertReadable(response, request)
    const text = await readStreamBounded(response, MAX_RESPONSE_BYTES)
    if (response.statusCode === 200) return JSON.parse(text.toString()) as unknown
    if (response.statusCode === 404) throw this.#unreachable(`has not loaded ${request.model}`)
    if (response.statusCode === 403)
      throw new PredictionError(
        NOT_ADMITTED,
        `the served version of ${request.model} may not command devices`,
      )
    if (!REJECTIONS.has(response.statusCode))
      throw this.#unreachable(`responded with status ${response.statusCode}`)
    const { reason, message } = explainRejection(request)
    throw new PredictionError(reason, message)
  }

  #toPredictionError(error: unknown): PredictionError {
    if (error instanceof PredictionError) return error
    return this.#unreachable(error instanceof AgentAccessError ? error.message : 'does not respond')
  }

  #unreachable(what: string): PredictionError {
    return new PredictionError('AgentUnreachable', `the agent at ${this.#connection.address} ${what}`)
  }
}

/** A mask's scores are left out, because they would make the response too large. */
function findScores({ outputs, parameters = {} }: z.infer<typeof ModelMetadata>): string | undefined {
  const { classes = [], steps = 1, anomaly } = parameters
  if (anomaly || steps > 1) return undefined
  const widths = classes.length === 2 ? [-1, 1, 2] : [-1, classes.length]
  return outputs.find(
    ({ datatype, shape: [, width = 1, ...others] }) =>
      datatype.startsWith('FP') && others.length === 0 && widths.includes(width),
  )?.name
}

function buildInferRequest(
  { model, columns, sample, wantsSummary }: PredictionRequest,
  { version, names, takesJpeg, scores }: Classes,
): { query: string; body: string | Uint8Array } {
  const wanted = names && [PREDICT, ...(wantsSummary && scores !== undefined ? [scores] : [])]
  const jpeg = sample[0]?.jpeg
  if (!jpeg) {
    const outputs = wanted?.map((name) => ({ name }))
    return { query: '', body: JSON.stringify({ inputs: toInputTensors(columns, sample), outputs }) }
  }
  const query = wanted ? `?outputs=${wanted.map((name) => encodeURIComponent(name)).join(',')}` : ''
  if (takesJpeg) return { query, body: jpeg }
  throw new PredictionError(
    'ModelMismatch',
    `the node's agent takes no images for version ${version} of ${model}: upgrade the agent, and give the EdgeModel an image input`,
  )
}

/** Builds one tensor per column from the stored values. The agent applies the model's preprocessing. */
export function toInputTensors(columns: readonly string[], sample: readonly SampleRow[]): RequestTensor[] {
  return columns.map((name, column) => {
    const data = sample.map(({ values }) => values[column])
    return { name, shape: [data.length], datatype: 'FP64', data }
  })
}

/**
 * For the versions without learned scales that still answer: on agents of 0.6.0, and with the scaling None. One
 * placeholder proves nothing, because a column may really have the mean 0 and no spread.
 */
function checkLearned(
  { model, learned }: PredictionRequest,
  { version, parameters }: Classes,
): Pick<Prediction, 'untrained'> {
  if (!learned?.every((name) => parameters?.placeholders?.includes(name))) return {}
  const message = `version ${version} of ${model} has not learned its scales yet, so devices get only the fail-safe: train it in a campaign`
  return { untrained: { reason: 'ModelMismatch', message } }
}

function assertClassifies(model: string, { version, parameters }: Classes): void {
  if (!parameters?.anomaly)
    throw new PredictionError(
      'ModelMismatch',
      `the node's agent cannot classify the anomaly scores of ${model}: upgrade the agent`,
    )
  if (parameters.anomaly_threshold === undefined)
    throw new PredictionError(
      'ModelMismatch',
      `version ${version} of ${model} has no anomaly threshold yet: train it in a campaign with held-out samples`,
    )
}

const nameUser = ({ wantsSummary }: PredictionRequest): string => (wantsSummary ? 'a report' : 'an actuator')

/** A retry would get the same response, so its size is a fault of the model. */
function assertReadable(response: IncomingMessage, request: PredictionRequest): void {
  const bytes = Number(response.headers['content-length'] ?? 0)
  if (response.statusCode !== 200 || bytes <= MAX_RESPONSE_BYTES) return
  response.destroy()
  throw new PredictionError(
    'ModelMismatch',
    `${request.model} returns ${bytes} bytes for a sample, but ${nameUser(request)} reads at most ${MAX_RESPONSE_BYTES}: use a model with one class or number per sample`,
  )
}

/** Rejects an output with several dimensions, such as a mask or a list of boxes, which would be misread as scores. */
function assertNoMask(
  request: PredictionRequest,
  { outputs: [first] }: z.infer<typeof InferenceResponse>,
): void {
  if (!first || first.shape.filter((size) => size > 1).length <= 1) return
  throw new PredictionError(
    'ModelMismatch',
    `the first output of ${request.model} has the shape [${first.shape.join(', ')}], but ${nameUser(request)} needs one result for the frame: export the model with a number, such as a count, or with class scores as its first output`,
  )
}

/** A forecast's level is its first step. */
function toPrediction(
  { outputs: [first, second], parameters }: z.infer<typeof InferenceResponse>,
  names: readonly string[] | undefined,
  output: ModelUse['output'],
): Prediction {
  const data = first?.data ?? []
  if (output === 'Forecast')
    return { ...parsePrediction(data.slice(0, 1), names), details: { forecast: data } }
  const prediction = parsePrediction(data, names)
  if (output !== 'Anomaly') return prediction
  return { ...prediction, details: { score: second?.data[0], threshold: parameters?.anomaly_threshold } }
}

/** @param data the model's output for a single sample */
function parsePrediction(data: readonly unknown[], names: readonly string[] | undefined): Prediction {
  const [first] = data
  const isNamed = names !== undefined && typeof first === 'string'
  const numbers = data.map(Number)
  const level = isNamed ? names.indexOf(first) : data.length === 1 ? Number(first) : argmax(numbers)
  if (level === -1 && isNamed) throw new Error("the model's classes have changed")
  if (Number.isFinite(level)) return { level, name: names?.[level] }
  throw new PredictionError(
    'ModelMismatch',
    'the model returns strings, but actuators and reports need numbers',
  )
}

function argmax(numbers: readonly number[]): number {
  return numbers.some(Number.isNaN) ? NaN : numbers.indexOf(Math.max(...numbers))
}
