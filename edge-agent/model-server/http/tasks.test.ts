// Tests serving of anomaly detectors, forecasts of several steps, and array columns.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { type DataDescription, withDescription } from '#training/data/data-description.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

import { anomalyModel, scalingModel } from '../../testing/published-models.ts'
import { ServedModels } from '../../testing/served-models.ts'
import { countDifferences, splitSteps, toPredictions } from '#answers/outputs/predictions.ts'

const served = new ServedModels()
const identity = (data: DataDescription, input = x('batch', 3)) =>
  withDescription(modelBytes({ nodes: [node('Identity', ['x'], 'y')], inputs: [input] }), data)
const columns = (...names: string[]) => names.map((name) => ({ name }))
const tensor = (name: string, shape: number[], data: unknown[], datatype = 'FP32') => ({
  name,
  shape,
  datatype,
  data,
})
const PREDICT = [{ name: 'predict' }]

beforeAll(async () => {
  await served.add('detector', anomalyModel(2))
  await served.add('untrained', anomalyModel(undefined))
  await served.add('forecast', withDescription(scalingModel(10), { steps: 3 }))
  await served.add('phases', identity({ steps: 2, classes: ['a', 'b', 'c'] }, x('batch', 2, 3)))
  await served.add('logits', identity({ steps: 2, classes: ['low', 'high'] }, x('batch', 2)))
  await served.add('stepless', identity({ steps: 2, classes: ['a', 'b', 'c'] }))
  await served.add(
    'sized',
    identity({
      columns: [
        { name: 'a', size: 2 },
        { name: 'b', optional: true },
      ],
    }),
  )
  await served.add('unsized', identity({ columns: columns('a', 'b') }))
  const window = { rows: 2, order: 'ColumnsFirst' } as const
  await served.add(
    'window',
    identity({ columns: [{ name: 'a', size: 2 }, { name: 'b' }], window }, x('batch', 3, 2)),
  )
  await served.add('image', identity({ columns: columns('image') }, { ...x('batch', 2, 3), type: 'uint8' }))
  const inputs = [x('batch', 2), { ...x('batch', 2), name: 'z' }]
  const sum = modelBytes({ nodes: [node('Sub', ['x', 'z'], 'y')], inputs })
  await served.add('pair', withDescription(sum, { columns: columns('a', 'b') }))
})
afterAll(async () => await served.close())

describe('an anomaly detector', () => {
  const inputs = [tensor('x', [3, 3], [0, 0, 1, 0, 0, 2, 0, 0, 3])]

  it('returns the class with its score and threshold', async () => {
    expect((await served.post('detector', { inputs, outputs: PREDICT })).body).toMatchObject({
      parameters: { anomaly_threshold: 2 },
      outputs: [
        { name: 'predict', shape: [3, 1], data: ['normal', 'normal', 'anomaly'] },
        { name: 'anomaly_score', shape: [3], data: [1, 2, 3] },
      ],
    })
  })

  it('lists its classes and threshold in its metadata', async () => {
    const metadata: unknown = await (await served.app.request('/v2/models/detector')).json()
    expect(metadata).toMatchObject({
      outputs: [{ name: 'y' }, { name: 'anomaly_score' }, { name: 'predict' }],
      parameters: { classes: ['normal', 'anomaly'], anomaly: true, anomaly_threshold: 2 },
    })
  })

  it('scores feedback as two classes, even if the client requested only the reconstruction', async () => {
    const { body } = await served.post('detector', { id: 'a', inputs, outputs: [{ name: 'y' }] })
    expect(body).toMatchObject({ outputs: [{ name: 'y' }] })
    const outputs = [tensor('predict', [3], ['normal', 'anomaly', 'anomaly'], 'BYTES')]
    expect((await served.post('detector', { id: 'a', outputs }, 'feedback')).body).toMatchObject({
      bad: 1,
      total: 3,
    })
  })

  it('agrees with another version wherever both give the same class', () => {
    const predict = (threshold: number, y: number[], scores: number[]) =>
      toPredictions(
        [
          { name: 'y', type: 'float32', shape: [2, 2], data: Float32Array.from(y) },
          { name: 'anomaly_score', type: 'float32', shape: [2], data: Float32Array.from(scores) },
        ],
        { anomaly: { threshold } },
      )
    const counts = countDifferences(predict(1, [0, 1, 0, 1], [0.5, 2]), predict(10, [1, 0, 1, 0], [9, 9]))
    expect(counts).toEqual({ bad: 1, total: 2 })
  })

  it('serves scores without a threshold, and says why it cannot classify', async () => {
    const error = expect.stringContaining('this version has no anomaly threshold') as string
    expect(await served.post('untrained', { inputs, outputs: PREDICT })).toEqual({
      status: 400,
      body: { error },
    })
    const { body } = await served.post('untrained', { id: 'a', inputs, outputs: [{ name: 'anomaly_score' }] })
    expect(body).toMatchObject({ outputs: [{ data: [1, 2, 3] }] })
    const outputs = [tensor('predict', [3], ['normal', 'normal', 'normal'], 'BYTES')]
    expect(await served.post('untrained', { id: 'a', outputs }, 'feedback')).toEqual({
      status: 400,
      body: { error },
    })
  })
})

