// Computes a FederatedRound's conditions from the observation and the assessed situation. Pure.
import { isReasonOf, type Reason } from '#crds/reasons.ts'
import type { RoundPlan, RoundState } from '#federation/wire/generated/tributary.ts'
import type { ConditionFacts, Verdict } from '#operator/conditions.ts'
import { hubUnreachable, timestamp, waitingFacts } from '#operator/conditions.ts'
import type { Observation } from './decision.ts'
import { isBuffered } from './plan.ts'
import { because, countNodes } from './situation.ts'
import type { Situation } from './situation.ts'
import { edgeControllersFact } from './edge-controllers/status.ts'
import type { Placement } from './edge-controllers/placement.ts'
import { whatIsUndeclared } from './undeclared.ts'

export function conditionFacts(
  seen: Observation,
  situation: Situation,
  placed: Placement[],
  rejection?: string,
): ConditionFacts[] {
  const unhindered = progressingFact(seen, situation)
  const progressing: Verdict =
    rejection !== undefined && unhindered.status === 'True'
      ? { status: 'False', reason: 'PodsRejected', message: rejection }
      : unhindered
  const ready = readyFact(situation, progressing)
  return [
    { type: 'Ready', ...ready },
    ...prerequisiteFacts(seen, situation, placed),
    { type: 'Progressing', ...progressing },
    { type: 'Complete', ...endFact(situation, 'Complete', 'InProgress', 'the campaign is not complete') },
    { type: 'Failed', ...endFact(situation, 'Failed', 'NotFailed', 'the campaign has not failed') },
    // A suspended campaign is neither reconciling nor stalled.
    ...(situation.kind === 'suspended' ? [] : waitingFacts(ready, situation.kind === 'ended')),
  ]
}

/** Omitted for a campaign that completed before a restore: its final status could freeze a stale ModelNotFound. */
function prerequisiteFacts(seen: Observation, situation: Situation, placed: Placement[]): ConditionFacts[] {
  if (situation.kind === 'ended' && situation.restored) return []
  return [
    { type: 'ModelReady', ...modelFact(seen, situation) },
    { type: 'ParticipantsAvailable', ...participantsFact(seen, situation) },
    ...edgeControllersFact(seen, placed),
  ]
}

function progressingFact({ campaign: { spec }, hub }: Observation, situation: Situation): Verdict {
  switch (situation.kind) {
    case 'ended': {
      const reason =
        situation.outcome === 'Failed'
          ? 'Failed'
          : situation.reason === 'TargetReached'
            ? 'TargetReached'
            : 'Completed'
      return { status: 'False', reason, message: situation.message }
    }
    case 'hubUnreachable':
      return hubUnreachable(situation.message)
    case 'waiting': {
      const reason = isReasonOf('ModelReady', situation.reason) ? 'WaitingForModel' : 'WaitingForNodes'
      return { status: 'False', reason, message: situation.message }
    }
    case 'suspended':
      return {
        status: 'False',
        reason: 'Suspended',
        message: 'spec.suspend is true; accepted updates are kept',
      }
    case 'backingOff': {
      const { round, until } = situation
      return {
        status: 'True',
        reason: 'RetryingRound',
        message: `round ${round.round}, attempt ${round.attempt} received ${round.received} of ${round.minimumUpdates} required updates${because(round)}; retrying at ${timestamp(until)}`,
      }
    }
    case 'running':
      if (situation.round.reason === 'DiskFull') return diskIsFull(situation.round)
      return { status: 'True', reason: 'RoundRunning', message: describe(situation.round, isBuffered(spec)) }
    case 'publishing':
      return {
        status: 'True',
        reason: 'RoundRunning',
        message: `round ${situation.round.round} is being published${because(situation.round)}`,
      }
    case 'hubOutdated':
      return {
        status: 'False',
        reason: 'HubOutdated',
        message: `cannot publish round ${situation.round.round}: the hub runs an older release that does not support the EdgeModel's spec.rollout; upgrade it`,
      }
    case 'planning':
      return { status: 'True', reason: 'RoundPlanned', message: describePlan(situation.plan, hub) }
  }
}

