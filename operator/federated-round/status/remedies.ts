// Names the settings that probably spoil a campaign's training, as message suffixes. They come from the manifests alone,
// so they reveal nothing about the data. Pure.
import { isBuiltinSpec } from '#crds/federated-round/spec-access.ts'
import { lowerLearningRate, scaleColumns } from '#crds/problems/campaign/warnings.ts'
import type { Observation } from '../types.ts'

/** A loss that has grown by this factor has diverged, even if it is still finite. */
const DIVERGED_GROWTH = 2

export function adviseOnDivergence(observed: Observation): string {
  const { spec } = observed.campaign
  if (!isBuiltinSpec(spec)) return ''
  return `; ${lowerLearningRate(spec.training.optimizer.learningRate)}${adviseOnScale(observed)}`
}

/** For a model that is no better than the baseline. */
export function adviseOnLearning(observed: Observation, loss = NaN): string {
  const initial = observed.hub.kind === 'known' ? observed.hub.state.initial?.metrics['loss'] : undefined
  const hasDiverged = initial !== undefined && initial > 0 && loss > DIVERGED_GROWTH * initial
  return hasDiverged ? adviseOnDivergence(observed) : adviseOnScale(observed)
}

function adviseOnScale({ campaign: { spec }, model }: Observation): string {
  const columns = isBuiltinSpec(spec) ? model?.unscaledColumns : undefined
  return columns ? `; ${scaleColumns(columns, spec.privacy ? 'Fixed' : 'Standard')}` : ''
}
