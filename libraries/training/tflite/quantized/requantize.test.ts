import { describe, expect, it } from 'vitest'

import { computeDigest } from '#util/digest.ts'
import { type Encoding, readGrid, readGrids, toRange, writeGrids } from '../file/encoding.ts'
import { listTensors, readValues, type Tensor, type TfliteModel } from '../file/model.ts'
import { readTflite } from '../file/read.ts'
import { importTflite, toOnnx } from '../import.ts'
import { readFixture } from '../testing/fixtures.ts'
import { fuzzQuantization } from '../testing/fuzz.ts'
import { isSupported } from '../translate.ts'
import { listNotes } from './describe.ts'
import { getWidth, requantize } from './requantize.ts'
import { findScaleGroups } from './scale-groups.ts'
import { openSource } from './source.ts'
import { openVersion } from './version.ts'

const INTEGER = ['int8', 'int8-mlp', 'int8-resnet', 'int8-unet', 'uint8-ds-cnn']
const ALL = [...INTEGER, 'dynamic-range', 'float16']
const WIDER = Array.from({ length: 100 }, (_, index) => 1 + index / 10)

const read = (file: Uint8Array): TfliteModel => readTflite(file, isSupported)
const encodingOf = (tensor: Tensor | undefined): Encoding => tensor?.encoding ?? expect.fail()
const gridOf = (tensor: Tensor | undefined) => tensor?.encoding && readGrid(tensor.encoding)

function train(name: string, change = (value: number, _weight: string) => 3 * value + 0.01, ranges = WIDER) {
  const source = readFixture(name)
  const entries = [...openVersion(toOnnx(source)).weights]
  const weights = new Map(
    entries.map(([weight, values]) => [weight, values.map((value) => change(value, weight))]),
  )
  return { source, weights, form: requantize(source, weights, ranges).file }
}

/** Returns the file without its weights and quantization parameters. */
function blank(bytes: Uint8Array): string {
  const { file, stored } = openSource(bytes)
  for (const { encoding } of listTensors(stored.model))
    for (const field of ['scales', 'zeroPoints', 'lows', 'highs'] as const) encoding?.[field].fill(0)
  for (const { encoding, data } of stored.weights) (encoding?.data ?? data)?.fill(0)
  return computeDigest(file)
}

function editFixture(name: string, edit: (model: TfliteModel) => void): Uint8Array {
  const file = readFixture(name)
  edit(read(file))
  return file
}

describe('a trained form', () => {
  it.each(ALL)('of %s has the trained weights, and otherwise differs only in internal scales', (name) => {
    const { source, weights, form } = train(name)
    expect(blank(form)).toBe(blank(source))
    const listPortGrids = ({ inputs, outputs }: TfliteModel) => [...inputs, ...outputs].map(gridOf)
    expect(listPortGrids(read(form))).toEqual(listPortGrids(read(source)))
    for (const weight of openSource(form).stored.weights) {
      const step = Math.max(
        0.004,
        ...(weight.encoding ? readGrids(weight.encoding) : []).map(({ scale }) => scale),
      )
      const errors = (readValues(weight) as Float32Array).map((value, at) =>
        Math.abs(value - weights.get(weight.name)![at]!),
      )
      expect(Math.max(...errors)).toBeLessThan(0.51 * step)
    }
  })

  it.each(INTEGER)(
    'of %s keeps tied and prescribed scales, and scales each bias by its input and kernel',
    (name) => {
      const { source, form } = train(name)
      const select = (file: Uint8Array, pattern: RegExp) =>
        read(file).operators.filter((each) => pattern.test(each.name))
      for (const { inputs, outputs } of select(form, /POOL|RESHAPE|CONCAT|RESIZE|PAD/))
        for (const input of inputs.filter(gridOf)) expect(gridOf(input)).toEqual(gridOf(outputs[0]))
      const listOutputs = (file: Uint8Array, pattern: RegExp) =>
        select(file, pattern).map(({ outputs }) => gridOf(outputs[0]))
      expect(listOutputs(form, /SOFTMAX|TANH|LOGISTIC/)).toEqual(listOutputs(source, /SOFTMAX|TANH|LOGISTIC/))
      expect(listOutputs(form, /CONV|FULLY/)).not.toEqual(listOutputs(source, /CONV|FULLY/))
      for (const { input, kernel, bias } of findScaleGroups(openSource(form)).layers.filter(
        (each) => each.bias?.encoding,
      )) {
        const products = readGrids(kernel.encoding).map(({ scale }) =>
          Math.fround(scale * readGrid(input.encoding).scale),
        )
        expect(readGrids(encodingOf(bias)).map(({ scale }) => scale)).toEqual(products)
      }
    },
  )

  it('stays within the ratio of scales that LiteRT loads, however large its weights are', () => {
    const { layers } = findScaleGroups(openSource(train('int8', (value) => 1e7 * value, []).form))
    const ratios = layers.map(
      ({ input, kernel, output }) => (gridOf(input)!.scale * gridOf(kernel)!.scale) / gridOf(output)!.scale,
    )
    expect(ratios.map(Math.round)).toEqual([255, 255, 255])
  })

  it.each([
    ['ABS', false, [1, 1, 1, 1], false],
    ['RELU6', false, [1, 1, 1, 1], true],
    ['RELU6', true, [1, 2, 1], false],
    ['NEG', false, [1, 1], false],
  ])('groups the scales around %s (equal in the source: %s)', (name, isEqual, sizes, warns) => {
    const source = openSource(readFixture('int8-mlp'))
    const { inputs, outputs } = Object.assign(source.stored.model.operators[2]!, { name })
    if (isEqual) writeGrids(encodingOf(outputs[0]), readGrids(encodingOf(inputs[0])))
    expect(findScaleGroups(source).groups.map(({ length }) => length)).toEqual(sizes)
    expect(listNotes(source).join().includes('Micro does not')).toBe(warns)
  })

  it('keeps the bias of a channel whose weights have vanished', () => {
    const { form } = train('int8-mlp', (_, weight) => (weight.endsWith('bias') ? 50 : 0))
    expect(readValues(read(form).operators[0]!.inputs[2]!)[0]).toBeCloseTo(50, 3)
  })

  it.each([
    ['keeps a range that suffices', [0, 0.6], 1],
    ['keeps a range that no node has measured', [0, 0], 1],
    ['widens a range', [0, 3], 3],
    ['narrows a range to twice the need', [0, 0.1], 0.2],
  ])('%s', (_, ranges, factor) => {
    const { source, form } = train('int8-mlp', undefined, ranges)
    const [before, after] = [source, form].map((file) =>
      getWidth(encodingOf(read(file).operators[0]?.outputs[0])),
    )
    expect(after! / before!).toBeCloseTo(factor, 5)
  })

  it('keeps a side that only rare samples reach, such as the logit of a rare class', () => {
    const { form } = train('int8-mlp', undefined, [0, 0, 0, 0, 2, 0])
    const logits = encodingOf(read(form).operators.at(-1)?.inputs[0])
    expect(toRange(logits, readGrid(logits))[1]).toBeGreaterThan(0.2)
  })

  // A stored version keeps its form and its evaluation only while both stay the same.
  it('is imported and built as the first release of the format did', () => {
    const files = ALL.flatMap((name) => [toOnnx(readFixture(name)), train(name).form])
    expect(computeDigest(Buffer.concat(files))).toBe(
      'sha256:107d9c177cf851aa9b0e87ea76ce9075b75eb8508f85a17cac2bb6afe75a9c9f',
    )
  })
})

