// Assesses which state a campaign is in, from one observation. Pure. The first check that matches wins. Two facts
// cannot be observed again and are read from the status: that the campaign has ended, and when it began waiting.
//
//   hub unreachable → HubUnreachable       model missing / not admitted → Waiting
//   round open → Running                   round done → Publishing → Completed, or the next round
//   too few usable nodes → Waiting         attempt below quorum → retry, then Failed
import type { Reason } from '#crds/reasons.ts'
import type { ParticipantState, RoundPlan, RoundState } from '#federation/wire/generated/tributary.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { isTrue, timestamp } from '#operator/conditions.ts'
import { draw, trainingNodes } from './participants.ts'
import type { Observation } from './decision.ts'
import { isBuffered } from './plan.ts'
import { poolOf, usableOf } from './pool.ts'
import { lastDone, publishedVersion, shortRound, targetReached } from './progress.ts'
import type { CampaignResult } from './record.ts'
import { shownRejection } from './rejected-pods.ts'
import { describeRestored, findLostProgress } from './restore.ts'
import { whatIsUndeclared } from './undeclared.ts'

export type Situation =
  | {
      kind: 'ended'
      outcome: 'Complete' | 'Failed'
      reason: Reason
      message: string
      restored?: CampaignResult
    }
  | { kind: 'hubUnreachable'; message: string }
  | { kind: 'waiting'; reason: Reason; message: string; since: number; until: number }
  | { kind: 'suspended' }
  | { kind: 'backingOff'; round: RoundState; until: number }
  | { kind: 'running'; round: RoundState }
  | { kind: 'publishing'; round: RoundState }
  | { kind: 'hubOutdated'; round: RoundState }
  | { kind: 'planning'; plan: RoundPlan; short: RoundState | undefined }

/** Backoff after the first attempt that misses its quorum; doubles with each further attempt. */
const ATTEMPT_BACK_OFF_MS = 10_000
const LONGEST_BACK_OFF_MS = 600_000

type Check = (seen: Observation) => Situation | undefined

const CHECKS: Check[] = [
  alreadyEnded,
  completedBeforeRestore,
  activeDeadlineExceeded,
  hubIsSilent,
  hubHasForgotten,
  isSuspendedBeforeItBegan,
  modelWasReplaced,
  modelIsNotUsable,
  trainingIsNotPossible,
  roundIsOpen,
  publicationIsOwed,
  roundsAreDone,
  isSuspended,
  attemptsAreUsedUp,
  attemptWasJustShort,
  nodesAreMissing,
]

export function assess(seen: Observation): Situation {
  for (const check of CHECKS) {
    const situation = check(seen)
    if (situation) return situation
  }
  return { kind: 'planning', plan: nextRound(seen), short: shortRound(seen) }
}

function alreadyEnded({ campaign }: Observation): Situation | undefined {
  for (const outcome of ['Complete', 'Failed'] as const) {
    const condition = campaign.status?.conditions?.find((entry) => entry.type === outcome)
    if (condition && isTrue(campaign.status?.conditions, outcome)) {
      return { kind: 'ended', outcome, reason: condition.reason as Reason, message: condition.message }
    }
  }
  return undefined
}

function completedBeforeRestore({ recorded }: Observation): Situation | undefined {
  const restored = recorded?.record?.result
  if (!restored) return undefined
  return {
    kind: 'ended',
    outcome: 'Complete',
    reason: 'Restored',
    message: describeRestored(restored),
    restored,
  }
}

function activeDeadlineExceeded({ campaign, now }: Observation): Situation | undefined {
  const seconds = campaign.spec.activeDeadlineSeconds
  if (seconds === undefined || now < campaign.createdAt + seconds * 1000) return undefined
  return failed(
    'DeadlineExceeded',
    `the campaign did not complete within ${seconds} s (activeDeadlineSeconds)`,
  )
}

function hubIsSilent({ hub }: Observation): Situation | undefined {
  return hub.kind === 'unreachable' ? { kind: 'hubUnreachable', message: hub.message } : undefined
}

