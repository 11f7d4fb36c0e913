// Loads a compiled model's graphs on the CPU or GPU. Either the campaign or a speed trial picks the device.
import { readFile } from 'node:fs/promises'

import { openFile } from '#federation/codecs/source.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { LocalTrainer, readManifest, type TrainingArtifacts, type TrainingManifest } from '#training/index.ts'
import type { AcceleratorUse } from '#federation/wire/reports/accelerator.ts'

import { describeDataFreeError } from '#lib/redact-errors.ts'
import { probeDevices, type TrialStart, runTrial, fallBackToCpu } from './accelerator-choice.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { GraphFiles, GraphJob, StepFiles, ThreadSettings } from '../jobs.ts'
import type { Trainers } from './local-training.ts'

export interface LoadSettings extends Pick<ThreadSettings, 'shardEntry'> {
  /** Directory for temporary GPU files. Absent in simulations: their threads cannot share a GPU. */
  readonly gpuFolder?: string
}

export interface LoadedTrainers extends Trainers {
  readonly device?: AcceleratorUse | undefined
}

type Load = (step: StepFiles) => Promise<LocalTrainer>

export async function loadTrainers(
  { graphs, gpuFailure }: Pick<GraphJob, 'graphs' | 'gpuFailure'>,
  start: TrialStart,
  settings: LoadSettings,
): Promise<LoadedTrainers> {
  const { onCpu, onGpu } = await createLoaders(graphs, settings).catch(throwGraphsUnusable)
  const manifest = await readManifestFile(graphs.manifest)
  const choose = async (gpu: Load): Promise<AcceleratorUse> => {
    if (gpuFailure !== undefined) return fallBackToCpu(manifest, 'GpuFailed', gpuFailure)
    return await probeDevices(manifest, start.signal, async (where) => {
      const trainer = await (where === 'GPU' ? gpu : onCpu)(graphs)
      // Close each trial's trainer before loading the next, so that only one trainer is in memory at a time.
      return await runTrial(trainer, start).finally(async () => await trainer.close())
    })
  }
  const device = manifest.gpu && onGpu ? await choose(onGpu) : undefined
  const load = onGpu && device?.device === 'GPU' ? onGpu : onCpu
  return { device, shared: await load(graphs), personal: graphs.personal && (await load(graphs.personal)) }
}

async function createLoaders(
  graphs: GraphFiles,
  { shardEntry, gpuFolder }: LoadSettings,
): Promise<{ onCpu: Load; onGpu?: Load }> {
  const { kernels } = loadKernels()
  const options = { kernels, ...(shardEntry !== undefined && { threadEntry: new URL(shardEntry) }) }
  const evaluation = await readFile(graphs.evaluation)
  const base = graphs.base === undefined ? undefined : await readShared(graphs.base)
  const read = async ({ manifest, trainingStep, gpuStep }: StepFiles): Promise<TrainingArtifacts> => ({
    manifest: await readManifestFile(manifest),
    trainingStep: await readFile(trainingStep),
    gpuStep: gpuStep === undefined ? undefined : await readFile(gpuStep),
    evaluation,
    base,
  })
  const toLoader =
    (load: (artifacts: TrainingArtifacts) => Promise<LocalTrainer>): Load =>
    async (step) =>
      await read(step).then(load).catch(throwGraphsUnusable)
  return {
    onCpu: toLoader(async (artifacts) => await LocalTrainer.load(artifacts, options)),
    ...(gpuFolder !== undefined && {
      onGpu: toLoader(async (artifacts) => await LocalTrainer.loadOnGpu(artifacts, gpuFolder)),
    }),
  }
}

/** Reads into a SharedArrayBuffer, so that all threads use one copy. */
async function readShared(path: string): Promise<Uint8Array> {
  const file = await openFile(path)
  try {
    const bytes = new Uint8Array(new SharedArrayBuffer(file.size))
    await file.read(0, bytes)
    return bytes
  } finally {
    await file.close()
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