describe('importing a quantized file', () => {
  it.each([
    [
      'int8-mlp',
      /full-integer.*3 int8 per channel, 3 int32 per channel.*input "x" is int8 with scale 0\.0078/,
    ],
    ['uint8-ds-cnn', /is uint8 with scale 0\.00390625 and zero point 0/],
    ['dynamic-range', /dynamic-range quantization/],
    ['float16', /dequantized constants: 3 float16/],
    ['int8', /without a bias in the quantized file train without one: 3/],
    ['int8-unet', /share their bytes in the quantized file stay fixed: "conv2d.bias"/],
  ])('says what it did with %s', (name, expected) => {
    expect(importTflite(readFixture(name)).notes.join()).toMatch(expected)
  })

  it.each([
    ['int8-resnet', 2, 6, 3],
    ['int8-resnet', 2, 2, 1],
    ['int8-mlp', 1, 2, 0],
  ])('%s: operator %d with a range from 0 to %d gets the activation %d', (name, index, high, activation) => {
    const file = editFixture(name, ({ operators }) => {
      writeGrids(encodingOf(operators[index]?.outputs[0]), [{ scale: high / 255, zeroPoint: -128 }])
    })
    expect(openSource(file).trained.model.operators[index]?.options).toMatchObject({ activation })
  })

  it.each([8, 0])('rejects a bias with %d times its scale', (factor) => {
    const file = editFixture('int8-mlp', ({ operators }) => {
      const bias = encodingOf(operators[0]?.inputs[2])
      writeGrids(
        bias,
        readGrids(bias).map(({ scale }) => ({ scale: factor * scale, zeroPoint: 0 })),
      )
    })
    expect(() => importTflite(file)).toThrow('is not that of its input times that of its kernel')
  })

  it.each([
    [NaN, 0],
    [-1, 0],
    [Infinity, 0],
    [1, 128],
  ])('rejects the scale %s with the zero point %d', (scale, zeroPoint) => {
    const file = editFixture('int8-mlp', ({ inputs }) => {
      writeGrids(encodingOf(inputs[0]), [{ scale, zeroPoint }])
    })
    expect(() => importTflite(file)).toThrow(`has the scale ${scale} and the zero point ${zeroPoint}`)
  })

  it('rejects or rewrites every file with damaged quantization parameters', async () => {
    const { accepted, rejected } = await fuzzQuantization(300, 1)
    expect(Math.min(accepted, rejected)).toBeGreaterThan(30)
  })
})
