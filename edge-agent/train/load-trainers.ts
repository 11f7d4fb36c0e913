// Loads the files of a compiled model. Whatever fails here is a TrainingFailure.
import { readFile } from 'node:fs/promises'

import { openFile } from '#federation/tensors/source.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { LocalTrainer, readManifest, type TrainingManifest } from '#training/index.ts'

import { causeWithoutData } from './causes.ts'
import { TrainingFailure } from './failures.ts'
import type { GraphFiles, ThreadSettings } from './jobs.ts'
import type { Trainers } from './local-training.ts'

export async function loadTrainers(
  graphs: GraphFiles,
  manifest: TrainingManifest,
  { shardEntry }: Pick<ThreadSettings, 'shardEntry'>,
): Promise<Trainers> {
  const { personal } = graphs
  const own = personal && { ...personal, manifest: await readManifestFile(personal.manifest) }
  try {
    const { kernels } = loadKernels()
    const options = { kernels, ...(shardEntry !== undefined && { threadEntry: new URL(shardEntry) }) }
    const evaluation = await readFile(graphs.evaluation)
    const base = graphs.base === undefined ? undefined : await readShared(graphs.base)
    const load = async (step: NonNullable<typeof own>): Promise<LocalTrainer> => {
      const trainingStep = await readFile(step.trainingStep)
      return await LocalTrainer.load({ manifest: step.manifest, trainingStep, evaluation, base }, options)
    }
    const shared = await load({ ...graphs, manifest })
    return own ? { shared, personal: await load(own) } : { shared }
  } catch (error) {
    throw graphsUnusable(error)
  }
}

/** Into memory that all threads see, so that the node holds one copy. */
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
    throw graphsUnusable(error)
  }
}

/** While graphs are loaded there are no samples in play: the error speaks of what the hub gave. */
function graphsUnusable(error: unknown): TrainingFailure {
  return new TrainingFailure('GraphsUnusable', causeWithoutData(error))
}
