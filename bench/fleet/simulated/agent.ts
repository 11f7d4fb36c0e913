// A simulated agent built on the real HubFollower. It downloads each version but only pretends to serve it.
import { createHash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { pino } from 'pino'
import { HubFollower } from '#edge-agent/fetcher/hub-follower.ts'
import type { ModelServer } from '#edge-agent/fetcher/hub-follower.ts'
import { RELEASE } from '#federation/releases.ts'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import type { ServedDetails, ServedModel } from '#federation/wire/generated/tributary.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { blobPath } from '#federation/wire/protocol.ts'
import type { NodeEvent } from './node-event.ts'
import { keepOpenThrottled, AGENT_LIMITER } from './throttle.ts'

const LOG = pino({ level: 'silent' })

export interface AgentOptions {
  readonly node: string
  readonly hub: HubEndpoint
  readonly emit: (event: Omit<NodeEvent, 'atMs'>) => void
}

/** Metrics that pass the model's rollout gates. */
function healthyDetails(version: number): ServedDetails {
  const counts = ['errorRate', 'latencyP95Seconds'].map((metric) => ({
    version,
    metric,
    bad: 0,
    total: 1_000,
  }))
  return { counts, heldSinceUnixMs: 0, preparedVersion: 0, floorUnixMs: 0 }
}

export class Agent {
  readonly #options: AgentOptions
  readonly #http: HubHttp
  readonly #abort = new AbortController()
  #served: readonly ServedModel[] = []
  #failure = ''
  #cancelStream: (() => void) | undefined
  #isReconnecting = false

  constructor(options: AgentOptions) {
    this.#options = options
    const { node, hub, emit } = options
    this.#http = new HubHttp(hub)
    const models: ModelServer = {
      install: async (getDesired, signal) => this.#install(getDesired, signal),
      report: () => Promise.resolve(this.#served.map((model) => this.#applyFailure(model))),
    }
    const signal = this.#abort.signal
    const follower = new HubFollower({
      hub,
      node: models,
      softwareVersion: RELEASE,
      log: LOG,
      random: Math.random,
      signal,
      keepOpen: (stream) =>
        keepOpenThrottled({
          ...stream,
          open: () => {
            const opened = stream.open()
            this.#cancelStream = () => opened.call.cancel()
            return opened
          },
          onMessage: (message) => {
            emit({ kind: 'desired', node, number: 0, detail: '' })
            stream.onMessage(message)
          },
          onRetry: (error, waitMs) => {
            if (!this.#isReconnecting)
              emit({ kind: 'error', node, number: 0, detail: `agent: ${error.message}` })
            this.#isReconnecting = false
            stream.onRetry(error, waitMs)
          },
        }),
    })
    follower.run().catch(() => undefined)
  }

  /** Ends the stream and its connection, as the hub does when the stream's token has expired. */
  reconnect(): void {
    this.#isReconnecting = true
    this.#cancelStream?.()
  }

  /** Stops the agent from reconnecting. Its current stream stays open until the hub ends it. */
  stop(): void {
    this.#abort.abort()
  }

  /** Makes the agent report a failure from now on. The failure message has the given length. */
  fail(characters: number): void {
    this.#failure = `${this.#options.node} `.padEnd(characters, 'x')
  }

  #applyFailure(model: ServedModel): ServedModel {
    if (this.#failure === '') return model
    const failure = { failureReason: 'ModelUnusable', failureMessage: this.#failure }
    return { ...model, version: 0, digest: '', ...failure, failedVersion: model.version }
  }

  async #install(
    getDesired: Parameters<ModelServer['install']>[0],
    signal: AbortSignal,
  ): ReturnType<ModelServer['install']> {
    const served: ServedModel[] = []
    for (const { namespace, name, version, manifest } of getDesired()) {
      const before = this.#served.find((model) => model.namespace === namespace && model.name === name)
      if (before?.version === version) {
        served.push(before)
        continue
      }
      const digest = await AGENT_LIMITER.run(async () => this.#load(manifest.digest, signal))
      const noFailure = { failureReason: '', failureMessage: '', failedVersion: 0 }
      served.push({ namespace, name, version, digest, ...noFailure, details: healthyDetails(version) })
      this.#options.emit({ kind: 'serving', node: this.#options.node, number: version, detail: '' })
    }
    this.#served = served
    return true
  }

  /** Downloads the version manifest and its model, and returns the model's digest. */
  async #load(manifest: string, signal: AbortSignal): Promise<string> {
    signal.throwIfAborted()
    const envelope = JSON.parse((await this.#fetch(manifest, signal)).toString()) as { payload: string }
    const payload = Buffer.from(envelope.payload, 'base64').toString()
    const { digest } = (JSON.parse(payload) as ModelVersionManifest).model
    await this.#fetch(digest, signal)
    return digest
  }

  async #fetch(digest: string, signal: AbortSignal): Promise<Buffer> {
    const response = await this.#http.send({ method: 'GET', path: blobPath(digest), signal })
    const bytes = await buffer(response)
    const actual = `sha256:${createHash('sha256').update(bytes).digest('hex')}`
    if (actual !== digest) throw new Error(`blob ${digest}: status ${String(response.statusCode)}`)
    return bytes
  }
}
