// Finds the fields of a campaign that must never reach a hub which does not announce support for them. Pure.
import { getContainerTrainer } from '#crds/federated-round/spec-access.ts'
import { NEWEST_REVISION } from '#federation/revision.ts'
import type { Observation } from './types.ts'

/** The revision that the hub has stored, or the newest for a campaign that the hub has not seen. */
export function getRevision({ hub }: Pick<Observation, 'hub'>): number {
  return hub.kind === 'known' && hub.state.known ? (hub.state.revision ?? 0) : NEWEST_REVISION
}

export function listUnsupportedProtections({ hub, campaign: { spec } }: Observation): string[] {
  if (hub.kind !== 'known') return []
  const { supportsProtection, known, revision } = hub.state
  // A hub of 0.3.0 may finish its Rows campaigns, but would reject the settings of a new one.
  const lacksRows = spec.privacy?.guarantee?.type === 'Rows' && !known && revision === undefined
  if (supportsProtection) return lacksRows ? ['spec.privacy.guarantee'] : []
  const { clipping, maxSamples } = spec.aggregation
  const fields = {
    'aggregation.clipping': clipping,
    'aggregation.maxSamples': maxSamples,
    privacy: spec.privacy,
  }
  return Object.entries(fields).flatMap(([field, value]) => (value === undefined ? [] : [`spec.${field}`]))
}

/** Such a hub must get no plan. */
export function isHubTooOld(observed: Observation): boolean {
  const { hub, campaign } = observed
  const lacksTrainers =
    hub.kind === 'known' && !hub.state.supportsTrainers && getContainerTrainer(campaign.spec) !== undefined
  return lacksTrainers || listUnsupportedProtections(observed).length > 0
}
