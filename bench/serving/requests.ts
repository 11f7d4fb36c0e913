// Builds the benchmark's requests, and sends them over persistent connections.
import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { buffer } from 'node:stream/consumers'

import { encodeJpeg } from '#data-readers/media/encode.ts'
import { Random } from '#training/random.ts'

const JSON_LENGTH = 'inference-header-content-length'
const CONNECTIONS = new Agent({ keepAlive: true })

export interface InferenceRequest {
  readonly model: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: Buffer
}

export function jsonRequest(model: string, input: object): InferenceRequest {
  const body = Buffer.from(JSON.stringify({ inputs: [{ name: 'x', ...input }] }))
  return { model, headers: { 'content-type': 'application/json' }, body }
}

/** Requests binary outputs too, as tritonclient does by default. */
export function binaryRequest(model: string, row: Float32Array): InferenceRequest {
  const input = {
    name: 'x',
    shape: [1, row.length],
    datatype: 'FP32',
    parameters: { binary_data_size: row.byteLength },
  }
  const json = Buffer.from(
    JSON.stringify({ model_name: model, inputs: [input], parameters: { binary_data_output: true } }),
  )
  const headers = { 'content-type': 'application/octet-stream', [JSON_LENGTH]: String(json.length) }
  return { model, headers, body: Buffer.concat([json, new Uint8Array(row.buffer)]) }
}

/** Gradients with noise, which compress about as well as a photograph. */
export async function drawJpeg(width: number, height: number): Promise<Buffer> {
  const random = new Random(1)
  const data = Uint8Array.from({ length: 3 * width * height }, (_, at) => {
    const pixel = Math.floor(at / 3)
    const wave = Math.sin((pixel % width) / (20 + 9 * (at % 3))) * Math.cos(pixel / width / 31)
    return 110 + 90 * wave + random.below(24)
  })
  return await encodeJpeg({ width, height, channels: 3, data })
}

/** Returns the response's body and the length of its JSON. */
export async function send(
  port: number,
  { model, headers, body }: InferenceRequest,
): Promise<{ bytes: Buffer; jsonLength: number }> {
  const path = `/v2/models/${model}/infer`
  const outgoing = request({ host: '127.0.0.1', port, path, method: 'POST', headers, agent: CONNECTIONS })
  const [response] = (await once(outgoing.end(body), 'response')) as [IncomingMessage]
  const bytes = await buffer(response)
  if (response.statusCode !== 200) throw new Error(`${path}: ${response.statusCode} ${bytes.toString()}`)
  return { bytes, jsonLength: Number(response.headers[JSON_LENGTH] ?? bytes.length) }
}

/** Returns the values of the response's last output. */
export async function fetchScores(port: number, sent: InferenceRequest): Promise<readonly number[]> {
  const { bytes, jsonLength } = await send(port, sent)
  const { outputs } = JSON.parse(bytes.toString('utf8', 0, jsonLength)) as {
    outputs: { data?: number[] | null }[]
  }
  return outputs.at(-1)?.data ?? [...new Float32Array(new Uint8Array(bytes.subarray(jsonLength)).buffer)]
}
