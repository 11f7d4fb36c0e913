// Builds status.participants with one reason per node: a node problem, a reported failure, or a pod problem.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { classifySilence, classifyTrainer, classifyTrainingPod } from '#crds/problems/nodes/classify.ts'
import { toStatusCause } from '#crds/problems/nodes/describe.ts'
import { MAX_LISTED } from '#crds/problems/nodes/groups.ts'
import type { Cause, NodeProblem } from '#crds/problems/nodes/observed.ts'
import { listNodeReasons } from '#crds/problems/nodes/reasons.ts'
import type { ParticipantState, RoundState } from '#federation/wire/generated/tributary.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { NodeView, PodView } from '#operator/runtime/types.ts'
import { markSite } from '#operator/runtime/sites.ts'
import { truncate } from '#util/text/shorten.ts'
import { memoize } from '#util/memoize.ts'
import type { Observation } from '../types.ts'
import { compareNames } from '../participants/participants.ts'
import { isBuffered } from '../plan.ts'
import { getBlockedNodes, findNode, getPoolByName } from '../participants/pool.ts'
import { getBlockerFinder } from '../participants/availability.ts'
import { assessNodes, listExclusions } from '../planner/exclusions.ts'
import { findChartDenial, getDeniedNodes } from '../participants/trainer-access.ts'

type ParticipantIssue = NonNullable<FederatedRoundStatus['participants']>[number]

/** A training pod normally connects within this time after its container has started. */
const CONNECT_MS = 30_000
const OPERATOR_REASONS = listNodeReasons('WithoutHub')
const LASTING_FAILURES = listNodeReasons('Lasting')
const LOGGED_FAILURES = listNodeReasons('Logged')

export const listParticipantIssues = memoize((observed: Observation): ParticipantIssue[] => {
  const { current, participants = [] } = observed.hub.kind === 'known' ? observed.hub.state : {}
  const states = new Map(participants.map((state) => [state.node, state]))
  const pods = new Map(observed.pods.map((pod) => [pod.node, pod]))
  const selected = new Set(current?.participants)
  const findBlocker = getBlockerFinder(observed)
  const exclusions = listExclusions(observed)
  const { runsUserCode } = getCampaignType(observed.campaign.spec)
  const lasting = findLastingFailures(observed)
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
      lastingFailure: lasting.get(name),
      now: observed.now,
    }
    const cause =
      runsUserCode && !facts.pod?.isAtSite ? diagnoseTrainerNode(observed, name, facts) : diagnoseNode(facts)
    if (cause) found.push({ node: name, ...toStatusCause(cause), ...pickDetails(cause), ...markSite(node) })
    if (found.length === MAX_LISTED) break
  }
  return found.sort((a, b) => compareNames(a.node, b.node))
})

/**
 * Carries each node's data or disk failure over from the previous status, until that node trains again. The hub forgets
 * failures whenever a round or attempt starts, so they would otherwise keep vanishing from the status.
 */
const findLastingFailures = memoize(({ campaign, hub }: Observation): ReadonlyMap<string, Cause> => {
  const previous = campaign.status?.participants?.filter(({ reason }) => LASTING_FAILURES.includes(reason))
  const failures = new Map(previous?.map(({ node, reason, message }) => [node, { reason, message }]))
  const states = hub.kind === 'known' && failures.size > 0 ? hub.state.participants : []
  for (const { node, steps, updateAccepted } of states) {
    // Training does not clear a disk failure, because a node with a full disk may train and fail to store its update.
    const hasTrained = steps > 0 && failures.get(node)?.reason !== 'DiskUnusable'
    if (hasTrained || updateAccepted) failures.delete(node)
  }
  return failures
})

export const describeIssue = ({ node, reason, message }: ParticipantIssue): string =>
  `${node} ${reason}: ${message}`

/** Counts the participants of the current round that have failed in it, or are expected to. */
export function countFailingNodes(observed: Observation): number {
  if (observed.hub.kind !== 'known') return 0
  const { current, participants } = observed.hub.state
  const failed = participants.filter(({ failureReason }) => failureReason !== '').map(({ node }) => node)
  const failing = new Set([...failed, ...findLastingFailures(observed).keys()])
  return current?.participants.filter((node) => failing.has(node)).length ?? 0
}

