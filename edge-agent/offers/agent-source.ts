// Reads offers from the HTTP port of the node's agent, with the collector's token and certificates.
import type { IncomingMessage } from 'node:http'

import { MAX_ENVELOPE_BYTES } from '#federation/artifact/dsse.ts'
import { qualifiedName } from '#federation/model-name.ts'

import { AgentAccessError, type AgentConnection } from '../collector/predictions/agent-connection.ts'
import { MAX_TFLITE_BYTES } from '../model-server/store/tflite-files.ts'
import type { ModelName } from '../model-server/store/verify.ts'
import { OfferError, type OfferSource } from './offer.ts'

const TIMEOUT_MS = 30_000
const MAX_ERROR_BYTES = 64 * 1024
const REASONS = new Map<number | undefined, OfferError['reason']>([
  [403, 'DownloadsNotAllowed'],
  [404, 'ModelNotServed'],
  [406, 'NoTfliteForm'],
])

export function createAgentSource(agent: AgentConnection, signal: AbortSignal): OfferSource {
  const get = async (model: ModelName, path: string, limit: number): Promise<Buffer> => {
    // AbortSignal.any() would leave a reference on the long-lived signal for each poll.
    const request = new AbortController()
    const abort = () => request.abort()
    const timer = setTimeout(abort, TIMEOUT_MS)
    signal.addEventListener('abort', abort)
    try {
      const response = await agent.send(
        `/v2/models/${qualifiedName(model)}/tflite/${path}`,
        undefined,
        request.signal,
      )
      if (response.statusCode === 200) return await readBody(response, limit)
      const reason = REASONS.get(response.statusCode) ?? 'AgentUnreachable'
      throw new OfferError(
        reason,
        `the agent responds with ${response.statusCode}: ${await readError(response)}`,
      )
    } catch (error) {
      if (error instanceof OfferError) throw error
      const cause = error instanceof AgentAccessError ? error.message : `does not respond: ${String(error)}`
      throw new OfferError('AgentUnreachable', `the agent at ${agent.address} ${cause}`)
    } finally {
      clearTimeout(timer)
      signal.removeEventListener('abort', abort)
    }
  }
  return {
    readManifest: async (model) => await get(model, 'manifest', MAX_ENVELOPE_BYTES),
    readFile: async (model, { digest, size }) => await get(model, digest, Math.min(size, MAX_TFLITE_BYTES)),
  }
}

async function readBody(response: IncomingMessage, limit: number): Promise<Buffer> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length
    if (size > limit) throw new OfferError('AgentUnreachable', `the agent's response exceeds ${limit} bytes`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

async function readError(response: IncomingMessage): Promise<string> {
  const text = (await readBody(response, MAX_ERROR_BYTES)).toString()
  try {
    return String((JSON.parse(text) as { error: unknown }).error)
  } catch {
    return 'no error message'
  }
}
