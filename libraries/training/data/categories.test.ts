import { describe, expect, it } from 'vitest'
import { compileTraining } from '../compiler/compile.ts'
import { applyDataSettings } from './data.ts'
import { floatTensor, int } from '../graph/graph.ts'
import * as ort from '../onnx/onnx-runtime.ts'
import { readModel } from '../onnx/read.ts'
import { modelBytes, node, weight, x } from '../testdata/models.ts'

const wind = { name: 'wind', categories: ['N', 'E', 'S', 'W'] }
const COLUMNS = [{ name: 'speed', center: 20, width: 5 }, wind, { name: 'rain' }]

/** A model whose output reveals each input value: x · [1, 10, 100, …]. */
function positions(width: number): Uint8Array {
  const factors = Array.from({ length: width }, (_, place) => 10 ** place)
  return modelBytes({
    nodes: [node('MatMul', ['x', 'w'], 'y')],
    initializers: { w: floatTensor(factors, [width, 1]) },
    inputs: [x('batch', width)],
  })
}

async function run(model: Uint8Array, rows: readonly (readonly number[])[]): Promise<number[]> {
  const session = await ort.InferenceSession.create(model)
  const input = new ort.Tensor('float32', rows.flat(), [rows.length, rows[0]?.length ?? 0])
  const { y } = await session.run({ x: input })
  return [...(y!.data as Float32Array)]
}

const applyColumns = (model: Uint8Array, columns: readonly object[]) =>
  applyDataSettings(model, JSON.stringify({ columns }))

describe('categorical columns', () => {
  it('one-hot encodes the category index inside the model', async () => {
    const rows = [
      [25, 0, 2],
      [20, 3, 3],
    ]
    expect(await run(applyColumns(positions(6), COLUMNS), rows)).toEqual([200011, 310000])
  })

  it('encodes a missing value as all zeros', async () => {
    const columns = [{ ...wind, optional: true }, { name: 'rain' }]
    expect(await run(applyColumns(positions(5), columns), [[NaN, 2]])).toEqual([20000])
  })

  it('passes the index through if the model has one input for the column', async () => {
    expect(await run(applyColumns(positions(3), COLUMNS), [[25, 3, 2]])).toEqual([231])
  })

  it('trains only the original weights when rows have one value per column', async () => {
    const model = modelBytes({
      nodes: [
        node('Gemm', ['x', 'w1', 'b1'], 'h'),
        node('Relu', ['h'], 'r'),
        node('MatMul', ['r', 'w2'], 'y'),
      ],
      initializers: { w1: weight(6, 4), b1: weight(4), w2: weight(4, 2) },
      inputs: [x('batch', 6)],
    })
    const settings = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 4 } as const
    const { manifest } = await compileTraining(readModel(applyColumns(model, COLUMNS)), settings)
    expect(manifest.parameters.map(({ name, shape }) => [name, ...shape])).toEqual([
      ['w1', 6, 4],
      ['b1', 4],
      ['w2', 4, 2],
    ])
    expect(manifest.input.shape).toEqual([4, 3])
  })

  it('supports an index that feeds an embedding', async () => {
    const model = modelBytes({
      nodes: [
        node('Gather', ['x', 'first'], 'index', { axis: int(1) }),
        node('Cast', ['index'], 'whole', { to: int(7) }),
        node('Gather', ['table', 'whole'], 'y'),
      ],
      initializers: { first: { type: 'int64', shape: [], data: BigInt64Array.of(1n) }, table: weight(4, 2) },
      inputs: [x('batch', 3)],
    })
    const settings = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 4 } as const
    const { manifest } = await compileTraining(readModel(applyColumns(model, COLUMNS)), settings)
    expect(manifest.parameters.map(({ name }) => name)).toEqual(['table'])
  })

  it.each([
    {
      what: 'the wrong input width',
      model: positions(5),
      columns: COLUMNS,
      says: '2 numeric columns and 4 categories, which is 6 inputs one-hot encoded, or 3 as indices; the model takes 5',
    },
    {
      what: 'a label input whose loss is not per sample',
      model: modelBytes({
        inputs: [x('batch', 6), { ...x('batch', 6), name: 'label' }],
        nodes: [
          node('Relu', ['x'], 'y'),
          node('Sub', ['y', 'label'], 'd'),
          node('ReduceMean', ['d'], 'loss'),
        ],
        outputs: ['y', 'loss'],
      }),
      columns: COLUMNS,
      says: "one value per sample (reduction='none')",
    },
    {
      what: 'a duplicate category',
      model: positions(2),
      columns: [{ name: 'wind', categories: ['N', 'N'] }],
      says: 'column "wind" has the category "N" twice',
    },
    {
      what: 'an index input for an optional column',
      model: positions(1),
      columns: [{ ...wind, optional: true }],
      says: 'column "wind": missing NoCategory needs an input for each category',
    },
  ])('rejects an unsuitable model: $what', ({ model, columns, says: message }) => {
    expect(() => applyColumns(model, columns)).toThrow(message)
  })
})
