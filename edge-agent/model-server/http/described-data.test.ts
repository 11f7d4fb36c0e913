// Tests requests and responses for models that carry column and class metadata.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { applyDataSettings, type PlannedData } from '#training/data/data.ts'

import { type ModelParts, modelBytes, node, x } from '#training/testdata/models.ts'

import { scalingModel } from '../../testing/published-models.ts'
import { ServedModels } from '../../testing/served-models.ts'

const models = new ServedModels()
const ask = models.post.bind(models)

async function serve(name: string, data: PlannedData, plain = scalingModel(2)): Promise<void> {
  await models.add(name, applyDataSettings(plain, JSON.stringify(data)))
}

beforeAll(async () => {
  const classes = ['free', 'slow', 'jammed']
  await serve('traffic', { classes }, modelBytes(doubling(3)))
  const sigmoid = { nodes: [node('Sigmoid', ['x'], 'y')], inputs: [x('batch', 1)] }
  await serve('alarm', { classes: ['quiet', 'loud'] }, modelBytes(sigmoid))
  await serve('open-ended', { classes: ['quiet', 'loud'] }, modelBytes(doubling(1)))
  const several = { nodes: [node('Add', ['p', 'q'], 'y')], inputs: [matrix('p', 2), matrix('q', 1)] }
  await serve('several', { columns: ['a', 'b', 'c'].map((name) => ({ name })) }, modelBytes(several))
  const sky = { name: 'sky', optional: true, categories: ['clear', 'True', 'False', '7'] }
  await serve('sky', { columns: [{ name: 'rain' }, sky] }, modelBytes(doubling(5)))
  const wind = { name: 'wind', optional: true, substitute: 7 }
  await serve('weather', { columns: [{ name: 'temperature' }, wind, { name: 'rain' }] })
})

const matrix = (name: string, width: number) => ({ ...x('batch', width), name })

/** A model that doubles its input, so that its output reveals the preprocessed values. */
const doubling = (width: number): ModelParts => ({
  nodes: [node('Add', ['x', 'x'], 'y')],
  inputs: [x('batch', width)],
})

afterAll(async () => await models.close())

describe('missing values', () => {
  const rows = (...data: unknown[]) => ({ inputs: [{ name: 'x', shape: [2, 3], datatype: 'FP32', data }] })

  it('accepts null in an optional column and substitutes its default', async () => {
    expect(await ask('weather', rows(1, null, 2, 3, 4, 5))).toMatchObject({
      status: 200,
      body: { outputs: [{ data: [2, 14, 4, 6, 8, 10] }] },
    })
  })

  it('rejects null in a required column and names the column', async () => {
    const error =
      'input x: element 3, of column "temperature", is null; the column is not optional, so send a number'
    expect(await ask('weather', rows(1, 2, 3, null, 4, 5))).toEqual({ status: 400, body: { error } })
  })
})

describe('missing values in a window', () => {
  it.each([
    { order: 'RowsFirst' as const, status: 200 },
    { order: 'ColumnsFirst' as const, status: 400 },
  ])('maps a null element to its column (order: $order)', async ({ order, status }) => {
    const plain = modelBytes({ nodes: [node('Add', ['x', 'x'], 'y')], inputs: [x('batch', 2, 2)] })
    const columns = [{ name: 'a' }, { name: 'b', optional: true, substitute: 0 }]
    await serve(`gaps-${order}`, { columns, window: { rows: 2, order } }, plain)
    const input = { name: 'x', shape: [1, 2, 2], datatype: 'FP32', data: [1, null, 3, 4] }
    expect((await ask(`gaps-${order}`, { inputs: [input] })).status).toBe(status)
  })
})

