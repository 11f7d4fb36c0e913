// Compiles a campaign's model in this process, for baselines and for data inspection.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { buildTrainingConfig } from '#operator/federated-round/campaign-types/builtin.ts'
import { SPLITS } from '#operator/federated-round/campaign-types/training-plan.ts'
import { BatchSizeError } from '#training/compiler/batch-size.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import { listInputs, mergeInputs } from '#training/data/inputs.ts'
import {
  type CompiledModel,
  compileTraining,
  readModel,
  type TrainingConfigurationInput,
} from '#training/index.ts'
import type { EffectiveSpec } from '#crds/federated-round/effective.ts'

const EVALUATION_BATCH = 200

/** Without `classWeights`, all classes weigh the same. */
export async function compileCampaign(
  spec: FederatedRoundSpec,
  model: Uint8Array,
  classWeights?: number[],
): Promise<CompiledModel> {
  // Baselines have no global model and no survey, so drop the strategy's loss term and the surveyed weights.
  // They release nothing, so they need no DP-SGD either.
  const {
    objective: _ofStrategy,
    classWeights: _ofSurvey,
    ...configuration
  } = buildTrainingConfig({ ...spec, privacy: undefined }) as Record<string, unknown>
  const compile = (evaluationBatchSize: number | undefined): Promise<CompiledModel> =>
    compileTraining(readModel(model), {
      ...(configuration as TrainingConfigurationInput),
      ...(classWeights && { classWeights }),
      ...(evaluationBatchSize !== undefined && { evaluationBatchSize }),
    })
  const { image, audio } = mergeInputs(listInputs(descriptionIn(model)))
  // A large batch of images would need gigabytes.
  return await compile((image ?? audio) ? undefined : EVALUATION_BATCH).catch((error: unknown) => {
    if (error instanceof BatchSizeError) return compile(error.workingSize)
    throw error
  })
}

export function getHoldout({ evaluation }: EffectiveSpec): { fraction: number; kind: HoldoutSplit } {
  return { fraction: evaluation.holdoutFraction, kind: SPLITS[evaluation.split] }
}
