// Maps the blobs of a compiled model to their paths on the node.
import type { Blob, CompiledGraphs } from '#federation/wire/generated/tributary.ts'

import { required } from './failures.ts'
import type { GraphFiles } from './jobs.ts'

export function graphFiles(graphs: CompiledGraphs, pathOf: (blob: Blob) => string): GraphFiles {
  const path = (blob: Blob | undefined, field: string): string => pathOf(required(blob, `graphs.${field}`))
  return {
    manifest: path(graphs.manifest, 'manifest'),
    trainingStep: path(graphs.trainingStep, 'training_step'),
    evaluation: path(graphs.evaluation, 'evaluation'),
    base: graphs.base && pathOf(graphs.base),
    gpuStep: graphs.gpuStep && pathOf(graphs.gpuStep),
    personal: graphs.personalManifest && {
      manifest: pathOf(graphs.personalManifest),
      trainingStep: path(graphs.personalTrainingStep, 'personal_training_step'),
      gpuStep: graphs.personalGpuStep && pathOf(graphs.personalGpuStep),
    },
  }
}
