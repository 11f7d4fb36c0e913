// Requests predictions from an agent over the Open Inference Protocol.
import { request } from 'node:http'
import { text as readText } from 'node:stream/consumers'
import { sniffFormat } from '#data-readers/media/sniff.ts'
import { exchange } from '#federation/wire/transfer/http.ts'
import { product } from '#util/sum.ts'
import { ANOMALY_SCORE } from '#training/data/data-description.ts'

interface TensorMetadata {
  name: string
  datatype: string
  shape: number[]
}

interface ModelMetadata {
  name: string
  versions: string[]
  inputs: TensorMetadata[]
  outputs: TensorMetadata[]
  parameters?: { class_weights?: number[] }
}

export interface Prediction {
  modelVersion: string
  /** Values of one output, one row per sample. */
  rows: number[][]
}

export interface ServedPrediction extends Prediction {
  /** The output's shape, without the batch axis. */
  shape: number[]
  /** The output anomaly_score, if the model has it. */
  scores?: number[]
}

const TIMEOUT_MS = 20_000

async function fetchModelMetadata(agent: string, model: string): Promise<ModelMetadata> {
  return (await requestJson(`${agent}/v2/models/${model}`)) as ModelMetadata
}

export async function fetchServedVersion(agent: string, model: string): Promise<number> {
  return Number((await fetchModelMetadata(agent, model)).versions[0])
}

export async function fetchClassWeights(agent: string, model: string): Promise<number[] | undefined> {
  return (await fetchModelMetadata(agent, model)).parameters?.class_weights
}

export async function countInputs(agent: string, model: string): Promise<number> {
  return (await fetchModelMetadata(agent, model)).inputs.length
}

/**
 * Returns the named output or else the first. `agent` is a base URL. Each sample is a flat row with the values of
 * all the model's inputs, in their order. Sends several requests if the batch size is fixed.
 */
export async function predictOutput(
  agent: string,
  model: string,
  samples: readonly (readonly number[])[],
  output?: string,
): Promise<ServedPrediction> {
  const { inputs } = await fetchModelMetadata(agent, model)
  if (inputs.length === 0) throw new Error(`model ${model} on ${agent} reports no inputs`)
  const batch = inputs[0]?.shape[0] ?? -1
  const size = batch > 0 ? batch : samples.length
  const sized = inputs.map((input) => ({ ...input, shape: [size, ...input.shape.slice(1)] }))
  const parts: ServedPrediction[] = []
  for (let first = 0; first < samples.length; first += size)
    parts.push(
      await predictBatch(`${agent}/v2/models/${model}`, sized, samples.slice(first, first + size), output),
    )
  const { modelVersion = '', shape = [], scores } = parts.at(-1) ?? {}
  const rows = parts.flatMap((part) => part.rows)
  return { modelVersion, shape, rows, ...(scores && { scores: parts.flatMap((part) => part.scores ?? []) }) }
}

/** Repeats samples to fill the batch of `inputs`, and drops the predictions for the repeats. */
async function predictBatch(
  url: string,
  inputs: readonly TensorMetadata[],
  samples: readonly (readonly number[])[],
  outputName: string | undefined,
): Promise<ServedPrediction> {
  const size = inputs[0]?.shape[0] ?? 0
  const rows = Array.from({ length: size }, (_, row) => samples[row % samples.length] ?? [])
  let end = 0
  const tensors = inputs.map(({ name, datatype, shape }, index) => {
    const start = end
    end = index === inputs.length - 1 ? Infinity : start + product(shape.slice(1))
    const data = rows.flatMap((row) => row.slice(start, end))
    return { name, datatype, shape, data: datatype === 'BOOL' ? data.map(Boolean) : data }
  })
  const response = await requestJson(`${url}/infer`, { inputs: tensors })
  return toPrediction(url, response, { size, used: samples.length }, outputName)
}

/** Returns the first `used` rows of a response to a batch of `size`. */
function toPrediction(
  url: string,
  response: unknown,
  { size, used }: { size: number; used: number },
  outputName: string | undefined,
): ServedPrediction {
  const { model_version: modelVersion, outputs } = response as {
    model_version: string
    outputs: (TensorMetadata & { data: number[] })[]
  }
  const output = outputs.find((other) => other.name === outputName) ?? outputs[0]
  if (!output) throw new Error(`${url} returned no outputs`)
  const width = output.data.length / size
  const rows = Array.from({ length: used }, (_, index) =>
    output.data.slice(index * width, (index + 1) * width),
  )
  const scores = outputs.find((other) => other.name === ANOMALY_SCORE)?.data.slice(0, used)
  return { modelVersion, shape: output.shape.slice(1), rows, ...(scores && { scores }) }
}

/** Returns a function that sends an image or a recording as it is stored, as a client would. The agent decodes it. */
export async function createFilePredictor(
  agent: string,
  model: string,
  output?: string,
): Promise<(file: Uint8Array) => Promise<ServedPrediction>> {
  const names = (await fetchModelMetadata(agent, model)).outputs.map(({ name }) => name)
  // By default the response starts with class names, and omits a mask's scores.
  const wanted = new Set([output ?? names[0], ...names.filter((name) => name === ANOMALY_SCORE)])
  const url = `${agent}/v2/models/${model}`
  const query = new URLSearchParams({ outputs: [...wanted].join() }).toString()
  return async (file) =>
    toPrediction(url, await requestJson(`${url}/infer?${query}`, file), { size: 1, used: 1 }, output)
}

/** Avoids the global fetch, which takes longer to load and compile than a small test set takes to score. */
async function requestJson(url: string, body?: object): Promise<unknown> {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const { type, bytes } = body ? encodeBody(body) : {}
  const headers = bytes && { 'content-type': type, 'content-length': bytes.byteLength }
  const outgoing = request(url, { method: bytes ? 'POST' : 'GET', headers, signal })
  if (bytes) outgoing.write(bytes)
  const response = await exchange(outgoing, undefined, signal)
  const text = await readText(response)
  if (response.statusCode !== 200) throw new Error(`${url}: ${response.statusCode} ${text.slice(0, 500)}`)
  return JSON.parse(text)
}

function encodeBody(body: object): { type: string; bytes: Uint8Array } {
  if (!(body instanceof Uint8Array))
    return { type: 'application/json', bytes: Buffer.from(JSON.stringify(body)) }
  const format = sniffFormat(body)
  return {
    type: format ? `${format.kind}/${format.name.toLowerCase()}` : 'application/octet-stream',
    bytes: body,
  }
}
