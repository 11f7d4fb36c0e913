// Trains Keras models, and compares a real agent's answers with LiteRT's and OpenVINO's on the published files.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { run } from '#build/common/run.ts'
import { type EdgeProcess, startEdgeProcess } from '#edge-agent/testing/edge-process.ts'
import { publish, SIGNING } from '#edge-agent/testing/published-models.ts'
import { extractTflite, readTfliteOmission } from '#federation/artifact/tflite-form.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { TestHub } from '#federation/wire/testing/test-hub.ts'
import { readModel } from '#training/index.ts'
import { elementCount } from '#training/manifest.ts'
import { someNumbers } from '#training/testdata/models.ts'
import { maxAbsoluteError } from '#training/testing/zoo.ts'
import { readFixture } from '#training/tflite/testing/fixtures.ts'

import { ensureRuntimesPython } from './python.ts'
import { trainAndPublish, type Training } from './train.ts'

const TOLERANCE = 1e-5
const squared = { loss: { type: 'MeanSquaredError' } } as const
const pixel = (value: number): number => Math.floor(Math.abs(value) * 255)
const token = (value: number): number => Math.floor(Math.abs(value) * 19)
const standard = ['a', 'b', 'c', 'd'].map((name) => ({ name, learnt: { scale: true } }))
const PLAIN =
  'mlp cnn resnet ds-cnn mobilenet-v2 mobilenet-v3 conv1d transformer pretrained-transformer gru lstm'

const CASES: (Training & { name: string; fixture?: string })[] = [
  ...[...PLAIN.split(' '), 'fixed-batch', 'outside-buffers'].map((name) => ({ name })),
  ...['regression', 'autoencoder', 'upsampling', 'resizing'].map((name) => ({
    name,
    configuration: squared,
  })),
  ...['embedding', 'text-transformer'].map((name) => ({ name, toInput: token })),
  { name: 'unet', configuration: { loss: { type: 'BinaryCrossEntropy' } } },
  { name: 'two-inputs', configuration: { output: 'score' } },
  { name: 'rescaling', toInput: pixel },
  { name: 'standard', fixture: 'mlp', data: { columns: standard } },
  {
    name: 'scaled-label',
    fixture: 'regression',
    data: { columns: standard, labelScale: { learnt: true } },
    configuration: squared,
  },
  {
    name: 'image',
    fixture: 'mobilenet-v3',
    data: { image: { mean: [0.485, 0.456, 0.406], std: [0.229, 0.224, 0.225] } },
    toInput: pixel,
  },
  {
    name: 'anomaly',
    fixture: 'autoencoder',
    data: { columns: standard, reconstruct: true },
    configuration: squared,
  },
  {
    name: 'categories-and-gaps',
    fixture: 'mlp',
    data: {
      columns: [
        { name: 'speed', optional: true, center: 1, width: 2, substitute: 7 },
        { name: 'wind', categories: ['N', 'S', 'W'] },
      ],
    },
    toInput: (value, index) => (index === 2 ? NaN : index % 2 === 0 ? value : index % 3),
  },
  { name: 'lora', fixture: 'transformer', configuration: { adapters: { type: 'LoRA', rank: 2 } } },
  { name: 'frozen', fixture: 'resnet', configuration: { frozen: ['conv2d*'], cutBackbone: false } },
]

type Outputs = Record<string, number[]>
type Version = Awaited<ReturnType<typeof prepare>>

const folder = await mkdtemp(join(tmpdir(), 'tflite-'))
const versions: Version[] = []
let answers: Record<string, Outputs | string>[]
let hub: TestHub | undefined
let agent: EdgeProcess | undefined
let port: number

