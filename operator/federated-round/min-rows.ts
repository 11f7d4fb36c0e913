// Fails a campaign that has `minRows`, even one that is running. Pure.
import { findMinRowsInSpec } from '#federation/privacy/min-rows.ts'
import type { Problem } from '#crds/problems/problems.ts'
import type { Observation } from './types.ts'

/**
 * Needs the hub's state, so that the final status counts every round that was released. This is no settings conflict,
 * because the status must keep the spent epsilon, and the hub must get the plan that ends the campaign.
 */
export function checkMinRows({
  campaign,
}: Observation): (Problem & { kind: 'ended'; outcome: 'Failed' }) | undefined {
  const message = findMinRowsInSpec(campaign.spec)
  return message === undefined
    ? undefined
    : { kind: 'ended', outcome: 'Failed', reason: 'PrivacyConflict', message }
}
