// The Open Inference Protocol, version 2, over REST: health, metadata and inference for the models on this node, with its
// extension "binary_tensor_data". Errors have the protocol's form, {"error": "<sentence>"}, on every path. Nothing here waits for
// the cloud.
import { type Context, type Handler, Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'

import { fromBinary, toBinary } from './binary-tensors.ts'
import { hasClassNames, PREDICT, withClassNames } from './class-names.ts'
import type { Catalogue, Serving } from './catalogue.ts'
import { Feedback, judge } from './feedback.ts'
import {
  type InferenceRequest,
  JSON_LENGTH,
  readInferenceRequest,
  readJson,
  Refusal,
} from './inference-request.ts'
import type { AgentMetrics } from './metrics.ts'
import type { ModelDescription, TensorDescription, TensorValue } from './model-jobs.ts'
import { InferenceError } from './model-thread.ts'
import type { Answered } from './shadow.ts'
import { rememberedAnswer, RememberedAnswers } from './remembered-answers.ts'
import { checkCategories, fromTable, tableInputs } from './table-request.ts'
import { BadTensor, DATATYPES, fromJson, toJson } from './tensors.ts'

export interface OpenInferenceOptions {
  readonly catalogue: Catalogue
  readonly metrics: AgentMetrics
  readonly softwareVersion: string
  /** True once the models on disk have been loaded or refused. */
  readonly started: () => boolean
  readonly maximumBodyBytes: number
  /** Called before the client has it. */
  readonly onAnswer?: (answered: Answered) => void
}

interface InferenceContext extends OpenInferenceOptions {
  readonly remembered: RememberedAnswers
}

export function openInference(options: OpenInferenceOptions): Hono {
  const { catalogue, softwareVersion, started } = options
  const context = { ...options, remembered: new RememberedAnswers() }
  const app = new Hono()
  const ready = () => started() && catalogue.complete
  const get = (path: string, handler: Handler) => app.get(path, handler).all(path, onlyBy('GET, HEAD'))
  const extensions = ['binary_tensor_data']
  get('/v2', (c) => c.json({ name: 'tributary', version: softwareVersion, extensions }))
  get('/v2/health/live', (c) => c.json({ live: true }))
  get('/v2/health/ready', (c) => c.json({ ready: ready() }, ready() ? 200 : 503))
  for (const path of ['/v2/models/:name', '/v2/models/:name/versions/:version']) {
    get(path, (c) => c.json(metadata(found(c, catalogue))))
    get(`${path}/ready`, (c) => {
      const { manifest, thread } = found(c, catalogue)
      return c.json({ name: manifest.name, ready: thread.alive }, thread.alive ? 200 : 503)
    })
    app.post(`${path}/infer`, limited(options.maximumBodyBytes), async (c) => {
      const serving = found(c, catalogue)
      return await serving.thread.inUse(async () => await infer(c, context, serving))
    })
    app.all(`${path}/infer`, onlyBy('POST'))
  }
  // Of whichever version answered.
  const feedback = '/v2/models/:name/feedback'
  app.post(feedback, limited(options.maximumBodyBytes), async (c) => await takeFeedback(c, context))
  app.all(feedback, onlyBy('POST'))
  // A route, because the application that this one is part of would answer what it does not find.
  app.all('*', (c) => {
    throw new Refusal(404, `${c.req.method} ${c.req.path} is not part of this API`)
  })
  app.onError((error, c) =>
    c.json({ error: error.message }, statusOf(error), error instanceof Refusal ? error.headers : {}),
  )
  return app
}

function onlyBy(allowed: string): Handler {
  return (c) => {
    throw new Refusal(405, `${c.req.path} does not take ${c.req.method}; use ${allowed}`, { Allow: allowed })
  }
}

function limited(maximumBytes: number) {
  return bodyLimit({
    maxSize: maximumBytes,
    onError: (c) => c.json({ error: `the request body is larger than ${maximumBytes} bytes` }, 413),
  })
}

function found(c: Context, catalogue: Catalogue): Serving {
  const lookup = catalogue.find(c.req.param('name') ?? '')
  if (lookup.kind === 'missing') throw new Refusal(404, lookup.message)
  const version = c.req.param('version')
  const loaded = String(lookup.serving.manifest.version)
  if (version !== undefined && version !== loaded) {
    const { name } = lookup.serving.manifest
    throw new Refusal(404, `model ${name}: version ${version} asked for, version ${loaded} is loaded`)
  }
  return lookup.serving
}

function metadata({ manifest, thread }: Serving) {
  const { inputs, outputs, data } = thread.description
  return {
    name: manifest.name,
    versions: [String(manifest.version)],
    platform: 'onnxruntime_onnx',
    inputs: inputs.map(tensorMetadata),
    outputs: outputs.map(tensorMetadata),
    ...(data?.classes && { parameters: { classes: data.classes } }),
  }
}

/** What clients of other servers do not know is in parameters, as the protocol wants it. */
function tensorMetadata({ name, type, shape, columns, window }: TensorDescription) {
  return { name, datatype: DATATYPES[type], shape, ...(columns && { parameters: { columns, window } }) }
}

async function infer(
  c: Context,
  options: InferenceContext,
  { manifest, thread }: Serving,
): Promise<Response> {
  const { counts } = options.catalogue
  const stop = options.metrics.startInference(manifest)
  const finish = (status: number) => {
    stop(status)
    // What the client got wrong says nothing of the model.
    if (status === 200 || status >= 500)
      counts.add(manifest, 'errorRate', { bad: Number(status !== 200), total: 1 })
  }
  try {
    const { description } = thread
    const request = await readInferenceRequest(c, description.inputs, options.maximumBodyBytes)
    const inputs = inputTensors(request, description.inputs)
    const names = outputNames(request, description)
    const isNamed = names.includes(PREDICT) && hasClassNames(description)
    const asked = isNamed ? [] : names
    const made = await counts.timed(manifest, async () => await thread.run(inputs, asked))
    const outputs = isNamed ? withClassNames(made, names, description) : made
    const answer = answerTo(c, request, { manifest, outputs })
    const said = rememberedAnswer(manifest, made, description)
    options.remembered.add(request.id, said)
    options.onAnswer?.({ ...said, thread, inputs, names: asked })
    finish(200)
    return answer
  } catch (error) {
    finish(statusOf(error))
    throw error
  }
}

async function takeFeedback(c: Context, context: InferenceContext): Promise<Response> {
  const { catalogue, remembered, maximumBodyBytes } = context
  const model = found(c, catalogue).manifest
  const feedback = await readJson(c, Feedback, maximumBodyBytes)
  const answer = remembered.find(model, feedback.id)
  if (!answer) {
    const kept = 'answers are kept for a day, until their feedback comes or the agent restarts'
    throw new Refusal(404, `id: no answer to a request ${JSON.stringify(feedback.id)} is known; ${kept}`)
  }
  const share = judge(answer, feedback)
  remembered.forget(model, feedback.id)
  catalogue.counts.add(answer.manifest, 'accuracy', share)
  const { name, version } = answer.manifest
  return c.json({ model_name: name, model_version: String(version), id: feedback.id, ...share })
}

interface Answer extends Pick<Serving, 'manifest'> {
  readonly outputs: readonly TensorValue[]
}

/** Binary outputs follow the JSON. */
function answerTo(c: Context, request: InferenceRequest, { manifest, outputs }: Answer): Response {
  const binary: Uint8Array[] = []
  const described = outputs.map((output) => {
    if (!(request.outputs.get(output.name) ?? request.binary)) return toJson(output)
    const bytes = toBinary(output)
    binary.push(bytes)
    const { name, type, shape } = output
    return { name, datatype: DATATYPES[type], shape, parameters: { binary_data_size: bytes.byteLength } }
  })
  const { name, version } = manifest
  const json = { model_name: name, model_version: String(version), id: request.id, outputs: described }
  if (binary.length === 0) return c.json(json)
  const head = Buffer.from(JSON.stringify(json))
  const headers = { 'Content-Type': 'application/octet-stream', [JSON_LENGTH]: String(head.byteLength) }
  return c.body(Buffer.concat([head, ...binary]), 200, headers)
}

function inputTensors({ inputs }: InferenceRequest, expected: readonly TensorDescription[]): TensorValue[] {
  const table = tableInputs(inputs, expected)
  if (table) return fromTable(inputs, table)
  const known = expected.map(({ name }) => name).join(', ')
  for (const [index, { name }] of inputs.entries()) {
    if (!expected.some((input) => input.name === name)) {
      throw new BadTensor(`input ${name} is not one of the model's: ${known}`)
    }
    if (inputs.findIndex((input) => input.name === name) !== index)
      throw new BadTensor(`input ${name} is given twice`)
  }
  return expected.map((description) => {
    const given = inputs.find(({ name }) => name === description.name)
    if (!given) throw new BadTensor(`input ${description.name} is missing; the model needs ${known}`)
    const { data } = given
    const tensor =
      data instanceof Uint8Array
        ? fromBinary({ ...given, data }, description)
        : fromJson({ ...given, data }, description)
    checkCategories(tensor, description)
    return tensor
  })
}

function outputNames({ outputs }: InferenceRequest, description: ModelDescription): string[] {
  const names = [...outputs.keys()]
  const known = description.outputs.map(({ name }) => name)
  if (hasClassNames(description)) known.push(PREDICT)
  const unknown = names.find((name) => !known.includes(name))
  if (unknown === undefined) return names
  throw new BadTensor(`output ${unknown} is not one of the model's: ${known.join(', ')}`)
}

function statusOf(error: unknown): Refusal['status'] | 500 | 503 | 504 {
  if (error instanceof Refusal) return error.status
  if (error instanceof BadTensor) return 400
  if (!(error instanceof InferenceError)) return 500
  if (error.kind === 'timeout') return 504
  return error.kind === 'failed' ? 500 : 503
}
