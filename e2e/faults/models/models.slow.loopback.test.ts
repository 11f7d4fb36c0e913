import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { MODEL_FILES, textModel } from './files.ts'
import { tryModels } from './in-process-hub.ts'
import { startTestCompiler } from '#hub/testing/compiler.ts'

const MIB = 1024 * 1024

it('compiles and publishes a 50 MB model within a 300 MiB memory limit', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'models-'))
  const compiler = startTestCompiler({ folder, memoryBytes: () => 300 * MIB })
  try {
    const model = join(folder, 'model.onnx')
    await writeFile(model, textModel(50))
    await compiler.admit(model)
    const settings = { loss: { type: 'SoftmaxCrossEntropy' }, optimizer: { type: 'SGD' }, batchSize: 8 }
    const { manifest, parameters } = await compiler.compile(model, {
      configuration: JSON.stringify(settings),
    })
    const [manifestPath, parametersPath] = [manifest, parameters].map((made) =>
      'path' in made ? made.path : '',
    )
    const parts = { model, manifest: manifestPath ?? '', parameters: parametersPath ?? '' }
    expect((await compiler.publish(parts)).byteLength).toBeGreaterThan(49e6)
  } finally {
    await compiler.close()
    await rm(folder, { recursive: true })
  }
})

it('rejects a model that exceeds the memory limit while another campaign keeps running', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'models-'))
  try {
    const names = ['constant-of-shape', 'ordinary']
    for (const name of names) await writeFile(join(folder, `${name}.onnx`), MODEL_FILES[name]?.() ?? '')
    await writeFile(join(folder, 'model.onnx'), MODEL_FILES['ordinary']?.() ?? '')
    const verdicts = await tryModels(folder, names, { memoryBytes: () => 300 * MIB })
    expect(verdicts).toMatchObject([
      { outcome: 'refused', message: expect.stringContaining('hub.resources.limits.memory') as string },
      { outcome: 'trains' },
    ])
    for (const { rounds } of verdicts) expect(rounds).toBeGreaterThan(0)
  } finally {
    await rm(folder, { recursive: true })
  }
})
