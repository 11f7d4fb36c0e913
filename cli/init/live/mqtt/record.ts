// Records the messages of a topic. The client publishes nothing, has a random ID and a clean session, and joins no
// shared subscription, so it changes nothing for the broker's other clients.
import { randomBytes } from 'node:crypto'
import { connectAsync } from 'mqtt'
import { MAX_BYTES } from '#edge-agent/collector/payloads/decoder.ts'
import { toClientOptions } from '#edge-agent/collector/sources/mqtt/client-options.ts'
import type { Secret } from '#edge-agent/collector/sources/secret.ts'
import type { ReceivedMessage } from '#edge-agent/collector/sources/source.ts'
import { getErrorMessage } from '#util/errors.ts'
import { raceAbort } from '#util/sleep.ts'
import { type Listening, listenFor } from '../progress.ts'

export interface Recording {
  readonly messages: readonly ReceivedMessage[]
  readonly warnings: readonly string[]
}

const TIMEOUT_MS = 10_000
const MAX_RECORDED = { bytes: 16 * 1024 ** 2, messages: 50_000 }

export async function record(
  address: string,
  filter: string,
  secret: Secret,
  listening: Listening,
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
  // A lost connection shows in `connected`.
  client.on('error', () => undefined)
  client.on('message', (topic, payload, { retain }) => {
    if (payload.length > MAX_BYTES) counts.tooLarge += 1
    if (payload.length > MAX_BYTES || isFull()) return
    counts.bytes += payload.length + topic.length
    messages.push({
      topic,
      payload: Uint8Array.from(payload),
      arrivedMs: listening.now(),
      isRetained: retain,
    })
  })
  try {
    await raceAbort(client.subscribeAsync(filter, { qos: 0 }), AbortSignal.timeout(TIMEOUT_MS)).catch(
      fail(`check that the login may subscribe to ${filter}`),
    )
    await listenFor(`${address}/${filter}`, listening, () =>
      client.connected && !isFull() ? `${messages.length} messages` : undefined,
    )
    const warnings = [
      ...(client.connected ? [] : ['the broker closed the connection, so init stopped listening early']),
      ...(isFull()
        ? [`init stopped listening after ${messages.length} messages, which is all that it keeps`]
        : []),
      ...(counts.tooLarge > 0 ? [`${counts.tooLarge} messages exceed the limit of ${MAX_BYTES} bytes`] : []),
    ]
    return { messages, warnings }
  } finally {
    await raceAbort(client.endAsync(), AbortSignal.timeout(TIMEOUT_MS)).catch(() => client.stream.destroy())
  }
}
