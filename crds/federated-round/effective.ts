// Decides what a FederatedRound leaves open. Pure. The operator and every command use it, so that they agree.
// These defaults depend on other fields or objects. They are not in the CRD, because the API server would store them.
// The result passes every rule of a written spec, unless `findUndecided` reports a problem. Resolving it again changes nothing.
import type { Dataset } from '../device-profile/dataset.ts'
import { memoizeLast } from '#util/memoize.ts'
import { DEFAULT_OFFLINE_SECONDS } from './completion.ts'
import type { FederatedRoundSpec } from './federated-round.ts'
import { hasOldDefaults, withOldDefaults } from './old-defaults.ts'
import { OLD_DEFAULTS, type Settings } from './settings-status.ts'
import { getCampaignType } from './spec-access.ts'
import { getTraining, hasClassWeights, type Split } from './training.ts'
import { findMetricMismatch } from './until.ts'
import { chooseClipping, isScaled, type ModelFacts } from './default-clipping.ts'
import type { EffectiveSpec, StoredCampaign } from './spec-types.ts'

export type { EffectiveSpec, StoredCampaign }

type DatasetFacts = Pick<
  Dataset,
  'name' | 'sensor' | 'time' | 'reread' | 'groupBy' | 'labels' | 'labelColumns'
>

export interface Surroundings {
  readonly model?: ModelFacts | undefined
  /** Those of the participants. */
  readonly profiles?: readonly { readonly datasets: readonly DatasetFacts[] }[] | undefined
  /** What was decided when the campaign started. It replaces the model and the profiles. */
  readonly fixed?: Settings | undefined
}

const cache = memoizeLast<EffectiveSpec>()

/** Returns the same object for the same spec and decisions, so that it can be a cache key. */
export function resolveSpec(spec: FederatedRoundSpec, surroundings: Surroundings): EffectiveSpec {
  const settings = surroundings.fixed ?? decideSettings(spec, surroundings)
  return cache(
    spec,
    [settings.split, settings.loss, settings.gradientClipping?.maximum, settings.defaultsOf],
    () => applySettings(spec, settings),
  )
}

function decideSettings(spec: FederatedRoundSpec, { model = {}, profiles = [] }: Surroundings): Settings {
  const { usesReaders, publishes } = getCampaignType(spec)
  if (!usesReaders || !publishes) return { loss: spec.training?.loss?.type }
  const loss = spec.training?.loss?.type ?? chooseLoss(model)
  const datasets = profiles.flatMap((profile) => profile.datasets).filter(({ name }) => name === spec.dataset)
  return {
    split: getRequiredSplit(spec) ?? chooseSplit(model, datasets, loss),
    loss,
    gradientClipping: spec.training?.gradientClipping ?? chooseClipping(spec, model, loss),
  }
}

/** A column without classes may hold the numbers of classes or a quantity, so it decides nothing. */
function chooseLoss({ outputs: [output = {}] = [] }: ModelFacts): Settings['loss'] {
  if (output.classes ?? output.below) return 'SoftmaxCrossEntropy'
  return isScaled(output) || output.reconstruct || output.holds === 'Values' ? 'MeanSquaredError' : undefined
}

/** With another split, one row could decide whether others are held out. */
const getRequiredSplit = ({ privacy }: FederatedRoundSpec): Split | undefined =>
  privacy?.guarantee?.type === 'Rows' ? 'Random' : undefined

function chooseSplit(model: ModelFacts, datasets: readonly DatasetFacts[], loss: Settings['loss']): Split {
  if (takesSeries(model) || datasets.some(isOrdered)) return 'Tail'
  if (datasets.some(({ groupBy }) => groupBy)) return 'Groups'
  const predictsClasses = loss === 'SoftmaxCrossEntropy' || loss === 'BinaryCrossEntropy'
  return predictsClasses && hasOneClassEach(model, datasets) ? 'Stratified' : 'Random'
}

