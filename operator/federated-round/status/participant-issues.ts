// Builds status.participants with one reason per node: a node problem, a reported failure, or a pod problem.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { getContainerTrainer } from '#crds/federated-round/spec-access.ts'
import type { ParticipantState, RoundState } from '#federation/wire/generated/tributary.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { KEYS_CHANGED } from '#operator/runtime/changed-keys.ts'
import { truncate } from '#operator/runtime/conditions.ts'
import type { NodeView, PodView } from '#operator/runtime/types.ts'
import type { Observation } from '../types.ts'
import { compareNames } from '../participants/participants.ts'
import { isBuffered } from '../plan.ts'
import { getBlockedNodes, findNode, getPoolByName } from '../participants/pool.ts'
import { getBlockerFinder, describePending } from '../participants/availability.ts'
import type { Cause } from '../participants/availability.ts'
import { assessNodes, listExclusions } from '../planner/exclusions.ts'
import { findChartDenial, getDeniedNodes } from '../participants/trainer-access.ts'
import { diagnoseTrainer, explainFailure, MAX_ISSUE_LENGTH, withLogPointer } from './trainer-issues.ts'

type ParticipantIssue = NonNullable<FederatedRoundStatus['participants']>[number]

const MAX_ISSUES = 50

export function listParticipantIssues(observed: Observation): ParticipantIssue[] {
  const { current, participants = [] } = observed.hub.kind === 'known' ? observed.hub.state : {}
  const states = new Map(participants.map((state) => [state.node, state]))
  const pods = new Map(observed.pods.map((pod) => [pod.node, pod]))
  const selected = new Set(current?.participants)
  const findBlocker = getBlockerFinder(observed)
  const exclusions = listExclusions(observed)
  const hasTrainer = getContainerTrainer(observed.campaign.spec) !== undefined
  const found: ParticipantIssue[] = []
  for (const name of listNodesToCheck(observed, participants, selected)) {
    const node = findMatchingNode(observed, name)
    const facts = {
      node,
      blocker: node && findBlocker(node),
      exclusion: exclusions.get(name),
      pod: pods.get(name),
      state: states.get(name),
      round: selected.has(name) ? current : undefined,
      buffered: isBuffered(observed.campaign.spec),
    }
    const cause = hasTrainer ? diagnoseTrainerNode(observed, name, facts) : diagnoseNode(facts)
    if (cause)
      found.push({ node: name, reason: cause.reason, message: truncate(cause.message, MAX_ISSUE_LENGTH) })
    if (found.length === MAX_ISSUES) break
  }
  return found.sort((a, b) => compareNames(a.node, b.node))
}

/** Lists the nodes that might have an issue. This avoids checking every node of a large fleet. */
function listNodesToCheck(
  observed: Observation,
  states: ParticipantState[],
  selected: ReadonlySet<string>,
): string[] {
  const pool = getPoolByName(observed)
  const mismatched = states.filter(({ node, otherColumns }) => otherColumns && pool.has(node))
  const blocked = getBlockedNodes(observed).map(({ node }) => node.name)
  const hung = states.filter(({ failureReason }) => failureReason === 'TrainerHung')
  const reported = [...mismatched, ...hung].map(({ node }) => node)
  const failed = states.filter(({ node, failureReason }) => failureReason !== '' && selected.has(node))
  const denied = [...getDeniedNodes(observed).keys()]
  // Those that only wait for the window come last, so that they hide no other reason.
  const excluded = [...assessNodes(observed).excluded.keys()]
  // In this order, because many slow, offline or denied nodes would otherwise hide every failure.
  const groups = [
    failed.map(({ node }) => node),
    [...selected, ...reported],
    blocked,
    denied,
    excluded,
    [...listExclusions(observed).keys()],
  ]
  return [...new Set(groups.flatMap((names) => names.sort(compareNames)))]
}

/** Returns undefined if the node does not match. While a profile is missing, any existing node counts as matching. */
function findMatchingNode(observed: Observation, name: string): NodeView | undefined {
  return observed.missingProfiles.length > 0
    ? findNode(observed, name)
    : getPoolByName(observed).get(name)?.node
}

/** Reasons that the operator can detect without the hub. */
const OPERATOR_REASONS = ['NodeNotReady', 'NodeUnreachable', 'PodPending', 'TrainerNotAllowed', KEYS_CHANGED]

