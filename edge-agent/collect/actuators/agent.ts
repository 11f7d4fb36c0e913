// Asks the node's agent what a model says of a sample. What comes back is a class or a value, or else why there is none: never the agent's
// own words, as they may quote the sample.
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
  /** The oldest row first. */
  readonly sample: readonly SampleRow[]
  /** How long an answer is awaited. */
  readonly patienceMs: number
}

class Unanswered extends Error {
  override readonly name = 'Unanswered'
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

/** The output that has the name of the best class. */
const PREDICT = 'predict'
const MAXIMUM_ANSWER_BYTES = 1024 * 1024
/** An agent that starts again is back within seconds. */
const RETRY_MS = 250

interface Classes {
  readonly version: string
  /** Undefined when they have none. */
  readonly names: readonly string[] | undefined
}

export class Agent {
  readonly #connection: AgentConnection
  readonly #signal: AbortSignal
  /** Of each model, for as long as it has one version. */
  readonly #classes = new Map<string, Classes>()

  /** @param address such as http://192.0.2.7:8000  @param signal ends all questions */
  constructor(address: string, signal: AbortSignal, protection?: AgentProtection) {
    this.#connection = new AgentConnection(address, protection)
    this.#signal = signal
  }

  /** Why there is no answer is known when the sample is refused, or the patience over. */
  async ask(question: Question): Promise<Answer | Trouble> {
    const over = AbortSignal.any([this.#signal, AbortSignal.timeout(question.patienceMs)])
    let failure: Unanswered | undefined
    for (;;) {
      try {
        return await this.#askOnce(question, over)
      } catch (error) {
        // It may be another model by now.
        this.#classes.delete(question.model)
        // An attempt that the timeout cut short must not hide why the earlier ones failed.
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
      throw this.#unreachable(`answers with status ${response.statusCode}`)
    throw new Unanswered('ModelMismatch', refusalOf(question))
  }

  #failureOf(error: unknown): Unanswered {
    if (error instanceof Unanswered) return error
    return this.#unreachable(error instanceof AgentAccessError ? error.message : 'does not answer')
  }

  #unreachable(what: string): Unanswered {
    return new Unanswered('AgentUnreachable', `the agent at ${this.#connection.address} ${what}`)
  }
}

/** A tensor for each column, with the numbers as they are stored: the agent makes of them what the model takes. */
export function tensorsOf(columns: readonly string[], sample: readonly SampleRow[]): GivenTensor[] {
  return columns.map((name, column) => {
    const data = sample.map(({ values }) => values[column])
    return { name, shape: [data.length], datatype: 'FP64', data }
  })
}

/** The agent's own words are for those who may see the sample. */
function refusalOf({ model, columns, sample }: Question): string {
  const missing = columns.find((_, column) => sample.some(({ values }) => values[column] === null))
  if (missing === undefined)
    return `${model} does not take what the sensor has: compare its properties with the inputs of the EdgeModel`
  const remedies = 'give the property a default, or say in the EdgeModel what stands for missing values'
  return `${model} needs a value of ${missing}, which a row lacks: ${remedies}`
}

/** @param data what the model says of the one sample */
function answerIn(data: readonly unknown[], names: readonly string[] | undefined): Answer {
  const [first] = data
  const isNamed = names !== undefined && typeof first === 'string'
  const numbers = data.map(Number)
  const level = isNamed ? names.indexOf(first) : data.length === 1 ? Number(first) : bestOf(numbers)
  if (level === -1 && isNamed) throw new Error('the classes have changed')
  if (Number.isFinite(level)) return { level, name: names?.[level] }
  throw new Unanswered('ModelMismatch', 'the model answers with texts, and an actuator needs numbers')
}

function bestOf(numbers: readonly number[]): number {
  return numbers.some(Number.isNaN) ? NaN : numbers.indexOf(Math.max(...numbers))
}
