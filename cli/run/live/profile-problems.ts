// Prints what `kubectl describe deviceprofile` would show when collecting or reporting fails, and when it recovers.
import { formatCounts } from '#federation/wire/reports/data-report.ts'
import { sanitize } from '#insights/sanitize.ts'
import { toKey } from '#operator/kube/types.ts'
import type { Caches } from '#operator/runtime/caches.ts'

const TYPES = new Set(['Collecting', 'Reporting'])
/** Every run starts with these, and a campaign that waits for readings says so. */
const EXPECTED = new Set(['NoReadings', 'NoPredictions'])
/** These are normal while collectors connect and agents load a model, so they are printed only if they last. */
const TRANSIENT = new Set(['NodesSilent', 'AgentUnreachable'])
const TRANSIENT_MS = 30_000

/** Returns a function that unsubscribes. `birthWarning` is printed once if Sparkplug messages were missed. */
export function showProfileProblems(
  profiles: Caches['profiles'],
  print: (line: string) => void,
  birthWarning?: string,
): () => void {
  let warning = birthWarning
  // Messages contain counts, so only a new reason is printed.
  const shown = new Map<string, string>()
  const pending = new Map<string, { reason: string; line: string; timer: NodeJS.Timeout }>()
  const release = (key: string): void => {
    const problem = pending.get(key)
    if (!problem) return
    shown.set(key, problem.reason)
    print(problem.line)
  }
  const hold = (key: string, reason: string, line: string): void => {
    const timer =
      pending.get(key)?.timer ?? setTimeout(release, TRANSIENT.has(reason) ? TRANSIENT_MS : 0, key)
    pending.set(key, { reason, line, timer })
  }
  const unsubscribe = profiles.subscribe(({ object: { metadata, status } }) => {
    if (warning && ['unknownAlias', 'sequenceGap'].some((reason) => status?.skipped?.[reason])) {
      print(`warning: ${warning}`)
      warning = undefined
    }
    for (const { type, status: holds, reason, message } of status?.conditions ?? []) {
      const key = `${toKey(metadata)} ${type}`
      const subject = `DeviceProfile "${metadata.name}": ${type}`
      if (pending.get(key)?.reason !== reason) {
        clearTimeout(pending.get(key)?.timer)
        pending.delete(key)
      }
      if (holds === 'True' && shown.delete(key)) print(`${subject} again`)
      if (isProblem(type, holds, reason) && shown.get(key) !== reason)
        hold(key, reason, sanitize(`warning: ${subject}: ${reason}: ${message}`))
    }
  })
  return () => {
    unsubscribe()
    for (const { timer } of pending.values()) clearTimeout(timer)
  }
}

/**
 * Returns a function that prints each profile's last counts of skipped, guessed and ignored readings. They are saved
 * here, because they vanish from the status when a collector disconnects.
 */
export function keepProfileCounts(profiles: Caches['profiles'], print: (line: string) => void): () => void {
  const lines = new Map<string, string>()
  const unsubscribe = profiles.subscribe(({ object: { metadata, status } }) => {
    const parts = (['skipped', 'guessed', 'ignored'] as const).flatMap((kind) =>
      status?.[kind] ? [`${kind}: ${formatCounts(status[kind])}`] : [],
    )
    if (parts.length === 0) return
    const line = `note: DeviceProfile "${metadata.name}" last reported ${parts.join('; ')} (docs/kinds/deviceprofile.md)`
    lines.set(toKey(metadata), sanitize(line))
  })
  return () => {
    unsubscribe()
    for (const line of lines.values()) print(line)
  }
}

const isProblem = (type: string, holds: string, reason: string): boolean =>
  TYPES.has(type) && holds === 'False' && !EXPECTED.has(reason)
