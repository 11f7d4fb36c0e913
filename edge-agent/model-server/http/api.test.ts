// Tests the inference endpoints with real ONNX Runtime sessions, without opening a socket.
import { deflateSync, gzipSync } from 'node:zlib'

import { Hono } from 'hono'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { modelBytes, node } from '#training/testdata/models.ts'

import { publish } from '../../testing/published-models.ts'
import { Catalog } from '../install/catalog.ts'
import { AgentMetrics } from '../monitoring/metrics.ts'
import { InferenceError, ModelThread } from '../runtime/model-thread.ts'
import { createInferenceApi } from './api.ts'
import { ModelRejectedError } from '../store/rejections.ts'
import { ENTRY } from '../../testing/edge-process.ts'

const LIMIT = 100_000

let catalog: Catalog
let metrics: AgentMetrics
let app: Hono
let started: boolean

async function serve(
  namespace: string,
  name: string,
  { version, model: given }: { version: number; model?: Uint8Array },
): Promise<void> {
  const { manifest, model } = publish({ namespace, name, version, ...(given && { model: given }) })
  const thread = await ModelThread.load(ENTRY, model)
  catalog.activate({ manifest, manifestDigest: '', thread })
}

/** y = x + 2⁵³, in int64. */
function countingModel(): Uint8Array {
  return modelBytes({
    nodes: [node('Add', ['x', 'c'], 'y')],
    initializers: { c: { type: 'int64', shape: [1], data: BigInt64Array.of(2n ** 53n) } },
    inputs: [{ name: 'x', type: 'int64', shape: ['n'] }],
  })
}

/** y = x × 10³⁸, which overflows float32 even for an input of 10. */
function overflowingModel(): Uint8Array {
  return modelBytes({
    nodes: [node('Mul', ['x', 'c'], 'y')],
    initializers: { c: { type: 'float32', shape: [1], data: Float32Array.of(1e38) } },
    inputs: [{ name: 'x', type: 'float32', shape: ['n', 3] }],
  })
}

beforeAll(async () => {
  catalog = new Catalog()
  metrics = new AgentMetrics(catalog)
  started = true
  const options = {
    catalog,
    metrics,
    softwareVersion: '1.2.3',
    started: () => started,
    isPodReady: () => started,
    maximumBodyBytes: LIMIT,
  }
  app = createInferenceApi(options)
  await serve('city', 'traffic', { version: 2 })
  await serve('city', 'shared', { version: 3 })
  await serve('harbour', 'shared', { version: 4 })
  await serve('city', 'counts', { version: 1, model: countingModel() })
  await serve('city', 'overflows', { version: 1, model: overflowingModel() })
})

afterAll(async () => {
  for (const { thread } of catalog.all()) await thread.terminate()
})

async function get(path: string): Promise<{ status: number; body: unknown }> {
  const response = await app.request(path)
  return { status: response.status, body: await response.json() }
}

async function post(path: string, body: unknown): Promise<{ status: number; body: unknown }> {
  const text = typeof body === 'string' ? body : JSON.stringify(body)
  const response = await app.request(path, { method: 'POST', body: text })
  return { status: response.status, body: await response.json() }
}

const tensor = (changes: object = {}) => ({
  name: 'x',
  shape: [1, 3],
  datatype: 'FP32',
  data: [1, 2, 3],
  ...changes,
})

