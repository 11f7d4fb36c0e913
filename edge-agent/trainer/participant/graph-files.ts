// Maps the blobs of a compiled model to their paths on the node.
import type { CampaignType } from '#federation/campaign-types.ts'
import type { Blob, CompiledGraphs } from '#federation/wire/generated/tributary.ts'

import { requireField } from '#federation/wire/training-failures.ts'
import type { GraphFiles, ModelFiles } from '../jobs.ts'

export function resolveFiles(
  type: CampaignType,
  graphs: CompiledGraphs,
  toPath: (blob: Blob) => string,
): ModelFiles {
  if (type.hasGraphs) return resolveGraphFiles(graphs, toPath)
  return {
    manifest: toPath(requireField(graphs.manifest, 'graphs.manifest')),
    base: graphs.base && toPath(graphs.base),
  }
}

export function resolveGraphFiles(graphs: CompiledGraphs, toPath: (blob: Blob) => string): GraphFiles {
  const path = (blob: Blob | undefined, field: string): string =>
    toPath(requireField(blob, `graphs.${field}`))
  return {
    manifest: path(graphs.manifest, 'manifest'),
    trainingStep: path(graphs.trainingStep, 'training_step'),
    evaluation: path(graphs.evaluation, 'evaluation'),
    quantizedForm: graphs.quantizedForm && toPath(graphs.quantizedForm),
    base: graphs.base && toPath(graphs.base),
    gpuStep: graphs.gpuStep && toPath(graphs.gpuStep),
    personal: graphs.personalManifest && {
      manifest: toPath(graphs.personalManifest),
      trainingStep: path(graphs.personalTrainingStep, 'personal_training_step'),
      gpuStep: graphs.personalGpuStep && toPath(graphs.personalGpuStep),
    },
  }
}
