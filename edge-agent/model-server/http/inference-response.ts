// Writes an inference response: JSON, then any binary outputs. Large outputs are serialized in slices, because building
// one array and one string would take ten times the output's memory.
import { toBinary } from './binary-tensors.ts'
import type { ActiveModel } from '../install/catalog.ts'
import { type InferenceRequest, JSON_LENGTH } from './inference-request.ts'
import type { TensorValue } from '#answers/tensors.ts'
import type { Reservation } from './request-budget.ts'
import { DATATYPES, toJsonElements } from '#answers/json-tensors.ts'

const SLICE_ELEMENTS = 16_384
/** Short texts are joined first, because each buffer costs an allocation and a reservation. */
const FLUSH_CHARACTERS = 4096
/** Memory overhead of each binary string, which needs two small buffers. */
const BYTES_PER_BINARY_STRING = 256

interface Result extends Pick<ActiveModel, 'manifest'> {
  readonly outputs: readonly TensorValue[]
  readonly memory: Reservation
  readonly anomalyThreshold?: number | undefined
}

export function respond(
  request: Omit<InferenceRequest, 'inputs'>,
  { manifest, outputs, memory, anomalyThreshold }: Result,
): Response {
  const before = memory.bytes
  const json: Uint8Array[] = []
  const binary: Uint8Array[] = []
  let pending = ''
  const flush = () => {
    memory.add(pending.length)
    json.push(Buffer.from(pending))
    pending = ''
  }
  const write = (text: string) => {
    pending += text
    if (pending.length >= FLUSH_CHARACTERS) flush()
  }
  const parameters = anomalyThreshold === undefined ? undefined : { anomaly_threshold: anomalyThreshold }
  const head = {
    model_name: manifest.name,
    model_version: String(manifest.version),
    id: request.id,
    parameters,
  }
  write(`${toOpenJsonObject(head)},"outputs":[`)
  for (const [index, output] of outputs.entries()) {
    const { name, type, shape, data } = output
    write(`${index > 0 ? ',' : ''}${toOpenJsonObject({ name, datatype: DATATYPES[type], shape })}`)
    if (request.outputs.get(name) ?? request.binary) {
      if (type === 'string')
        memory.add(data.length * BYTES_PER_BINARY_STRING, data.length * BYTES_PER_BINARY_STRING)
      const bytes = toBinary(output)
      binary.push(bytes)
      write(`,"parameters":{"binary_data_size":${bytes.byteLength}}}`)
    } else writeData(output, write)
  }
  write(']}')
  if (json.length === 0 && binary.length === 0) {
    memory.add(pending.length)
    // Node.js sends a string in one write with the headers.
    return toJsonResponse(pending)
  }
  flush()
  const jsonBytes = sumLengths(json)
  const bodyBytes = jsonBytes + sumLengths(binary)
  memory.add(bodyBytes)
  const body = Buffer.concat([...json, ...binary])
  memory.shrinkTo(before + bodyBytes)
  if (binary.length === 0) return toJsonResponse(body)
  const headers = {
    'content-type': 'application/octet-stream',
    [JSON_LENGTH.toLowerCase()]: String(jsonBytes),
  }
  return new Response(body, { headers })
}

/** @param predictions a JSON array */
export function respondWithRecords(
  id: string,
  { name, version }: Result['manifest'],
  predictions: string,
): Response {
  const head = toOpenJsonObject({ model_name: name, model_version: String(version), id })
  return toJsonResponse(`${head},"predictions":${predictions}}`)
}

/** c.body() would build a Headers object, which is slow. Hono still adds the request's warnings. */
function toJsonResponse(body: string | Buffer<ArrayBuffer>): Response {
  return new Response(body, { headers: { 'content-type': 'application/json' } })
}

function writeData(output: TensorValue, write: (text: string) => void): void {
  write(',"data":[')
  for (let start = 0; start < output.data.length; start += SLICE_ELEMENTS) {
    const slice = JSON.stringify(toJsonElements(output, start, start + SLICE_ELEMENTS))
    write(`${start > 0 ? ',' : ''}${slice.slice(1, -1)}`)
  }
  write(']}')
}

function toOpenJsonObject(fields: object): string {
  return JSON.stringify(fields).slice(0, -1)
}

function sumLengths(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, part) => sum + part.byteLength, 0)
}
