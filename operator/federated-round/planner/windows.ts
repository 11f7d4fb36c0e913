// When spec.participants.windows allows a round to start. Pure. Windows that touch or overlap count as one.
import { nextRunAfter, validateCronRule } from '#util/cron/cron.ts'
import type { WindowRule } from '#util/cron/windows.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { memoize } from '#util/memoize.ts'
import { hasSurvey } from '../plan.ts'
import type { Observation } from '../types.ts'
import { findJoinedClosing, findOpeningAfter, measureWindow } from './joined-windows.ts'

/** A window must leave at least this long for starting a round. */
const MIN_START_MS = 60_000

const findProblem = memoize((rules: readonly WindowRule[]): string | undefined => {
  for (const [index, rule] of rules.entries()) {
    const problem =
      validateCronRule(rule) ??
      (nextRunAfter(rule, 0) === undefined ? `schedule "${rule.schedule}" never fires` : undefined)
    if (problem !== undefined) return `spec.participants.windows[${index}]: ${problem}`
  }
  return undefined
})

/** The API server knows neither time zones nor calendars. */
export function findWindowProblem({ campaign }: Observation): string | undefined {
  const { windows } = campaign.spec.participants
  return windows && findProblem(windows)
}

function getRules(observed: Observation): readonly WindowRule[] | undefined {
  return findWindowProblem(observed) === undefined ? observed.campaign.spec.participants.windows : undefined
}

/** The longest time for which the next attempt keeps nodes busy. A survey has a deadline of its own. */
function getAttemptMs(observed: Observation): number {
  const { campaign, hub } = observed
  const { completion, evaluation } = campaign.spec
  const isSurveyDue = hasSurvey(observed) && !(hub.kind === 'known' && hub.state.survey)
  const evaluationSeconds = getCampaignType(campaign.spec).hasUpdates ? evaluation.deadlineSeconds : 0
  return 1000 * (completion.deadlineSeconds * (isSurveyDue ? 2 : 1) + evaluationSeconds)
}

/** Returns when the windows that are open at `fromMs` close, but at most `limitMs`. */
export function findClosing(observed: Observation, fromMs: number, limitMs: number): number {
  const rules = getRules(observed)
  return rules ? findJoinedClosing(rules, fromMs, limitMs) : limitMs
}

/** Returns the first time from `fromMs` on at which an attempt may start. */
export function findStart(observed: Observation, fromMs: number): number {
  const rules = getRules(observed)
  if (!rules) return fromMs
  const attemptMs = getAttemptMs(observed)
  const closesMs = findJoinedClosing(rules, fromMs, fromMs + attemptMs)
  const leftMs = closesMs - fromMs
  if (leftMs >= attemptMs) return fromMs
  const shortMs = leftMs > 0 ? measureIfShort(rules, closesMs, attemptMs) : undefined
  // Most rounds end long before their deadlines, so a short window is still of use.
  return shortMs !== undefined && 2 * leftMs >= shortMs ? fromMs : findOpeningAfter(rules, closesMs)
}

/** The length of the window that closes at `closesMs`; undefined if it can hold an attempt. */
function measureIfShort(
  rules: readonly WindowRule[],
  closesMs: number,
  attemptMs: number,
): number | undefined {
  const lengthMs = measureWindow(rules, closesMs, attemptMs + MIN_START_MS)
  return lengthMs < attemptMs + MIN_START_MS ? lengthMs : undefined
}

/** Undefined if an attempt may start now. */
export const findNextOpening = memoize((observed: Observation): number | undefined => {
  const startMs = findStart(observed, observed.now)
  return startMs > observed.now ? startMs : undefined
})

/** Warns if the next window of a rule cannot hold a round's deadlines. */
export const describeShortWindow = memoize((observed: Observation): string | undefined => {
  const rules = getRules(observed) ?? []
  const attemptMs = getAttemptMs(observed)
  const neededMs = attemptMs + MIN_START_MS
  for (const rule of rules.filter(({ durationSeconds }) => durationSeconds * 1000 < neededMs)) {
    const opensMs = findOpeningAfter([rule], observed.now)
    const closesMs = findJoinedClosing(rules, opensMs, opensMs + neededMs)
    const shortMs = closesMs < opensMs + neededMs ? measureIfShort(rules, closesMs, attemptMs) : undefined
    if (shortMs !== undefined)
      return `a round may outlast a window of ${shortMs / 1000} s: its deadlines add up to ${attemptMs / 1000} s`
  }
  return undefined
})
