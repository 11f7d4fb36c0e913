import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { toBinary } from '@bufbuild/protobuf'
import { type GraphProto, ModelProtoSchema } from 'onnx-buf'
import { afterAll, expect, it } from 'vitest'
import { extractTflite, readTfliteOmission } from '#federation/artifact/tflite-form.ts'
import type { FormSettings, OutputFile } from '#federation/coordinator/compiler.ts'
import { computeDigest } from '#util/digest.ts'
import { withMetadata } from '#training/onnx/proto/metadata.ts'
import { decodeModel } from '#training/onnx/read.ts'
import { readRecord } from '#training/tflite/quantized/record.ts'
import { FORM_KEY, writeRecipe } from '#training/tflite/recipe.ts'
import { readFixture } from '#training/tflite/testing/fixtures.ts'
import { admit } from '../admit.ts'
import { compileTensors } from '../compile-tensors.ts'
import { compile } from '../compile.ts'
import { createOutputWriter } from '../output.ts'
import { publish } from '../publish.ts'
import { compare } from '../signature/compare.ts'
import { withQuantizedForm } from './form.ts'

const folder = await mkdtempDisposable(join(tmpdir(), 'tributary-form-'))
afterAll(() => folder.remove())
const output = createOutputWriter(join(folder.path, 'file'))
const save = async (bytes: Uint8Array): Promise<string> => (await output(bytes)).path

const SOURCE = readFixture('int8-mlp')
const OPTED_IN = { plan: { offerUnevaluated: true } }
const fallback = { path: await save(Buffer.from('last good form')), version: 7 }

async function push(file: Uint8Array, form: FormSettings = {}, data?: object): Promise<Buffer> {
  const { described } = await admit(
    { kind: 'admit', model: await save(file), data: data ? JSON.stringify(data) : '', form },
    output,
  )
  return readFile((described as OutputFile).path)
}

function edit(onnx: Uint8Array, change: (graph: GraphProto) => unknown): Uint8Array {
  const model = decodeModel(Buffer.from(onnx))
  change(model.graph ?? expect.fail())
  return toBinary(ModelProtoSchema, model)
}

const clearWeight = (onnx: Uint8Array, index: number) =>
  edit(onnx, ({ initializer }) => initializer[index]?.rawData.fill(0))

/** Returns a version whose form has this accuracy, against 0.9 in float32. */
async function train(accuracy: number): Promise<{ version: Uint8Array; form: Uint8Array }> {
  const trained = clearWeight(await push(SOURCE), 1)
  const ranges = [0, 3]
  const form = extractTflite(await withQuantizedForm(trained, OPTED_IN, { ranges })) ?? expect.fail()
  const evaluation = {
    digest: computeDigest(form),
    nodes: 2,
    samples: 50,
    float32: { accuracy: 0.9 },
    quantized: { accuracy },
  }
  return {
    form,
    version: await withQuantizedForm(trained, { fallback }, { ranges, nextRanges: [0, 4], evaluation }),
  }
}

it.each(['int8', 'int8-unet', 'uint8-ds-cnn', 'dynamic-range', 'float16'])(
  'offers a pushed %s file as it is',
  async (name) => {
    const version = await push(readFixture(name), { fallback })
    expect(extractTflite(version)).toEqual(readFixture(name))
    expect(readRecord(version)?.verdict).toEqual({ state: 'Imported', offered: true })
  },
)

it('keeps data settings out of the form, and rejects learned ones in both forms', async () => {
  const version = await push(
    SOURCE,
    {},
    { columns: [{ name: 'a', size: 4, center: 1, width: 2 }], classes: ['x', 'y', 'z'] },
  )
  expect(extractTflite(version)).toEqual(SOURCE)
  const learned = { columns: [{ name: 'a', size: 4, learnt: { scale: true } }] }
  await expect(push(SOURCE, {}, learned)).rejects.toThrow('(column "a") cannot be learned')
  await expect(push(version, {}, { labelScale: { learnt: true } })).rejects.toThrow(
    '(the label) cannot be learned',
  )
})

