// Writes an inference response: JSON, then any binary outputs. Large outputs are serialized in slices, because building
// one array and one string would take ten times the output's memory.
import { toBinary } from './binary-tensors.ts'
import type { ActiveModel } from '../install/catalog.ts'
import { type InferenceRequest, JSON_LENGTH_HEADER } from './inference-request.ts'
import type { TensorValue } from '#answers/tensors.ts'
import type { Reservation } from './request-budget.ts'
import { DATATYPES, toJsonElements } from '#answers/json-tensors.ts'
import { JSON_HEADERS, type Reply } from './exchange.ts'
import { memoize } from '#util/memoize.ts'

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
): Reply {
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
  const parameters =
    anomalyThreshold === undefined ? '' : `,"parameters":{"anomaly_threshold":${anomalyThreshold}}`
  write(`${getHead(manifest)}${JSON.stringify(request.id)}${parameters},"outputs":[`)
  for (const [index, output] of outputs.entries()) {
    const { name, type, shape, data } = output
    write(
      `${index > 0 ? ',' : ''}{"name":${JSON.stringify(name)},"datatype":"${DATATYPES[type]}","shape":[${shape.join()}]`,
    )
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
    [JSON_LENGTH_HEADER]: String(jsonBytes),
  }
  return { status: 200, headers, body }
}

/** @param predictions a JSON array */
export function respondWithRecords(id: string, manifest: Result['manifest'], predictions: string): Reply {
  return toJsonResponse(`${getHead(manifest)}${JSON.stringify(id)},"predictions":${predictions}}`)
}

function toJsonResponse(body: string | Buffer<ArrayBuffer>): Reply {
  return { status: 200, headers: JSON_HEADERS, body }
}

function writeData(output: TensorValue, write: (text: string) => void): void {
  write(',"data":[')
  for (let start = 0; start < output.data.length; start += SLICE_ELEMENTS) {
    const slice = JSON.stringify(toJsonElements(output, start, start + SLICE_ELEMENTS))
    write(`${start > 0 ? ',' : ''}${slice.slice(1, -1)}`)
  }
  write(']}')
}

/** The start of every response of a version, up to the request's ID. */
const getHead = memoize(
  ({ name, version }: Result['manifest']) =>
    `{"model_name":${JSON.stringify(name)},"model_version":"${version}","id":`,
)

function sumLengths(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, part) => sum + part.byteLength, 0)
}
