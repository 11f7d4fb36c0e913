// A simulated training pod. It uses the real protocol clients but sleeps instead of training.
import { finished } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { RELEASE } from '#federation/releases.ts'
import { createHubClient } from '#federation/wire/channel.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import { ParticipationClient } from '#federation/wire/generated/tributary.ts'
import type {
  Assignment,
  EvaluateAssignment,
  ParticipantMessage,
  TrainAssignment,
} from '#federation/wire/generated/tributary.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { blobPath } from '#federation/wire/protocol.ts'
import { keepStreamOpen } from '#federation/wire/stream.ts'
import { uploadUpdate } from '#federation/wire/transfer/upload.ts'
import type { NodeEvent } from './node-event.ts'

export interface ParticipantOptions {
  readonly campaign: string
  readonly node: string
  readonly hub: HubEndpoint
  /** Every node uploads the same file. */
  readonly update: { readonly path: string; readonly size: number; readonly digest: string }
  readonly emit: (event: Omit<NodeEvent, 'atMs'>) => void
}

const MIN_TRAINING_MS = 200
const MAX_TRAINING_MS = 1_000

export class Participant {
  readonly #task: ParticipantOptions
  readonly #http: HubHttp
  readonly #abort = new AbortController()
  readonly #fetched = new Set<string>()
  #trainedRound = 0
  #evaluatedRound = 0
  #send: (message: ParticipantMessage) => void = () => undefined

  constructor(task: ParticipantOptions) {
    this.#task = task
    this.#http = new HubHttp(task.hub)
    keepStreamOpen<ParticipantMessage, Assignment>({
      open: () => {
        const client = createHubClient(ParticipationClient, task.hub)
        return {
          call: client.participate(),
          close: () => {
            client.close()
          },
        }
      },
      onOpen: (send) => {
        this.#send = send
        // The hub requests an evaluation again if its result was lost when the previous stream closed.
        this.#evaluatedRound = 0
        const value = { campaign: task.campaign, softwareVersion: RELEASE, round: this.#trainedRound }
        send({ kind: { $case: 'hello', value } })
      },
      onMessage: (assignment) => {
        this.#receive(assignment).catch((error: unknown) => {
          if (!this.#abort.signal.aborted) this.#emit('error', 0, String(error))
        })
      },
      onRetry: (error) => {
        this.#emit('error', 0, `stream: ${error.message}`)
      },
      signal: this.#abort.signal,
      random: Math.random,
    }).catch(() => undefined)
  }

  stop(): void {
    this.#abort.abort()
    this.#http.destroy()
  }

  #emit(kind: NodeEvent['kind'], round: number, detail = ''): void {
    this.#task.emit({ kind, node: this.#task.node, number: round, detail })
  }

  async #receive({ kind }: Assignment): Promise<void> {
    if (kind?.$case === 'finished') this.stop()
    if (kind?.$case === 'train' && kind.value.round > this.#trainedRound) await this.#train(kind.value)
    if (kind?.$case === 'evaluate' && kind.value.round > this.#evaluatedRound)
      await this.#evaluate(kind.value)
  }

  async #train({ round, graphs, parameters }: TrainAssignment): Promise<void> {
    this.#trainedRound = round
    this.#emit('train', round)
    for (const blob of [graphs?.manifest, graphs?.trainingStep, graphs?.evaluation, parameters])
      await this.#fetch(blob?.digest)
    await sleep(MIN_TRAINING_MS + Math.random() * (MAX_TRAINING_MS - MIN_TRAINING_MS))
    const { campaign, node, update } = this.#task
    const metadata = {
      parameters: parameters?.digest ?? '',
      samples: 100,
      steps: 10,
      loss: 0.5,
      neverSent: true,
    }
    const outcome = await uploadUpdate(
      { campaign, round, participant: node, ...update, ...metadata },
      {
        http: this.#http,
        signal: this.#abort.signal,
        random: Math.random,
        onRetry: (error) => {
          this.#emit('error', round, `upload: ${error.message}`)
        },
      },
    )
    if (outcome.kind === 'accepted') this.#emit('accepted', round)
    else this.#emit('error', round, `update ${outcome.kind}: ${outcome.detail}`)
  }

  async #evaluate({ round, parameters }: EvaluateAssignment): Promise<void> {
    this.#evaluatedRound = round
    await this.#fetch(parameters?.digest)
    const metrics = { loss: 0.4, accuracy: 0.9 }
    const value = { round, parametersDigest: parameters?.digest ?? '', samples: 20, metrics }
    this.#send({ kind: { $case: 'evaluation', value } })
    this.#emit('evaluated', round)
  }

  async #fetch(digest: string | undefined): Promise<void> {
    if (digest === undefined || this.#fetched.has(digest)) return
    this.#fetched.add(digest)
    const { signal } = this.#abort
    for (;;) {
      const status = await this.#download(digest).catch((error: unknown) => {
        signal.throwIfAborted()
        return String(error)
      })
      if (status === 200) return
      this.#emit('error', 0, `blob: ${status}`)
      await sleep(500, undefined, { signal })
    }
  }

  async #download(digest: string): Promise<number> {
    const request = { method: 'GET', path: blobPath(digest), signal: this.#abort.signal } as const
    const response = await this.#http.send(request)
    await finished(response.resume())
    return response.statusCode ?? 0
  }
}
