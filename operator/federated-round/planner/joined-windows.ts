// Finds where recurring windows open and close if those that touch or overlap count as one. Pure.
import { nextRunAfter } from '#util/cron/cron.ts'
import type { WindowRule } from '#util/cron/windows.ts'

const MINUTE_MS = 60_000
/** After a day of the shortest windows without a gap, the schedule counts as always open. */
const MAX_JOINED = 1440

const findRunAfter = (rule: WindowRule, afterMs: number): number => nextRunAfter(rule, afterMs) ?? Infinity

export function findOpeningAfter(rules: readonly WindowRule[], afterMs: number): number {
  return Math.min(...rules.map((rule) => findRunAfter(rule, afterMs)))
}

/** When the newest of the rule's open windows closes; `atMs` if none is open. Bisects, as thousands may be open. */
function findRuleClosing(rule: WindowRule, atMs: number): number {
  const durationMs = rule.durationSeconds * 1000
  let newestMs = findRunAfter(rule, atMs - durationMs)
  if (newestMs > atMs) return atMs
  // No window opens after limitMs. The first step looks for a second window, which most schedules do not have.
  for (let fromMs = newestMs, limitMs = atMs; limitMs - newestMs >= 1000;) {
    const runMs = findRunAfter(rule, fromMs)
    if (runMs <= atMs) newestMs = runMs
    else limitMs = fromMs
    fromMs = Math.floor((newestMs + limitMs) / 2)
  }
  return newestMs + durationMs
}

/** When the window that is open at `fromMs` closes, but at most `limitMs`; `fromMs` if none is open. */
export function findJoinedClosing(rules: readonly WindowRule[], fromMs: number, limitMs: number): number {
  let closesMs = fromMs
  for (let joined = 0; joined < MAX_JOINED && closesMs < limitMs; joined++) {
    const atMs = closesMs
    closesMs = Math.max(...rules.map((rule) => findRuleClosing(rule, atMs)))
    if (closesMs === atMs) return closesMs
  }
  return limitMs
}

/** The length of the window that closes at `closesMs`, but at most `limitMs`. */
export function measureWindow(rules: readonly WindowRule[], closesMs: number, limitMs: number): number {
  // Looks back twice as far each time, so that the windows before it cost little.
  for (let spanMs = Math.min(MINUTE_MS, limitMs); ; spanMs = Math.min(2 * spanMs, limitMs)) {
    const opensMs = findLastOpening(rules, closesMs - spanMs, closesMs)
    if (opensMs > closesMs - spanMs || spanMs === limitMs) return closesMs - opensMs
  }
}

/** The first time from `fromMs` on after which there is no gap until `closesMs`. */
function findLastOpening(rules: readonly WindowRule[], fromMs: number, closesMs: number): number {
  for (let opensMs = fromMs; ;) {
    const gapMs = findJoinedClosing(rules, opensMs, closesMs)
    if (gapMs >= closesMs) return opensMs
    opensMs = findOpeningAfter(rules, gapMs)
  }
}