function describePlan({ round, attempt, participants }: RoundPlan, hub: Observation['hub']): string {
  const problem = hub.kind === 'known' ? hub.state.problem : ''
  const asking = `round ${round}, attempt ${attempt}: starting with ${participants.length} nodes`
  return problem === '' ? asking : `${asking}; the hub cannot open the round yet: ${problem}`
}

function diskIsFull({ round, message }: RoundState): Verdict {
  const goesOn = 'accepted updates are kept; free up disk space to resume the round'
  return { status: 'False', reason: 'DiskFull', message: `round ${round}: ${message}; ${goesOn}` }
}

/** Omits the running update count, which would change the message with every update. */
function describe(round: RoundState, buffered: boolean): string {
  switch (round.phase) {
    case 'COLLECTING':
      return `round ${round.round}, attempt ${round.attempt}: ${collecting(round, buffered)}`
    case 'MERGING':
      return `round ${round.round}: merging ${round.received} updates${because(round)}`
    default:
      return `round ${round.round}: waiting for nodes to evaluate the merged model`
  }
}

function collecting(round: RoundState, buffered: boolean): string {
  const { wanted, participants, minimumUpdates } = round
  const deadline = timestamp(round.deadlineUnixMs)
  return buffered
    ? `${participants.length} nodes training; the round closes after ${wanted} updates, or at ${deadline} with at least ${minimumUpdates}`
    : `${wanted} nodes training; the round closes when all updates arrive, or at ${deadline} with at least ${minimumUpdates}`
}

function readyFact(situation: Situation, progressing: Verdict): Verdict {
  if (situation.kind === 'ended' && situation.outcome === 'Complete')
    return { ...progressing, status: 'True', reason: situation.reason }
  if (situation.kind === 'ended')
    return { status: 'False', reason: situation.reason, message: situation.message }
  if (situation.kind === 'waiting')
    return { status: 'False', reason: situation.reason, message: situation.message }
  return progressing
}

function modelFact(seen: Observation, situation: Situation): Verdict {
  const name = seen.campaign.spec.modelRef.name
  if (situation.kind === 'ended' && isReasonOf('ModelReady', situation.reason)) {
    return { status: 'False', reason: situation.reason, message: situation.message }
  }
  if (seen.model && seen.hub.kind === 'unreachable') return hubUnreachable(seen.hub.message)
  if (!seen.model)
    return {
      status: 'False',
      reason: 'ModelNotFound',
      message: `EdgeModel ${name} not found in this namespace`,
    }
  if (seen.model.admitted !== 'Yes') {
    const reason = seen.model.admitted === 'Refused' ? 'ModelRefused' : 'ModelNotReady'
    return { status: 'False', reason, message: seen.model.message }
  }
  return { status: 'True', reason: 'ModelReady', message: `EdgeModel ${name} is admitted` }
}

function participantsFact(seen: Observation, situation: Situation): Verdict {
  const isStopped = situation.kind === 'waiting' || situation.kind === 'ended'
  if (isStopped && isReasonOf('ParticipantsAvailable', situation.reason)) {
    return { status: 'False', reason: situation.reason, message: situation.message }
  }
  const undeclared = whatIsUndeclared(seen)
  if (undeclared) return { status: 'False', ...undeclared }
  const { isEnough, message } = countNodes(seen)
  return isEnough
    ? { status: 'True', reason: 'EnoughNodes', message }
    : { status: 'False', reason: 'NotEnoughNodes', message }
}

function endFact(
  situation: Situation,
  outcome: 'Complete' | 'Failed',
  otherwise: Reason,
  message: string,
): Verdict {
  if (situation.kind !== 'ended' || situation.outcome !== outcome)
    return { status: 'False', reason: otherwise, message }
  return { status: 'True', reason: situation.reason, message: situation.message }
}
