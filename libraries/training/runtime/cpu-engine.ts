/* Loads a compiled model on the CPU, either on this thread or sharded across worker threads. */
import { referenceKernels } from '#kernels/reference-kernels.ts'

import { specializeForCpu } from '../compiler/blocked/index.ts'
import { readLockstep } from '../compiler/lockstep/format.ts'
import type { TrainingManifest } from '../manifest.ts'
import { baseTensors, prepareBaseWeights } from './base-weights.ts'
import { ShardPool } from './data-parallel/shard-pool.ts'
import { DataParallelRun } from './data-parallel/run.ts'
import type { Engine, TrainingArtifacts } from './engine.ts'
import type { BackboneOptions } from './features/feature-source.ts'
import { MIN_RELOADED_BYTES, type Reloading, withoutGarbage } from './features/graph-slot.ts'
import { fetchAllBut, type LoadedGraph, loadOnCpu } from './loaded-graph.ts'
import { trainPrivately } from './privacy/run.ts'
import { TrainingRun } from './cpu-run.ts'
import type { Host } from './training-state.ts'

export interface TrainerOptions extends BackboneOptions {
  /** Kernels for host-side optimizer steps. Defaults to the bit-identical TypeScript kernels. */
  kernels?: Host['kernels']
  /** Worker entry module when this code is bundled. It must import data-parallel/worker-thread.ts. */
  threadEntry?: URL
}

export async function loadCpuEngine(artifacts: TrainingArtifacts, options: TrainerOptions): Promise<Engine> {
  const { manifest, reloading } = artifacts
  const base = prepareBaseWeights(manifest, artifacts.base)
  if (reloading && isWorthReloading(artifacts))
    return createReloadingEngine(manifest, base, reloading, options)
  const file = await specializeForCpu(artifacts.evaluation)
  const evaluation = await loadOnCpu(file, manifest.threads, baseTensors(manifest, base))
  // Load the training graph last, so that a later failure cannot leak its worker threads.
  const training = await loadTraining(artifacts, base, options)
  return {
    manifest,
    ...training,
    evaluate: async (feeds, skipped) =>
      await evaluation.run(feeds, fetchAllBut(evaluation.outputNames, skipped)),
    close: async () => {
      await training.close()
      await evaluation.release()
    },
  }
}

/** The threads of a sharded model stay loaded. */
function isWorthReloading({ manifest, trainingStep, evaluation }: TrainingArtifacts): boolean {
  const isLarge = Math.min(trainingStep.length, evaluation.length) >= MIN_RELOADED_BYTES
  return isLarge && manifest.shards === 1 && !readLockstep(trainingStep)
}

function createReloadingEngine(
  manifest: TrainingManifest,
  base: Uint8Array,
  { slot, ...files }: Reloading,
  { kernels = referenceKernels }: TrainerOptions,
): Engine {
  const { threads } = manifest
  const toLoader = (read: () => Promise<Uint8Array>) => async () =>
    await loadOnCpu(await withoutGarbage(read().then(specializeForCpu)), threads, baseTensors(manifest, base))
  const loadStep = toLoader(files.trainingStep)
  const loadEvaluation = toLoader(files.evaluation)
  const step: LoadedGraph = {
    run: async (feeds, fetches) => await (await slot.take(loadStep)).run(feeds, fetches),
    release: async () => await slot.release(),
  }
  return {
    manifest,
    ...trainWith(manifest, step, { kernels, threads }),
    evaluate: async (feeds, skipped) => {
      const graph = await slot.take(loadEvaluation)
      return await graph.run(feeds, fetchAllBut(graph.outputNames, skipped))
    },
    close: step.release,
  }
}

type Training = Pick<Engine, 'begin' | 'trainPrivately'>

function trainWith(manifest: TrainingManifest, step: LoadedGraph, host: Host): Training {
  return {
    begin: (request) => new TrainingRun(manifest, step, request, host),
    trainPrivately: async (request) => await trainPrivately(manifest, step, request, host),
  }
}

async function loadTraining(
  { manifest, trainingStep }: TrainingArtifacts,
  base: Uint8Array,
  { kernels = referenceKernels, threadEntry }: TrainerOptions,
): Promise<Training & Pick<Engine, 'close'>> {
  const host = { kernels, threads: manifest.threads }
  const lockstep = readLockstep(trainingStep)
  if (lockstep || manifest.shards > 1) {
    const pool = await (lockstep
      ? ShardPool.startInLockstep(lockstep, manifest, base, threadEntry)
      : ShardPool.start(await specializeForCpu(trainingStep), manifest, base, threadEntry))
    return {
      begin: (request) => new DataParallelRun(pool, request, host),
      close: async () => await pool.close(),
    }
  }
  const graph = await specializeForCpu(trainingStep)
  const session = await loadOnCpu(graph, manifest.threads, baseTensors(manifest, base))
  return {
    ...trainWith(manifest, session, host),
    close: async () => await session.release(),
  }
}
