// Assesses which state a campaign is in, from one observation. Pure. The first check that matches wins. Two facts
// cannot be observed again and are read from the status: that the campaign has ended, and when it began waiting.
//
//   hub unreachable → HubUnreachable       model missing / not admitted → Waiting
//   round open → Running                   round done → Publishing → Completed, or the next round
//   too few usable nodes → Waiting         attempt below quorum → retry, then Failed
import { campaignProblem, type Problem, type Reason } from '#crds/problems/problems.ts'
import { RELEASE_TOO_OLD } from '#federation/releases.ts'
import type { RoundPlan, RoundState } from '#federation/wire/generated/tributary.ts'
import { isConditionTrue } from '../runtime/conditions.ts'
import type { Observation } from './types.ts'
import {
  describeMissingResult,
  findLastDoneRound,
  findOpenRound,
  listCarriedNodes,
  getParticipantStates,
  getPublishedVersion,
  findRoundBelowQuorum,
  findCompletion,
  findRoundToPublish,
  formatPublishedRound,
  needsNewRanking,
} from './progress.ts'
import type { CampaignResult } from './restore/record.ts'
import { describeRestored, findLostProgress } from './restore/restore.ts'
import { findAugmentationMismatch } from './participants/data-mismatch.ts'
import { getCampaignDataConfig } from './participants/participants.ts'
import { findProfileError } from './participants/profile-errors.ts'
import { findChartDenial, findDatasetDenial } from './participants/trainer-access.ts'
import { formatSuspect, withFirstIssue, withNodeFailure } from './status/node-failure.ts'
import { adviseOnDivergence } from './status/remedies.ts'
import { findModelConflict, findSettingsConflict } from './privacy-conflicts.ts'
import { checkMinRows } from './min-rows.ts'
import { planNextRound } from './next-round.ts'
import { awaitsSizes } from './planner/round-cost.ts'
import { findShortage } from './planner/shortage.ts'
import { findWindowProblem } from './planner/windows.ts'
import { checkBudget, checkGuaranteeMissing, isOpenRoundHeld } from './budget/situation.ts'
import { type Waiting, waitOrTimeOut } from './waiting.ts'
import { getRoundQuorum } from './settings.ts'
import { findUndecided } from '#crds/federated-round/effective.ts'

export type Situation =
  | (Problem & { kind: 'ended'; outcome: 'Complete' | 'Failed'; restored?: CampaignResult })
  | { kind: 'hubUnreachable'; message: string }
  | Waiting
  | { kind: 'suspended' }
  | { kind: 'backingOff'; round: RoundState; until: number }
  | { kind: 'running'; round: RoundState }
  | { kind: 'publishing'; round: RoundState; publishedRound: number }
  | { kind: 'planning'; plan: RoundPlan; short: RoundState | undefined }

/** Backoff after the first attempt that misses its quorum; doubles with each further attempt. */
const ATTEMPT_BACKOFF_MS = 10_000
const MAX_BACKOFF_MS = 600_000

type Check = (observed: Observation) => Situation | undefined

const CHECKS: Check[] = [
  checkAlreadyEnded,
  checkCompletedBeforeRestore,
  checkActiveDeadline,
  checkHubUnreachable,
  checkMinRows,
  checkProtection,
  checkHubDataLost,
  checkSuspendedBeforeStart,
  checkGuaranteeMissing,
  checkModelReplaced,
  checkTrainer,
  checkModelAdmitted,
  checkSettings,
  checkAugmentation,
  checkHubFailure,
  checkRoundOpen,
  checkPublishDue,
  checkRoundsDone,
  checkSuspended,
  checkBudget,
  checkAttemptsExhausted,
  checkBackoff,
  checkWindows,
  checkEnoughNodes,
  checkSizes,
]

export function assessSituation(observed: Observation): Situation {
  for (const check of CHECKS) {
    const situation = check(observed)
    if (situation) return situation
  }
  return { kind: 'planning', plan: planNextRound(observed), short: findRoundBelowQuorum(observed) }
}

function checkAlreadyEnded({ campaign }: Observation): Situation | undefined {
  for (const outcome of ['Complete', 'Failed'] as const) {
    const condition = campaign.status?.conditions?.find((entry) => entry.type === outcome)
    if (condition && isConditionTrue(campaign.status?.conditions, outcome)) {
      const { reason, message, details } = condition
      return { kind: 'ended', outcome, reason: reason as Reason, message, details }
    }
  }
  return undefined
}

