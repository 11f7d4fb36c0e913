// Tests the inference client against the agent's real endpoints and real models.
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'

import { type ServerType, createAdaptorServer } from '@hono/node-server'
import { afterAll, beforeAll, expect, it } from 'vitest'

import { applyDataSettings } from '#training/data/data.ts'
import { floatTensor } from '#training/graph/graph.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

import { colorModel, maskModel, plainPng } from '../../testing/media-models.ts'
import { anomalyModel, scalingModel } from '../../testing/published-models.ts'
import { ServedModels } from '../../testing/served-models.ts'
import { AgentClient } from './agent-client.ts'

const columns = ['a', 'b', 'c']
const served = new ServedModels()
const controller = new AbortController()
let server: ServerType
let address: string
let agent: AgentClient

beforeAll(async () => {
  const described = (model: Uint8Array, data: object = {}) =>
    applyDataSettings(model, JSON.stringify({ columns: columns.map((name) => ({ name })), ...data }))
  /** Builds a model that applies `op` to the last column. */
  const endingIn = (op: string) =>
    modelBytes({
      nodes: [node('MatMul', ['x', 'w'], 'last'), node(op, ['last'], 'y')],
      initializers: { w: floatTensor([0, 0, 1], [3, 1]) },
    })
  await served.add('plain', described(scalingModel(2)))
  await served.add('named', described(scalingModel(2), { classes: ['free', 'slow', 'jammed'] }))
  await served.add('value', described(endingIn('Identity')))
  await served.add('logarithm', described(endingIn('Log')))
  await served.add('probability', described(endingIn('Sigmoid'), { classes: ['quiet', 'loud'] }))
  const softmax = modelBytes({ nodes: [node('Softmax', ['x'], 'y')], initializers: {} })
  await served.add('softmax', described(softmax, { classes: ['free', 'slow', 'jammed'] }))
  const initializers = { w: floatTensor(Array<number>(3 * 257).fill(0), [3, 257]) }
  await served.add('wide', described(modelBytes({ nodes: [node('MatMul', ['x', 'w'], 'y')], initializers })))
  await served.add('detector', anomalyModel(2))
  await served.add('untrained', anomalyModel(undefined))
  await served.add('color', colorModel())
  await served.add('mask', maskModel())
  for (const [name, size] of Object.entries({ map: 2, large: 512 })) {
    const nodes = [node('Relu', ['x'], 'y')]
    const inputs = [x('batch', 3, size, size)]
    await served.add(name, applyDataSettings(modelBytes({ nodes, initializers: {}, inputs }), '{"image":{}}'))
  }
  server = createAdaptorServer({ fetch: served.app.fetch })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  agent = new AgentClient(address, controller.signal)
})
afterAll(async () => {
  controller.abort()
  server.close()
  await served.close()
})

const makeRequest = (model: string, values: (number | null)[] = [0.25, -3, 5]) => {
  return { model: `city.${model}`, columns, sample: [{ timeMs: 0, values }], patienceMs: 60_000 }
}

it.each([
  { model: 'plain', what: 'the index of the highest output', want: { level: 2 } },
  { model: 'named', what: 'a named class', want: { level: 2, name: 'jammed' } },
  { model: 'value', what: 'a regression value', want: { level: 5 } },
  { model: 'probability', what: 'the more likely of two classes', want: { level: 1, name: 'loud' } },
])('returns $what', async ({ model, want }) => {
  expect(await agent.predict(makeRequest(model))).toEqual(want)
  expect(await agent.predict(makeRequest(model))).toEqual(want)
})

