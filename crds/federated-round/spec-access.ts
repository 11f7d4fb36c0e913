// Reads the fields of a FederatedRound that depend on its task. The rules in task.ts guarantee what is present.
import type { FederatedRoundSpec } from './federated-round.ts'
import type { TaskType } from './task.ts'
import type { ContainerTrainer } from './trainer.ts'

type With<Field extends keyof FederatedRoundSpec> = FederatedRoundSpec & {
  [Key in Field]: NonNullable<FederatedRoundSpec[Key]>
}

/** The spec of a campaign that trains. */
export type TrainingSpec = With<'modelRef' | 'rounds'>

type Training = NonNullable<FederatedRoundSpec['training']>

/** The spec of a campaign that trains with the built-in engine. */
export type BuiltinSpec = TrainingSpec & { training: Training & { loss: NonNullable<Training['loss']> } }

export const getTaskType = ({ task }: Pick<FederatedRoundSpec, 'task'>): TaskType => task?.type ?? 'Training'

export const isTrainingSpec = (spec: FederatedRoundSpec): spec is TrainingSpec =>
  getTaskType(spec) === 'Training'

export const isBuiltinSpec = (spec: FederatedRoundSpec): spec is BuiltinSpec =>
  isTrainingSpec(spec) && getContainerTrainer(spec) === undefined

/** For code that supports only the built-in engine's training, after its caller has rejected everything else. */
export function toBuiltinSpec(spec: FederatedRoundSpec): BuiltinSpec {
  if (isBuiltinSpec(spec)) return spec
  throw new Error('expected spec.task.type Training and spec.trainer.type Builtin')
}

/** Undefined if the built-in engine trains. */
export const getContainerTrainer = ({
  trainer,
}: Pick<FederatedRoundSpec, 'trainer'>): ContainerTrainer | undefined => trainer?.container

/** Tasks that do not train have one round. */
export const getRounds = ({ rounds }: Pick<FederatedRoundSpec, 'rounds'>): number => rounds ?? 1

export const getSeed = ({ training }: Pick<FederatedRoundSpec, 'training'>): number => training?.seed ?? 0

/** Describes what a campaign does instead of ranking its rounds. Empty if no setting needs a ranking. */
export function listUnrankedEffects({ publish, until }: FederatedRoundSpec): string[] {
  return [
    ...(publish === 'BestRound' ? ['publish BestRound publishes the last round'] : []),
    ...(until?.patience === undefined ? [] : ['until.patience is ignored']),
  ]
}

/** The metric that selects the best round and that until.patience watches. */
export function getBestMetric({ until, privacy }: Pick<FederatedRoundSpec, 'until' | 'privacy'>): string {
  const releasesAccuracy = privacy?.guarantee !== undefined && privacy.guarantee.maxMetric === undefined
  return until?.metric ?? (releasesAccuracy ? 'accuracy' : 'loss')
}