/** Adds the issues from the hub's last report. Used while the hub is unreachable. */
export function mergePreviousIssues(
  found: ParticipantIssue[],
  previous: ParticipantIssue[],
): ParticipantIssue[] {
  const names = new Set(found.map(({ node }) => node))
  const retained = previous.filter(
    ({ node, reason }) => !names.has(node) && !OPERATOR_REASONS.includes(reason),
  )
  return [...found, ...retained].sort((a, b) => compareNames(a.node, b.node)).slice(0, MAX_ISSUES)
}

interface NodeFacts {
  node: NodeView | undefined
  blocker: Cause | undefined
  /** Why the node would not be asked in the next round. */
  exclusion: Cause | undefined
  pod: PodView | undefined
  state: ParticipantState | undefined
  /** The current round; undefined if the node is not a participant. */
  round: RoundState | undefined
  /** With FedBuff no node is late: its update counts in a later round. */
  buffered: boolean
}

function diagnoseNode(facts: NodeFacts): Cause | undefined {
  if (facts.blocker) return facts.blocker
  const { round, state, exclusion } = facts
  const roundState = state?.round === round?.round ? state : undefined
  if (!round || roundState?.updateAccepted) return diagnoseColumns(state) ?? exclusion
  if (!facts.node) return { reason: 'NodeGone', message: 'the node was deleted or no longer matches' }
  if (roundState?.failureReason)
    return { reason: roundState.failureReason, message: roundState.failureMessage }
  return diagnoseDelay(facts, round)
}

/** Explains why a participant that has not failed has no update. */
function diagnoseDelay(facts: NodeFacts, round: RoundState): Cause | undefined {
  const { exclusion, state, buffered } = facts
  if (exclusion) return exclusion
  const podIssue = diagnosePod(facts)
  if (podIssue) return podIssue
  if (isOpen(round) || buffered || state?.cutOff) return undefined
  return { reason: 'Late', message: describeLateness(round) }
}

/** Also shows a failure that follows an accepted update, since the trainer may fail to evaluate. */
function diagnoseTrainerNode(observed: Observation, name: string, facts: NodeFacts): Cause | undefined {
  const denial = getDeniedNodes(observed).get(name) ?? findChartDenial(observed)
  if (denial !== undefined) return { reason: 'TrainerNotAllowed', message: denial }
  const { blocker, pod, state } = facts
  if (blocker) return blocker
  if (state?.failureReason)
    return explainFailure(observed, pod, { reason: state.failureReason, message: state.failureMessage })
  const cause = pod && pod.phase !== 'Failed' ? diagnoseTrainerPod(observed, pod, facts) : diagnoseNode(facts)
  return findEarlierHang(observed, name, cause) ?? cause
}

/** While a hung pod is being replaced, its exit and the new pod's start would hide the reason. */
function findEarlierHang(
  { campaign }: Observation,
  name: string,
  cause: Cause | undefined,
): Cause | undefined {
  if (cause?.reason !== 'PodFailed' && cause?.reason !== 'PodPending') return undefined
  return campaign.status?.participants?.find(({ node, reason }) => node === name && reason === 'TrainerHung')
}

function diagnoseTrainerPod(observed: Observation, pod: PodView, facts: NodeFacts): Cause | undefined {
  const cause = diagnoseTrainer(observed, pod) ?? diagnoseNode(facts)
  return cause?.reason === 'Late' ? withLogPointer(observed, pod, cause) : cause
}

function describeLateness({ round, reason }: RoundState): string {
  return reason === 'QuorumOutOfReach'
    ? `was still working when round ${round} closed early, because too many other nodes had failed`
    : `sent no update before round ${round} closed`
}

function isOpen({ phase }: RoundState): boolean {
  return phase === Phase.SURVEYING || phase === Phase.COLLECTING
}

function diagnoseColumns(state: ParticipantState | undefined): Cause | undefined {
  if (!state?.otherColumns) return undefined
  const message =
    "its column names or order differ from those of most nodes: list the columns in the EdgeModel's spec.inputs, or " +
    'correct the data'
  return { reason: 'ColumnsDiffer', message }
}

function diagnosePod({ pod, state }: NodeFacts): Cause | undefined {
  if (!pod) return { reason: 'PodPending', message: 'the training pod has not been created yet' }
  if (pod.phase === 'Failed') return { reason: 'PodFailed', message: pod.message || pod.reason }
  if (pod.reason === KEYS_CHANGED) return { reason: pod.reason, message: pod.message }
  if (pod.phase === 'Pending' || pod.reason !== '') {
    return { reason: 'PodPending', message: describePending(pod) }
  }
  if (!state?.connected)
    return { reason: 'NotConnected', message: 'the training pod is running but is not connected to the hub' }
  return undefined
}
