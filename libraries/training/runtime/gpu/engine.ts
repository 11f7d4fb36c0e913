/* Loads a compiled model on the GPU. Results match the CPU's up to float32 rounding. */
import { InferenceSession } from '../../onnx/onnx-runtime.ts'

import type { TrainingManifest } from '../../manifest.ts'
import { baseTensors, prepareBaseWeights } from '../base-weights.ts'
import type { Engine, TrainingArtifacts } from '../engine.ts'
import { fetchAllBut } from '../loaded-graph.ts'
import { createCopier } from './copier.ts'
import { specializeForGpu } from './specialize.ts'
import { loadProfiled } from './placement.ts'
import { GpuRun } from './run.ts'

export async function loadGpuEngine(artifacts: TrainingArtifacts, scratchDir: string): Promise<Engine> {
  const { gpuStep } = artifacts
  const manifest = toGpuManifest(artifacts.manifest)
  if (!manifest || !gpuStep)
    throw new RangeError('the model has no step for a GPU; compile it with device GPU or Auto')
  const { parameters, state, constants, threads } = manifest
  const base = baseTensors(manifest, prepareBaseWeights(manifest, artifacts.base))
  const loaded: { release: () => Promise<void> }[] = []
  const track = async <Part extends (typeof loaded)[number]>(loading: Promise<Part>): Promise<Part> => {
    loaded.push(await loading)
    return await loading
  }
  // Release in reverse order. A session references its last inputs, so whatever created them is released later.
  const close = async (): Promise<void> => {
    for (const part of loaded.toReversed()) await part.release()
  }
  const gpuOutputs = [...parameters, ...state].map(({ output }) => [output, 'gpu-buffer'] as const)
  const step = specializeForGpu(gpuStep, threads, base)
  const options = { ...step.options, preferredOutputLocation: Object.fromEntries(gpuOutputs) }
  try {
    const parts = {
      upload: await track(createCopier([...parameters, ...state, ...constants], 'gpu-buffer')),
      step: await track(loadProfiled(step.file, options, scratchDir)),
      download: await track(createCopier(parameters, 'cpu')),
    }
    const fitted = specializeForGpu(artifacts.evaluation, threads, base)
    const evaluation = await track(InferenceSession.create(fitted.file, fitted.options))
    return {
      manifest,
      begin: (request) => new GpuRun(manifest, parts, request),
      evaluate: async (feeds, skipped) =>
        await evaluation.run(feeds, fetchAllBut(evaluation.outputNames, skipped)),
      operatorsOnCpu: parts.step.operatorsOnCpu,
      close,
    }
  } catch (error) {
    await close()
    throw error
  }
}

/** Returns the graph descriptor with the GPU step's fields in place of the CPU step's. */
function toGpuManifest({ gpu, steps: _ofLoop, ...manifest }: TrainingManifest): TrainingManifest | undefined {
  if (!gpu) return undefined
  const { outputs, ...step } = gpu.step
  const parameters = manifest.parameters.map((each, index) => ({ ...each, output: outputs[index] ?? '' }))
  return { ...manifest, ...step, gpu, parameters, update: 'Graph', stepsPerCall: 1, shards: 1 }
}
