/* Loads a compiled model on the GPU. Results match the CPU's up to float32 rounding. */
import { InferenceSession } from '../runtime/onnx-runtime.ts'

import type { TrainingManifest } from '../manifest.ts'
import { baseTensors, usableBase } from '../runtime/base.ts'
import type { Engine, TrainingArtifacts } from '../runtime/engine.ts'
import { newCopier } from './copier.ts'
import { fittedToGpu } from './fitting.ts'
import { loadPlaced } from './placement.ts'
import { GpuRun } from './run.ts'

export async function loadGpuEngine(artifacts: TrainingArtifacts, scratchFolder: string): Promise<Engine> {
  const { gpuStep } = artifacts
  const manifest = forGpu(artifacts.manifest)
  if (!manifest || !gpuStep)
    throw new RangeError('the model has no step for a GPU; compile it with device GPU or Auto')
  const { parameters, state, constants, threads } = manifest
  const base = baseTensors(manifest, usableBase(manifest, artifacts.base))
  const loaded: { release: () => Promise<void> }[] = []
  const kept = async <Part extends (typeof loaded)[number]>(loading: Promise<Part>): Promise<Part> => {
    loaded.push(await loading)
    return await loading
  }
  // Release in reverse order: a session retains its last inputs, so it must go before the session that created them.
  const close = async (): Promise<void> => {
    for (const part of loaded.toReversed()) await part.release()
  }
  const staying = [...parameters, ...state].map(({ output }) => [output, 'gpu-buffer'] as const)
  const step = fittedToGpu(gpuStep, threads, base)
  const options = { ...step.options, preferredOutputLocation: Object.fromEntries(staying) }
  try {
    const parts = {
      upload: await kept(newCopier([...parameters, ...state, ...constants], 'gpu-buffer')),
      step: await kept(loadPlaced(step.file, options, scratchFolder)),
      download: await kept(newCopier(parameters, 'cpu')),
    }
    const fitted = fittedToGpu(artifacts.evaluation, threads, base)
    const evaluation = await kept(InferenceSession.create(fitted.file, fitted.options))
    return {
      manifest,
      begin: (request) => new GpuRun(manifest, parts, request),
      evaluate: async (feeds) => await evaluation.run(feeds),
      operatorsOnCpu: parts.step.operatorsOnCpu,
      close,
    }
  } catch (error) {
    await close()
    throw error
  }
}

/** Returns the graph descriptor with the GPU step's fields in place of the CPU step's. */
function forGpu({ gpu, steps: _ofLoop, ...manifest }: TrainingManifest): TrainingManifest | undefined {
  if (!gpu) return undefined
  const { outputs, ...step } = gpu.step
  const parameters = manifest.parameters.map((each, index) => ({ ...each, output: outputs[index] ?? '' }))
  return { ...manifest, ...step, gpu, parameters, update: 'Graph', stepsPerCall: 1, shards: 1 }
}
