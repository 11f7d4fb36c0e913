// A reader that does as little as it can, because all readers share one process. It parses one change in each chunk.
import type { IncomingMessage } from 'node:http'
import { type Endpoint, send } from '#hub/twins/testing/client.ts'

const EVENTS = '/v1/namespaces/city/twins/events'
const SYNCED = 'event: synced\n'
const HEAD_BYTES = 1_024

/** Nothing reads the response, so the reader stalls once the socket's buffers are full. */
export function openStalled(endpoint: Endpoint): Promise<IncomingMessage> {
  return send(endpoint, EVENTS, { token: 'reader-stalled' })
}

/** Resolves after the snapshot. Then reports how old the first change in each chunk is. */
export async function follow(endpoint: Endpoint, onLatency: (ms: number) => void): Promise<IncomingMessage> {
  const response = await send(endpoint, EVENTS)
  await new Promise<void>((resolve, reject) => {
    let tail = ''
    const search = (chunk: Buffer): void => {
      // `synced` is short and last, because nothing changes during the snapshots.
      tail = (tail + chunk.subarray(-HEAD_BYTES).toString()).slice(-HEAD_BYTES)
      if (!tail.includes(SYNCED)) return
      response.off('data', search)
      resolve()
    }
    response.on('data', search).on('error', reject)
    response.once('end', () => reject(new Error(`status ${String(response.statusCode)}: ${tail}`)))
  })
  return response.on('data', (chunk: Buffer) => {
    const timeMs = /"timeMs":(\d+),/.exec(chunk.subarray(0, HEAD_BYTES).toString())?.[1]
    if (timeMs) onLatency(Date.now() - Number(timeMs))
  })
}
