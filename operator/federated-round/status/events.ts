// Derives a FederatedRound's events from two consecutive statuses. A crash may lose events, not conditions.
import { appendCoverage } from '#crds/common/coverage.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { formatWithError } from '#crds/common/with-error.ts'
import type { StatusRound } from '#crds/round-summary/stored.ts'
import { listNodeReasons } from '#crds/problems/nodes/reasons.ts'
import { getTask } from '#federation/campaign-types.ts'
import type { StatusEvent } from '#operator/runtime/status-events.ts'
import { conditionEvents, nodeEvents } from '#operator/runtime/status-events.ts'
import { describeRejections } from '#federation/wire/reports/rejections.ts'

const QUIET_REASONS = listNodeReasons('Quiet')
const MAX_REJECTION_EVENTS = 10

export function deriveEvents(
  before: FederatedRoundStatus | undefined,
  after: FederatedRoundStatus,
): StatusEvent[] {
  // The rounds and the version of a restored campaign are not new, so emit no events for them.
  const isRestored = after.conditions?.some(({ reason }) => reason === 'Restored')
  return [
    ...restartEvents(before, after),
    ...(isRestored
      ? []
      : [roundStartedEvents, roundDoneEvents, publishEvents].flatMap((find) => find(before, after))),
    ...nodeEvents(before?.participants, after.participants, QUIET_REASONS),
    ...conflictEvents(before, after),
    ...rejectionEvents(before, after),
    ...dataDroppedEvents(before, after),
    ...outlierEvents(before, after),
    ...controllerReplacedEvents(before, after),
    ...conditionEvents('FederatedRound', before?.conditions, after.conditions),
  ]
}

function restartEvents(before: FederatedRoundStatus | undefined, after: FederatedRoundStatus): StatusEvent[] {
  if (after.restarted === undefined || before?.restarted === after.restarted) return []
  return [{ type: 'Warning', reason: 'CampaignRestarted', note: after.restarted }]
}

/** Emits only one event per node, although the fraction of dropped data changes as the node's data grows. */
function dataDroppedEvents(
  before: FederatedRoundStatus | undefined,
  after: FederatedRoundStatus,
): StatusEvent[] {
  const toCauses = (status: FederatedRoundStatus | undefined) =>
    status?.data?.dropping?.map((entry) => ({ ...entry, reason: 'DataDropped' }))
  return nodeEvents(toCauses(before), toCauses(after), [])
}

function outlierEvents(before: FederatedRoundStatus | undefined, after: FederatedRoundStatus): StatusEvent[] {
  const toCauses = (status: FederatedRoundStatus | undefined) =>
    status?.outliers?.map((entry) => ({ ...entry, reason: 'Outlier' }))
  return nodeEvents(toCauses(before), toCauses(after), [])
}

function roundStartedEvents(
  before: FederatedRoundStatus | undefined,
  after: FederatedRoundStatus,
): StatusEvent[] {
  const roundNumber = after.round ?? 0
  const attempt = after.attempt ?? 0
  if (roundNumber === 0 || (before?.round === roundNumber && before.attempt === attempt)) return []
  const wanted = after.updates?.wanted ?? 0
  return [
    attempt > 1
      ? {
          type: 'Warning',
          reason: 'RoundRepeated',
          note: `retrying round ${roundNumber} (attempt ${attempt}); expecting ${wanted} updates`,
        }
      : {
          type: 'Normal',
          reason: 'RoundStarted',
          note: `round ${roundNumber} started; expecting ${wanted} updates`,
        },
  ]
}

function roundDoneEvents(
  before: FederatedRoundStatus | undefined,
  after: FederatedRoundStatus,
): StatusEvent[] {
  const last = before?.history?.[0]?.round ?? 0
  return (after.history ?? [])
    .filter((round) => round.round > last)
    .reverse()
    .map((round) => ({
      type: 'Normal',
      reason: 'RoundDone',
      note: [describeRound(round, after.task), appendCoverage(formatMetrics(round), round.coverage)]
        .filter(Boolean)
        .join('; '),
    }))
}

function describeRound(
  { round, updates, wanted, cutOff, clipping }: StatusRound,
  task: string | undefined,
): string {
  const clipped = clipping?.clipped ? ` (${clipping.clipped} clipped)` : ''
  return getTask(task).hasUpdates
    ? `round ${round}: merged ${updates} of ${wanted} updates${clipped}${cutOff ? `, and cut off ${cutOff} more` : ''}`
    : `received the results of ${updates} of ${wanted} nodes`
}

function formatMetrics({ metrics, metricError }: StatusRound): string {
  return Object.entries(metrics)
    .map(
      ([name, value]) =>
        `${name} ${metricError === undefined ? value.toFixed(4) : formatWithError(value, metricError)}`,
    )
    .join(', ')
}

function publishEvents(before: FederatedRoundStatus | undefined, after: FederatedRoundStatus): StatusEvent[] {
  if (after.modelVersion === undefined || before?.modelVersion === after.modelVersion) return []
  const { publishedRound } = after
  const isOlder = publishedRound !== undefined && publishedRound < (after.history?.[0]?.round ?? 0)
  return [
    {
      type: 'Normal',
      reason: 'VersionPublished',
      note: `published the merged model${isOlder ? ` of round ${publishedRound}` : ''} as version ${after.modelVersion} of the EdgeModel`,
    },
  ]
}

function controllerReplacedEvents(
  before: FederatedRoundStatus | undefined,
  after: FederatedRoundStatus,
): StatusEvent[] {
  const epochs = new Map((before?.tiers ?? []).map((tier) => [tier.zone, tier]))
  return (after.tiers ?? [])
    .flatMap(({ zone, epoch, node, message }): StatusEvent[] => {
      const previous = epochs.get(zone)
      if (!previous || previous.epoch === 0 || previous.epoch >= epoch) return []
      const cause = message === undefined ? '' : `: ${message}`
      const note = `zone ${zone}: edge controller replaced; epoch ${epoch} is on node ${node}${cause}`
      return [{ type: 'Warning', reason: 'ControllerReplaced', note }]
    })
    .slice(0, 10)
}

/** A node that resends an accepted update with different content is faulty or is being impersonated. */
function conflictEvents(
  before: FederatedRoundStatus | undefined,
  after: FederatedRoundStatus,
): StatusEvent[] {
  const known = new Set((before?.refusedUpdates ?? []).map(({ round, node }) => `${round}/${node}`))
  return (after.refusedUpdates ?? [])
    .filter(({ round, node }) => !known.has(`${round}/${node}`))
    .map(({ round, node, acceptedDigest, refusedDigest }) => ({
      type: 'Warning',
      reason: 'OtherBytesRefused',
      note: `${node}: update for round ${round} was already accepted with ${acceptedDigest}; rejected ${refusedDigest}`,
    }))
}

/** A second, different update has an event of its own, with both digests. */
function rejectionEvents(
  before: FederatedRoundStatus | undefined,
  after: FederatedRoundStatus,
): StatusEvent[] {
  const counts = new Map(before?.rejections?.map(({ node, count }) => [node, count]))
  return (after.rejections ?? [])
    .filter(({ node, count, reason }) => count > (counts.get(node) ?? 0) && reason !== 'OtherBytesAccepted')
    .slice(0, MAX_REJECTION_EVENTS)
    .map((entry) => ({
      type: 'Warning',
      reason: 'UpdateRejected',
      note: `${entry.node}: ${describeRejections(entry)}`,
    }))
}
