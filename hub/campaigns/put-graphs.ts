// Stores the graphs of a compiled campaign as blobs.
import type { CompiledTraining } from '#federation/coordinator/compiler.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { StartRecord } from '#federation/coordinator/store/records.ts'

export async function putGraphs(
  blobs: Pick<BlobStore, 'put'>,
  { manifest, trainingStep, evaluation, base, gpuStep, personal, quantizedForm }: CompiledTraining,
): Promise<StartRecord['graphs']> {
  return {
    manifest: await blobs.put(manifest),
    ...(trainingStep && { trainingStep: await blobs.put(trainingStep) }),
    ...(evaluation && { evaluation: await blobs.put(evaluation) }),
    ...(base && { base: await blobs.put(base) }),
    ...(gpuStep && { gpuStep: await blobs.put(gpuStep) }),
    ...(quantizedForm && { quantizedForm: await blobs.put(quantizedForm) }),
    ...(personal?.gpuStep && { personalGpuStep: await blobs.put(personal.gpuStep) }),
    ...(personal && {
      personalManifest: await blobs.put(personal.manifest),
      personalTrainingStep: await blobs.put(personal.trainingStep),
    }),
  }
}
