// A client error gets a specific HTTP status and is never blamed on the model version. The request's memory reservation
// is released.
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

import { afterAll, beforeAll, expect, it } from 'vitest'

import { floatTensor, int64Tensor } from '#training/graph/graph.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

import { publish } from '../../testing/published-models.ts'
import { Catalog } from '../install/catalog.ts'
import { AgentMetrics } from '../monitoring/metrics.ts'
import { DEFAULT_LIMITS, ModelThread } from '../runtime/model-thread.ts'
import { createInferenceApi } from './api.ts'
import { RequestBudget } from './request-budget.ts'
import { ENTRY } from '../../testing/edge-process.ts'

const catalog = new Catalog()
const heap = () => ({ limitBytes: Infinity, usedBytes: 0 })
const budget = new RequestBudget(16 * 2 ** 20, { usedBytes: () => 0, heap, collect: () => {} })
const options = { catalog, budget, metrics: new AgentMetrics(catalog), softwareVersion: '' }
const app = createInferenceApi({ ...options, started: () => true, maximumBodyBytes: 2 ** 24 })

beforeAll(async () => {
  const profileFolder = await mkdtemp(join(tmpdir(), 'profiles-'))
  const models = {
    traffic: publish().model,
    digits: await readFile(new URL('../../../examples/digits/model.onnx', import.meta.url)),
    sum: modelBytes({ nodes: [node('Add', ['x', 'z'], 'y')], inputs: [x('n'), { ...x('n'), name: 'z' }] }),
    lookup: modelBytes({
      nodes: [node('Gather', ['table', 'x'], 'y')],
      initializers: { table: floatTensor([1, 2, 3], [3]) },
      inputs: [{ ...x('n'), type: 'int64' }],
    }),
    // This model declares a dynamic batch size, but runs only with a batch size of 32.
    fixed: modelBytes({
      nodes: [node('Reshape', ['x', 's'], 'y')],
      initializers: { s: int64Tensor([32]) },
      inputs: [x('n')],
    }),
  }
  for (const [name, model] of Object.entries(models)) {
    const { manifest } = publish({ name, model })
    const thread = await ModelThread.load(ENTRY, model, {
      ...DEFAULT_LIMITS,
      profileFolder,
    })
    catalog.activate({ manifest, manifestDigest: '', thread })
  }
  await rm(profileFolder, { recursive: true })
})
afterAll(async () => {
  for (const { thread } of catalog.all()) await thread.terminate()
})

function binary(values: number[], parameters = {}): RequestInit {
  const input = { name: 'x', shape: [1, 3], datatype: 'FP32', parameters: { binary_data_size: 12 } }
  const head = Buffer.from(JSON.stringify({ inputs: [input], parameters }))
  const body = Buffer.concat([head, Buffer.from(Float32Array.from(values).buffer)])
  return { body, headers: { 'Inference-Header-Content-Length': String(head.length) } }
}

const zeros = (name: string, size: number) => ({
  name,
  shape: [size],
  datatype: 'FP32',
  data: Array<number>(size).fill(0),
})
const aborted = new ReadableStream({ pull: (controller) => controller.error(new Error('aborted')) })

it.each<{ name: string; model?: string; init: RequestInit; status: number; text: string }>([
  {
    name: 'an aborted upload',
    init: { body: aborted, duplex: 'half' },
    status: 400,
    text: 'upload was aborted',
  },
  {
    name: 'deep nesting',
    init: { body: `{"inputs":[],"parameters":{"binary_data_output":${'['.repeat(2e4)}${']'.repeat(2e4)}}}` },
    status: 400,
    text: 'nested 20002 levels deep',
  },
  {
    name: 'JSON that is too large once parsed',
    init: { body: gzipSync(`{"inputs":[${'{},'.repeat(3e5)}{}]}`), headers: { 'Content-Encoding': 'gzip' } },
    status: 413,
    text: 'raise agent.resources.limits.memory',
  },
  {
    name: 'a batch that needs too much working memory',
    model: 'digits',
    init: { body: Buffer.alloc(800 * 784 * 4), headers: { 'Inference-Header-Content-Length': '0' } },
    status: 413,
    text: 'send a smaller batch',
  },
  { name: 'NaN', init: binary([1, NaN, 1]), status: 400, text: 'input x: element 1 is NaN' },
  {
    name: 'finite values that overflow in the model',
    model: 'sum',
    init: {
      body: JSON.stringify({ inputs: ['x', 'z'].map((name) => ({ ...zeros(name, 1), data: [3e38] })) }),
    },
    status: 400,
    text: 'expected a finite number within',
  },
  {
    name: 'infinity with binary output',
    init: binary([Infinity, 1, 1], { binary_data_output: true }),
    status: 200,
    text: 'outputs',
  },
  {
    name: 'inputs of different batch sizes',
    model: 'sum',
    init: { body: JSON.stringify({ inputs: [zeros('x', 2), zeros('z', 3)] }) },
    status: 400,
    text: 'different batch sizes: 2, 3',
  },
  {
    name: 'a batch size other than the fixed one in the graph',
    model: 'fixed',
    init: { body: JSON.stringify({ inputs: [zeros('x', 1)] }) },
    status: 400,
    text: '[32]',
  },
  {
    name: 'an index outside an embedding',
    model: 'lookup',
    init: { body: JSON.stringify({ inputs: [{ ...zeros('x', 2), datatype: 'INT64', data: [1, 99] }] }) },
    status: 400,
    text: 'input x has the index 99, which is out of range',
  },
  {
    name: 'a disconnected client',
    init: { ...binary([1, 1, 1]), signal: AbortSignal.abort() },
    status: 400,
    text: 'closed',
  },
])(
  'leaves the error rate unchanged after a client error: $name (status $status)',
  async ({ model = 'traffic', init, status, text }) => {
    const response = await app.request(`/v2/models/city.${model}/infer`, { method: 'POST', ...init })
    expect([response.status, await response.text()]).toEqual([status, expect.stringContaining(text)])
    expect(catalog.all().map(({ manifest }) => catalog.counts.get(manifest, 'errorRate').total)).toEqual([
      0, 0, 0, 0, 0,
    ])
    expect(budget.reservedBytes).toBe(0)
  },
)

it('responds with 503 while models are still loading', async () => {
  const requestStatus = async (started: boolean, name: string) => {
    const loading = new Catalog()
    loading.expect([{ namespace: 'city', name: 'wanted' }])
    const api = createInferenceApi({
      ...options,
      catalog: loading,
      started: () => started,
      maximumBodyBytes: 1,
    })
    return (await api.request(`/v2/models/${name}/infer`, { method: 'POST' })).status
  }
  expect([
    await requestStatus(false, 'any'),
    await requestStatus(true, 'wanted'),
    await requestStatus(true, 'any'),
  ]).toEqual([503, 503, 404])
})
