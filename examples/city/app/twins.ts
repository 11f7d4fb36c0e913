// A client for the event stream of the twins API. It reconnects forever, and rereads the token for each connection,
// because Kubernetes replaces the file before the token expires.
import { readFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { createInterface } from 'node:readline'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

export interface TwinKey {
  readonly dataset: string
  readonly device: string
  readonly node: string
}

/** The fields that this application uses. The API describes all of them at /openapi.json. */
export interface Twin extends TwinKey {
  readonly stale: boolean
  readonly prediction?: {
    readonly modelVersion: number
    readonly timeMs: number
    readonly ageMs: number
    readonly class?: string
    readonly values?: readonly number[]
  }
  readonly actuators: readonly { name: string; desired?: string; delivered?: string }[]
}

/** Each connection begins with all twins, between `reset` and `synced`. Only `lost` is not an event of the API. */
export type TwinEvent =
  | { readonly type: 'reset' | 'synced' }
  | { readonly type: 'twin'; readonly data: Twin }
  | { readonly type: 'removed'; readonly data: TwinKey }
  | { readonly type: 'lost'; readonly data: { readonly message: string } }

export interface TwinSource {
  readonly url: URL
  readonly caFile: string
  readonly tokenFile: string
}

/** The API sends a heartbeat every 15 s. */
const SILENCE_MS = 40_000
const FIRST_RETRY_MS = 250
const MAX_RETRY_MS = 5000

/** With many twins, also send the last event's `id` as Last-Event-ID, to get only what has changed since. */
export async function* followTwins(source: TwinSource): AsyncGenerator<TwinEvent, never> {
  for (let retryMs = FIRST_RETRY_MS; ; retryMs = Math.min(2 * retryMs, MAX_RETRY_MS)) {
    try {
      for await (const event of readEvents(await connect(source))) {
        retryMs = FIRST_RETRY_MS
        yield event
      }
    } catch (error) {
      yield { type: 'lost', data: { message: error instanceof Error ? error.message : String(error) } }
    }
    await sleep(retryMs)
  }
}

async function connect({ url, caFile, tokenFile }: TwinSource): Promise<IncomingMessage> {
  const [ca, token] = await Promise.all([readFile(caFile, 'utf8'), readFile(tokenFile, 'utf8')])
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const headers = { accept: 'text/event-stream', authorization: `Bearer ${token.trim()}` }
    const request = get(url, { ca, headers, agent: false, timeout: SILENCE_MS }, resolve)
    request.on('error', reject)
    request.on('timeout', () => request.destroy(new Error(`no answer for ${SILENCE_MS / 1000} s`)))
  })
  if (response.statusCode === 200) return response
  const { message = '' } = (await json(response).catch(() => ({}))) as { message?: string }
  throw new Error(`status ${response.statusCode ?? 0} ${message}`.trim())
}

/** The API writes an event's name before its data, which is one line of JSON. */
async function* readEvents(response: IncomingMessage): AsyncGenerator<TwinEvent> {
  let type = ''
  try {
    for await (const line of createInterface({ input: response })) {
      const [, field, value = ''] = /^(event|data): ?(.*)$/s.exec(line) ?? []
      if (field === 'event') type = value
      if (field !== 'data') continue
      // Usually the token has expired. If it is anything worse, the next connection fails and says why.
      if (type === 'end') return
      yield { type, data: JSON.parse(value) as unknown } as TwinEvent
    }
    throw new Error('the stream ended')
  } finally {
    response.destroy()
  }
}