describe('table requests', () => {
  const column = (name: string, data: unknown[], changes: object = {}) => ({
    name,
    shape: [data.length, 1],
    datatype: 'FP64',
    data,
    ...changes,
  })
  const sky = (data: unknown[], changes: object = {}) =>
    column('sky', data, { datatype: 'BYTES', ...changes })
  const clear = [0, 2, 0, 0, 0]

  it('accepts one tensor per column, in any order and with any numeric type', async () => {
    const inputs = [
      column('rain', [1, 2], { datatype: 'INT64', shape: [2] }),
      column('wind', [null, 0.1]),
      column('temperature', [true, false], { datatype: 'BOOL' }),
    ]
    const twice = [1, 7, 1, 0, Math.fround(0.1), 2].map((value) => 2 * value)
    expect(await ask('weather', { inputs })).toMatchObject({
      status: 200,
      body: { outputs: [{ data: twice }] },
    })
  })

  it.each([
    { what: 'a string', given: sky(['clear']), seen: clear },
    { what: 'none', given: sky([null]), seen: [0, 0, 0, 0, 0] },
    { what: 'a boolean', given: sky([true], { datatype: 'BOOL' }), seen: [0, 0, 2, 0, 0] },
    {
      what: 'a number that matches a category name',
      given: sky([7], { datatype: 'INT8' }),
      seen: [0, 0, 0, 0, 2],
    },
  ])('accepts $what in a categorical column', async ({ given, seen }) => {
    expect(await ask('sky', { inputs: [given, column('rain', [0])] })).toMatchObject({
      status: 200,
      body: { outputs: [{ data: seen }] },
    })
  })

  it.each([
    { what: 'a missing column', inputs: [column('rain', [1])], says: 'columns are missing: sky' },
    {
      what: 'an unknown column',
      inputs: [column('rain', [1]), column('snow', [1])],
      says: 'input "snow" is neither a model input nor a column; expected x, or the columns rain, sky',
    },
    {
      what: 'a duplicate column',
      inputs: [column('rain', [1]), column('rain', [1])],
      says: 'input rain is given twice',
    },
    {
      what: 'columns of different lengths',
      inputs: [column('rain', [1, 2]), sky(['clear'])],
      says: 'column "sky" has 1 values, "rain" has 2',
    },
    {
      what: 'an unknown category',
      inputs: [column('rain', [1]), sky(['dark'])],
      says: 'column "sky": element 0 is "dark", expected one of clear, True, False, 7',
    },
    {
      what: 'a string in a numeric column',
      inputs: [column('rain', ['1'], { datatype: 'BYTES' }), sky(['clear'])],
      says: 'column "rain": element 0 is "1", expected a number',
    },
    {
      what: 'a missing value in a required column',
      inputs: [column('rain', [null]), sky(['clear'])],
      says: 'column "rain": element 0 is missing, but the column is not optional',
    },
    {
      what: 'an unsupported datatype',
      inputs: [column('rain', [1], { datatype: 'FP16' }), sky(['clear'])],
      says: 'input rain: datatype FP16 given, FP32',
    },
    {
      what: 'an out-of-range category index',
      inputs: [column('x', [[1, 4]], { datatype: 'FP32', shape: [1, 2] })],
      says: 'input x: element 1, of column "sky", is 4; expected the index of one of its categories, from 0 to 3',
    },
  ])('rejects $what', async ({ inputs, says }) => {
    const error = expect.stringContaining(says) as string
    expect(await ask('sky', { inputs })).toEqual({ status: 400, body: { error } })
  })

  it('distributes the columns over several model inputs', async () => {
    const inputs = [column('b', [2, 5]), column('a', [1, 4]), column('c', [3, 6])]
    expect(await ask('several', { inputs })).toMatchObject({
      status: 200,
      body: { outputs: [{ data: [4, 5, 10, 11] }] },
    })
  })

  it.each([
    { order: 'RowsFirst' as const, seen: [1, 5, 2, 6, 3, 7, 4, 8] },
    { order: 'ColumnsFirst' as const, seen: [1, 2, 5, 6, 3, 4, 7, 8] },
  ])('groups consecutive rows into windows (order: $order)', async ({ order, seen }) => {
    const plain = modelBytes({ nodes: [node('Add', ['x', 'x'], 'y')], inputs: [x('batch', 2, 2)] })
    const columns = [{ name: 'a' }, { name: 'b' }]
    await serve(order, { columns, window: { rows: 2, order } }, plain)
    const inputs = [column('b', [5, 6, 7, 8]), column('a', [1, 2, 3, 4])]
    const data = seen.map((value) => 2 * value)
    expect(await ask(order, { inputs })).toMatchObject({ body: { outputs: [{ shape: [2, 2, 2], data }] } })
    const error = 'the columns have 3 rows; a sample has 2, so send a multiple'
    const odd = ['a', 'b'].map((name) => column(name, [1, 2, 3]))
    expect(await ask(order, { inputs: odd })).toEqual({ status: 400, body: { error } })
  })

  it('lists the columns in the model metadata', async () => {
    const described = (await (await models.app.request('/v2/models/sky')).json()) as object
    const categories = ['clear', 'True', 'False', '7']
    expect(described).toMatchObject({
      inputs: [
        {
          name: 'x',
          datatype: 'FP32',
          shape: [-1, 2],
          parameters: { columns: [{ name: 'rain' }, { name: 'sky', optional: true, categories }] },
        },
      ],
    })
  })
})

describe('the predict output', () => {
  const given = (...rows: number[][]) => ({
    inputs: [{ name: 'x', shape: [rows.length, rows[0]?.length], datatype: 'FP32', data: rows }],
  })
  const named = (data: string[]) => ({ name: 'predict', datatype: 'BYTES', shape: [data.length, 1], data })

  it('returns class names only on request, and also returns the other requested outputs', async () => {
    const request = given([1, 3, 2], [5, 4, 3])
    const own = { name: 'y', datatype: 'FP32', shape: [2, 3], data: [2, 6, 4, 10, 8, 6] }
    const answers = [[], [{ name: 'predict' }], [{ name: 'predict' }, { name: 'y' }]].map(async (outputs) => {
      const { body } = await ask('traffic', { ...request, outputs })
      return (body as { outputs: unknown }).outputs
    })
    expect(await Promise.all(answers)).toEqual([
      [own],
      [named(['slow', 'free'])],
      [named(['slow', 'free']), own],
    ])
  })

  it('derives the class from a single probability', async () => {
    const { body } = await ask('alarm', { ...given([-1], [1]), outputs: [{ name: 'predict' }] })
    expect(body).toMatchObject({ outputs: [named(['quiet', 'loud'])] })
  })

  it('rejects a request for predict if no output has class scores', async () => {
    const error = expect.stringContaining('one that ends in Sigmoid') as string
    const answer = await ask('open-ended', { ...given([1]), outputs: [{ name: 'predict' }] })
    expect(answer).toEqual({ status: 400, body: { error } })
  })

  it('rejects a request for predict if the model has no classes', async () => {
    const answer = await ask('weather', { ...given([1, 2, 3]), outputs: [{ name: 'predict' }] })
    expect(answer).toEqual({ status: 400, body: { error: "output predict is not one of the model's: y" } })
  })
})
