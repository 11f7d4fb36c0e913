// Runs the jobs of a container campaign in real compiler processes. tensors/ has the cases.
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { applyModelDelta } from '#federation/artifact/model-delta.ts'
import type { CompilerOutput, OutputFile } from '#federation/coordinator/compiler.ts'
import { TensorDescriptor } from '#federation/trainer/descriptor.ts'
import { DEFAULT_RUNNING_STATE } from '#federation/trainer/settings.ts'
import { decodeSafetensors, encodeSafetensors } from '#util/safetensors/file.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { withAnomalyThreshold } from '#training/data/anomaly-score.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import { applyDataSettings } from '#training/data/data.ts'
import { MLP, modelBytes, node, someNumbers, weight } from '#training/testdata/models.ts'
import { recordedFile } from '#training/testing/recorded.ts'
import { startTestCompiler } from '../testing/compiler.ts'

const dir = await mkdtemp(join(tmpdir(), 'container-trainer-'))
const compiler = startTestCompiler({ folder: dir })
afterAll(async () => {
  await compiler.close()
  await rm(dir, { recursive: true })
})

let files = 0
async function writeTemp(bytes: Uint8Array): Promise<string> {
  const path = join(dir, String(files++))
  await writeFile(path, bytes)
  return path
}

const getPath = (made: CompilerOutput | undefined): string => (made as OutputFile).path
const settings = {
  type: 'ContainerTraining',
  configuration: '{}',
  trainer: { runningState: DEFAULT_RUNNING_STATE },
} as const

describe('the compiler for a container trainer', () => {
  it('admits, describes and publishes a safetensors model, and encodes the version as a delta', async () => {
    const values = Float32Array.from(someNumbers(4096))
    const counter = {
      name: 'num_batches_tracked',
      dtype: 'I32',
      shape: [],
      data: Buffer.from([9, 0, 0, 0]),
    } as const
    const toFile = (): Uint8Array =>
      encodeSafetensors([{ name: 'w', dtype: 'F32', shape: [64, 64], data: toBytes(values) }, counter])
    const base = toFile()
    const model = await writeTemp(base)
    expect(await compiler.admit(model)).toEqual({ parameterCount: 4096 })

    const { manifest, base: constants, parameters, ...others } = await compiler.compile(model, settings)
    expect(others).toEqual({
      trainableCount: 4096,
      tensors: [{ shape: [64, 64], trainable: true }],
      warnings: [expect.stringContaining('records no order')],
    })
    expect(TensorDescriptor.parse(JSON.parse(await readFile(getPath(manifest), 'utf8'))).source).toBe(
      'safetensors',
    )
    const constantBytes = await readFile(getPath(constants))
    expect([decodeSafetensors(constantBytes).tensors, constants?.byteLength]).toEqual([
      [counter],
      constantBytes.length,
    ])
    expect((await readFile(getPath(parameters))).equals(toBytes(values))).toBe(true)

    values[7] = 42
    const trained = await writeTemp(toBytes(values))
    const next = getPath(await compiler.publish({ model, manifest: getPath(manifest), parameters: trained }))
    expect((await readFile(next)).equals(toFile())).toBe(true)
    const delta = await compiler.modelDelta({
      base: model,
      next,
      rounding: { manifest: getPath(manifest), deltas: [] },
    })
    const restored = await applyModelDelta(base, await readFile(getPath(delta)), base.length)
    expect(Buffer.from(restored).equals(toFile())).toBe(true)
  })

  it('keeps the anomaly threshold of an ONNX model, and warns of that', async () => {
    const plain = modelBytes({ nodes: [node('MatMul', ['x', 'w'], 'y')], initializers: { w: weight(3, 3) } })
    const model = await writeTemp(withAnomalyThreshold(applyDataSettings(plain, '{"reconstruct":true}'), 0.5))
    const compiled = await compiler.compile(model, settings)
    expect([compiled.base, compiled.warnings]).toEqual([
      undefined,
      [expect.stringContaining('anomaly threshold')],
    ])
    const parts = { manifest: getPath(compiled.manifest), parameters: getPath(compiled.parameters) }
    const published = await readFile(getPath(await compiler.publish({ model, ...parts })))
    expect(descriptionIn(published)?.anomaly).toEqual({ threshold: 0.5 })
  })

  const weights = recordedFile('net.safetensors')
  const unsurveyed = JSON.stringify({
    columns: ['a', 'b', 'c'].map((name) => ({ name, learnt: { scale: true } })),
  })

  it.each([
    {
      name: 'data settings for safetensors',
      bytes: weights,
      run: async (path: string) => compiler.admit(path, undefined, '{"classes":["a","b"]}'),
      want: ['ModelNotServable', /spec\.inputs and spec\.outputs .* remove both fields/],
    },
    {
      name: 'a pickle',
      bytes: Uint8Array.of(0x80, 2, 0x7d),
      run: async (path: string) => compiler.admit(path),
      want: ['ModelNotServable', /a Python pickle.*tributary_fl\.torch\.save/],
    },
    {
      name: 'safetensors for the built-in engine',
      bytes: weights,
      run: async (path: string) => compiler.compile(path, { configuration: '{}' }),
      want: ['TrainingNotPossible', /set trainer\.type to Container/],
    },
    {
      name: 'scales that need a survey',
      bytes: applyDataSettings(modelBytes(MLP), unsurveyed),
      run: async (path: string) => compiler.compile(path, { ...settings, unsurveyed }),
      want: ['TrainingNotPossible', /\(column "a" and 2 more\) need a survey.*Fixed/],
    },
  ] as const)('rejects $name', async ({ bytes, run, want: [reason, message] }) => {
    const rejected = run(await writeTemp(bytes))
    await expect(rejected).rejects.toMatchObject({ reason })
    await expect(rejected).rejects.toThrow(message)
  })
})
