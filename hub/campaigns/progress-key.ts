// Summarizes a campaign's progress as a string. The operator is notified immediately when the string changes.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'

export function getProgressKey({ current, failure }: Campaign): string {
  const { number = 0, attempt, commit, result, closed } = current ?? {}
  const records = [commit, result, closed, failure].map((record) => record !== undefined)
  return JSON.stringify([number, attempt?.attempt, current?.isShort(), ...records])
}