it('keeps the digest of a good version that is promoted, whatever recipe it brings along', async () => {
  const { version, form } = await train(0.9)
  expect(extractTflite(version)).toEqual(form)
  expect(await push(withMetadata(version, FORM_KEY, writeRecipe([{ bytes: SOURCE }])))).toEqual(version)
})

it('decides again when a withheld version is pushed', async () => {
  const { version, form } = await train(0.8)
  expect(String(extractTflite(version))).toBe('last good form')
  expect(readRecord(version)?.verdict).toMatchObject({ state: 'Failed', fallbackVersion: 7 })
  expect(readTfliteOmission(await push(version))).toContain('its accuracy is 0.8, against 0.9 in float32')
  expect(extractTflite(await push(version, { plan: { worseByAtMost: 0.1 } }))).toEqual(form)
})

it('does not let an edited file keep its evaluation', async () => {
  const { version } = await train(0.9)
  expect(readRecord(await push(clearWeight(version, 0)))?.verdict).toMatchObject({
    state: 'Unevaluated',
    offered: false,
  })
  const other = edit(version, ({ node }) =>
    Object.assign(node.find(({ opType }) => opType === 'Tanh') ?? {}, { opType: 'Relu' }),
  )
  expect(readTfliteOmission(await push(other, OPTED_IN))).toContain('Relu, differs')
})

it("offers a container trainer's form only on request, with the last measured ranges", async () => {
  const model = await save((await train(0.9)).version)
  const compiled = await compileTensors(model, { configuration: '', trainer: { runningState: [] } }, output)
  const parameters = await save(new Uint8Array(compiled.parameters.byteLength).fill(60))
  const parts = {
    model,
    parameters,
    manifest: (compiled.manifest as OutputFile).path,
    formResults: { note: 'a cause' },
  }
  const run = async (form: FormSettings) => readFile((await publish({ ...parts, form }, output)).path)
  expect(String(extractTflite(await run({ fallback })))).toBe('last good form')
  const offered = await run(OPTED_IN)
  expect(extractTflite(offered)).toHaveLength(SOURCE.length)
  expect(readRecord(offered)).toMatchObject({
    ranges: [0, 4],
    verdict: { state: 'Unevaluated', offered: true, note: 'a cause' },
  })
})

it.each([
  ['int8-mlp', /^$/],
  [
    'int8',
    /"x" is float32, and was int8 with scale 0\.0078.*; "output_0" is float32, and was .*\(0 to 0.996\)/,
  ],
  ['mlp', /the file is float32, with the scales of spec.inputs built in, and was full-integer/],
])('warns if %s differs from what the firmware expects', async (name, expected) => {
  const current = await save(await push(SOURCE))
  const next = await save(await push(readFixture(name)))
  const { differences, warning = '' } = await compare({ current, next, data: '' }, output)
  expect(differences).toBeUndefined()
  expect(warning).toMatch(expected)
})

it.each([
  [{ mean: [0.5], std: [0.5] }, /^$/],
  [{}, /pixels from 0 to 1, but the quantized input covers -\S+ to/],
])('compares the image settings %j with the range of the input', async (image, expected) => {
  const model = await save(await push(readFixture('int8-resnet'), {}, { image }))
  const configuration = JSON.stringify({
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD' },
    batchSize: 1,
  })
  const { warnings = [] } = await compile(
    { kind: 'compile', model, settings: { configuration, evaluatesForm: true } },
    output,
  )
  expect(warnings.join()).toMatch(expected)
})

it('asks for an upgrade if the record is newer', async () => {
  await expect(
    push(withMetadata(await push(SOURCE), 'tributary.quantization', '{"formatVersion":2}')),
  ).rejects.toThrow('newer release')
})
