// Formats a failed object as `kubectl describe` would. Then lists each affected node and why it failed.
import { sanitize } from '#insights/sanitize.ts'
import type { Event } from '#operator/kube/resources.ts'
import type { EdgeModelResource, FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { describeObject } from './describe.ts'

export function formatFailure(
  failed: FederatedRoundResource | EdgeModelResource,
  events: readonly Event[],
  now: number,
): string {
  const { status } = failed
  const nodes = [
    ...(status && 'participants' in status ? (status.participants ?? []) : []),
    ...(status && 'agents' in status ? (status.agents ?? []) : []),
  ]
  return [
    `\n${describeObject(failed, events, now)}`,
    ...nodes.map(({ node, reason, message }) => sanitize(`${node}: ${reason}: ${message}`)),
  ].join('\n')
}