it.each([
  {
    what: 'a required value is missing',
    asked: makeRequest('plain', [1, null, 3]),
    want: {
      reason: 'ModelMismatch',
      message: expect.stringMatching(/^city\.plain requires b, which is missing from a row: /) as string,
    },
  },
  {
    what: "a value is a sensor's error code",
    asked: makeRequest('plain', [1, -3.5e38, 3]),
    want: {
      reason: 'MessagesRefused',
      message: expect.stringMatching(/^a reading of b is beyond .* minimum and maximum/) as string,
    },
  },
  {
    what: 'the model has different columns',
    asked: { ...makeRequest('plain'), columns: ['a', 'b', 'd'] },
    want: {
      reason: 'ModelMismatch',
      message: expect.stringMatching(/^city\.plain does not accept the sensor's data: /) as string,
    },
  },
  {
    what: 'the model is not loaded before the timeout',
    asked: { ...makeRequest('other'), patienceMs: 1 },
    want: { reason: 'AgentUnreachable', message: expect.stringMatching(/^the agent at /) as string },
  },
])('returns a problem when $what', async ({ asked, want }) => {
  expect(await agent.predict(asked)).toEqual(want)
})

it.each([
  {
    model: 'detector',
    output: 'Anomaly',
    want: { level: 1, name: 'anomaly', details: { score: 5, threshold: 2 } },
  },
  { model: 'plain', output: 'Forecast', want: { level: 0.5, details: { forecast: [0.5, -6, 10] } } },
] as const)('returns the details of the output kind $output', async ({ model, output, want }) => {
  expect(await agent.predict({ ...makeRequest(model), output })).toEqual(want)
})

it.each([
  { model: 'untrained', says: 'version 1 of city.untrained has no anomaly threshold yet' },
  // An older agent describes an anomaly detector like any other model.
  { model: 'plain', says: 'upgrade the agent' },
])('returns no class for an anomaly detector, but "$says"', async ({ model, says }) => {
  const message = expect.stringContaining(says) as string
  expect(await agent.predict({ ...makeRequest(model), output: 'Anomaly' })).toEqual({
    reason: 'ModelMismatch',
    message,
  })
})

it.each([-1, 0])('returns no prediction if the output is not finite (logarithm of %d)', async (value) => {
  const answer = await agent.predict({ ...makeRequest('logarithm', [0, 0, value]), patienceMs: 500 })
  expect(answer).not.toHaveProperty('level')
})

it('retries until a restarting agent is back', async () => {
  const { port } = server.address() as AddressInfo
  server.close()
  if ('closeAllConnections' in server) server.closeAllConnections()
  await once(server, 'close')
  const asked = agent.predict(makeRequest('value'))
  server.listen(port, '127.0.0.1')
  expect(await asked).toEqual({ level: 5 })
})

it('sends no frame to an agent that does not announce images, as older agents do not', async () => {
  const sample = [{ timeMs: 0, values: [], jpeg: Uint8Array.of(0xff, 0xd8) }]
  expect(await agent.predict({ ...makeRequest('named'), columns: [], sample })).toEqual({
    reason: 'ModelMismatch',
    message: expect.stringContaining('takes no images for version') as string,
  })
})

const mismatch = (text: string) => ({
  reason: 'ModelMismatch',
  message: expect.stringContaining(text) as string,
})

it.each([
  { model: 'color', want: { level: 2, name: 'blue' } },
  {
    model: 'mask',
    want: mismatch(
      'export the model with a number, such as a count, or with class scores as its first output',
    ),
  },
  { model: 'map', want: mismatch('the first output of city.map has the shape [1, 3, 2, 2]') },
  { model: 'large', want: mismatch('an actuator reads at most 1048576') },
])('takes only one class per frame from the $model model', async ({ model, want }) => {
  const sample = [{ timeMs: 0, values: [], jpeg: plainPng('blue') }]
  expect(await agent.predict({ ...makeRequest(model), columns: [], sample })).toEqual(want)
})

const near = (value: number) => expect.closeTo(value, 4) as number
const FRAME = { columns: [], sample: [{ timeMs: 0, values: [], jpeg: plainPng('blue') }] }

it.each([
  { model: 'value', want: { values: [5] } },
  { model: 'plain', output: 'Forecast', want: { values: [0.5, -6, 10] } },
  {
    model: 'named',
    want: {
      classes: ['jammed'],
      probabilities: [
        ['jammed', near(0.99993)],
        ['free', near(0.00007)],
        ['slow', near(0)],
      ],
    },
  },
  {
    model: 'softmax',
    want: {
      classes: ['jammed'],
      probabilities: [
        ['jammed', near(0.99109)],
        ['free', near(0.00857)],
        ['slow', near(0.00033)],
      ],
    },
  },
  {
    model: 'probability',
    want: {
      classes: ['loud'],
      probabilities: [
        ['loud', near(0.99331)],
        ['quiet', near(0.00669)],
      ],
    },
  },
  { model: 'detector', output: 'Anomaly', want: { classes: ['anomaly'], score: 5 } },
  // The EdgeModel of an imported autoencoder need not declare `reconstruct`.
  { model: 'detector', want: { classes: ['anomaly'], score: 5 } },
] as const)('summarizes the $model model for a twin', async ({ model, want, ...more }) => {
  const answer = await agent.predict({ ...makeRequest(model), ...more, wantsSummary: true })
  expect(answer).toHaveProperty('summary', { modelVersion: 1, ...want })
})

it.each([
  { model: 'color', asked: FRAME, want: { summary: { classes: ['blue'], probabilities: { length: 3 } } } },
  { model: 'mask', asked: FRAME, want: mismatch('but a report needs one result for the frame') },
  { model: 'untrained', asked: {}, want: mismatch('no anomaly threshold yet') },
  { model: 'wide', asked: {}, want: { level: 0, summary: mismatch('returns 257 values') } },
])('gives a twin at most a class from the $model model', async ({ model, asked, want }) => {
  expect(await agent.predict({ ...makeRequest(model), ...asked, wantsSummary: true })).toMatchObject(want)
})

it('reports an untrained version without waiting, also if it has just replaced a trained one', async () => {
  const model = applyDataSettings(
    scalingModel(2),
    JSON.stringify({ columns: columns.map((name) => ({ name })) }),
  )
  await served.add('replaced', model)
  expect(await agent.predict(makeRequest('replaced'))).toMatchObject({ level: 2 })
  await served.add('replaced', model, { version: 2, untrained: ['Weights'] })
  expect(await agent.predict(makeRequest('replaced'))).toMatchObject({
    ...mismatch('version 2 of city.replaced still has its generated weights'),
    isUntrained: true,
  })
})
