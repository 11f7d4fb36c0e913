// Reads the fields of a FederatedRound that depend on its task. The rules in task.ts guarantee what is present.
import type { FederatedRoundSpec } from './federated-round.ts'
import type { TaskType } from './task.ts'

type With<Field extends keyof FederatedRoundSpec> = FederatedRoundSpec & {
  [Key in Field]: NonNullable<FederatedRoundSpec[Key]>
}

/** The spec of a campaign that trains. */
export type TrainingSpec = With<'modelRef' | 'rounds' | 'training'>

export const getTaskType = ({ task }: Pick<FederatedRoundSpec, 'task'>): TaskType => task?.type ?? 'Training'

export const isTrainingSpec = (spec: FederatedRoundSpec): spec is TrainingSpec =>
  getTaskType(spec) === 'Training'

/** For code that supports only training, after its caller has rejected the other tasks. */
export function toTrainingSpec(spec: FederatedRoundSpec): TrainingSpec {
  if (isTrainingSpec(spec)) return spec
  throw new Error(`spec.task.type is ${getTaskType(spec)}, expected Training`)
}

/** Tasks that do not train have one round. */
export const getRounds = ({ rounds }: Pick<FederatedRoundSpec, 'rounds'>): number => rounds ?? 1

export const getSeed = ({ training }: Pick<FederatedRoundSpec, 'training'>): number => training?.seed ?? 0

/** The metric that selects the best round and that until.patience watches. */
export const getBestMetric = ({ until }: Pick<FederatedRoundSpec, 'until'>): string => until?.metric ?? 'loss'
