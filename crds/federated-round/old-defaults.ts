// A campaign that began under release 0.6 or earlier keeps that release's defaults, and so do its retrainings. Its plan
// and its sites' terms then stay the same. The CRD of 0.6 stored these defaults in the spec. Pure.
import { TRAINING_DEFAULTS } from '#federation/trainer/settings.ts'
import type { FormerDefaults } from '../common/immutable.ts'
import { DEFAULTS_ANNOTATION } from '../common/names.ts'
import type { EffectiveSpec, StoredCampaign } from './spec-types.ts'
import type { FederatedRoundSpec } from './federated-round.ts'
import { OLD_DEFAULTS } from './settings-status.ts'
import { getTraining } from './training.ts'

/** Those releases wrote no `status.settings`. A retraining or a restored campaign has the annotation instead. */
export function hasOldDefaults({ metadata, status }: StoredCampaign): boolean {
  if (status?.phase !== undefined) return !status.settings || status.settings.defaultsOf !== undefined
  return metadata?.annotations?.[DEFAULTS_ANNOTATION] === OLD_DEFAULTS
}

/** The annotations with which a copy of the campaign gets the same defaults. */
export const inheritDefaults = (isOld: boolean | undefined): Record<string, string> =>
  isOld ? { [DEFAULTS_ANNOTATION]: OLD_DEFAULTS } : {}

/** Returns the spec as the CRD of 0.6 stored it. */
export function withOldDefaults(spec: FederatedRoundSpec): EffectiveSpec {
  const { completion, evaluation, training } = spec
  return {
    ...spec,
    completion: { ...completion, minUpdates: completion.minUpdates ?? 1 },
    evaluation: { ...evaluation, split: evaluation.split ?? 'Tail' },
    ...(training && { training: getTraining(spec) }),
  }
}

/** `kubectl replace`, or a switch to server-side apply, removes the stored defaults although the manifest is unchanged. */
export const FORMER_DEFAULTS: FormerDefaults = {
  when: 'has(oldSelf.status) && has(oldSelf.status.phase) && (!has(oldSelf.status.settings) || has(oldSelf.status.settings.defaultsOf))',
  values: {
    'evaluation.split': 'Tail',
    'training.optimizer.learningRate': TRAINING_DEFAULTS.learningRate,
    'training.epochs': TRAINING_DEFAULTS.epochs,
    'training.batchSize': TRAINING_DEFAULTS.batchSize,
  },
}