/** Fails the campaign, because the hub would repeat rounds for which nodes still hold updates and state. */
function hubHasForgotten(seen: Observation): Situation | undefined {
  const lost = findLostProgress(seen)
  return lost === undefined ? undefined : failed('HubDataLost', lost)
}

function isSuspendedBeforeItBegan({ hub, campaign }: Observation): Situation | undefined {
  const begun = hub.kind === 'known' && hub.state.current !== undefined
  return campaign.spec.suspend && !begun ? { kind: 'suspended' } : undefined
}

function modelWasReplaced({ hub, model, campaign }: Observation): Situation | undefined {
  const started = hub.kind === 'known' ? hub.state.modelUid : ''
  if (started === '' || !model || model.uid === started) return undefined
  return failed(
    'ModelReplaced',
    `EdgeModel ${campaign.spec.modelRef.name} was deleted and recreated after the campaign started: create a new FederatedRound`,
  )
}

function modelIsNotUsable(seen: Observation): Situation | undefined {
  const name = seen.campaign.spec.modelRef.name
  if (!seen.model)
    return waiting(
      seen,
      'ModelNotFound',
      `EdgeModel ${name} not found in namespace ${seen.campaign.namespace}`,
    )
  switch (seen.model.admitted) {
    case 'Refused':
      return failed('ModelRefused', `EdgeModel ${name} was rejected: ${seen.model.message}`)
    case 'NotYet':
      return waiting(seen, 'ModelNotReady', `EdgeModel ${name} is not admitted yet: ${seen.model.message}`)
    case 'Yes':
      return undefined
  }
}

function trainingIsNotPossible({ hub }: Observation): Situation | undefined {
  if (hub.kind !== 'known' || hub.state.failureReason === '') return undefined
  const { failureReason, failureMessage } = hub.state
  return failed(failureReason === 'MergeDiverged' ? failureReason : 'TrainingNotPossible', failureMessage)
}

function roundIsOpen({ hub }: Observation): Situation | undefined {
  if (hub.kind !== 'known' || !hub.state.current) return undefined
  const open: Phase[] = [Phase.SURVEYING, Phase.COLLECTING, Phase.MERGING, Phase.EVALUATING]
  const current = hub.state.current
  return open.includes(current.phase) ? { kind: 'running', round: current } : undefined
}

function publicationIsOwed(seen: Observation): Situation | undefined {
  const done = lastDone(seen)
  const policy = seen.campaign.spec.publish
  if (!done || policy === 'Never' || publishedVersion(seen, done.round) !== undefined) return undefined
  const last = done.round >= seen.campaign.spec.rounds || targetReached(seen, done) !== undefined
  if (policy !== 'EveryRound' && !last) return undefined
  return { kind: seen.model?.ignoresRollout ? 'hubOutdated' : 'publishing', round: done }
}

function roundsAreDone(seen: Observation): Situation | undefined {
  const done = lastDone(seen)
  if (!done) return undefined
  const target = targetReached(seen, done)
  if (target !== undefined) return complete('TargetReached', `${target} after round ${done.round}`)
  if (done.round < seen.campaign.spec.rounds) return undefined
  return complete('RoundsDone', `all ${seen.campaign.spec.rounds} rounds are done`)
}

function isSuspended({ campaign }: Observation): Situation | undefined {
  return campaign.spec.suspend ? { kind: 'suspended' } : undefined
}

function attemptsAreUsedUp(seen: Observation): Situation | undefined {
  const short = shortRound(seen)
  const { maxAttempts, minUpdates } = seen.campaign.spec.completion
  if (!short) return undefined
  // Updates that arrived after the attempt closed may complete the quorum; allow one extra attempt to merge them.
  const attempts = short.received < minUpdates ? maxAttempts : maxAttempts + 1
  if (short.attempt < attempts) return undefined
  return failed(
    'QuorumNotReached',
    `round ${short.round} received ${short.received} of ${minUpdates} required updates after ${short.attempt} attempts${because(short)}${toldFailure(seen)}`,
  )
}