function checkCompletedBeforeRestore({ recorded }: Observation): Situation | undefined {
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

function checkActiveDeadline({ campaign, now }: Observation): Situation | undefined {
  const seconds = campaign.spec.activeDeadlineSeconds
  if (seconds === undefined || now < campaign.createdAt + seconds * 1000) return undefined
  return toFailed(campaignProblem('DeadlineExceeded', seconds))
}

function checkHubUnreachable({ hub }: Observation): Situation | undefined {
  return hub.kind === 'unreachable' ? { kind: 'hubUnreachable', message: hub.message } : undefined
}

/** Precedes the open round, which would create pods. */
function checkProtection(observed: Observation): Situation | undefined {
  const { campaign, model = {} } = observed
  const conflict = findSettingsConflict(observed) ?? findModelConflict(campaign.spec, model)
  return conflict === undefined ? undefined : toFailed({ reason: 'PrivacyConflict', message: conflict })
}

/** Fails the campaign if the hub lost data. Otherwise the hub would repeat rounds that nodes already trained. */
function checkHubDataLost(observed: Observation): Situation | undefined {
  const lost = findLostProgress(observed)
  return lost === undefined ? undefined : toFailed({ reason: 'HubDataLost', message: lost })
}

function checkSuspendedBeforeStart({ hub, campaign }: Observation): Situation | undefined {
  const hasStarted = hub.kind === 'known' && hub.state.current !== undefined
  return campaign.spec.suspend && !hasStarted ? { kind: 'suspended' } : undefined
}

function checkModelReplaced({ hub, model, campaign }: Observation): Situation | undefined {
  const started = hub.kind === 'known' ? hub.state.modelUid : ''
  if (started === '' || !model || model.uid === started) return undefined
  return toFailed(campaignProblem('ModelReplaced', campaign.spec.modelRef?.name ?? ''))
}

/** Precedes the open round, which would create pods and send plans. */
function checkTrainer(observed: Observation): Situation | undefined {
  const denial = findChartDenial(observed) ?? findDatasetDenial(observed)
  if (denial === undefined) return undefined
  return checkSuspended(observed) ?? waitOrTimeOut(observed, { reason: 'TrainerNotAllowed', message: denial })
}

function checkModelAdmitted(observed: Observation): Situation | undefined {
  const name = observed.campaign.spec.modelRef?.name
  if (name === undefined) return undefined
  if (!observed.model)
    return waitOrTimeOut(observed, campaignProblem('ModelNotFound', name, observed.campaign.namespace))
  switch (observed.model.admitted) {
    case 'Refused':
      return toFailed(campaignProblem('ModelRefused', name, observed.model.message))
    case 'NotYet': {
      const { message, blocker: cause } = observed.model
      return waitOrTimeOut(observed, {
        ...campaignProblem('ModelNotReady', name, message),
        ...(cause && { details: { cause } }),
      })
    }
    case 'Yes':
      return undefined
  }
}

function checkSettings({ campaign }: Observation): Situation | undefined {
  const message = findUndecided(campaign.spec)
  return message === undefined ? undefined : toFailed({ reason: 'TrainingNotPossible', message })
}

function checkAugmentation({ campaign, model }: Observation): Situation | undefined {
  const mismatch = findAugmentationMismatch(getCampaignDataConfig(campaign, model?.data))
  return mismatch === undefined ? undefined : toFailed({ reason: 'DataMismatch', message: mismatch })
}

/** The hub's failures that have advice of their own. */
const OWN_REASONS = ['VersionNotFound', 'BaseReplaced', 'SumOverflow', 'MixedColumns'] as const

function checkHubFailure({ hub }: Observation): Situation | undefined {
  if (hub.kind !== 'known' || hub.state.failureReason === '') return undefined
  const { failureReason, failureMessage } = hub.state
  if (failureReason !== 'MergeDiverged')
    return toFailed({
      reason: OWN_REASONS.find((reason) => reason === failureReason) ?? 'TrainingNotPossible',
      message: failureMessage,
    })
  return toFailed({
    reason: failureReason,
    message: failureMessage + formatSuspect(hub.state),
  })
}

function checkRoundOpen(observed: Observation): Situation | undefined {
  const round = findOpenRound(observed)
  return round && !isOpenRoundHeld(observed) ? { kind: 'running', round } : undefined
}

function checkPublishDue(observed: Observation): Situation | undefined {
  const done = findLastDoneRound(observed)
  const round = done && findRoundToPublish(observed, done)
  if (!done || round === undefined) return undefined
  if (getPublishedVersion(observed, round) !== undefined && !needsNewRanking(observed)) return undefined
  if (!observed.model?.awaitsRollout) return { kind: 'publishing', round: done, publishedRound: round }
  const name = observed.campaign.spec.modelRef?.name ?? ''
  return waitOrTimeOut(
    observed,
    campaignProblem('ModelNotReady', name, 'the hub has not received spec.rollout yet'),
  )
}

function checkRoundsDone(observed: Observation): Situation | undefined {
  const done = findLastDoneRound(observed)
  const completion = done && findCompletion(observed, done)
  const missing = completion && describeMissingResult(observed, done)
  if (missing !== undefined)
    return toFailed({ reason: 'ModelNotFinite', message: missing + adviseOnDivergence(observed) })
  return (
    completion && toComplete(completion.reason, completion.message + formatPublishedRound(observed, done))
  )
}

function checkSuspended({ campaign }: Observation): Situation | undefined {
  return campaign.spec.suspend ? { kind: 'suspended' } : undefined
}

function checkAttemptsExhausted(observed: Observation): Situation | undefined {
  const short = findRoundBelowQuorum(observed)
  if (!short) return undefined
  const { maxAttempts } = observed.campaign.spec.completion
  const minUpdates = getRoundQuorum(observed)
  // Late updates may complete the quorum after the attempt has closed. Allow one extra attempt to merge them.
  const attempts = short.received < minUpdates ? maxAttempts : maxAttempts + 1
  if (short.attempt < attempts) return undefined
  if (awaitsUpgrade(observed)) return undefined
  const details = { receivedUpdates: short.received, requiredUpdates: minUpdates }
  return toFailed(
    withNodeFailure(observed, {
      ...campaignProblem('QuorumNotReached', short, minUpdates, formatBlocker(short)),
      details,
    }),
  )
}

/**
 * An upgrade must not end a campaign whose quorum may return once its old pods are replaced. Nodes without an update
 * count too, because an attempt ends as soon as its quorum is out of reach, while they are still training.
 */
function awaitsUpgrade(observed: Observation): boolean {
  const able = getParticipantStates(observed).filter(
    ({ updateAccepted, failureReason }) => updateAccepted || ['', RELEASE_TOO_OLD].includes(failureReason),
  )
  const hasOld = able.some(({ failureReason }) => failureReason === RELEASE_TOO_OLD)
  return hasOld && able.length >= getRoundQuorum(observed)
}

/** Without backoff, a brief outage could exhaust all attempts within a second. */
function checkBackoff(observed: Observation): Situation | undefined {
  const short = findRoundBelowQuorum(observed)
  if (!short) return undefined
  const backoffMs = Math.min(MAX_BACKOFF_MS, ATTEMPT_BACKOFF_MS * 2 ** (short.attempt - 1))
  const until = short.closedUnixMs + backoffMs
  return observed.now < until ? { kind: 'backingOff', round: short, until } : undefined
}

function checkWindows(observed: Observation): Situation | undefined {
  const message = findWindowProblem(observed)
  return message === undefined ? undefined : waitOrTimeOut(observed, { reason: 'WindowInvalid', message })
}

function checkEnoughNodes(observed: Observation): Situation | undefined {
  const shortage = findProfileError(observed) ?? findShortage(observed, listCarriedNodes(observed))
  return shortage && waitOrTimeOut(observed, withFirstIssue(observed, shortage))
}

function checkSizes(observed: Observation): Situation | undefined {
  if (!awaitsSizes(observed)) return undefined
  const problem = observed.hub.kind === 'known' ? observed.hub.state.problem : ''
  return waitOrTimeOut(observed, campaignProblem('ModelCompiling', problem))
}

export function formatBlocker(round: RoundState): string {
  return round.message === '' ? '' : `: ${round.message}`
}

function toFailed(problem: Problem): Situation {
  return { kind: 'ended', outcome: 'Failed', ...problem }
}

function toComplete(reason: Reason, message: string): Situation {
  return { kind: 'ended', outcome: 'Complete', reason, message }
}
