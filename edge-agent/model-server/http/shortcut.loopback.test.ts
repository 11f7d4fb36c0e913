// Predictions bypass the router on a real socket. They must get the same checks and answers there.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterAll, expect, it, vi } from 'vitest'

import { ENTRY } from '../../testing/edge-process.ts'
import { publish, scalingModel } from '../../testing/published-models.ts'
import { Catalog } from '../install/catalog.ts'
import { AgentMetrics } from '../monitoring/metrics.ts'
import { InferenceError, ModelThread } from '../runtime/model-thread.ts'
import { createInferenceApi } from './api.ts'
import { BearerTokens } from './bearer-tokens.ts'
import { openPort } from './listener.ts'

const log = pino({ level: 'silent' })
const folder = await mkdtemp(join(tmpdir(), 'shortcut-'))
await writeFile(join(folder, 'inference'), 'ask\n')
const catalog = new Catalog()
const { manifest, model } = publish({ name: 'double', model: scalingModel(2) })
const thread = await ModelThread.load(ENTRY, model)
catalog.activate({ manifest, manifestDigest: '', thread })
const api = createInferenceApi({
  catalog,
  metrics: new AgentMetrics(catalog),
  tokens: await BearerTokens.open(folder, log),
  softwareVersion: '',
  started: () => true,
  maximumBodyBytes: 100_000,
})
const { shortcut } = api
const port = await openPort(api, {
  host: '127.0.0.1',
  port: 0,
  maximumConnections: 9,
  onEvicted: () => undefined,
  log,
  shortcut,
})
afterAll(async () => {
  await port.close(1000)
  await thread.terminate()
  await rm(folder, { recursive: true })
})

const PATH = '/v2/models/double/infer'
const NUMBERS = Array.from({ length: 900 }, (_, at) => at / 8)
const ROWS = Array.from({ length: 300 }, (_, row) => NUMBERS.slice(3 * row, 3 * row + 3))
const toBody = (data: unknown, shape = [300, 3], others = {}) =>
  JSON.stringify({ id: '1', inputs: [{ name: 'x', datatype: 'FP32', shape, data }], ...others })

async function summarize(response: Response) {
  const headers = ['content-type', 'warning', 'www-authenticate', 'retry-after'].map((name) =>
    response.headers.get(name),
  )
  return { status: response.status, headers, body: await response.text() }
}

async function post(body: string, path = PATH, token = 'ask') {
  const request = { method: 'POST', body, headers: { authorization: `Bearer ${token}` } }
  const direct = await summarize(await fetch(`http://127.0.0.1:${port.number}${path}`, request))
  expect(direct).toEqual(await summarize(await api.request(path, request)))
  return direct
}

it.each([
  { name: 'a wrong token', token: 'other', status: 401 },
  {
    name: 'a wrong token in the first protocol',
    path: '/v1/models/double:predict',
    token: 'other',
    status: 401,
  },
  { name: 'the loaded version', path: '/v2/models/double/versions/1/infer', status: 200 },
  { name: 'another version', path: '/v2/models/double/versions/2/infer', status: 404 },
  {
    name: 'a warning',
    body: toBody([1, 2, 3], [1, 3], { parameters: { binary_data_output: 1 } }),
    status: 200,
  },
  { name: 'a large body', body: ' '.repeat(100_001), status: 413 },
  { name: 'too few numbers', body: toBody(NUMBERS.slice(1)), status: 400 },
  { name: 'rows of another shape', body: toBody([NUMBERS]), status: 400 },
  { name: 'a null among many numbers', body: toBody([...NUMBERS.slice(1), null]), status: 400 },
])('answers $name as the router does', async ({ body = toBody([1, 2, 3], [1, 3]), path, token, status }) => {
  expect((await post(body, path, token)).status).toBe(status)
})

it.each([{ data: NUMBERS }, { data: ROWS }])('reads a large tensor, flat or in rows', async ({ data }) => {
  const { body } = await post(toBody(data))
  expect(JSON.parse(body)).toMatchObject({ outputs: [{ data: NUMBERS.map((value) => 2 * value) }] })
})

it('refuses a request without parsing it while the queue is full', async () => {
  using _full = vi.spyOn(thread, 'assertHasRoom').mockImplementation(() => {
    throw new InferenceError('busy', 'full')
  })
  expect(await post('not JSON')).toMatchObject({ status: 503, body: '{"error":"full"}' })
})
