// Serves models with several inputs from raw values. The expected outputs are computed by hand from the settings.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { applyDataSettings, type PlannedData } from '#training/data/data.ts'
import { int, type ValueInfo } from '#training/graph/graph.ts'
import { toDataType } from '#training/onnx/proto/tensor-proto.ts'
import { modelBytes, node } from '#training/testdata/models.ts'

import { plainPng } from '../../testing/media-models.ts'
import { ServedModels } from '../../testing/served-models.ts'

const served = new ServedModels()
afterAll(async () => await served.close())

const input = (name: string, type: ValueInfo['type'], ...shape: number[]): ValueInfo => ({
  name,
  type,
  shape: ['batch', ...shape],
})

/** The model's output lists the values that its inputs get after preprocessing. */
async function serve(name: string, inputs: ValueInfo[], data: PlannedData): Promise<void> {
  const nodes = inputs.flatMap(({ name }) => [
    node('Cast', [name], `${name}:float`, { to: int(toDataType('float32')) }),
    node('Flatten', [`${name}:float`], `${name}:row`),
  ])
  const rows = inputs.map(({ name }) => `${name}:row`)
  const model = modelBytes({ inputs, nodes: [...nodes, node('Concat', rows, 'y', { axis: int(1) })] })
  await served.add(name, applyDataSettings(model, JSON.stringify(data)))
}

const AGE = { name: 'age', center: 40, width: 10, optional: true, substitute: 45 }
const SITE = { name: 'site', categories: ['north', 'south'] }

beforeAll(async () => {
  const tables = [
    input('site', 'int64', 1),
    input('history', 'float32', 2, 1),
    input('numbers', 'float32', 3),
  ]
  await serve('tables', tables, {
    inputs: [
      { name: 'numbers', columns: [AGE, { name: 'plan', categories: ['free', 'paid'], optional: true }] },
      { name: 'site', columns: [SITE] },
      {
        name: 'history',
        columns: [{ name: 'load', center: 0, width: 2 }],
        window: { rows: 2, order: 'RowsFirst' },
      },
    ],
  })
  await serve('photo', [input('facts', 'float32', 3), input('pixels', 'float32', 3, 1, 1)], {
    inputs: [
      { name: 'pixels', image: { layout: 'ChannelsFirst', mean: [0.5], std: [0.5] } },
      { name: 'facts', columns: [AGE, SITE] },
    ],
  })
  const tokens = [input('ids', 'int64', 3), input('mask', 'bool', 3), input('gaps', 'float32', 2)]
  await serve('tokens', tokens, {
    inputs: [
      { name: 'ids', columns: [{ name: 'ids', size: 3, padding: { value: 9, mask: 'mask' } }] },
      { name: 'mask', columns: [{ name: 'mask', size: 3 }] },
      { name: 'gaps', columns: [{ ...AGE, name: 'gap', substitute: 40, size: 2, padding: { cut: true } }] },
    ],
  })
})

const tensor = (name: string, datatype: string, data: unknown[], shape = [data.length]) => ({
  name,
  datatype,
  shape,
  data,
})

async function infer(model: string, request: object[] | RequestInit) {
  const init = Array.isArray(request) ? { body: JSON.stringify({ inputs: request }) } : request
  const response = await served.app.request(`/v2/models/${model}/infer`, { method: 'POST', ...init })
  const { outputs, error } = (await response.json()) as { outputs?: { data: number[] }[]; error?: string }
  const { status, headers } = response
  return {
    status,
    error,
    values: outputs?.[0]?.data.map((value) => Number(value.toFixed(5))),
    warning: headers.get('Warning'),
  }
}

/** Sends the last tensor as bytes. */
function asBinary(tensors: ReturnType<typeof tensor>[], bytes: Uint8Array): RequestInit {
  const last = { ...tensors.at(-1), data: undefined, parameters: { binary_data_size: bytes.length } }
  const json = JSON.stringify({ inputs: [...tensors.slice(0, -1), last] })
  return {
    body: Buffer.concat([Buffer.from(json), bytes]),
    headers: { 'Inference-Header-Content-Length': String(json.length) },
  }
}

