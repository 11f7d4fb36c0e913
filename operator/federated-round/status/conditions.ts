// Computes a FederatedRound's conditions from the observation and the assessed situation. Pure.
import { campaignProblem, isValidReason, type Problem, type Reason } from '#crds/problems/problems.ts'
import { isPauseReason } from '#crds/federated-round/participants.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { RoundPlan, RoundState } from '#federation/wire/generated/tributary.ts'
import { type ConditionInput, type ConditionState, toState } from '#operator/runtime/conditions.ts'
import { hubUnreachable, formatTimestamp, buildKstatusConditions } from '#operator/runtime/conditions.ts'
import type { Observation } from '../types.ts'
import { buildBudgetConditions } from '../budget/situation.ts'
import { isBuffered } from '../plan.ts'
import { withDisconnectedNodes } from './disconnected.ts'
import { findFirstIssue, formatIssue, withFirstIssue, withNodeFailure } from './node-failure.ts'
import { countFailingNodes } from './participant-issues.ts'
import { formatBlocker } from '../situation.ts'
import type { Situation } from '../situation.ts'
import { buildControllerConditions } from '../edge-controllers/status.ts'
import type { Placement } from '../edge-controllers/placement.ts'
import { findProfileError } from '../participants/profile-errors.ts'
import { countNodes } from '../planner/shortage.ts'
import { listCarriedNodes } from '../progress.ts'
import { assessNodes } from '../planner/exclusions.ts'
import { needsFacts } from '../planner/facts.ts'

export function buildConditions(
  observed: Observation,
  situation: Situation,
  placements: Placement[],
  rejection?: string,
): ConditionInput[] {
  const baseVerdict = evaluateProgressing(observed, situation)
  const progressing: ConditionState =
    rejection !== undefined && baseVerdict.status === 'True'
      ? { status: 'False', reason: 'PodsRejected', message: rejection }
      : baseVerdict
  const ready = evaluateReady(situation, progressing)
  return [
    { type: 'Ready', ...ready },
    ...buildPrerequisiteConditions(observed, situation, placements),
    { type: 'Progressing', ...progressing },
    { type: 'Complete', ...evaluateOutcome(situation, 'Complete', campaignProblem('InProgress')) },
    { type: 'Failed', ...evaluateOutcome(situation, 'Failed', campaignProblem('NotFailed')) },
    // A suspended campaign is neither reconciling nor stalled.
    ...(situation.kind === 'suspended' ? [] : buildKstatusConditions(ready, situation.kind === 'ended')),
  ]
}

/** Omitted for a restored, completed campaign, whose final status would keep a stale ModelNotFound forever. */
function buildPrerequisiteConditions(
  observed: Observation,
  situation: Situation,
  placements: Placement[],
): ConditionInput[] {
  if (situation.kind === 'ended' && situation.restored) return []
  const { modelRef } = observed.campaign.spec
  return [
    ...(modelRef ? [{ type: 'ModelReady', ...evaluateModelReady(observed, situation, modelRef.name) }] : []),
    { type: 'ParticipantsAvailable', ...evaluateParticipants(observed, situation) },
    ...buildControllerConditions(observed, placements),
    ...buildBudgetConditions(observed),
  ]
}

function evaluateProgressing(observed: Observation, situation: Situation): ConditionState {
  switch (situation.kind) {
    case 'ended':
      return { ...toState('False', situation), reason: getFinalReason(situation) }
    case 'hubUnreachable':
      return hubUnreachable(situation.message)
    case 'waiting':
      return { ...toState('False', situation), reason: getWaitingReason(situation.reason) }
    case 'suspended':
      return toState('False', campaignProblem('Suspended'))
    case 'backingOff': {
      const { round, until } = situation
      const problem = campaignProblem('RetryingRound', round, formatBlocker(round), formatTimestamp(until))
      const details = { receivedUpdates: round.received, requiredUpdates: round.minimumUpdates }
      return toState('True', withNodeFailure(observed, { ...problem, details }))
    }
    case 'running':
      if (situation.round.reason === 'DiskFull')
        return toState('False', campaignProblem('DiskFull', situation.round.round, situation.round.message))
      return describeRunning(situation.round, observed)
    case 'publishing':
      return {
        status: 'True',
        reason: 'RoundRunning',
        message: `round ${situation.publishedRound} is being published${formatBlocker(situation.round)}`,
      }
    case 'planning':
      return toState('True', describePlan(situation.plan, observed.hub))
  }
}

function getWaitingReason(reason: Reason): Reason {
  if (isPauseReason(reason)) return reason
  if (isValidReason('BudgetAvailable', reason)) return 'WaitingForBudget'
  return isValidReason('ModelReady', reason) ? 'WaitingForModel' : 'WaitingForNodes'
}

function getFinalReason({ outcome, reason }: Extract<Situation, { kind: 'ended' }>): Reason {
  if (outcome === 'Failed') return 'Failed'
  return reason === 'TargetReached' ? reason : 'Completed'
}

