import { afterAll, beforeAll, expect, it } from 'vitest'

import { applyDataSettings } from '#training/data/data.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

import { scalingModel } from '../../testing/published-models.ts'
import { ServedModels } from '../../testing/served-models.ts'

const models = new ServedModels()

beforeAll(async () => {
  const classes = ['free', 'slow', 'jammed']
  await models.add('traffic', applyDataSettings(scalingModel(2), JSON.stringify({ classes })))
  const sigmoid = modelBytes({ nodes: [node('Sigmoid', ['x'], 'y')], inputs: [x('batch', 1)] })
  await models.add('alarm', applyDataSettings(sigmoid, JSON.stringify({ classes: ['quiet', 'loud'] })))
  await models.add('level', modelBytes({ nodes: [node('Neg', ['x'], 'y')], inputs: [x('batch', 1)] }))
})
afterAll(async () => await models.close())

/** Two samples. The model predicts its last class for sample 1 and its first class for sample 2. */
const TRAFFIC = { name: 'x', shape: [2, 3], datatype: 'FP32', data: [0, 1, 2, 2, 1, 0] }
const ONE = { name: 'x', shape: [1, 1], datatype: 'FP32', data: [10] }
const label = (datatype: string, shape: number[], data: unknown[], name = 'y') => ({
  name,
  datatype,
  shape,
  data,
})

async function inferAndGetId(model: string, outputs?: string[]): Promise<string> {
  const inputs = [model === 'traffic' ? TRAFFIC : ONE]
  const { body } = await models.post(model, { inputs, outputs: outputs?.map((name) => ({ name })) })
  return (body as { id: string }).id
}

it.each([
  { truth: 'names', model: 'traffic', given: label('BYTES', [2, 1], ['jammed', 'slow'], 'predict'), bad: 1 },
  { truth: 'indices', model: 'traffic', given: label('INT64', [2], [2, 0]), bad: 0 },
  {
    truth: 'outputs',
    model: 'traffic',
    given: label(
      'FP32',
      [2, 3],
      [
        [0, 0, 1],
        [0, 0, 1],
      ],
    ),
    bad: 1,
  },
  {
    truth: 'a binary class name',
    model: 'alarm',
    given: label('BYTES', [1], ['loud'], 'predict'),
    bad: 0,
  },
  { truth: 'a binary class index', model: 'alarm', given: label('FP32', [1, 1], [0]), bad: 1 },
  { truth: 'a number within tolerance', model: 'level', given: label('FP64', [1, 1], [-10.4]), bad: 0 },
  { truth: 'a number outside tolerance', model: 'level', given: label('FP64', [1, 1], [10]), bad: 1 },
])('scores feedback (labels: $truth, model: $model, wrong samples: $bad)', async ({ model, given, bad }) => {
  const id = await inferAndGetId(model)
  const total = given.shape[0]
  expect(await models.post(model, { id, outputs: [given] }, 'feedback')).toEqual({
    status: 200,
    body: { model_name: model, model_version: '1', id, bad, total },
  })
})

it('accepts feedback only once, and only for the model that served the request', async () => {
  const id = await inferAndGetId('traffic', ['predict'])
  const outputs = [label('BYTES', [2], ['jammed', 'free'], 'predict')]
  const statuses = ['alarm', 'traffic', 'traffic'].map(
    async (model) => (await models.post(model, { id, outputs }, 'feedback')).status,
  )
  expect(await Promise.all(statuses)).toEqual([404, 200, 404])
})

it.each([
  { name: 'an empty label list', outputs: [], want: 'outputs: ' },
  {
    name: 'an unknown output',
    outputs: [label('FP32', [1], [1], 'z')],
    want: 'is z; the response had the outputs y, predict',
  },
  {
    name: 'an unknown class',
    outputs: [label('BYTES', [2], ['free', 'closed'], 'predict')],
    want: 'outputs.0.data: element 1 is not a known class; expected one of free, slow, jammed',
  },
  {
    name: 'a shape that does not match the data',
    outputs: [label('INT64', [3], [1, 2])],
    want: 'outputs.0.data has 2 elements, 3 expected for shape [3]',
  },
  {
    name: 'too few labels',
    outputs: [label('INT64', [1], [1])],
    want: 'has 1 elements; expected for output y: 2 (one per sample) or 6',
  },
  {
    name: 'strings for a numeric output',
    outputs: [label('BYTES', [2], ['1', '2'])],
    want: 'output y has numbers',
  },
  {
    name: 'strings in a numeric tensor',
    outputs: [label('INT64', [2], ['1', '2'])],
    want: 'element 0 is not a number',
  },
  { name: 'an unknown datatype', outputs: [label('FLOAT', [2], [1, 2])], want: 'outputs.0.datatype: ' },
])('keeps the cached prediction when it rejects feedback: $name', async ({ outputs, want }) => {
  const id = await inferAndGetId('traffic')
  expect(await models.post('traffic', { id, outputs }, 'feedback')).toEqual({
    status: 400,
    body: { error: expect.stringContaining(want) as string },
  })
  const right = [label('INT64', [2], [2, 0])]
  expect((await models.post('traffic', { id, outputs: right }, 'feedback')).status).toBe(200)
})

it('responds with 404 to an unknown request ID', async () => {
  const outputs = [label('INT64', [2], [2, 0])]
  const { status, body } = await models.post('traffic', { id: 'x-1', outputs }, 'feedback')
  expect(status).toBe(404)
  expect(body).toEqual({
    error: expect.stringContaining('no prediction is cached for request "x-1"') as string,
  })
})