describe('several table inputs', () => {
  const site = tensor('site', 'BYTES', ['south', 'north'])
  const plan = tensor('plan', 'BYTES', ['paid', null])
  const load = tensor('load', 'FP64', [2, 4, 6, 8])
  const age = tensor('age', 'FP32', [60, null])
  const history = tensor('history', 'FP32', [2, 4, 6, 8], [2, 2, 1])

  it.each<[string, object[] | RequestInit]>([
    ['columns', [age, plan, load, site]],
    ['columns in binary', asBinary([plan, load, site, age], new Uint8Array(Float32Array.of(60, NaN).buffer))],
    [
      'the rows of the longest window, as a collector sends them',
      [
        tensor('age', 'FP64', [1, 60, 2, null]),
        tensor('plan', 'BYTES', ['free', 'paid', 'free', null]),
        tensor('site', 'BYTES', ['north', 'south', 'south', 'north']),
        load,
      ],
    ],
    ['columns beside a tensor', [age, plan, history, site]],
    [
      'its own tensors',
      [
        tensor('numbers', 'FP32', [60, 1, null, null], [2, 2]),
        history,
        tensor('site', 'INT64', [1, 0], [2, 1]),
      ],
    ],
  ])('predicts from %s', async (_, request) => {
    expect(await infer('tables', request)).toMatchObject({ values: [1, 1, 2, 2, 0, 1, 0, 3, 4, 0.5, 0, 0] })
  })

  it.each([
    [[age, plan, site], 'columns are missing: load'],
    [[age, plan, site, tensor('load', 'FP64', [1, 2, 3])], 'column "site" has 2 values, "load" has 3'],
    [[age, plan, site, tensor('history', 'FP32', [1, 2], [1, 2, 1])], 'different batch sizes: 2, 1'],
    [
      [age, plan, load, tensor('site', 'BYTES', ['east', 'north'])],
      'is "east", expected one of north, south',
    ],
  ])('rejects a request that does not fit (%#)', async (request, message) => {
    const { status, error } = await infer('tables', request)
    expect([status, error]).toEqual([400, expect.stringContaining(message)])
  })
})

describe('an image with columns', () => {
  const files = [plainPng('red'), plainPng('blue')]
  const columns = [tensor('age', 'FP64', [null, 20]), tensor('site', 'BYTES', ['south', 'north'])]
  const encoded = tensor(
    'pixels',
    'BYTES',
    files.map((file) => file.toString('base64')),
  )

  function asForm(fields: string): RequestInit {
    const body = new FormData()
    for (const [name, text] of new URLSearchParams(fields)) body.append(name, text)
    for (const file of files) body.append('file', new Blob([new Uint8Array(file)]), 'a.png')
    return { body }
  }

  it.each<[string, object[] | RequestInit]>([
    ['files in JSON', [encoded, ...columns]],
    [
      'files in binary',
      asBinary(
        [...columns, encoded],
        Buffer.concat(files.flatMap((file) => [Buffer.from(Uint32Array.of(file.length).buffer), file])),
      ),
    ],
    ['a form', asForm('age=&site=south&age=20&site=north')],
    ['files and a tensor', [encoded, tensor('facts', 'FP32', [null, 1, 20, 0], [2, 2])]],
    ['pixels and columns', [tensor('pixels', 'FP32', [255, 0, 0, 0, 0, 255], [2, 3, 1, 1]), ...columns]],
  ])('predicts from %s', async (_, request) => {
    expect(await infer('photo', request)).toMatchObject({
      values: [0.5, 0, 1, 1, -1, -1, -2, 1, 0, -1, -1, 1],
    })
  })

  it.each<[object[] | RequestInit, string]>([
    [{ body: plainPng('red') }, 'the model also takes the columns age, site; send a form'],
    [asForm('age=20&site=north'), 'different batch sizes: 1, 2'],
    [asForm('age=old&age=1&site=north&site=north'), 'input age: element 0 is "old"'],
    [asForm('agee=1'), 'form field "agee" is text, not a file'],
    [columns, 'input pixels is missing'],
    [[encoded], 'input facts is missing'],
  ])('rejects a request that does not fit (%#)', async (request, message) => {
    const { status, error } = await infer('photo', request)
    expect([status, error]).toEqual([400, expect.stringContaining(message)])
  })

  it('describes each input in its metadata', async () => {
    expect(await (await served.app.request('/v2/models/photo')).json()).toMatchObject({
      inputs: [
        { name: 'facts', shape: [-1, 2], parameters: { columns: [{ name: 'age', optional: true }, SITE] } },
        { name: 'pixels', parameters: { image: { height: 1, width: 1 } } },
      ],
    })
  })
})