async function prepare({ name, fixture = name, ...training }: (typeof CASES)[number]) {
  const path = join(folder, name)
  const { onnx, losses } = await trainAndPublish(readFixture(fixture), training, path)
  await writeFile(`${path}.onnx`, onnx)
  await writeFile(`${path}.tflite`, extractTflite(onnx) ?? expect.fail(readTfliteOmission(onnx)))
  const inputs = readModel(onnx).inputs.map((input, index) => {
    const shape = input.shape.map((size) => (typeof size === 'number' ? size : 3))
    const data = Array.from(
      someNumbers(elementCount(shape), index + 7),
      training.toInput ?? ((value) => value),
    )
    return { ...input, shape, data }
  })
  const request = { onnx: `${path}.onnx`, tflite: `${path}.tflite`, inputs }
  return { name, losses, request, published: publish({ name, version: 2, model: onnx }) }
}

beforeAll(async () => {
  const python = await ensureRuntimesPython()
  const failures: string[] = []
  for (const each of CASES) {
    await prepare(each).then(
      (version) => versions.push(version),
      (error: unknown) => failures.push(`${each.name}: ${String(error)}`),
    )
  }
  if (failures.length > 0) throw new Error(failures.join('\n'))
  const models = versions.map(({ published }) => published.wanted)
  hub = await TestHub.start({
    distribution: {
      follow: (stream) => {
        stream.on('data', () => {})
        stream.on('error', () => {})
        stream.write({ models })
      },
    },
  })
  for (const { published } of versions)
    for (const bytes of [published.envelope, published.model]) hub.addBlob(bytes)
  port = await findStablePort()
  const flags = ['agent', '--state-folder', join(folder, 'state'), '--port', String(port)]
  agent = await startEdgeProcess(folder, flags, { hub: hub.endpoint, environment: SIGNING })
  const input = JSON.stringify(versions.map(({ request }) => request))
  const printed = await run(python, ['-B', join(import.meta.dirname, 'runtimes.py')], {
    input,
    timeoutMs: 300_000,
  })
  answers = JSON.parse(printed) as typeof answers
}, 900_000)

afterAll(async () => {
  await agent?.kill('SIGKILL')
  hub?.close()
  await rm(folder, { recursive: true })
})

async function askAgent({ name, request }: Version): Promise<{ name: string; data: number[] }[]> {
  const url = `http://127.0.0.1:${port}/v2/models/${name}`
  await expect.poll(async () => (await fetch(`${url}/ready`).catch(() => undefined))?.status).toBe(200)
  const inputs = request.inputs.map(({ type, ...input }) => ({
    ...input,
    datatype: type === 'int32' ? 'INT32' : 'FP32',
  }))
  const response = await fetch(`${url}/infer`, { method: 'POST', body: JSON.stringify({ inputs }) })
  expect(response.status, await response.clone().text()).toBe(200)
  const { outputs } = (await response.json()) as {
    outputs: { name: string; datatype: string; data: number[] }[]
  }
  return outputs.filter(({ datatype }) => datatype === 'FP32')
}

describe.each(CASES.map(({ name }, index) => ({ name, index })))('$name', ({ name: model, index }) => {
  // In a .tflite file, OpenVINO breaks ties between nearest pixels differently from LiteRT.
  const runtimes = ['LiteRT', 'OpenVINO, ONNX', ...(model === 'resizing' ? [] : ['OpenVINO, .tflite'])]

  it('learns with plain SGD', () => {
    const losses = versions[index]?.losses ?? []
    expect(losses.at(-1)).toBeLessThan(losses[0] ?? 0)
  })

  it.each(runtimes)('gives the answers of the agent in %s', async (runtime) => {
    const outputs = await askAgent(versions[index] ?? expect.fail())
    const got = answers[index]?.[runtime] ?? {}
    if (typeof got === 'string') expect.fail(got)
    expect(outputs).not.toEqual([])
    for (const { name, data } of outputs) {
      expect(got[name], `${name} among ${Object.keys(got).join()}`).toHaveLength(data.length)
      expect(maxAbsoluteError(got[name] ?? [], data)).toBeLessThan(TOLERANCE)
    }
  })
})
