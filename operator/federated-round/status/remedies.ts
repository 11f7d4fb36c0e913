// Names the settings that probably spoil a campaign's training, as message suffixes. They come from the manifests alone,
// so they reveal nothing about the data. Pure.
import { getOperatorType } from '../campaign-types/index.ts'
import type { Observation } from '../types.ts'

/** A loss that has grown by this factor has diverged, even if it is still finite. */
const DIVERGED_GROWTH = 2

export function adviseOnDivergence(observed: Observation): string {
  return getOperatorType(observed.campaign.spec).remedies?.ofDivergence(observed) ?? ''
}

/** For a model that is no better than the baseline. */
export function adviseOnLearning(observed: Observation, loss = NaN): string {
  const initial = observed.hub.kind === 'known' ? observed.hub.state.initial?.metrics['loss'] : undefined
  const hasDiverged = initial !== undefined && initial > 0 && loss > DIVERGED_GROWTH * initial
  if (hasDiverged) return adviseOnDivergence(observed)
  return getOperatorType(observed.campaign.spec).remedies?.ofPoorModel(observed) ?? ''
}