describe('padded lists', () => {
  const ids = (data: unknown[], shape?: number[]) => tensor('ids', 'INT64', data, shape)
  const gap = tensor('gap', 'FP32', [50])

  it.each<[string, object[] | RequestInit, number[]]>([
    ['one list', [ids([9, 4]), gap], [9, 4, 9, 1, 1, 0, 1, 0]],
    ['a full list without its mask', [ids([1, 2, 3], [1, 3]), gap], [1, 2, 3, 1, 1, 1, 1, 0]],
    [
      'a list in binary',
      asBinary([gap, ids([], [1, 1])], new Uint8Array(BigInt64Array.of(7n).buffer)),
      [7, 9, 9, 1, 0, 0, 1, 0],
    ],
    [
      'lists of different lengths',
      [ids([[], [1, 2, 3]], [2, 3]), tensor('gap', 'FP32', [[30, 60], []], [2, 2])],
      [9, 9, 9, 0, 0, 0, -1, 2, 1, 2, 3, 1, 1, 1, 0, 0],
    ],
    [
      "a tokenizer's mask",
      [ids([5, 0], [1, 2]), tensor('mask', 'INT64', [1, 0], [1, 2]), gap],
      [5, 0, 9, 1, 0, 0, 1, 0],
    ],
  ])('predicts from %s', async (_, request, values) => {
    expect(await infer('tokens', request)).toMatchObject({ values, warning: null })
  })

  it('warns of a list that it cuts', async () => {
    const { values, warning } = await infer('tokens', [ids([1]), tensor('gap', 'FP32', [50, 60, 70])])
    expect([values, warning]).toEqual([
      [1, 9, 9, 1, 0, 0, 1, 2],
      expect.stringContaining('only its start was used'),
    ])
  })

  it.each([
    [ids([1, 2, 3, 4]), 400, 'column "ids": list 0 has 4 values, but the model takes at most 3'],
    [ids([[1], 2], [2, 1]), 400, 'send one list per row'],
    [ids([1, 2, 3], [2, 2]), 400, '3 elements given, 4 expected'],
    [ids([[1, 2, 3]], [1, 1]), 400, 'shape [1, 1] does not describe its data'],
    [ids([[1, 2]], [1, 3]), 400, 'shape [1, 3] does not describe its data'],
    [ids([], [1e12, 0]), 413, 'memory'],
  ])('rejects lists that do not fit (%#)', async (lists, code, message) => {
    const { status, error } = await infer('tokens', [lists, gap])
    expect([status, error]).toEqual([code, expect.stringContaining(message)])
  })

  const mask = (...shape: [number, number]) =>
    tensor('mask', 'BOOL', Array<boolean>(shape[0] * shape[1]).fill(true), shape)
  const gaps = tensor('gaps', 'FP32', [1, 2, 3, 4], [2, 2])

  it.each([
    [[ids([1, 2], [1, 2]), mask(1, 1), gap], 'mask mask must have one value for each value of "ids"'],
    [[ids([1, 2], [1, 2]), mask(1, 3), gap], 'mask mask must have one value for each value of "ids"'],
    [[ids([1, 2, 3, 4, 5, 6], [2, 3]), mask(1, 3), gaps], 'different batch sizes: 2, 1'],
  ])('rejects a mask that contradicts its lists (%#)', async (request, message) => {
    const { status, error } = await infer('tokens', request)
    expect([status, error]).toEqual([400, expect.stringContaining(message)])
  })
})