const isOrdered = ({ time, sensor, reread }: DatasetFacts): boolean =>
  (time ?? sensor) !== undefined || reread === 'EachRound'

function takesSeries({ inputs = [], outputs: [{ ahead, later } = {}] = [] }: ModelFacts): boolean {
  return (ahead ?? later) !== undefined || inputs.some(({ window }) => window)
}

function hasOneClassEach(
  { outputs: [output = {}] = [] }: ModelFacts,
  datasets: readonly DatasetFacts[],
): boolean {
  const { classes, below, column, padding, ignore } = output
  const hasSeveral = ({ labels, labelColumns = [] }: DatasetFacts): boolean =>
    labels?.type === 'Masks' || (column === undefined && labelColumns.length > 1)
  return (classes ?? below) !== undefined && !(padding ?? ignore) && !datasets.some(hasSeveral)
}

/** What the spec states takes precedence. */
function applySettings(spec: FederatedRoundSpec, settings: Settings): EffectiveSpec {
  if (settings.defaultsOf !== undefined) return withOldDefaults(spec)
  const { completion, evaluation, personalization, privacy, publish } = spec
  const waits = privacy?.guarantee?.type === 'Nodes'
  // The published file has the local parameters untrained.
  const servesOwn = personalization?.type === 'LocalParameters' && publish !== 'Never'
  return {
    ...spec,
    completion: { ...(!waits && { offlineSeconds: DEFAULT_OFFLINE_SECONDS }), ...completion },
    evaluation: {
      ...evaluation,
      split: evaluation.split ?? settings.split ?? getRequiredSplit(spec) ?? 'Tail',
    },
    ...(servesOwn && { personalization: { serve: 'Personalized', ...personalization } }),
    ...completeTraining(spec, settings),
  }
}

/** A container trainer has its own defaults, so it must be able to tell which settings were written. */
function completeTraining(
  spec: FederatedRoundSpec,
  { loss, gradientClipping }: Settings,
): Pick<FederatedRoundSpec, 'training'> {
  if (!getCampaignType(spec).usesReaders || !(spec.training ?? loss)) return {}
  return {
    training: {
      ...(loss && { loss: { type: loss } }),
      ...(gradientClipping && { gradientClipping }),
      ...getTraining(spec),
    },
  }
}

/**
 * Whether versions store their class weights although the spec leaves that open. This is not written into the spec,
 * because a written `true` also makes nodes send score histograms.
 */
export function storesWeightsByDefault({ training }: EffectiveSpec, isOld = false): boolean {
  return !isOld && hasClassWeights(training) && training?.storeClassWeights === undefined
}

/** Explains why the campaign cannot train with what follows from the EdgeModel. */
export function findUndecided(spec: EffectiveSpec): string | undefined {
  const { usesReaders, publishes } = getCampaignType(spec)
  if (!usesReaders || !publishes) return undefined
  const loss = spec.training?.loss?.type
  if (loss !== undefined) return findMetricMismatch(spec, loss)
  return (
    `training.loss is not set, and the outputs of EdgeModel ${spec.modelRef?.name ?? ''} have no classes, below, scale or reconstruct, from which it would follow: ` +
    'create the campaign with training.loss.type SoftmaxCrossEntropy for classes, or MeanSquaredError for numbers'
  )
}

/** The settings that no longer follow the model and the profiles. Undefined if the campaign may still change them. */
export function findFixedSettings(campaign: StoredCampaign, hasStarted = true): Settings | undefined {
  if (hasOldDefaults(campaign)) return { defaultsOf: OLD_DEFAULTS }
  return hasStarted ? campaign.status?.settings : undefined
}

/** For readers of a campaign's status. Until the operator has written it, what follows from other objects is missing. */
export const getEffectiveSpec = (campaign: StoredCampaign): EffectiveSpec =>
  resolveSpec(campaign.spec, { fixed: findFixedSettings(campaign) ?? {} })
