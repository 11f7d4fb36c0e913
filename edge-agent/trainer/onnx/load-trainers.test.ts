import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { describe, expect, it, onTestFinished, vi } from 'vitest'

import { compileTraining, readModel } from '#training/index.ts'
import { InferenceSession } from '#training/onnx/onnx-runtime.ts'
import { filled, modelBytes, node } from '#training/testdata/models.ts'
import { LACKS_GPU_PROVIDER } from '#training/testing/gpu.ts'

import { loadTrainers } from './load-trainers.ts'

/** Counts the open GPU sessions, and how often the first of them opened the device. */
function watchGpu(failsToLoadStep: boolean) {
  const counts = { sessions: 0, openings: 0 }
  const create = InferenceSession.create.bind(InferenceSession)
  const spy = vi.spyOn(InferenceSession, 'create').mockImplementation(async (model, options) => {
    if (!options?.executionProviders) return await create(model, options)
    // Only the step is profiled.
    if (failsToLoadStep && options.enableProfiling) throw new Error('out of GPU memory')
    const session = await create(model, options)
    if (counts.sessions++ === 0) counts.openings += 1
    const release = session.release.bind(session)
    session.release = async () => await release().finally(() => (counts.sessions -= 1))
    return session
  })
  onTestFinished(() => spy.mockRestore())
  return counts
}

async function load(device: 'GPU' | 'Auto', failsToLoadStep: boolean) {
  const dir = await mkdtempDisposable(join(tmpdir(), 'trainers-'))
  onTestFinished(async () => await dir.remove())
  const model = modelBytes({ nodes: [node('MatMul', ['x', 'w'], 'y')], initializers: { w: filled(1, 3, 1) } })
  const compiled = await compileTraining(readModel(model), {
    loss: { type: 'MeanSquaredError' },
    optimizer: { type: 'SGD' },
    batchSize: 1,
    device,
  })
  const write = async (name: string, content: Uint8Array | string = ''): Promise<string> => {
    await writeFile(join(dir.path, name), content)
    return join(dir.path, name)
  }
  const graphs = {
    manifest: await write('manifest', JSON.stringify(compiled.manifest)),
    trainingStep: await write('step', compiled.trainingStep),
    gpuStep: await write('gpu-step', compiled.gpuStep),
    evaluation: await write('evaluation', compiled.evaluation),
  }
  const samples = { x: Float32Array.of(1, 2, 3), y: Float32Array.of(1), count: 1 }
  const start = {
    parameters: new Float32Array(compiled.initialParameters.buffer),
    samples,
    learningRate: 0.01,
  }
  const counts = watchGpu(failsToLoadStep)
  return { counts, loading: loadTrainers({ graphs }, start, { gpuFolder: dir.path }) }
}

describe.skipIf(LACKS_GPU_PROVIDER)('the GPU device after a trial', () => {
  it('stays open for the trainer, and closes with it', async () => {
    const { counts, loading } = await load('GPU', false)
    const { device, shared } = await loading
    await shared.close()
    expect(device).toMatchObject({ device: 'GPU' })
    // The first opening only checks that a GPU exists.
    expect(counts).toEqual({ sessions: 0, openings: 2 })
  })

  it('is closed if the CPU is chosen', async () => {
    const { counts, loading } = await load('Auto', true)
    const { device, shared } = await loading
    onTestFinished(async () => await shared.close())
    expect([device?.reason, counts.sessions]).toEqual(['GpuFailed', 0])
  })

  it('is closed if a required GPU fails', async () => {
    const { counts, loading } = await load('GPU', true)
    await expect(loading).rejects.toMatchObject({ reason: 'GpuUnusable' })
    expect(counts.sessions).toBe(0)
  })
})
