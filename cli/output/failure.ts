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
  return [`\n${describeObject(failed, events, now)}`, ...listNodeFailures(failed)].join('\n')
}

/** Returns only the condition that explains the failure, and the affected nodes. */
export function summarizeFailure(failed: FederatedRoundResource | EdgeModelResource): string[] {
  const { kind, metadata, status } = failed
  const find = (type: string, value: string) =>
    status?.conditions?.find((each) => each.type === type && each.status === value)
  const cause = find('Stalled', 'True') ?? find('ParticipantsAvailable', 'False') ?? find('Ready', 'False')
  const explanation = cause ? `: ${cause.reason}: ${cause.message}` : ''
  return [sanitize(`${kind} ${metadata.name} failed${explanation}`), ...listNodeFailures(failed)]
}

function listNodeFailures({ status }: FederatedRoundResource | EdgeModelResource): string[] {
  const nodes = [
    ...(status && 'participants' in status ? (status.participants ?? []) : []),
    ...(status && 'agents' in status ? (status.agents ?? []) : []),
  ]
  return nodes.map(({ node, reason, message }) => sanitize(`${node}: ${reason}: ${message}`))
}
