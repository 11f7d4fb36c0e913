import { toBinary } from '@bufbuild/protobuf'
import { type GraphProto, ModelProtoSchema } from 'onnx-buf'
import { describe, expect, it } from 'vitest'

import { computeDigest } from '#util/digest.ts'
import { prepareForServing } from '../data/data.ts'
import { warnAboutNormalization } from '../data/normalization-warnings.ts'
import * as ort from '../onnx/onnx-runtime.ts'
import { withMetadata } from '../onnx/proto/metadata.ts'
import { decodeModel, readModel } from '../onnx/read.ts'
import { listTensors, type TfliteModel } from './file/model.ts'
import { readTflite } from './file/read.ts'
import { writeTflite } from './file/write.ts'
import { withTfliteForm } from './form.ts'
import { importTflite, toDescribedOnnx, toOnnx } from './import.ts'
import { applyRecipe, FORM_KEY, readOmission, writeRecipe } from './recipe.ts'
import { createFusedCnn, readFixture } from './testing/fixtures.ts'
import { fuzzImport } from './testing/fuzz.ts'
import { isSupported } from './translate.ts'

const SCALED = JSON.stringify({ columns: [{ name: 'a', size: 4, center: 1, width: 2 }] })

const admit = (file: Uint8Array, data = ''): Uint8Array =>
  withTfliteForm(prepareForServing(toOnnx(file, data), data))
const extract = (onnx: Uint8Array): Uint8Array =>
  applyRecipe(onnx, FORM_KEY) ?? expect.fail(readOmission(onnx))
const listWeights = (name: string): string[] => [...readModel(toOnnx(readFixture(name))).initializers.keys()]

function editMlp(edit: (model: TfliteModel) => Partial<TfliteModel>): Uint8Array {
  const model = readTflite(readFixture('mlp'), isSupported)
  return Buffer.concat(writeTflite({ ...model, ...edit(model) }).map(({ bytes }) => bytes))
}

describe('importing a .tflite file', () => {
  it.each([
    ['int16', /is quantized to int16; convert it with 8-bit integers/],
    ['flex', /Flex\) operators \("FlexErf"\): convert without SELECT_TF_OPS/],
    ['while', /control flow.*\(WHILE\): give recurrent layers unroll=True/],
  ])('rejects the %s model', (name, message) => {
    expect(() => importTflite(readFixture(name))).toThrow(message)
  })

  it.each([
    ['RFFT2D', /unsupported operators \(RFFT2D\): replace the layers/],
    ['UNSORTED_SEGMENT_PROD', /a fixed length/],
    ['CUSTOM', /custom operators/],
  ])('rejects the operator %s', (name, message) => {
    const file = editMlp(({ operators }) => ({ operators: operators.map((each) => ({ ...each, name })) }))
    expect(() => importTflite(file)).toThrow(message)
  })

  it.each([
    ['cnn', 'gives each layer its own bias', 'conv2d conv2d_1 dense'],
    ['regression', 'trains no constant of Normalization', 'dense dense_1 dense_2 dense_3'],
    ['two-inputs', 'keeps a shared layer shared', 'dense dense_1_1 dense_2'],
  ])('%s: %s', (name, _, layers) => {
    expect(listWeights(name)).toEqual(layers.split(' ').flatMap((each) => [`${each}.kernel`, `${each}.bias`]))
  })

  it('names fused layers correctly', () => {
    const { onnx } = importTflite(createFusedCnn())
    expect([...readModel(onnx).initializers.keys()]).toEqual(listWeights('cnn'))
  })

  it('unfolds Rescaling, and so warns if image divides the pixels again', () => {
    expect(importTflite(readFixture('rescaling')).notes.join()).toContain('Rescaling(1/255)')
    expect(importTflite(readFixture('cnn')).notes.join()).not.toContain('Rescaling')
    const model = readModel(admit(readFixture('rescaling'), JSON.stringify({ image: {} })))
    expect(warnAboutNormalization(model).join()).toContain('divideBy to 1')
  })

  it('rejects a published .tflite file whose scales would be applied twice', () => {
    const published = extract(admit(readFixture('mlp'), SCALED))
    expect(() => admit(published, SCALED)).toThrow('would be applied twice')
    expect(extract(admit(published))).not.toHaveLength(0)
  })

  it.each(['mlp', 'cnn', 'two-inputs', 'transformer', 'rescaling'])(
    'keeps the names in a published %s',
    (name) => {
      const again = readModel(toOnnx(extract(admit(readFixture(name)))))
      expect([...again.initializers.keys()]).toEqual(listWeights(name))
    },
  )

  it('gives both forms the scales and categories of each named input', async () => {
    const inputs = [
      { name: 'right', columns: [{ name: 'kind', categories: ['a', 'b', 'c', 'd'] }] },
      { name: 'left', columns: [{ name: 'a', size: 4, center: 1, width: 2, optional: true, substitute: 3 }] },
    ]
    const version = admit(readFixture('two-inputs'), JSON.stringify({ inputs }))
    const form = toDescribedOnnx(extract(version))
    const run = async (model: Uint8Array, left: number[], right: number[]) => {
      const session = await ort.InferenceSession.create(model)
      const feed = (values: number[]) => new ort.Tensor(Float32Array.from(values), [1, values.length])
      const { score } = await session.run({ left: feed(left), right: feed(right) })
      await session.release()
      return [...((score?.data ?? []) as Float32Array)].map((value) => value.toFixed(5))
    }
    const expected = await run(toOnnx(readFixture('two-inputs')), [2, 1, 0, -1], [0, 0, 1, 0])
    expect(expected).toHaveLength(3)
    for (const model of [version, form]) expect(await run(model, [5, NaN, 1, -1], [2])).toEqual(expected)
    expect(readModel(form).dataDescription).toEqual(readModel(version).dataDescription)
  })

  it('keeps the description of a published file only for serving it alone', () => {
    const version = admit(readFixture('mlp'), SCALED)
    const expected = readModel(version).dataDescription ?? expect.fail()
    expect(readModel(toDescribedOnnx(extract(version))).dataDescription).toEqual(expected)
    expect(readModel(toOnnx(extract(version))).dataDescription).toBeUndefined()
  })

  it('does not pad a 1 × 1 convolution of a variable size', () => {
    const { attributes } =
      readModel(toOnnx(readFixture('strided'))).nodes.find(({ op }) => op === 'Conv') ?? {}
    expect(attributes).toMatchObject({ pads: { value: [0, 0, 0, 0] } })
  })

  it('rejects a variable size whose padding would become negative', () => {
    const model = readTflite(readFixture('strided'), isSupported)
    const toPool = { name: 'MAX_POOL_2D', options: { strideH: 4, strideW: 4, filterH: 2, filterW: 2 } }
    const operators = model.operators.map((each, index) => (index === 0 ? { ...each, ...toPool } : each))
    const file = Buffer.concat(writeTflite({ ...model, operators }).map(({ bytes }) => bytes))
    expect(() => importTflite(file)).toThrow('its stride exceeds its window')
  })

  it('rejects a small file that expands into huge weights', () => {
    const file = editMlp(({ operators: [first] }) => {
      const kernel = {
        name: 'zeros',
        type: 'float32',
        shape: [2 ** 14, 4],
        data: new Uint8Array(2 ** 18),
      } as const
      return {
        operators: first
          ? Array.from({ length: 200 }, () => ({ ...first, inputs: [first.inputs[0], kernel] }))
          : [],
      }
    })
    expect(() => importTflite(file)).toThrow('once unshared')
  })

  it('rejects or imports every damaged file, within a bounded size', async () => {
    const { accepted, rejected, growth } = await fuzzImport(500, 1)
    expect(Math.min(accepted, rejected)).toBeGreaterThan(50)
    expect(growth).toBeLessThan(10)
  })

  // Stored versions keep their .tflite form only while the translation stays the same. See translate.ts.
  it('translates as the first release of the format did', () => {
    const names = [
      'conv1d',
      'ds-cnn',
      'gru',
      'mobilenet-v3',
      'text-transformer',
      'transformer',
      'unet',
      'upsampling',
    ]
    expect(computeDigest(Buffer.concat(names.map((name) => admit(readFixture(name)))))).toBe(
      'sha256:08e9ff65b1a391bb1fe2c7959446da7c3a2aee3d2e33a943019958026764e26c',
    )
  })
})