describe('health and metadata', () => {
  it.each([
    { path: '/v2', want: { name: 'tributary', version: '1.2.3', extensions: ['binary_tensor_data'] } },
    { path: '/v2/health/live', want: { live: true } },
    { path: '/v2/health/ready', want: { ready: true } },
    { path: '/v2/models/traffic/ready', want: { name: 'traffic', ready: true } },
    { path: '/v2/models/traffic/versions/2/ready', want: { name: 'traffic', ready: true } },
  ])('responds to GET $path', async ({ path, want }) => {
    expect(await get(path)).toEqual({ status: 200, body: want })
  })

  it.each(['/v2/models/traffic', '/v2/models/city.traffic', '/v2/models/traffic/versions/2'])(
    'returns the model metadata for GET %s',
    async (path) => {
      expect(await get(path)).toEqual({
        status: 200,
        body: {
          name: 'traffic',
          versions: ['2'],
          platform: 'onnxruntime_onnx',
          inputs: [{ name: 'x', datatype: 'FP32', shape: [-1, 3] }],
          outputs: [{ name: 'y', datatype: 'FP32', shape: expect.any(Array) as number[] }],
        },
      })
    },
  )

  it.each([
    { path: '/v2/models/none', want: 'no model none on this node' },
    { path: '/v2/models/traffic/versions/1', want: 'version 1 was requested, but version 2 is loaded' },
    { path: '/v2/models/shared', want: 'use one of city.shared, harbour.shared' },
    { path: '/v2/elsewhere', want: 'GET /v2/elsewhere is not part of this API' },
  ])('responds to GET $path with 404 and a reason', async ({ path, want }) => {
    expect(await get(path)).toEqual({ status: 404, body: { error: expect.stringContaining(want) as string } })
  })

  it.each([
    { method: 'POST', path: '/v2/health/live', allowed: 'GET, HEAD' },
    { method: 'DELETE', path: '/v2/models/traffic', allowed: 'GET, HEAD' },
    { method: 'GET', path: '/v2/models/traffic/infer', allowed: 'POST' },
  ])('rejects $method $path with 405 and lists the allowed methods', async ({ method, path, allowed }) => {
    const response = await app.request(path, { method })
    expect([response.status, response.headers.get('allow')]).toEqual([405, allowed])
    expect(await response.json()).toEqual({ error: `${path} does not support ${method}; use ${allowed}` })
  })

  it('returns JSON errors when mounted in another application', async () => {
    const response = await new Hono().route('/', app).request('/v2/repository/index', { method: 'POST' })
    expect(response.status).toBe(404)
    expect(await response.json()).toEqual({ error: 'POST /v2/repository/index is not part of this API' })
  })

  it('is not ready until the stored models have been restored', async () => {
    started = false
    expect(await get('/v2/health/ready')).toEqual({ status: 503, body: { ready: false } })
    expect((await get('/v2/health/live')).status).toBe(200)
    started = true
  })

  it('explains why it is not ready while a desired model has no active version', async () => {
    const model = { namespace: 'city', name: 'parking' }
    catalog.recordRejection(
      { ...model, version: 1 },
      new ModelRejectedError('ManifestUntrusted', 'no signature verifies'),
    )
    expect((await get('/v2/health/ready')).status).toBe(503)
    expect((await get('/v2/health/ready?scope=pod')).status).toBe(200)
    expect(await get('/v2/models/parking')).toEqual({
      status: 404,
      body: { error: 'model parking has no version loaded: ManifestUntrusted: no signature verifies' },
    })
    catalog.remove(model)
    expect((await get('/v2/health/ready')).status).toBe(200)
  })
})

