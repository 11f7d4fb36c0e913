// Inference client for the node's agent. Returns a class, a value or a problem. The agent's error text is never passed
// on, because it may quote the sample.
import { setTimeout as delay } from 'node:timers/promises'

import { z } from 'zod'

import { readBounded } from '#federation/wire/http.ts'

import type { GivenTensor } from '../../agent/inference-request.ts'
import type { Problem, Trouble } from '../problems.ts'
import { AgentAccessError, AgentConnection, type AgentProtection } from './agent-connection.ts'
import type { Answer } from './decide.ts'
import type { SampleRow } from './samples.ts'

export interface Question {
  /** <namespace>.<name> */
  readonly model: string
  readonly columns: readonly string[]
  /** Oldest row first. */
  readonly sample: readonly SampleRow[]
  /** Total time allowed for the request, including retries. */
  readonly patienceMs: number
}

class Unanswered extends Error {
  override readonly name = 'PredictionError'
  readonly reason: Problem

  constructor(reason: Problem, message: string) {
    super(message)
    this.reason = reason
  }
}

const Description = z.object({
  versions: z.tuple([z.string()]),
  parameters: z.object({ classes: z.array(z.string()).optional() }).optional(),
})
const Inference = z.object({
  model_version: z.string(),
  outputs: z.array(z.object({ data: z.array(z.unknown()) })).min(1),
})

/** Name of the output that contains the predicted class name. */
const PREDICT = 'predict'
const MAXIMUM_ANSWER_BYTES = 1024 * 1024
/** Short, because a restarting agent is back within seconds. */
const RETRY_MS = 250

interface Classes {
  readonly version: string
  /** Undefined if the model's classes have no names. */
  readonly names: readonly string[] | undefined
}

export class Agent {
  readonly #connection: AgentConnection
  readonly #signal: AbortSignal
  /** Class names by model, cached until the model version changes. */
  readonly #classes = new Map<string, Classes>()

  /** @param address such as http://192.0.2.7:8000 @param signal aborts all requests */
  constructor(address: string, signal: AbortSignal, protection?: AgentProtection) {
    this.#connection = new AgentConnection(address, protection)
    this.#signal = signal
  }

  /** Retries while the agent is unreachable. Returns a problem on timeout or if the sample is rejected. */
  async ask(question: Question): Promise<Answer | Trouble> {
    const over = AbortSignal.any([this.#signal, AbortSignal.timeout(question.patienceMs)])
    let failure: Unanswered | undefined
    for (;;) {
      try {
        return await this.#askOnce(question, over)
      } catch (error) {
        // Drop the cached classes: the model may have been replaced.
        this.#classes.delete(question.model)
        // An attempt aborted by the timeout must not hide why the earlier attempts failed.
        failure = over.aborted && failure ? failure : this.#failureOf(error)
        const { reason, message } = failure
        if (reason !== 'AgentUnreachable') return { reason, message }
        await delay(RETRY_MS, undefined, { signal: over }).catch(() => {})
        if (over.aborted) return { reason, message }
      }
    }
  }

  async #askOnce(question: Question, signal: AbortSignal): Promise<Answer> {
    const { model, columns, sample } = question
    const path = `/v2/models/${encodeURIComponent(model)}`
    const classes = this.#classes.get(model) ?? (await this.#describe(question, path, signal))
    const inputs = tensorsOf(columns, sample)
    const body = JSON.stringify({ inputs, ...(classes.names && { outputs: [{ name: PREDICT }] }) })
    const answer = Inference.parse(await this.#send(`${path}/infer`, question, { body, signal }))
    if (answer.model_version !== classes.version) this.#classes.delete(model)
    return answerIn(answer.outputs[0]?.data ?? [], classes.names)
  }

  async #describe(question: Question, path: string, signal: AbortSignal): Promise<Classes> {
    const { versions, parameters } = Description.parse(await this.#send(path, question, { signal }))
    const classes = { version: versions[0], names: parameters?.classes }
    this.#classes.set(question.model, classes)
    return classes
  }

  async #send(path: string, question: Question, { body, signal }: { body?: string; signal: AbortSignal }) {
    const response = await this.#connection.send(path, body, signal)
    const text = await readBounded(response, MAXIMUM_ANSWER_BYTES)
    if (response.statusCode === 200) return JSON.parse(text.toString()) as unknown
    if (response.statusCode === 404) throw this.#unreachable(`has not loaded ${question.model}`)
    if (response.statusCode !== 400 && response.statusCode !== 413)
      throw this.#unreachable(`responded with status ${response.statusCode}`)
    throw new Unanswered('ModelMismatch', refusalOf(question))
  }

  #failureOf(error: unknown): Unanswered {
    if (error instanceof Unanswered) return error
    return this.#unreachable(error instanceof AgentAccessError ? error.message : 'does not respond')
  }

  #unreachable(what: string): Unanswered {
    return new Unanswered('AgentUnreachable', `the agent at ${this.#connection.address} ${what}`)
  }
}

/** Builds one tensor per column from the stored values. The agent applies the model's preprocessing. */
export function tensorsOf(columns: readonly string[], sample: readonly SampleRow[]): GivenTensor[] {
  return columns.map((name, column) => {
    const data = sample.map(({ values }) => values[column])
    return { name, shape: [data.length], datatype: 'FP64', data }
  })
}

/** Explains a rejected sample without the agent's error text, which may quote the sample. */
function refusalOf({ model, columns, sample }: Question): string {
  const missing = columns.find((_, column) => sample.some(({ values }) => values[column] === null))
  if (missing === undefined)
    return `${model} does not accept the sensor's data: compare the sensor's properties with the inputs of the EdgeModel`
  const remedies = 'give the property a default, or configure missing values in the EdgeModel'
  return `${model} requires ${missing}, which is missing from a row: ${remedies}`
}

/** @param data the model's output for a single sample */
function answerIn(data: readonly unknown[], names: readonly string[] | undefined): Answer {
  const [first] = data
  const isNamed = names !== undefined && typeof first === 'string'
  const numbers = data.map(Number)
  const level = isNamed ? names.indexOf(first) : data.length === 1 ? Number(first) : bestOf(numbers)
  if (level === -1 && isNamed) throw new Error("the model's classes have changed")
  if (Number.isFinite(level)) return { level, name: names?.[level] }
  throw new Unanswered('ModelMismatch', 'the model returns strings, but an actuator needs numbers')
}

function bestOf(numbers: readonly number[]): number {
  return numbers.some(Number.isNaN) ? NaN : numbers.indexOf(Math.max(...numbers))
}
