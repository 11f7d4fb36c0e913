// When nodes may switch to another version: times of day in a time zone, as in `0 2 * * *` for three hours.
import { timeAfter, type CronRule } from '#operator/cron.ts'

export interface WindowRule extends CronRule {
  readonly durationSeconds: number
}

export interface SwitchTime {
  readonly opensMs: number
  readonly closesMs: number
}

/** The window that is open, else the next one to open. Undefined when there is none any more, as on 30 February. */
export function windowAt(rules: readonly WindowRule[], nowMs: number): SwitchTime | undefined {
  const windows = rules.flatMap((rule) => windowOf(rule, nowMs) ?? [])
  const open = windows.filter(({ opensMs }) => opensMs <= nowMs).sort((a, b) => b.closesMs - a.closesMs)
  return open[0] ?? windows.sort((a, b) => a.opensMs - b.opensMs)[0]
}

function windowOf(rule: WindowRule, nowMs: number): SwitchTime | undefined {
  const durationMs = rule.durationSeconds * 1000
  // The first that has not closed yet.
  const opensMs = timeAfter(rule, nowMs - durationMs)
  return opensMs === undefined ? undefined : { opensMs, closesMs: opensMs + durationMs }
}