describe('inference', () => {
  it('responds with the model name, version, request ID and outputs', async () => {
    expect(await post('/v2/models/traffic/infer', { id: 'a-1', inputs: [tensor()] })).toEqual({
      status: 200,
      body: {
        model_name: 'traffic',
        model_version: '2',
        id: 'a-1',
        outputs: [{ name: 'y', datatype: 'FP32', shape: [1, 3], data: [2, 4, 6] }],
      },
    })
  })

  it.each(['/v2/models/harbour.shared/infer', '/v2/models/harbour.shared/versions/4/infer'])(
    'resolves a namespace-qualified name: %s',
    async (path) => {
      expect(await post(path, { inputs: [tensor()], outputs: [{ name: 'y' }] })).toMatchObject({
        status: 200,
        body: { outputs: [{ data: [4, 8, 12] }] },
      })
    },
  )

  it.each([
    { name: 'a body that is not JSON', body: 'x=1', want: 'the request body is not JSON' },
    { name: 'a request without inputs', body: {}, want: 'inputs' },
    { name: 'an input without data', body: { inputs: [tensor({ data: undefined })] }, want: 'inputs.0.data' },
    {
      name: 'a negative dimension',
      body: { inputs: [tensor({ shape: [-1, 3] })] },
      want: 'inputs.0.shape.0',
    },
    { name: 'a missing input', body: { inputs: [] }, want: 'input x is missing; the model needs x' },
    {
      name: 'an unknown input',
      body: { inputs: [tensor(), tensor({ name: 'z' })] },
      want: "input z is not one of the model's: x",
    },
    { name: 'a duplicate input', body: { inputs: [tensor(), tensor()] }, want: 'input x is given twice' },
    {
      name: 'an unknown output',
      body: { inputs: [tensor()], outputs: [{ name: 'z' }] },
      want: "output z is not one of the model's: y",
    },
    {
      name: 'the wrong datatype',
      body: { inputs: [tensor({ datatype: 'INT64' })] },
      want: 'datatype INT64 given, FP32 expected',
    },
    {
      name: 'the wrong shape',
      body: { inputs: [tensor({ shape: [3] })] },
      want: 'shape [3] given, [-1, 3] expected',
    },
    {
      name: 'binary tensors without the length header',
      body: { inputs: [tensor({ parameters: { binary_data_size: 12 }, data: undefined })] },
      want: 'inputs.0.parameters.binary_data_size is 12, but 0 bytes follow the JSON',
    },
  ])('rejects an invalid request with 400 and a reason: $name', async ({ body, want }) => {
    const answer = await post('/v2/models/traffic/infer', body)
    expect(answer).toEqual({ status: 400, body: { error: expect.stringContaining(want) as string } })
  })

  it('rejects an oversized body', async () => {
    const answer = await post('/v2/models/traffic/infer', {
      inputs: [tensor({ data: new Array(LIMIT).fill(1) })],
    })
    expect(answer).toEqual({ status: 413, body: { error: `the request body is larger than ${LIMIT} bytes` } })
  })

  it('fails on an output that JSON cannot represent', async () => {
    const answer = await post('/v2/models/overflows/infer', { inputs: [tensor({ data: [10, 1, 1] })] })
    expect(answer).toEqual({
      status: 500,
      body: { error: 'output y: element 0 is Infinity, which JSON cannot represent; request binary output' },
    })
  })

  it('accepts null for optional fields', async () => {
    const body = { id: null, parameters: null, outputs: null, inputs: [tensor({ parameters: null })] }
    expect(await post('/v2/models/traffic/infer', body)).toMatchObject({
      status: 200,
      body: { outputs: [{ data: [2, 4, 6] }] },
    })
  })

  it('preserves all digits of 64-bit integers', async () => {
    const body = `{"id": "1234567890123456789", "inputs": [{"name": "x", "shape": [3], "datatype": "INT64",
      "data": [1, -9223372036854775807, 9007199254740993]}]}`
    const response = await app.request('/v2/models/counts/infer', { method: 'POST', body })
    const text = await response.text()
    expect(text).toContain('"id":"1234567890123456789"')
    expect(text).toContain('"data":[9007199254740993,-9214364837600034815,18014398509481985]')
  })

  it('counts requests by status in the metrics', async () => {
    const counted =
      /tributary_agent_inference_requests_total\{namespace="city",name="traffic",version="2",status="(\d+)"\} (\d+)/g
    const before = new Map(
      [...(await metrics.text()).matchAll(counted)].map(([, status, count]) => [status, Number(count)]),
    )
    await post('/v2/models/traffic/infer', { inputs: [tensor()] })
    await post('/v2/models/traffic/infer', { inputs: [] })
    const after = new Map(
      [...(await metrics.text()).matchAll(counted)].map(([, status, count]) => [status, Number(count)]),
    )
    for (const status of ['200', '400']) expect(after.get(status)).toBe((before.get(status) ?? 0) + 1)
    expect(await metrics.text()).toContain('tributary_agent_model_version{namespace="city",name="traffic"} 2')
  })
})

it('includes successes and model failures in the hub report, but leaves out client errors', async () => {
  const model = { namespace: 'city', name: 'overflows' }
  catalog.counts.setRules(model, { slowerThanSeconds: 60, comparedPercent: 0, shadowPercent: 0 })
  const counted = () =>
    new Map(catalog.counts.report(model).map(({ metric, bad, total }) => [metric, [bad, total]]))
  const [bad = 0, total = 0] = counted().get('errorRate') ?? []
  const statuses = [[1], [10], []].map(async ([element]) => {
    const inputs = [tensor({ data: [element, 1, 1] })]
    return (await post('/v2/models/overflows/infer', { inputs })).status
  })
  expect(await Promise.all(statuses)).toEqual([200, 500, 400])
  expect(counted()).toEqual(
    new Map([
      ['errorRate', [bad + 1, total + 2]],
      ['latencyP95Seconds', [0, 2]],
    ]),
  )
})

