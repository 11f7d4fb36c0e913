// Compiles a campaign's local model as the hub would, and reports what the campaign's status would say about memory
// and, for images and audio, about settings that do not fit the model.
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { isTrainingSpec } from '#crds/federated-round/spec-access.ts'
import { flattenUnion } from '#crds/common/unions.ts'
import { isSafetensors } from '#lib/safetensors/header.ts'
import { NO_GRAPH } from '#local/folder/trainers.ts'
import { checkMemory, getPlanningLimit } from '#operator/federated-round/memory.ts'
import { buildTrainingConfig } from '#operator/federated-round/plan.ts'
import { getModelDataConfig } from '#operator/federated-round/training-pod/dataset-config.ts'
import { loadModelBytes } from '#simulation/model-bytes.ts'
import { BatchSizeError } from '#training/compiler/batch-size.ts'
import {
  compileForPod,
  estimateEvaluationPod,
  type PodModel,
  PodMemoryError,
} from '#training/compiler/memory/pod.ts'
import { warnAboutNormalization } from '#training/data/normalization-warnings.ts'
import { ModelError } from '#training/errors.ts'
import {
  compileEvaluation,
  Personalization,
  readModel,
  type TrainingConfigurationInput,
} from '#training/index.ts'
import type { Model } from '#training/onnx/read.ts'
import type { LocalModel } from './local-model.ts'

/** Returns nothing if the model takes a table and is admitted but cannot be trained. `run` explains that case. */
export async function listModelWarnings(spec: FederatedRoundSpec, local: LocalModel): Promise<string[]> {
  const { manifest, sources } = local
  let isAdmitted = false
  try {
    const bytes = await loadModelBytes(sources, manifest)
    isAdmitted = true
    if (isSafetensors(bytes)) return [NO_GRAPH]
    const model = readModel(bytes)
    const { podBytes, slowdown } = await compile(spec, manifest.spec, model)
    // The agents' memory is checked with the EdgeModel.
    const warning = checkMemory(spec, { podBytes })
    return [...warnAboutNormalization(model), slowdown, warning?.message].filter(
      (message) => message !== undefined,
    )
  } catch (error) {
    const takesFiles = manifest.spec.inputs?.some(({ image, audio }) => image ?? audio)
    if (!(error instanceof ModelError)) return []
    const isCertain = !isAdmitted || error instanceof PodMemoryError || error instanceof BatchSizeError
    return isCertain || takesFiles ? [error.message] : []
  }
}

async function compile(
  spec: FederatedRoundSpec,
  modelSpec: EdgeModelSpec,
  model: Model,
): Promise<Pick<PodModel, 'podBytes' | 'slowdown'>> {
  // Class weights come from a survey, and take no memory.
  const { classWeights: _surveyed, ...configuration } = buildTrainingConfig(
    spec,
  ) as TrainingConfigurationInput
  if (!isTrainingSpec(spec))
    return { podBytes: estimateEvaluationPod(model, await compileEvaluation(model, configuration)) }
  return await compileForPod(model, {
    configuration,
    personalization: spec.personalization && Personalization.parse(flattenUnion(spec.personalization)),
    podLimitBytes: getPlanningLimit(spec, getModelDataConfig(modelSpec)),
  })
}
