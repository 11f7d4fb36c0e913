// Compiles a folder's model as the hub would. Samples are then validated against its shapes and classes.
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { EffectiveSpec } from '#crds/federated-round/effective.ts'
import { getCampaignType, getTrees } from '#crds/federated-round/spec-access.ts'
import { getErrorMessage } from '#util/errors.ts'
import { type FolderManifests, type Manifest, readModelSources } from '#local/folder/campaign-folder.ts'
import { loadModelBytes } from '#simulation/model-bytes.ts'
import { compileEvaluation } from '#training/compiler/evaluation/compile.ts'
import { warnAboutNormalization } from '#training/data/normalization-warnings.ts'
import { readModel } from '#training/index.ts'
import type { TrainingManifest } from '#training/manifest.ts'
import { compileCampaign, getHoldout } from '#simulation/compile.ts'

export interface Training {
  readonly spec: EffectiveSpec
  readonly manifest: TrainingManifest
  readonly holdout: ReturnType<typeof getHoldout>
  /** Warnings about the model's source and its normalization. */
  readonly warnings: readonly string[]
}

/** Returns a `problem` for a missing or untrainable model instead of throwing: the data can still be inspected. */
export async function compileForInspection(
  { path, place, others }: FolderManifests & { readonly path: string },
  model: Manifest<EdgeModelSpec>,
  spec: EffectiveSpec,
): Promise<Training | { readonly problem: string }> {
  try {
    const sources = await readModelSources([model], others, [place, path])
    const bytes = await loadModelBytes(sources, model)
    // Trees use only the model's signature, and an ensemble has no gradient.
    const { manifest } = await (getTrees(spec)
      ? compileEvaluation(readModel(bytes), { loss: spec.training?.loss })
      : compileCampaign(spec, bytes))
    const all = !getCampaignType(spec).hasUpdates && { fraction: 1 }
    const warnings = [...sources.warnings, ...warnAboutNormalization(readModel(bytes))]
    return { spec, manifest, holdout: { ...getHoldout(spec), ...all }, warnings }
  } catch (error) {
    return { problem: getErrorMessage(error) }
  }
}
