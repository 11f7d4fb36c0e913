// Reads the fields of a FederatedRound that depend on its type. The rules in task.ts guarantee what is present.
import { parseQuantity } from '../common/quantity.ts'
import { type CampaignType, findType } from '#federation/campaign-types.ts'
import type { FederatedRoundSpec } from './federated-round.ts'
import type { ContainerTrainer } from './trainer.ts'
import { Trees } from './trees.ts'
import type { EffectiveSpec } from './spec-types.ts'
import type { FullTraining } from './training.ts'

type With<Field extends keyof FederatedRoundSpec> = {
  [Key in Field]: NonNullable<FederatedRoundSpec[Key]>
}

/** The spec of a campaign that trains. */
export type TrainingSpec = FederatedRoundSpec & With<'modelRef' | 'rounds'>

/** The effective spec of a campaign that trains with the built-in engine. */
export type BuiltinSpec = TrainingSpec & {
  training: FullTraining & { loss: NonNullable<FullTraining['loss']> }
}

export function getCampaignType({
  task,
  trainer,
}: Pick<FederatedRoundSpec, 'task' | 'trainer'>): CampaignType {
  return findType(task?.type, trainer?.type)
}

/** Such a campaign names a model and a number of rounds. */
export const publishesModel = <Spec extends FederatedRoundSpec>(spec: Spec): spec is Spec & TrainingSpec =>
  getCampaignType(spec).publishes

/** For code that reads the settings of the built-in engine's training, such as its optimizer. */
export const isBuiltinSpec = (spec: FederatedRoundSpec): spec is BuiltinSpec =>
  getCampaignType(spec).name === 'BuiltinTraining'

/** For code that supports only the built-in engine's training, after its caller has rejected everything else. */
export function toBuiltinSpec(spec: FederatedRoundSpec): BuiltinSpec {
  if (isBuiltinSpec(spec)) return spec
  throw new Error('expected spec.task.type Training and spec.trainer.type Builtin')
}

/** The settings of a container trainer; undefined for every other engine. */
export const getContainerTrainer = ({
  trainer,
}: Pick<FederatedRoundSpec, 'trainer'>): ContainerTrainer | undefined => trainer?.container

/** The settings of boosted trees, with their defaults; undefined for every other engine. */
export const getTrees = ({ trainer }: Pick<FederatedRoundSpec, 'trainer'>): Trees | undefined =>
  trainer?.type === 'Trees' ? (trainer.trees ?? Trees.parse({})) : undefined

/** The metrics that the campaign's own code declares. Tributary's engines declare none. */
export const getDeclaredMetrics = (
  spec: Pick<FederatedRoundSpec, 'trainer'>,
): ContainerTrainer['metrics'] | undefined => getContainerTrainer(spec)?.metrics

/** The names under which the declared metrics are shown, in the order of the spec. */
export function listDeclaredMetrics(spec: FederatedRoundSpec): string[] {
  return (getDeclaredMetrics(spec) ?? []).map(({ name, reportAs = name }) => reportAs)
}

/** Tasks that do not train have one round. */
export const getRounds = ({ rounds }: Pick<FederatedRoundSpec, 'rounds'>): number => rounds ?? 1

/** The memory limit of a training pod, in bytes. Kubernetes treats a limit of 0 as no limit. */
export function getPodLimit({ template }: FederatedRoundSpec): number | undefined {
  const limit = Math.floor(parseQuantity(template.resources.limits?.['memory']) ?? 0)
  return limit > 0 ? Math.min(limit, Number.MAX_SAFE_INTEGER) : undefined
}

export const getSeed = ({ training }: Pick<FederatedRoundSpec, 'training'>): number => training?.seed ?? 0

/** Describes what a campaign does instead of ranking its rounds by held-out samples. Empty if no setting needs a ranking. */
export function listUnrankedEffects({ publish, until, evaluators }: FederatedRoundSpec): string[] {
  if (evaluators?.chooseRound) return []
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

/** The profiles of the evaluators, and then those of the participants. A node follows the first that selects it. */
export function listProfileNames({
  evaluators,
  participants,
}: Pick<FederatedRoundSpec, 'evaluators' | 'participants'>): string[] {
  return [...(evaluators?.profiles ?? []), ...participants.profiles]
}

/** The spec as the evaluators follow it: they read their own data set whole, and nothing protects it. */
export function getEvaluatorSpec(spec: FederatedRoundSpec): EffectiveSpec | undefined {
  const { evaluators, privacy: _privacy, training, ...shared } = spec
  return (
    evaluators && {
      ...shared,
      ...(training && { training: { ...training, augmentation: undefined } }),
      dataset: evaluators.dataset ?? spec.dataset,
      participants: { profiles: evaluators.profiles },
      evaluation: { ...spec.evaluation, split: 'Tail' },
    }
  )
}
