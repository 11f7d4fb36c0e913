/* Loads a compiled model on the CPU, either on this thread or sharded across worker threads. */
import { referenceKernels } from '#kernels/reference-kernels.ts'

import { specializeForCpu } from '../compiler/blocked/index.ts'
import { baseTensors, prepareBaseWeights } from './base-weights.ts'
import { ShardPool } from './data-parallel/shard-pool.ts'
import { DataParallelRun } from './data-parallel/run.ts'
import type { Engine, TrainingArtifacts } from './engine.ts'
import type { BackboneOptions } from './features/feature-source.ts'
import { fetchAllBut, loadOnCpu } from './loaded-graph.ts'
import { TrainingRun } from './cpu-run.ts'
import type { Host } from './training-state.ts'

export interface TrainerOptions extends BackboneOptions {
  /** Kernels for host-side optimizer steps. Defaults to the bit-identical TypeScript kernels. */
  kernels?: Host['kernels']
  /** Worker entry module when this code is bundled. It must import data-parallel/worker-thread.ts. */
  threadEntry?: URL
}

export async function loadCpuEngine(artifacts: TrainingArtifacts, options: TrainerOptions): Promise<Engine> {
  const { manifest } = artifacts
  const base = prepareBaseWeights(manifest, artifacts.base)
  const file = await specializeForCpu(artifacts.evaluation)
  const evaluation = await loadOnCpu(file, manifest.threads, baseTensors(manifest, base))
  // Load the training graph last, so that a later failure cannot leak its worker threads.
  const training = await loadTraining(artifacts, base, options)
  return {
    manifest,
    begin: training.begin,
    evaluate: async (feeds, skipped) =>
      await evaluation.run(feeds, fetchAllBut(evaluation.outputNames, skipped)),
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
  const graph = await specializeForCpu(trainingStep)
  const host = { kernels, threads: manifest.threads }
  if (manifest.shards > 1) {
    const pool = await ShardPool.start(graph, manifest, base, threadEntry)
    return {
      begin: (request) => new DataParallelRun(manifest, pool, request, host),
      close: async () => await pool.close(),
    }
  }
  const session = await loadOnCpu(graph, manifest.threads, baseTensors(manifest, base))
  return {
    begin: (request) => new TrainingRun(manifest, session, request, host),
    close: async () => await session.release(),
  }
}
