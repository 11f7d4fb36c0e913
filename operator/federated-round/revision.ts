import { NEWEST_REVISION } from '#federation/revision.ts'
import type { Observation } from './types.ts'

/** The revision that the hub has stored, or the newest for a campaign that the hub has not seen. */
export function getRevision({ hub }: Pick<Observation, 'hub'>): number {
  return hub.kind === 'known' && hub.state.known ? (hub.state.revision ?? 0) : NEWEST_REVISION
}