function describePlan({ round, attempt, participants }: RoundPlan, hub: Observation['hub']): Problem {
  const problem = hub.kind === 'known' ? hub.state.problem : ''
  return campaignProblem('RoundPlanned', round, attempt, participants.length, problem)
}

function describeRunning(round: RoundState, observed: Observation): ConditionState {
  const { hasUpdates } = getCampaignType(observed.campaign.spec)
  const message = hasUpdates ? describeRound(round, observed) : describeTask(round)
  return withDisconnectedNodes({ status: 'True', reason: 'RoundRunning', message }, observed)
}

/** Omits the number of updates received so far, so that the message does not change with every update. */
function describeRound(round: RoundState, observed: Observation): string {
  switch (round.phase) {
    case 'COLLECTING':
      return `round ${round.round}, attempt ${round.attempt}: ${describeCollecting(round, observed)}${describeMasking(round)}`
    case 'SURVEYING':
      return `round ${round.round}: waiting for nodes to survey their data`
    case 'MERGING':
      return `round ${round.round}: merging ${round.received} updates${formatBlocker(round)}`
    default:
      return `round ${round.round}: waiting for nodes to evaluate the merged model`
  }
}

function describeMasking({ masking }: RoundState): string {
  return masking?.message ? `; ${masking.message}` : ''
}

function describeTask({ attempt, wanted, minimumUpdates, deadlineUnixMs }: RoundState): string {
  return `attempt ${attempt}: waiting for the results of ${wanted} nodes, or until ${formatTimestamp(deadlineUnixMs)} for at least ${minimumUpdates}`
}

function describeCollecting(round: RoundState, observed: Observation): string {
  const { wanted, participants, minimumUpdates } = round
  const deadline = formatTimestamp(round.deadlineUnixMs)
  const failing = countFailingNodes(observed)
  const end = `or at ${deadline} with at least ${minimumUpdates}${failing > 0 ? formatIssue(findFirstIssue(observed, participants)) : ''}`
  const formatTraining = (asked: number): string =>
    `${failing > 0 ? `${Math.max(0, asked - failing)} of ` : ''}${asked} nodes training`
  return isBuffered(observed.campaign.spec) || round.enoughUpdates !== undefined
    ? `${formatTraining(participants.length)}; the round closes after ${wanted} updates, ${end}`
    : `${formatTraining(wanted)}; the round closes when all updates arrive, ${end}`
}

function evaluateReady(situation: Situation, progressing: ConditionState): ConditionState {
  if (situation.kind === 'ended' && situation.outcome === 'Complete')
    return { ...progressing, status: 'True', reason: situation.reason }
  if (situation.kind === 'ended' || situation.kind === 'waiting') return toState('False', situation)
  return progressing
}

function evaluateModelReady(observed: Observation, situation: Situation, name: string): ConditionState {
  const isCompiling = situation.kind === 'waiting' && situation.reason === 'ModelCompiling'
  if (isCompiling || (situation.kind === 'ended' && isValidReason('ModelReady', situation.reason))) {
    return toState('False', situation)
  }
  if (observed.model && observed.hub.kind === 'unreachable') return hubUnreachable(observed.hub.message)
  if (!observed.model) return toState('False', campaignProblem('ModelNotFound', name))
  if (observed.model.admitted !== 'Yes') {
    const { admitted, message, blocker: cause } = observed.model
    const reason = admitted === 'Refused' ? 'ModelRefused' : 'ModelNotReady'
    return { status: 'False', reason, message, ...(cause && { details: { cause } }) }
  }
  return toState('True', campaignProblem('ModelReady', name))
}

function evaluateParticipants(observed: Observation, situation: Situation): ConditionState {
  const isStopped = situation.kind === 'waiting' || situation.kind === 'ended'
  if (isStopped && isValidReason('ParticipantsAvailable', situation.reason)) {
    return toState('False', situation)
  }
  const profileError = findProfileError(observed)
  if (profileError) return { status: 'False', ...profileError }
  if (situation.kind === 'hubUnreachable' && needsFacts(observed)) return hubUnreachable(situation.message)
  const { shortage, message } = countNodes(observed, listWorkingNodes(observed, situation))
  return shortage
    ? toState('False', withFirstIssue(observed, shortage))
    : { status: 'True', reason: 'EnoughNodes', message }
}

/** A round uses up charge and allowance, and finds nodes slow. That is no shortage until another round is due. */
function listWorkingNodes(observed: Observation, situation: Situation): string[] {
  const { hub } = observed
  if (hub.kind !== 'known' || situation.kind === 'suspended') return []
  const { excluded } = assessNodes(observed)
  if (situation.kind === 'backingOff') return listCarriedNodes(observed).filter((node) => excluded.has(node))
  const { participants = [], probing } = hub.state.current ?? {}
  const probes = new Set(probing?.nodes)
  return participants.filter((node) => excluded.has(node) && !probes.has(node))
}

function evaluateOutcome(
  situation: Situation,
  outcome: 'Complete' | 'Failed',
  otherwise: Problem,
): ConditionState {
  if (situation.kind !== 'ended' || situation.outcome !== outcome) return toState('False', otherwise)
  return toState('True', situation)
}
