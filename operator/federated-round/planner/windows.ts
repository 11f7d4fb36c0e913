// When spec.participants.windows allows a round to start. Pure. Windows that touch or overlap count as one.
import { nextRunAfter, validateCronRule } from '#lib/cron/cron.ts'
import { findWindow, type WindowRule } from '#lib/cron/windows.ts'
import { isTrainingSpec } from '#crds/federated-round/spec-access.ts'
import { memoize } from '#lib/memoize.ts'
import { hasSurvey } from '../plan.ts'
import type { Observation } from '../types.ts'

/** A window must leave at least this long for starting a round. */
const MIN_START_MS = 60_000
/** After this many windows without a gap, the schedule counts as always open. */
const MAX_JOINED = 32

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
  const evaluationSeconds = isTrainingSpec(campaign.spec) ? evaluation.deadlineSeconds : 0
  return 1000 * (completion.deadlineSeconds * (isSurveyDue ? 2 : 1) + evaluationSeconds)
}

/** Returns when the windows that are open at `fromMs` close, but at most `limitMs`. */
export function findClosing(observed: Observation, fromMs: number, limitMs: number): number {
  const rules = getRules(observed)
  let closesMs = fromMs
  for (let joined = 0; rules && joined < MAX_JOINED && closesMs < limitMs; joined++) {
    const window = findWindow(rules, closesMs)
    if (!window || window.opensMs > closesMs) return closesMs
    closesMs = window.closesMs
  }
  return limitMs
}

const isTooShort = ({ durationSeconds }: WindowRule, attemptMs: number): boolean =>
  durationSeconds * 1000 < attemptMs + MIN_START_MS

/** Returns the first time from `fromMs` on at which an attempt may start. */
export function findStart(observed: Observation, fromMs: number): number {
  const rules = getRules(observed)
  if (!rules) return fromMs
  const attemptMs = getAttemptMs(observed)
  const leftMs = findClosing(observed, fromMs, fromMs + attemptMs) - fromMs
  if (leftMs >= attemptMs) return fromMs
  const starts = rules.map((rule) => {
    const isOpen = (findWindow([rule], fromMs)?.opensMs ?? Infinity) <= fromMs
    // Most rounds end long before their deadlines, so a short window is still of use.
    const fits = isOpen && isTooShort(rule, attemptMs) && leftMs >= rule.durationSeconds * 500
    return fits ? fromMs : (nextRunAfter(rule, fromMs) ?? Infinity)
  })
  return Math.min(...starts)
}

/** Undefined if an attempt may start now. */
export const findNextOpening = memoize((observed: Observation): number | undefined => {
  const startMs = findStart(observed, observed.now)
  return startMs > observed.now ? startMs : undefined
})

/** Warns of a window that cannot hold a round's deadlines. */
export function describeShortWindow(observed: Observation): string | undefined {
  const attemptMs = getAttemptMs(observed)
  const short = getRules(observed)?.find((rule) => isTooShort(rule, attemptMs))
  return (
    short &&
    `a round may outlast a window of ${short.durationSeconds} s: its deadlines add up to ${attemptMs / 1000} s`
  )
}
