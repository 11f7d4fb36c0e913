// Reads a campaign's progress from the hub's state. Pure.
import type { RoundState } from '#federation/wire/generated/tributary.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { Observation } from './types.ts'

/** Returns the last round that was merged and evaluated. */
export function findLastDoneRound(observed: Observation): RoundState | undefined {
  if (observed.hub.kind !== 'known') return undefined
  const { current, history } = observed.hub.state
  return current?.phase === Phase.DONE ? current : history.find((round) => round.phase === Phase.DONE)
}

/** Describes how the round met the spec.until target; undefined if it did not. */
export function describeReachedTarget(observed: Observation, round: RoundState): string | undefined {
  const until = observed.campaign.spec.until
  const value = until && round.metrics[until.metric]
  if (!until || value === undefined) return undefined
  if (until.atLeast !== undefined && value >= until.atLeast)
    return `${until.metric} ${value.toFixed(4)} is at least ${until.atLeast}`
  if (until.atMost !== undefined && value <= until.atMost)
    return `${until.metric} ${value.toFixed(4)} is at most ${until.atMost}`
  return undefined
}

/** Returns the newest version that this campaign published, if it is from the given round or a later one. */
export function getPublishedVersion({ hub }: Observation, roundNumber = 0): number | undefined {
  if (hub.kind !== 'known' || hub.state.publishedVersion === 0) return undefined
  return hub.state.publishedRound >= roundNumber ? hub.state.publishedVersion : undefined
}

export function findRoundBelowQuorum({ hub }: Observation): RoundState | undefined {
  const current = hub.kind === 'known' ? hub.state.current : undefined
  return current?.phase === Phase.SHORT ? current : undefined
}
