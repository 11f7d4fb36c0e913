/* Loads a compiled model on the CPU: in this thread, or in several that divide each batch. */
import { referenceKernels } from '#kernels/reference-kernels.ts'

import { fittedToMachine } from '../compiler/blocked/index.ts'
import { baseTensors, usableBase } from './base.ts'
import { Crew } from './data-parallel/crew.ts'
import { DataParallelRun } from './data-parallel/run.ts'
import type { Engine, TrainingArtifacts } from './engine.ts'
import { loadOnCpu } from './loaded-graph.ts'
import { TrainingRun } from './training-run.ts'
import type { Host } from './training-state.ts'

export interface TrainerOptions {
  /** What takes the optimiser's step where the graph does not: compiled kernels, or, when absent, TypeScript. Same bits. */
  kernels?: Host['kernels']
  /** The module that threads start from, where this code is part of a bundle: it imports data-parallel/worker-thread.ts. */
  threadEntry?: URL
}

export async function loadCpuEngine(artifacts: TrainingArtifacts, options: TrainerOptions): Promise<Engine> {
  const { manifest } = artifacts
  const base = usableBase(manifest, artifacts.base)
  const file = await fittedToMachine(artifacts.evaluation)
  const evaluation = await loadOnCpu(file, manifest.threads, baseTensors(manifest, base))
  // Comes last, because its threads would have to be ended if a later step failed.
  const training = await loadTraining(artifacts, base, options)
  return {
    manifest,
    begin: training.begin,
    evaluate: evaluation.run,
    close: async () => {
      await training.close()
      await evaluation.release()
    },
  }
}

async function loadTraining(
  { manifest, trainingStep }: TrainingArtifacts,
  base: Uint8Array,
  { kernels = referenceKernels, threadEntry }: TrainerOptions,
): Promise<Pick<Engine, 'begin' | 'close'>> {
  const graph = await fittedToMachine(trainingStep)
  const host = { kernels, threads: manifest.threads }
  if (manifest.shards > 1) {
    const crew = await Crew.start(graph, manifest, base, threadEntry)
    return {
      begin: (request) => new DataParallelRun(manifest, crew, request, host),
      close: async () => await crew.close(),
    }
  }
  const session = await loadOnCpu(graph, manifest.threads, baseTensors(manifest, base))
  return {
    begin: (request) => new TrainingRun(manifest, session, request, host),
    close: async () => await session.release(),
  }
}