describe('binary and compressed bodies', () => {
  async function send(body: Uint8Array, headers: Record<string, string>): Promise<Response> {
    return await app.request('/v2/models/traffic/infer', { method: 'POST', body: Buffer.from(body), headers })
  }
  const plain = Buffer.from(JSON.stringify({ inputs: [tensor()] }))
  const bytes = Buffer.from(Float32Array.of(3e38, NaN, -1).buffer)

  /** Builds a request as Triton's client does, with binary input and output. */
  function binaryRequest(changes: object = {}): { body: Buffer; headers: Record<string, string> } {
    const input = { ...tensor({ data: undefined }), parameters: { binary_data_size: bytes.byteLength } }
    const json = { inputs: [input], parameters: { binary_data_output: true }, ...changes }
    const head = Buffer.from(JSON.stringify(json))
    const headers = { 'Inference-Header-Content-Length': String(head.byteLength) }
    return { body: Buffer.concat([head, bytes]), headers }
  }

  it('accepts and returns binary tensors, including non-finite values', async () => {
    const { body, headers } = binaryRequest()
    const response = await send(body, headers)
    expect(response.headers.get('content-type')).toBe('application/octet-stream')
    const answer = Buffer.from(await response.arrayBuffer())
    const length = Number(response.headers.get('inference-header-content-length'))
    expect(JSON.parse(answer.subarray(0, length).toString())).toEqual({
      model_name: 'traffic',
      model_version: '2',
      id: expect.stringMatching(/^[0-9a-f-]{36}$/) as string,
      outputs: [{ name: 'y', datatype: 'FP32', shape: [1, 3], parameters: { binary_data_size: 12 } }],
    })
    const values = new Float32Array(new Uint8Array(answer.subarray(length)).buffer)
    expect([...values]).toEqual([Infinity, NaN, -2])
  })

  it('accepts a raw body for a model with a single input', async () => {
    const two = Buffer.from(Float32Array.of(1, 2, 3, 4, 5, 6).buffer)
    const response = await send(two, { 'Inference-Header-Content-Length': '0' })
    const answer = Buffer.from(await response.arrayBuffer())
    const length = Number(response.headers.get('inference-header-content-length'))
    expect(JSON.parse(answer.subarray(0, length).toString())).toMatchObject({ outputs: [{ shape: [2, 3] }] })
    expect(answer.subarray(length)).toEqual(Buffer.from(Float32Array.of(2, 4, 6, 8, 10, 12).buffer))
  })

  it('returns JSON for an output that sets binary_data to false', async () => {
    const outputs = [{ name: 'y', parameters: { binary_data: false } }]
    const { body, headers } = binaryRequest({ outputs })
    body.writeFloatLE(1, body.byteLength - 12)
    body.writeFloatLE(2, body.byteLength - 8)
    expect(await (await send(body, headers)).json()).toMatchObject({ outputs: [{ data: [2, 4, -2] }] })
  })

  it.each([
    { encoding: 'gzip', body: gzipSync(plain) },
    { encoding: 'deflate', body: deflateSync(plain) },
    { encoding: 'identity', body: plain },
  ])('decodes Content-Encoding $encoding', async ({ encoding, body }) => {
    const response = await send(body, { 'Content-Encoding': encoding })
    expect(await response.json()).toMatchObject({ outputs: [{ data: [2, 4, 6] }] })
  })

  const output = (parameters: object) => ({ outputs: [{ name: 'y', parameters }] })

  it.each<{ ignored: string; headers?: Record<string, string>; json?: object }>([
    { ignored: 'Content-Encoding', headers: { 'Content-Encoding': 'utf-8' } },
    { ignored: 'Content-Encoding', headers: { 'Content-Encoding': 'gzip' } },
    { ignored: 'Content-Length', headers: { 'Inference-Header-Content-Length': 'none' } },
    { ignored: 'Content-Length', headers: { 'Inference-Header-Content-Length': '0' } },
    { ignored: 'Content-Length', headers: { 'Inference-Header-Content-Length': '7' } },
    { ignored: 'classification', json: output({ classification: 1 }) },
    { ignored: 'shared_memory_region', json: output({ shared_memory_region: 'a' }) },
    { ignored: 'binary_data', json: output({ binary_data: 'false' }) },
    { ignored: 'binary_data_output', json: { parameters: { binary_data_output: 0 } } },
    { ignored: 'binary_data_size', json: { inputs: [tensor({ parameters: { binary_data_size: 12 } })] } },
  ])(
    'warns about an invalid $ignored but ignores it, as release 0.1.0 did: $headers',
    async ({ ignored, headers = {}, json }) => {
      const response = await send(Buffer.from(JSON.stringify({ inputs: [tensor()], ...json })), headers)
      expect(await response.json()).toMatchObject({ outputs: [{ data: [2, 4, 6] }] })
      expect(response.headers.get('warning')).toContain(ignored)
    },
  )

  it.each([
    {
      name: 'an unsupported Content-Encoding',
      body: bytes,
      headers: { 'Content-Encoding': 'br' },
      status: 415,
      want: 'Content-Encoding br is not supported; send gzip, deflate or none',
    },
    {
      name: 'an unsupported Content-Type',
      body: Buffer.from('<x/>'),
      headers: { 'Content-Type': 'text/xml' },
      status: 415,
      want: 'Content-Type text/xml is not supported; send application/json',
    },
    {
      name: 'a body that is too large after decompression',
      body: gzipSync(Buffer.alloc(LIMIT + 1, ' ')),
      headers: { 'Content-Encoding': 'gzip' },
      status: 413,
      want: `the decompressed request body is larger than ${LIMIT} bytes`,
    },
    {
      name: 'a body that does not match its Content-Encoding',
      body: bytes,
      headers: { 'Content-Encoding': 'gzip' },
      status: 400,
      want: 'the request body is not gzip',
    },
    {
      name: 'a JSON length that exceeds the body',
      body: bytes,
      headers: { 'Inference-Header-Content-Length': '100000' },
      status: 400,
      want: 'Inference-Header-Content-Length is 100000; expected',
    },
    {
      name: 'a raw body with an incomplete row',
      body: bytes.subarray(0, 8),
      headers: { 'Inference-Header-Content-Length': '0' },
      status: 400,
      want: 'input x: shape [0, 3] given, [-1, 3] expected',
    },
    {
      name: 'trailing bytes',
      body: Buffer.concat([plain, bytes]),
      headers: { 'Inference-Header-Content-Length': String(plain.byteLength) },
      status: 400,
      want: '12 bytes after the JSON belong to no input',
    },
  ])('rejects $name', async ({ body, headers, status, want }) => {
    const response = await send(body, headers)
    expect(response.status).toBe(status)
    expect(await response.json()).toEqual({ error: expect.stringContaining(want) as string })
  })
})