/** Without backoff, a brief outage could exhaust all attempts within a second. */
function attemptWasJustShort(seen: Observation): Situation | undefined {
  const short = shortRound(seen)
  if (!short) return undefined
  const pause = Math.min(LONGEST_BACK_OFF_MS, ATTEMPT_BACK_OFF_MS * 2 ** (short.attempt - 1))
  const until = short.closedUnixMs + pause
  return seen.now < until ? { kind: 'backingOff', round: short, until } : undefined
}

function nodesAreMissing(seen: Observation): Situation | undefined {
  const undeclared = whatIsUndeclared(seen)
  if (undeclared) return waiting(seen, undeclared.reason, undeclared.message)
  const { isEnough, message } = countNodes(seen, keptNodes(seen))
  return isEnough ? undefined : waiting(seen, 'NotEnoughNodes', message)
}

/** @param kept nodes that count toward the quorum even if they cannot train */
export function countNodes(seen: Observation, kept: string[] = []): { isEnough: boolean; message: string } {
  const { minUpdates } = seen.campaign.spec.completion
  const usable = usableOf(seen)
  const further = new Set(kept)
  for (const { node } of usable) further.delete(node.name)
  return {
    isEnough: usable.length + further.size >= minUpdates,
    message: `${usable.length} of ${poolOf(seen).length} matching nodes can train, a round needs ${minUpdates}`,
  }
}

/** Lists nodes whose update already counts in the next attempt or, with FedBuff, in the next round. */
function keptNodes(seen: Observation): string[] {
  const short = shortRound(seen)
  const counts = ({ round, updateAccepted, countsNext }: ParticipantState): boolean =>
    short ? round === short.round && updateAccepted : countsNext
  return statesOf(seen)
    .filter(counts)
    .map(({ node }) => node)
}

function statesOf({ hub }: Observation): ParticipantState[] {
  return hub.kind === 'known' ? hub.state.participants : []
}

/** Formats the first node failure, or else the pod rejection, as a message suffix. */
function toldFailure(seen: Observation): string {
  const told = statesOf(seen).find(({ failureReason }) => failureReason !== '')
  const cause = told ? `${told.node} ${told.failureReason}: ${told.failureMessage}` : shownRejection(seen)
  return cause === undefined ? '' : `; ${cause}`
}

/** Formats the hub's explanation of why the round is blocked as a message suffix. */
export function because(round: RoundState): string {
  return round.message === '' ? '' : `: ${round.message}`
}

function nextRound(seen: Observation): RoundPlan {
  const short = shortRound(seen)
  const round = short?.round ?? (lastDone(seen)?.round ?? 0) + 1
  const attempt = (short?.attempt ?? 0) + 1
  const { minUpdates, deadlineSeconds } = seen.campaign.spec.completion
  const usable = usableOf(seen)
  // Nodes still training for a failed attempt continue, but do not keep their slots in the retry.
  const isRepeated = short !== undefined && !isBuffered(seen.campaign.spec)
  const training = isRepeated ? [] : trainingNodes(usable, statesOf(seen))
  const keep = [...new Set([...keptNodes(seen), ...training])]
  const participants = draw(seen.campaign, usable, { round, attempt, keep })
  return {
    round,
    attempt,
    participants,
    minimumUpdates: minUpdates,
    deadlineSeconds,
    rounds: seen.campaign.spec.rounds,
    population: Math.max(poolOf(seen).length, participants.length),
  }
}

function waiting(seen: Observation, reason: Reason, message: string): Situation {
  const recorded = seen.campaign.status?.waitingSince
  const since = recorded === undefined ? seen.now : Date.parse(recorded)
  const until = since + seen.campaign.spec.startDeadlineSeconds * 1000
  if (seen.now >= until) {
    return failed(
      'StartDeadlineExceeded',
      `timed out after ${seen.campaign.spec.startDeadlineSeconds} s (startDeadlineSeconds): ${message}`,
    )
  }
  return { kind: 'waiting', reason, message: `${message}; waiting until ${timestamp(until)}`, since, until }
}

function failed(reason: Reason, message: string): Situation {
  return { kind: 'ended', outcome: 'Failed', reason, message }
}

function complete(reason: Reason, message: string): Situation {
  return { kind: 'ended', outcome: 'Complete', reason, message }
}
