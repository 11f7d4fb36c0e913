// Records the messages of a topic. The client has a random ID and a clean session, and joins no shared subscription.
// It publishes nothing but the requests of --rebirth, so it otherwise changes nothing for the broker's other clients.
import { randomBytes } from 'node:crypto'
import { connectAsync, type MqttClient } from 'mqtt'
import { MAX_BYTES } from '#edge-agent/collector/payloads/decoder.ts'
import { encodeRebirthRequest } from '#edge-agent/collector/payloads/sparkplug-protobuf.ts'
import { toClientOptions } from '#edge-agent/collector/sources/mqtt/client-options.ts'
import type { Secret } from '#edge-agent/collector/sources/secret.ts'
import type { ReceivedMessage } from '#edge-agent/collector/sources/source.ts'
import { getErrorMessage } from '#util/errors.ts'
import { raceAbort } from '#util/sleep.ts'
import { type Listening, listenFor } from '../progress.ts'
import { BirthTracker, findNamedNode } from './births.ts'

export interface Recording {
  readonly messages: readonly ReceivedMessage[]
  /** Why the recording is incomplete. */
  readonly problems: readonly string[]
  /** The topics on which init has asked Sparkplug senders to repeat their birth messages (`--rebirth`). */
  readonly requested?: readonly string[]
}

const TIMEOUT_MS = 10_000
const MAX_RECORDED = { bytes: 16 * 1024 ** 2, messages: 50_000 }

/** Asks Sparkplug edge nodes to repeat their birth messages. It asks each once, as all subscribers get the reply. */
class RebirthRequester {
  readonly topics = new Set<string>()
  readonly #births = new BirthTracker()
  readonly #client: MqttClient
  readonly #now: () => number

  constructor(client: MqttClient, now: () => number) {
    this.#client = client
    this.#now = now
  }

  take(message: ReceivedMessage): void {
    this.request(this.#births.take(message))
  }

  request(topic: string | undefined): void {
    if (topic === undefined || this.topics.has(topic)) return
    this.topics.add(topic)
    // Errors are ignored here. If the request fails, init later warns that the birth is missing.
    this.#client.publish(topic, Buffer.from(encodeRebirthRequest(this.#now())), { qos: 0 }, () => undefined)
  }
}

export async function record(
  address: string,
  filter: string,
  secret: Secret,
  listening: Listening & { readonly rebirth?: boolean | undefined },
): Promise<Recording> {
  const fail =
    (remedy: string) =>
    (error: unknown): never => {
      throw new Error(`${address}: ${getErrorMessage(error) || 'no connection'}; ${remedy}`)
    }
  const clientId = `tributary-init-${randomBytes(4).toString('hex')}`
  const options = {
    ...toClientOptions(address, secret),
    clientId,
    clean: true,
    reconnectPeriod: 0,
    connectTimeout: TIMEOUT_MS,
  }
  const client = await connectAsync(options).catch(
    fail('check the address, and the login in it or in --secret'),
  )
  const messages: ReceivedMessage[] = []
  const counts = { bytes: 0, tooLarge: 0 }
  const isFull = (): boolean => counts.bytes >= MAX_RECORDED.bytes || messages.length >= MAX_RECORDED.messages
  const rebirths = listening.rebirth ? new RebirthRequester(client, listening.now) : undefined
  // A lost connection shows in `connected`.
  client.on('error', () => undefined)
  client.on('message', (topic, payload, { retain }) => {
    // Skip init's own rebirth requests, which the broker echoes to this subscription.
    if (rebirths?.topics.has(topic)) return
    if (payload.length > MAX_BYTES) counts.tooLarge += 1
    if (payload.length > MAX_BYTES || isFull()) return
    counts.bytes += payload.length + topic.length
    const message = {
      topic,
      payload: Uint8Array.from(payload),
      arrivedMs: listening.now(),
      isRetained: retain,
    }
    messages.push(message)
    rebirths?.take(message)
  })
  try {
    await raceAbort(client.subscribeAsync(filter, { qos: 0 }), AbortSignal.timeout(TIMEOUT_MS)).catch(
      fail(`check that the login may subscribe to ${filter}`),
    )
    rebirths?.request(findNamedNode(filter))
    await listenFor(`${address}/${filter}`, listening, () =>
      client.connected && !isFull() ? `${messages.length} messages` : undefined,
    )
    const problems = [
      ...(client.connected ? [] : ['the broker closed the connection, so init stopped listening early']),
      ...(isFull()
        ? [`init stopped listening after ${messages.length} messages, which is all that it keeps`]
        : []),
      ...(counts.tooLarge > 0 ? [`${counts.tooLarge} messages exceed the limit of ${MAX_BYTES} bytes`] : []),
    ]
    return { messages, problems, requested: [...(rebirths?.topics ?? [])] }
  } finally {
    await raceAbort(client.endAsync(), AbortSignal.timeout(TIMEOUT_MS)).catch(() => client.stream.destroy())
  }
}
