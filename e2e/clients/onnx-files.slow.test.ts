// Runs the official ONNX checker on every ONNX file that Tributary writes for the test models.
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'

import { afterAll, beforeAll, expect, it } from 'vitest'
import { z } from 'zod'

import { run } from '#build/common/run.ts'
import { compileTraining, publishModel, readModel } from '#training/index.ts'
import { buildIrVersion3Model } from '#training/testdata/ir-version-3.ts'
import { withOutputTypes } from '#training/onnx/output-types.ts'

import { ensureClientsPython } from './python.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'

const TRAINING = new URL('../../libraries/training/', import.meta.url)
const RUNS = ['torch', 'tensorflow', 'sklearn']
  .map((framework) => `zoo/${framework}.jsonl`)
  .concat(['training', 'layers', 'transformers'].map((set) => `testdata/${set}.jsonl`))

const Configuration = z.record(z.string(), z.unknown())
const Golden = z.union([
  z.object({
    files: z.array(z.object({ file: z.string(), frozen: z.array(z.string()).default([]) })),
    configuration: Configuration,
  }),
  z.object({ model: z.string(), configuration: Configuration }),
])

interface Job {
  readonly model: Uint8Array
  readonly configuration: Parameters<typeof compileTraining>[1]
}

let folder: string
let python: string
let written = 0

beforeAll(async () => {
  python = await ensureClientsPython()
  folder = await mkdtemp(path.join(tmpdir(), 'onnx-files-'))
}, 300_000)
afterAll(async () => await rm(folder, { recursive: true }))

async function write(name: string, bytes: Uint8Array): Promise<void> {
  written++
  await writeFile(path.join(folder, `${name.replaceAll('/', '-')}-${written}.onnx`), bytes)
}

async function writeAll(name: string, { model, configuration }: Job): Promise<void> {
  const { manifest, trainingStep, evaluation, gpuStep, initialParameters } = await compileTraining(
    readModel(model),
    configuration,
  )
  await write(`${name}-training`, trainingStep)
  if (gpuStep) await write(`${name}-gpu`, gpuStep)
  await write(`${name}-evaluation`, evaluation)
  await write(`${name}-published`, await publishModel(model, manifest, initialParameters))
}

/** Returns jobs keyed by model name; one training configuration per model is enough. */
async function readJobs(file: string): Promise<[string, Job][]> {
  const lines = (await readFile(new URL(file, TRAINING), 'utf8')).trim().split('\n')
  const jobs = lines.flatMap((line) => {
    const golden = Golden.parse(JSON.parse(line))
    const files = 'files' in golden ? golden.files : [{ file: golden.model, frozen: [] }]
    return files.map((one) => ({ ...one, configuration: golden.configuration }))
  })
  return await Promise.all(
    jobs.map(async ({ file: name, frozen, configuration }): Promise<[string, Job]> => {
      const model = await readFile(new URL(name, new URL(file, TRAINING)))
      return [name, { model, configuration: { frozen, ...configuration } as Job['configuration'] }]
    }),
  )
}

async function pack(name: string): Promise<void> {
  written++
  const out = path.join(folder, `${name}-packed.onnx`)
  const file = new URL(`zoo/sklearn/${name}.onnx`, TRAINING).pathname
  await run(process.execPath, [CLI_PROGRAM, 'model', 'pack', file, '--out', out])
}

it('writes only ONNX files that pass the ONNX checker', async () => {
  const jobs = new Map((await Promise.all(RUNS.map(readJobs))).flat())
  for (const name of ['torch/tokens-script.onnx', 'torch/resnet-script.onnx']) {
    const { model, configuration } = jobs.get(name)!
    const adapters = { type: 'LoRA', baseWeights: 'Int8' } as const
    jobs.set(`${name}-adapters`, {
      model,
      configuration: { ...configuration, frozen: [], adapters, device: 'GPU' },
    })
  }
  for (const [name, job] of jobs) await writeAll(name, job)
  const configuration = {
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'SGD' },
    batchSize: 4,
  } as const
  await writeAll('old', { model: await withOutputTypes(buildIrVersion3Model()), configuration })
  // These models cover two cases: an untyped output, and a sequence-of-maps output that is converted to a tensor.
  await Promise.all(['logistic-default', 'binary'].map(pack))
  const script = new URL('onnx_files.py', import.meta.url).pathname
  expect(JSON.parse(await run(python, [script, folder]))).toEqual({ checked: written, complaints: {} })
}, 240_000)
