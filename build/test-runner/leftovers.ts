// Setup of the suites with sockets and child processes. Their files share a worker, because loading the modules again
// costs more than many of the tests. A file that leaves something running could disturb the next one, so this module
// then asks for a new worker.
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll } from 'vitest'

const POLL_MS = 25
/** Sockets and children that were closed in the last hook take a moment to go. */
const MAX_POLLS = 20

const before = countResources()

afterAll(async () => {
  for (let poll = 0; poll < MAX_POLLS; poll++) {
    await sleep(POLL_MS)
    if (listLeftovers().length === 0) return
  }
  process.send?.({ type: 'leftovers', leftovers: listLeftovers() })
})

function listLeftovers(): string[] {
  return [...countResources()].flatMap(([type, count]) => (count > (before.get(type) ?? 0) ? [type] : []))
}

function countResources(): Map<string, number> {
  const groups = Map.groupBy(process.getActiveResourcesInfo(), (type) => type)
  return new Map([...groups].map(([type, { length }]) => [type, length]))
}
