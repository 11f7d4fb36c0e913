// Recurring windows of time: a cron schedule, a time zone and a duration.
import { nextRunAfter, type CronRule } from './cron.ts'

export interface WindowRule extends CronRule {
  readonly durationSeconds: number
}

export interface TimeWindow {
  readonly opensMs: number
  readonly closesMs: number
}

/** Returns the open window, or else the next one. Undefined if no window will ever open, e.g. on February 30. */
export function findWindow(rules: readonly WindowRule[], nowMs: number): TimeWindow | undefined {
  const windows = rules.flatMap((rule) => findRuleWindow(rule, nowMs) ?? [])
  const open = windows.filter(({ opensMs }) => opensMs <= nowMs).sort((a, b) => b.closesMs - a.closesMs)
  return open[0] ?? windows.sort((a, b) => a.opensMs - b.opensMs)[0]
}

function findRuleWindow(rule: WindowRule, nowMs: number): TimeWindow | undefined {
  const durationMs = rule.durationSeconds * 1000
  // Find the first window that has not closed yet.
  const opensMs = nextRunAfter(rule, nowMs - durationMs)
  return opensMs === undefined ? undefined : { opensMs, closesMs: opensMs + durationMs }
}