describe('the .tflite form', () => {
  it('keeps signature and metadata, adds the data description, and aligns constants to 16 bytes', () => {
    const file = extract(admit(readFixture('outside-buffers'), SCALED))
    const model = readTflite(file, isSupported)
    expect(model.signature).toMatchObject({ key: 'serving_default', inputs: [{ name: 'x' }] })
    expect(model.metadata.map(({ name }) => name)).toEqual(['min_runtime_version', 'tributary.data'])
    const offsets = listTensors(model).flatMap(({ data }) =>
      data ? [(data.byteOffset - file.byteOffset) % 16] : [],
    )
    expect(offsets).toEqual(Array(8).fill(0))
  })

  it('keeps an appended archive of associated files', () => {
    const archive = Buffer.from(
      'UEsDBBQAAAAAAAAAIQB9+SpPBAAAAAQAAAAKAAAAbGFiZWxzLnR4dHJlZApQSwECFAMUAAAAAAAAACEAffkqTwQAAAAEAAAACgAAAAAAAAAAAAAAgAEAAAAAbGFiZWxzLnR4dFBLBQYAAAAAAQABADgAAAAsAAAAAAA=',
      'base64',
    )
    const file = extract(admit(Buffer.concat([readFixture('mlp'), archive])))
    expect(readTflite(file, isSupported).archive).toEqual(archive)
  })

  it('leaves a version unchanged when it is admitted again', () => {
    const version = admit(readFixture('mlp'), SCALED)
    expect(computeDigest(admit(version, SCALED))).toBe(computeDigest(version))
  })

  it.each<[string, (graph: GraphProto) => unknown, string]>([
    [
      'an operator',
      ({ node }) => Object.assign(node.find(({ opType }) => opType === 'Tanh') ?? {}, { opType: 'Relu' }),
      'Relu, differs',
    ],
    ['the shape of a weight', ({ initializer }) => initializer[0]?.dims.reverse(), 'another shape'],
    ['the list of weights', ({ initializer }) => initializer.pop(), 'is missing'],
    ['the name of an input', ({ input }) => Object.assign(input[0] ?? {}, { name: 'z' }), 'other inputs'],
  ])('is omitted, with the reason, after an edit of %s', (_, edit, reason) => {
    const model = decodeModel(admit(readFixture('mlp')))
    edit(model.graph ?? expect.fail())
    const edited = admit(toBinary(ModelProtoSchema, model))
    expect(applyRecipe(edited, FORM_KEY)).toBeUndefined()
    expect(readOmission(edited)).toContain(reason)
  })

  it('replaces a recipe that the file brings along', () => {
    const version = admit(readFixture('mlp'))
    const forged = withMetadata(version, FORM_KEY, writeRecipe([{ bytes: readFixture('cnn') }]))
    expect(extract(admit(forged))).toEqual(extract(version))
  })

  it('asks for an upgrade if the recipe is newer', () => {
    const newer = withMetadata(admit(readFixture('mlp')), FORM_KEY, '{"formatVersion":2}')
    expect(() => applyRecipe(newer, FORM_KEY)).toThrow('newer release')
  })
})
