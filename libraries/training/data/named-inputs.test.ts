import { describe, expect, it } from 'vitest'
import { int, type ValueInfo } from '../graph/graph.ts'
import * as ort from '../onnx/onnx-runtime.ts'
import { readModel } from '../onnx/read.ts'
import { modelBytes, node } from '../testdata/models.ts'
import { descriptionIn } from './data-description.ts'
import { applyDataSettings, listUnlearnedScales, prepareForServing, withLearnedScales } from './data.ts'
import { listSurveyedColumns } from './learned-scales.ts'
import { warnAboutNormalization } from './normalization-warnings.ts'

const input = (name: string, shape: number[], type: ValueInfo['type'] = 'float32'): ValueInfo => ({
  name,
  type,
  shape: ['batch', ...shape],
})

/** The output is the concatenation of the inputs, as the user's layers get them. */
function echo(...inputs: ValueInfo[]): Uint8Array {
  const nodes = inputs.flatMap(({ name }) => [
    node('Cast', [name], `${name}_float`, { to: int(1) }),
    node('Flatten', [`${name}_float`], `${name}_flat`),
  ])
  const flat = inputs.map(({ name }) => `${name}_flat`)
  return modelBytes({ inputs, nodes: [...nodes, node('Concat', flat, 'y', { axis: int(1) })] })
}

async function run(model: Uint8Array, feeds: Record<string, number[] | bigint[]>): Promise<number[]> {
  const session = await ort.InferenceSession.create(model)
  const tensors = Object.entries(feeds).map(([name, values]) => [
    name,
    new ort.Tensor(typeof values[0] === 'bigint' ? 'int64' : 'float32', values, [1, values.length]),
  ])
  const { y } = await session.run(Object.fromEntries(tensors) as Record<string, ort.Tensor>)
  return [...(y!.data as Float32Array)]
}

const MODEL = echo(input('numbers', [2]), input('kind', [1], 'int64'), input('more', [3]))
const learnt = { scale: true, substitute: true }
const a = { name: 'a', optional: true, substitute: 0, learnt }
const color = { name: 'color', categories: ['red', 'green'] }
const numbers = { name: 'numbers', columns: [{ name: 'b', center: 1, width: 2 }, a] }
const kind = { name: 'kind', columns: [color] }
const more = { name: 'more', columns: [color, { name: 'b', learnt: { scale: true } }] }
const statistics = (mean: number, deviation: number) => ({ count: 50, missing: 0, mean, deviation })

describe('named inputs', () => {
  const data = JSON.stringify({ inputs: [kind, numbers, more] })
  const admitted = applyDataSettings(MODEL, data)
  const surveyed = withLearnedScales(admitted, data, [statistics(0, 0), statistics(3, 4), statistics(10, 5)])

  it('survey a shared column once, and scale or encode it as each input declares', async () => {
    expect(listSurveyedColumns(data)).toEqual([
      { name: 'b', place: 1 },
      { name: 'a', place: 2 },
    ])
    expect(listUnlearnedScales(admitted, data)).toEqual(['column "a"', 'column "b"'])
    expect(listUnlearnedScales(surveyed, data)).toEqual([])
    expect(await run(surveyed, { numbers: [11, NaN], kind: [1n], more: [1, 11] })).toEqual([5, 0, 1, 0, 1, 2])
  })

  it('are described in the order of the spec, with the sizes of arrays', () => {
    const inputs = [{ name: 'more', columns: [{ name: 'v' }] }, kind, numbers]
    expect(descriptionIn(applyDataSettings(MODEL, JSON.stringify({ inputs })))).toEqual({
      inputs: [
        { name: 'more', columns: [{ name: 'v', size: 3 }] },
        kind,
        { name: 'numbers', columns: [{ name: 'b' }, { name: 'a', optional: true }] },
      ],
    })
  })

  it('accept a published version as a source, unless a scale differs', () => {
    expect(Buffer.compare(applyDataSettings(surveyed, data), surveyed)).toBe(0)
    const inputs = [kind, { ...numbers, columns: [{ name: 'b', width: 3 }, a] }, more]
    expect(() => applyDataSettings(surveyed, JSON.stringify({ inputs }))).toThrow(
      /^spec.inputs\[1\]: the model's input is already scaled, and column "b"/,
    )
  })

  it('give a model with one input the same bytes as an entry without a name', () => {
    const model = echo(input('numbers', [2]))
    expect(applyDataSettings(model, JSON.stringify({ inputs: [numbers] }))).toEqual(
      applyDataSettings(model, JSON.stringify({ columns: numbers.columns })),
    )
  })

  it("do not take the scaling of columns for an image's own normalization", () => {
    const inputs = [numbers, { name: 'photo', image: { mean: [127] } }]
    const model = applyDataSettings(
      echo(input('numbers', [2]), input('photo', [2, 2])),
      JSON.stringify({ inputs }),
    )
    expect(warnAboutNormalization(readModel(model))).toEqual([
      expect.stringMatching(/^spec.inputs\[1\].image.mean is 127/),
    ])
  })

  it.each([
    [
      [numbers, { ...kind, name: 'knid' }, more],
      'spec.inputs[1].name is "knid", but the model\'s inputs are "numbers", "kind", "more"; did you mean kind?',
    ],
    [[numbers, more], 'spec.inputs has no entry for the model\'s input "kind"'],
    [[numbers], 'spec.inputs has no entry for the model\'s input "kind", "more"'],
    [
      [numbers, kind, { ...more, columns: [{ name: 'b' }, { name: 'c' }] }],
      'spec.inputs[2] names 2 columns; input "more" takes 3 values',
    ],
    [[numbers, kind, { ...more, columns: [color] }], 'spec.inputs[2] has 0 numeric columns and 2 categories'],
    [
      [numbers, { ...kind, columns: [a] }, more],
      'spec.inputs[1]: cannot scale or impute columns: input "kind" has type int64',
    ],
    [
      [numbers, { ...kind, columns: [{ name: 'color' }] }, more],
      'spec.inputs[2]: column "color" has other categories, padding or size than in spec.inputs[1]',
    ],
    [
      [numbers, kind, { name: 'more', image: {} }],
      "spec.inputs[2].image: the model's input has shape [batch, 3]",
    ],
  ])('are rejected with a message that names the entry (%#)', (inputs, message) => {
    expect(() => applyDataSettings(MODEL, JSON.stringify({ inputs }))).toThrow(message)
  })
})

describe('an entry without a name', () => {
  it('scales and imputes across all inputs, and accepts the result as a source', async () => {
    const data = JSON.stringify({ columns: [...numbers.columns, color, { name: 'v', size: 3, width: 4 }] })
    const surveyed = withLearnedScales(applyDataSettings(MODEL, data), data, [
      statistics(0, 1),
      statistics(10, 5),
    ])
    expect(await run(surveyed, { numbers: [11, 20], kind: [1n], more: [4, 8, 12] })).toEqual([
      5, 2, 1, 1, 2, 3,
    ])
    expect(Buffer.compare(applyDataSettings(surveyed, data), surveyed)).toBe(0)
  })

  it('never takes the label of an own loss for a part of a scaled array', () => {
    const model = modelBytes({
      inputs: [input('x', [2]), input('target', [2])],
      nodes: [node('Relu', ['x'], 'y'), node('Sub', ['y', 'target'], 'loss')],
      outputs: ['y', 'loss'],
    })
    expect(() => prepareForServing(model, JSON.stringify({ columns: [{ name: 'v', width: 2 }] }))).toThrow(
      'Label inputs do not count if',
    )
  })
})
