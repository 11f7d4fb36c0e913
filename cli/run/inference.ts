// Requests predictions from an agent over the Open Inference Protocol.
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
}

export interface Prediction {
  modelVersion: string
  /** Values of the model's first output, one row per sample. */
  rows: number[][]
}

const TIMEOUT_MS = 20_000

async function fetchModelMetadata(agent: string, model: string): Promise<ModelMetadata> {
  return (await requestJson(`${agent}/v2/models/${model}`)) as ModelMetadata
}

/** `takesRows` is true if the model has a single input with a dynamic batch size. */
export async function fetchServedModelInfo(
  agent: string,
  model: string,
): Promise<{ version: number; inputSize: number; takesRows: boolean }> {
  const { versions, inputs } = await fetchModelMetadata(agent, model)
  const [batch, ...sample] = inputs[0]?.shape ?? []
  return {
    version: Number(versions[0]),
    inputSize: sample.reduce((product, size) => product * size, 1),
    takesRows: inputs.length === 1 && batch === -1,
  }
}

/** `agent` is a base URL. Each sample is a flat row of features and is reshaped to match the model's input. */
export async function predict(
  agent: string,
  model: string,
  samples: readonly (readonly number[])[],
): Promise<Prediction> {
  const { inputs } = await fetchModelMetadata(agent, model)
  const [input] = inputs
  if (!input) throw new Error(`model ${model} on ${agent} reports no inputs`)
  const shape = [samples.length, ...input.shape.slice(1)]
  const response = (await requestJson(`${agent}/v2/models/${model}/infer`, {
    inputs: [{ name: input.name, datatype: input.datatype, shape, data: samples.flat() }],
  })) as { model_version: string; outputs: { data: number[] }[] }
  const [output] = response.outputs
  if (!output) throw new Error(`model ${model} on ${agent} returned no outputs`)
  const width = output.data.length / samples.length
  const rows = samples.map((_, index) => output.data.slice(index * width, (index + 1) * width))
  return { modelVersion: response.model_version, rows }
}

export function argmax(values: readonly number[]): number {
  return values.reduce((best, value, index) => (value > (values[best] ?? -Infinity) ? index : best), 0)
}

async function requestJson(url: string, body?: object): Promise<unknown> {
  const response = await fetch(url, {
    signal: AbortSignal.timeout(TIMEOUT_MS),
    ...(body && {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    }),
  })
  const text = await response.text()
  if (!response.ok) throw new Error(`${url}: ${response.status} ${text.slice(0, 500)}`)
  return JSON.parse(text)
}