describe('an unresponsive model thread', () => {
  const hanging = new URL(
    "data:text/javascript,import { parentPort } from 'node:worker_threads'; let n = 0; parentPort.on('message', (m) => { if (m.kind === 'load') parentPort.postMessage({ id: m.id, kind: 'loaded', description: { inputs: [], outputs: [] } }); else if (m.outputs[0] === 'die') process.exit() })",
  )
  const limits = { loadMs: 20_000, inferenceMs: 50, maximumPending: 1 }

  it.each([
    { name: 'times out', outputs: [] as string[], want: 'timeout' },
    { name: 'dies', outputs: ['die'], want: 'gone' },
  ])('fails the request when the thread $name', async ({ outputs, want }) => {
    const slow = await ModelThread.load(
      hanging,
      new Uint8Array(),
      want === 'gone' ? { ...limits, inferenceMs: 20_000 } : limits,
    )
    await expect(slow.run([], outputs)).rejects.toMatchObject({ kind: want })
    await slow.terminate()
  })

  it('rejects requests when the queue is full', async () => {
    const slow = await ModelThread.load(hanging, new Uint8Array(), limits)
    const [first, second] = await Promise.allSettled([slow.run([], []), slow.run([], [])])
    expect(
      [first, second].map((result) => ((result as PromiseRejectedResult).reason as InferenceError).kind),
    ).toEqual(['timeout', 'busy'])
    await slow.terminate()
  })

  it('times out while loading', async () => {
    const silent = new URL(
      "data:text/javascript,import { parentPort } from 'node:worker_threads'; parentPort.on('message', () => {})",
    )
    await expect(ModelThread.load(silent, new Uint8Array(), { ...limits, loadMs: 50 })).rejects.toMatchObject(
      { kind: 'timeout' },
    )
  })
})
