// Prints what `kubectl describe deviceprofile` would show when collecting or reporting fails, and when it recovers.
import { sanitize } from '#insights/sanitize.ts'
import { toKey } from '#operator/kube/types.ts'
import type { Caches } from '#operator/runtime/caches.ts'

const TYPES = new Set(['Collecting', 'Reporting'])
/** Every run starts with these, and a campaign that waits for readings says so. */
const EXPECTED = new Set(['NoReadings', 'NoPredictions'])

/** Returns a function that unsubscribes. */
export function showProfileProblems(profiles: Caches['profiles'], print: (line: string) => void): () => void {
  // Messages contain counts, so only a new reason is printed.
  const shown = new Map<string, string>()
  return profiles.subscribe(({ object: { metadata, status } }) => {
    for (const { type, status: holds, reason, message } of status?.conditions ?? []) {
      const key = `${toKey(metadata)} ${type}`
      const subject = `DeviceProfile "${metadata.name}": ${type}`
      if (holds === 'True' && shown.delete(key)) print(`${subject} again`)
      if (!TYPES.has(type) || holds !== 'False' || EXPECTED.has(reason) || shown.get(key) === reason) continue
      shown.set(key, reason)
      print(sanitize(`warning: ${subject}: ${reason}: ${message}`))
    }
  })
}