describe('a forecast of several steps', () => {
  it('is returned whole, and feedback scores each step as a number', async () => {
    const { body } = await served.post('forecast', { id: 'a', inputs: [tensor('x', [1, 3], [1, 2, 3])] })
    expect(body).toMatchObject({ outputs: [{ shape: [1, 3], data: [10, 20, 30] }] })
    const outputs = [tensor('y', [1, 3], [10.1, 25, 30])]
    expect((await served.post('forecast', { id: 'a', outputs }, 'feedback')).body).toMatchObject({
      bad: 1,
      total: 3,
    })
  })

  it('predicts a class for each step', async () => {
    const { body } = await served.post('phases', {
      inputs: [tensor('x', [1, 2, 3], [0, 0, 1, 0, 1, 0])],
      outputs: PREDICT,
    })
    expect(body).toMatchObject({ outputs: [{ shape: [1, 2], data: ['c', 'b'] }] })
  })

  it.each([
    { model: 'logits', data: [5, 3] },
    { model: 'stepless', data: [5, 3, 1] },
  ])('has no predict without class scores for each step: $model', async ({ model, data }) => {
    const inputs = [tensor('x', [1, data.length], data)]
    expect(await served.post(model, { inputs, outputs: PREDICT })).toEqual({
      status: 400,
      body: { error: expect.stringContaining('ends in Sigmoid') as string },
    })
  })

  it('monitors one logit per step as numbers', () => {
    const output = { name: 'y', type: 'float32', shape: [1, 2], data: Float32Array.of(5, 3) } as const
    expect(toPredictions([output], { steps: 2, classes: ['low', 'high'] })).toMatchObject([
      { kind: 'number', values: Float64Array.of(5, 3) },
    ])
  })

  it('may have its classes before its steps', () => {
    const output = {
      name: 'y',
      type: 'float32',
      shape: [1, 3, 2],
      data: Float32Array.of(1, 2, 3, 4, 5, 6),
    } as const
    expect(splitSteps(output, { steps: 2, classes: ['a', 'b', 'c'] })).toMatchObject({
      shape: [2, 3],
      data: Float32Array.of(1, 3, 5, 2, 4, 6),
    })
  })
})

describe('a request with array columns', () => {
  const table = [
    tensor('b', [2], [3, 6]),
    tensor(
      'a',
      [2, 2],
      [
        [1, 2],
        [4, 5],
      ],
    ),
  ]
  const pixels = [1, 2, 3, 4, 5, 255]

  it.each([
    { model: 'sized', inputs: table, want: { shape: [2, 3], data: [1, 2, 3, 4, 5, 6] } },
    { model: 'unsized', inputs: table, want: { shape: [2, 3], data: [1, 2, 3, 4, 5, 6] } },
    { model: 'window', inputs: table, want: { shape: [1, 3, 2], data: [1, 4, 2, 5, 3, 6] } },
    {
      model: 'image',
      inputs: [tensor('image', [1, 2, 3], pixels, 'INT64')],
      want: { datatype: 'UINT8', data: pixels },
    },
    {
      model: 'image',
      inputs: [tensor('x', [1, 2, 3], pixels, 'UINT8')],
      want: { datatype: 'UINT8', data: pixels },
    },
    {
      model: 'pair',
      inputs: [tensor('b', [1, 2], [1, 1]), tensor('a', [1, 2], [5, 7])],
      want: { data: [4, 6] },
    },
  ])('builds the input of the model "$model"', async ({ model, inputs, want }) => {
    expect((await served.post(model, { inputs })).body).toMatchObject({ outputs: [want] })
  })

  it.each([
    {
      model: 'sized',
      inputs: [tensor('a', [3], [1, 2, 3]), tensor('b', [1], [1])],
      says: 'has 3 values, expected 2 per row',
    },
    {
      model: 'sized',
      inputs: [tensor('a', [2], [1, 2]), tensor('b', [2], [1, 2])],
      says: '"b" has 2 rows, "a" has 1',
    },
    {
      model: 'sized',
      inputs: [tensor('x', [1, 3], [1, null, 3])],
      says: 'element 1, of column "a", is null',
    },
    {
      model: 'unsized',
      inputs: [tensor('a', [1], [1]), tensor('b', [1], [1])],
      says: '2 values per row, but input x takes 3',
    },
    {
      model: 'image',
      inputs: [tensor('image', [1, 3, 2], pixels)],
      says: 'shape [1, 3, 2] given, [-1, 2, 3] expected',
    },
    {
      model: 'image',
      inputs: [tensor('image', [1, 6], pixels.with(0, 256))],
      says: 'an integer from 0 to 255',
    },
  ])('is rejected with "$says"', async ({ model, inputs, says }) => {
    const error = expect.stringContaining(says) as string
    expect(await served.post(model, { inputs })).toEqual({ status: 400, body: { error } })
  })
})
