// Training and Evaluation with a container trainer, which runs beside Tributary's container and reads the data itself.
import { flattenUnion } from '#crds/common/unions.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getBestMetric, getContainerTrainer } from '#crds/federated-round/spec-access.ts'
import type { ContainerTrainer } from '#crds/federated-round/trainer.ts'
import type { TrainerSettingsInput } from '#federation/trainer/settings.ts'
import type { TrainingPlan } from '#federation/wire/generated/tributary.ts'
import { buildTrainerDataset, withCampaignSettings } from '../training-pod/dataset-config.ts'
import { withTrainer } from '../training-pod/trainer-sidecar.ts'
import { EVALUATION_TEXTS, planEvaluation } from './evaluation.ts'
import type { OperatorEngine, OperatorType, PlanSubject } from './operator-type.ts'
import { TRAINING_TEXTS, buildTrainingPlan } from './training-plan.ts'
import { getTraining, listDefaulted } from '#crds/federated-round/training.ts'

const CONTAINER_ENGINE: OperatorEngine = {
  getDataConfig: withCampaignSettings,
  offerData: (declared) => ({
    dataset: buildTrainerDataset(declared),
    isReadable: declared.allowTrainers === true,
  }),
  completePod: (pod, { spec }, { dataset }) => withTrainer(pod, requireTrainer(spec), dataset),
  describeLowMemory: (need, limit) =>
    `Tributary's container beside the trainer needs up to ${need}, but template.resources.limits.memory is ${limit}: raise it and delete the pods`,
}

export const CONTAINER_TRAINING: OperatorType = {
  ...CONTAINER_ENGINE,
  ...TRAINING_TEXTS,
  planWork: (subject, revision) => ({
    training: planTrainer(subject, revision),
    bestBy: getBestMetric(subject.campaign.spec),
  }),
}

export const CONTAINER_EVALUATION: OperatorType = {
  ...CONTAINER_ENGINE,
  ...EVALUATION_TEXTS,
  planWork: (subject, revision) => ({
    training: planTrainer(subject, revision),
    task: planEvaluation(subject.campaign.spec),
  }),
}

function requireTrainer(spec: FederatedRoundSpec): ContainerTrainer {
  const trainer = getContainerTrainer(spec)
  if (!trainer) throw new Error('unreachable: trainer.type Container requires trainer.container')
  return trainer
}

function planTrainer(subject: PlanSubject, revision: number): TrainingPlan {
  const trainer = JSON.stringify(buildTrainerSettings(subject.campaign.spec))
  // A hub that does not know container trainers rejects the empty configuration.
  return buildTrainingPlan(subject, revision, { configuration: {}, settings: { trainer } })
}

function buildTrainerSettings(spec: FederatedRoundSpec): TrainerSettingsInput {
  const { config = {}, metrics, runningState, startTimeoutSeconds, taskTimeoutSeconds } = requireTrainer(spec)
  const { training, aggregation } = spec
  const defaulted = listDefaulted(spec)
  return {
    version: 1,
    config,
    metrics: metrics.map(({ name, reportAs = name, ...others }) => ({ name, as: reportAs, ...others })),
    runningState,
    startTimeoutSeconds,
    ...(taskTimeoutSeconds !== undefined && { taskTimeoutSeconds }),
    countsLateUpdates: spec.lateUpdates !== 'Drop' || aggregation.strategy.type === 'FedBuff',
    needsSteps: aggregation.strategy.type === 'FedNova',
    ...(training && {
      training: {
        batchSize: getTraining(spec).batchSize,
        optimizer: flattenUnion(training.optimizer),
        ...(training.loss && { loss: flattenUnion(training.loss) }),
      },
    }),
    ...(defaulted.length > 0 && { defaulted }),
  }
}