function pickDetails(problem: NodeProblem | ParticipantIssue): Pick<ParticipantIssue, 'details'> {
  if ('details' in problem) return { details: problem.details }
  if ('trainerPod' in problem)
    return {
      details: { hasTrainerLog: true, ...('code' in problem && { cause: truncate(problem.code, 64) }) },
    }
  if (problem.reason === 'PodPending' && 'pod' in problem && problem.pod?.reason)
    return { details: { cause: truncate(problem.pod.reason, 64) } }
  return problem.reason === 'NodeNotReady' ? { details: { isOffline: 'since' in problem } } : {}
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
    [...findLastingFailures(observed).keys()].filter((node) => pool.has(node)),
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

/** Adds the issues from the hub's last report. Used while the hub is unreachable. */
export function mergePreviousIssues(
  found: ParticipantIssue[],
  previous: ParticipantIssue[],
): ParticipantIssue[] {
  const names = new Set(found.map(({ node }) => node))
  const retained = previous.filter(
    ({ node, reason }) => !names.has(node) && !OPERATOR_REASONS.includes(reason),
  )
  return [...found, ...retained].sort((a, b) => compareNames(a.node, b.node)).slice(0, MAX_LISTED)
}

interface NodeFacts {
  node: NodeView | undefined
  blocker: NodeProblem | undefined
  /** Why the node would not be asked in the next round. */
  exclusion: Cause | undefined
  pod: PodView | undefined
  state: ParticipantState | undefined
  /** The current round; undefined if the node is not a participant. */
  round: RoundState | undefined
  /** With FedBuff no node is late: its update counts in a later round. */
  buffered: boolean
  /** From an earlier round or attempt. */
  lastingFailure: Cause | undefined
  now: number
}

function diagnoseNode(facts: NodeFacts): NodeProblem | undefined {
  if (facts.blocker) return facts.blocker
  const { round, state, exclusion } = facts
  const roundState = state?.round === round?.round ? state : undefined
  if (!round || roundState?.updateAccepted)
    return state?.otherColumns ? { reason: 'ColumnsDiffer' } : (exclusion ?? facts.lastingFailure)
  if (!facts.node) return { reason: 'NodeGone' }
  if (roundState?.failureReason)
    return { reason: roundState.failureReason, message: roundState.failureMessage }
  return exclusion ?? diagnoseDelay(facts, round)
}

/** Explains why a participant that has not failed has no update. */
function diagnoseDelay(facts: NodeFacts, round: RoundState): NodeProblem | undefined {
  const { pod, state, buffered } = facts
  if (!pod) return { reason: 'PodPending', pod }
  const problem =
    classifyTrainingPod(pod) ?? (state?.connected ? facts.lastingFailure : classifySilentPod(pod, facts.now))
  if (problem || isOpen(round) || buffered || state?.cutOff) return problem
  return { reason: 'Late', round: round.round, hasClosedEarly: round.reason === 'QuorumOutOfReach' }
}

/**
 * Decides whether a pod that has not connected to the hub is still starting or is overdue. The creation time is checked
 * too, because the start time comes from the node's clock, which may be wrong. A pod in a crash loop always seems to be
 * starting, so report its last crash.
 */
function classifySilentPod(pod: PodView, now: number): NodeProblem {
  const times = pod.startedAt === undefined ? [] : [pod.startedAt, pod.createdAt]
  const isStarting = times.some((time) => Math.abs(now - time) < CONNECT_MS)
  return isStarting
    ? { reason: 'PodPending', pod: pod.lastCrash ?? pod }
    : classifySilence('the training pod')
}

function isOpen({ phase }: RoundState): boolean {
  return phase === Phase.SURVEYING || phase === Phase.COLLECTING
}

/** Also shows a failure that follows an accepted update, since the trainer may fail to evaluate. */
function diagnoseTrainerNode(observed: Observation, name: string, facts: NodeFacts): NodeProblem | undefined {
  const denial = getDeniedNodes(observed).get(name) ?? findChartDenial(observed)
  if (denial !== undefined) return { reason: 'TrainerNotAllowed', message: denial }
  const { blocker, pod, state } = facts
  if (blocker) return blocker
  if (state?.failureReason)
    return explainFailure(observed, pod, { reason: state.failureReason, message: state.failureMessage })
  const cause = pod && pod.phase !== 'Failed' ? diagnoseTrainerPod(observed, pod, facts) : diagnoseNode(facts)
  return findEarlierHang(observed, name, cause) ?? cause
}

/** Adds the trainer's exit and its pod to a failure that the trainer's log explains. */
function explainFailure({ campaign }: Observation, pod: PodView | undefined, cause: Cause): NodeProblem {
  if (!pod || !LOGGED_FAILURES.includes(cause.reason)) return cause
  const { problem, lastExit } = pod.trainer ?? {}
  const exit = problem ?? (cause.reason === 'TrainerCrashed' ? lastExit : undefined)
  return { ...cause, exit, trainerPod: { namespace: campaign.namespace, name: pod.name } }
}

/** While a hung pod is being replaced, its exit and the new pod's start would hide the reason. */
function findEarlierHang({ campaign }: Observation, name: string, cause?: NodeProblem): Cause | undefined {
  if (cause?.reason !== 'PodFailed' && cause?.reason !== 'PodPending') return undefined
  return campaign.status?.participants?.find(({ node, reason }) => node === name && reason === 'TrainerHung')
}

function diagnoseTrainerPod(observed: Observation, pod: PodView, facts: NodeFacts): NodeProblem | undefined {
  const { namespace } = observed.campaign
  const cause = classifyTrainer(namespace, pod, observed.now) ?? diagnoseNode(facts)
  return cause?.reason === 'Late' ? { ...cause, trainerPod: { namespace, name: pod.name } } : cause
}
