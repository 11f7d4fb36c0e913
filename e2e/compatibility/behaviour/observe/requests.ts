// What an agent answers to a request.
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { buffer } from 'node:stream/consumers'

import type { RequestCase } from '../corpus/cases.ts'
import { type Outcome, accepted, rejected } from '../outcome.ts'

const TIMEOUT_MS = 120_000

/** With node:http, because fetch corrects odd headers. */
export async function observeRequest(port: number, one: RequestCase): Promise<Outcome> {
  const { path = '/v2/models/dense/infer', headers = {}, body } = one
  const method = body === undefined ? 'GET' : 'POST'
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const outgoing = request({ host: '127.0.0.1', port, path, method, headers, signal, agent: false }).end(body)
  const [response] = (await once(outgoing, 'response')) as [IncomingMessage]
  const bytes = await buffer(response)
  if (response.statusCode !== 200) return rejected(`${response.statusCode}: ${bytes.toString()}`)
  const jsonLength = Number(response.headers['inference-header-content-length'] ?? bytes.length)
  const { id, ...answer } = JSON.parse(bytes.subarray(0, jsonLength).toString()) as { id?: string }
  const binary = [...new Float32Array(Uint8Array.from(bytes.subarray(jsonLength)).buffer)]
  // An id that the agent made up is another one each time.
  const isEchoed = id !== undefined && String(body).includes(JSON.stringify(id))
  return accepted({ ...answer, ...(isEchoed && { id }), ...(binary.length > 0 && { binary }) })
}
