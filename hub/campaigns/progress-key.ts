// A comparable key for a campaign's progress. The operator reacts immediately when it changes.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'

export function getProgressKey({ current, failure }: Campaign): string {
  const { number = 0, attempt, commit, result, closed } = current ?? {}
  const records = [commit, result, closed, failure].map((record) => record !== undefined)
  return JSON.stringify([number, attempt?.attempt, current?.isShort(), ...records])
}
