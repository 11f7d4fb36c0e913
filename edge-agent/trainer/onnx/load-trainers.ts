// Loads a compiled model's graphs on the CPU or GPU. Either the campaign or a speed trial picks the device.
import { readFile } from 'node:fs/promises'

import { loadKernels } from '#kernels/native-kernels.ts'
import { readManifest, type TrainingManifest } from '#training/manifest.ts'
import type { TrainingArtifacts } from '#training/runtime/engine.ts'
import type { FeatureCache } from '#training/runtime/features/feature-cache.ts'
import type { BackboneOptions } from '#training/runtime/features/feature-source.ts'
import { openFrozenFile } from '#training/runtime/features/frozen-file.ts'
import { GraphSlot, type Reloading } from '#training/runtime/features/graph-slot.ts'
import { type GpuHold, holdGpu } from '#training/runtime/gpu/provider.ts'
import { LocalTrainer } from '#training/runtime/local-trainer.ts'
import type { AcceleratorUse } from '#federation/wire/reports/accelerator.ts'

import { describeDataFreeError } from '#util/redact-errors.ts'
import { probeDevices, type TrialStart, runTrial, fallBackToCpu } from './accelerator-choice.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { GraphFiles, GraphJob, StepFiles, ThreadSettings } from '../jobs.ts'
import type { Trainers } from './local-training.ts'

export interface LoadSettings extends Pick<ThreadSettings, 'shardEntry'> {
  /** Directory for temporary GPU files. Absent in simulations: their threads cannot share a GPU. */
  readonly gpuFolder?: string
  /** Unloads a large graph while another runs. Not for simulations, whose nodes would alternate between graphs. */
  readonly holdsOneGraph?: boolean
}

export interface LoadedTrainers extends Trainers {
  readonly device?: AcceleratorUse | undefined
}

type Load = (step: StepFiles, options?: BackboneOptions) => Promise<LocalTrainer>

export async function loadTrainers(
  { graphs, gpuFailure }: Pick<GraphJob, 'graphs' | 'gpuFailure'>,
  start: TrialStart,
  settings: LoadSettings,
  featureCache?: FeatureCache,
): Promise<LoadedTrainers> {
  const manifest = await readManifestFile(graphs.manifest)
  const { onCpu, onGpu } = await createLoaders(graphs, manifest, settings).catch(throwGraphsUnusable)
  let hold: GpuHold | undefined
  const choose = async (gpu: Load): Promise<AcceleratorUse> => {
    if (gpuFailure !== undefined) return fallBackToCpu(manifest, 'GpuFailed', gpuFailure)
    return await probeDevices(manifest, start.signal, async (where) => {
      // The trainer that follows the trial reuses its shaders, which take longer to compile than to run.
      if (where === 'GPU') hold = await holdGpu()
      // Trials use no feature cache, so they also compare the backbone on both devices.
      const trainer = await (where === 'GPU' ? gpu : onCpu)(graphs)
      // Close each trial's trainer before loading the next, so that only one trainer is in memory at a time.
      return await runTrial(trainer, start).finally(async () => await trainer.close())
    })
  }
  let device: AcceleratorUse | undefined
  try {
    device = manifest.gpu && onGpu ? await choose(onGpu) : undefined
    if (onGpu && device?.device === 'GPU') return { device, ...(await loadAll(onGpu, graphs, featureCache)) }
  } finally {
    await hold?.release()
  }
  return { device, ...(await loadAll(onCpu, graphs, featureCache)) }
}

async function loadAll(load: Load, graphs: GraphFiles, featureCache?: FeatureCache): Promise<Trainers> {
  const shared = await load(graphs, { featureCache })
  try {
    const personal =
      graphs.personal && (await load(graphs.personal, { featureCache, backbone: shared.backbone }))
    return { shared, personal }
  } catch (error) {
    // Every retry would otherwise leave the shards' threads behind.
    await shared.close()
    throw error
  }
}

async function createLoaders(
  graphs: GraphFiles,
  described: TrainingManifest,
  { shardEntry, gpuFolder, holdsOneGraph }: LoadSettings,
): Promise<{ onCpu: Load; onGpu?: Load }> {
  const { kernels } = loadKernels()
  const options = { kernels, ...(shardEntry !== undefined && { threadEntry: new URL(shardEntry) }) }
  const evaluation = await readFile(graphs.evaluation)
  const frozen = graphs.base === undefined ? {} : await openFrozenFile(graphs.base, described)
  const slot = holdsOneGraph ? new GraphSlot() : undefined
  const read = async ({ manifest, trainingStep, gpuStep }: StepFiles): Promise<TrainingArtifacts> => ({
    manifest: await readManifestFile(manifest),
    trainingStep: await readFile(trainingStep),
    gpuStep: gpuStep === undefined ? undefined : await readFile(gpuStep),
    evaluation,
    ...frozen,
    reloading: slot && toReloading(slot, trainingStep, graphs.evaluation),
  })
  const toLoader =
    (load: (artifacts: TrainingArtifacts, own: BackboneOptions) => Promise<LocalTrainer>): Load =>
    async (step, own = {}) =>
      await read(step)
        .then(async (artifacts) => await load(artifacts, own))
        .catch(throwGraphsUnusable)
  return {
    onCpu: toLoader(async (artifacts, own) => await LocalTrainer.load(artifacts, { ...options, ...own })),
    ...(gpuFolder !== undefined && {
      onGpu: toLoader(async (artifacts, own) => await LocalTrainer.loadOnGpu(artifacts, gpuFolder, own)),
    }),
  }
}

/** A separate function, so that the readers do not keep the bytes of the first load alive. */
function toReloading(slot: GraphSlot, trainingStep: string, evaluation: string): Reloading {
  return {
    slot,
    trainingStep: async () => await readFile(trainingStep),
    evaluation: async () => await readFile(evaluation),
  }
}

export async function readManifestFile(path: string): Promise<TrainingManifest> {
  try {
    return readManifest(JSON.parse(await readFile(path, 'utf8')))
  } catch (error) {
    return throwGraphsUnusable(error)
  }
}

/** Loading graphs involves no samples, so the error's message is safe to report. */
function throwGraphsUnusable(error: unknown): never {
  throw new TrainingFailure('GraphsUnusable', describeDataFreeError(error))
}
