// Workers and child processes share the main entry file, so one bundle suffices. Their role selects what runs.
import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net'
import { isMainThread, workerData } from 'node:worker_threads'

/** The marker argument that precedes the role on a child's command line. */
export const CHILD_ARGUMENT = 'work-of-a-parent'

/**
 * Node.js abandons each address of a host but the last after 250 ms. A satellite link without IPv6 would then never
 * reach a host that has both kinds of address. MQTT.js passes no such option to its socket, so this is the default.
 */
const CONNECT_ATTEMPT_MS = 3_000

/** Maps each role to a loader for its module. */
export type Roles = Readonly<Record<string, () => Promise<unknown>>>

/** Returns undefined in the top-level process. */
export function ownRole(): string | undefined {
  if (!isMainThread) return (workerData as { role?: string } | null)?.role
  const [, , argument, role] = process.argv
  return argument === CHILD_ARGUMENT && process.send !== undefined ? role : undefined
}

/** Called by entry files. Runs the role assigned to this thread or process, or else the main program. */
export async function runOwnRole(roles: Roles, program: () => Promise<unknown>): Promise<void> {
  setDefaultAutoSelectFamilyAttemptTimeout(CONNECT_ATTEMPT_MS)
  const role = ownRole()
  const load = role === undefined ? program : roles[role]
  if (load === undefined) throw new Error(`unknown worker role: ${role}`)
  await load()
}
