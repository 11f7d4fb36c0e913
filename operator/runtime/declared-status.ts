// Writes a status on a cluster whose CRDs may be older than the operator. Server-side apply rejects a whole status for
// one unknown field, which would stop every campaign. Nothing is remembered, so upgraded CRDs take effect at once.
import type { KubeClient } from '../kube/api.ts'
import { ensureStatus } from '../kube/apply.ts'
import { ApiError } from '../kube/errors.ts'
import type { EventRecorder } from '../kube/events.ts'
import type { KubeObject, ResourceType } from '../kube/types.ts'

/** The API server names only the first unknown field of each object, as in `.status.tiers[zone="a"].podUid`. */
const UNDECLARED = /\.status\.(\S+): field not declared in schema/g
const LIST_INDEX = /\[[^\]]*\]/g

/** Omits the fields that the CRD lacks, with a Warning event. Returns the new status, or undefined if it is unchanged. */
export async function ensureDeclaredStatus<Status extends object>(
  { client, events }: { client: KubeClient; events: EventRecorder },
  type: ResourceType<KubeObject>,
  observed: KubeObject & { status?: Status | undefined },
  wanted: Status,
): Promise<Status | undefined> {
  const omitted = new Set<string>()
  for (let status = wanted; ;) {
    try {
      const written = await ensureStatus(client, type as ResourceType<typeof observed>, observed, status)
      if (omitted.size > 0) {
        const note = `the CRD of ${type.kind} is older than the operator, so the status lacks ${[...omitted].sort().join(', ')}: apply this release's CRDs`
        events.record(observed, { type: 'Warning', reason: 'CrdOutdated', note })
      }
      return written === observed ? undefined : status
    } catch (error) {
      const paths = listUndeclared(error).filter((path) => !omitted.has(path))
      if (paths.length === 0) throw error
      for (const path of paths) {
        omitted.add(path)
        status = omit(status, path.split('.')) as Status
      }
    }
  }
}

function listUndeclared(error: unknown): string[] {
  if (!(error instanceof ApiError)) return []
  // eslint-disable-next-line tributary/no-message-parsing -- the API server names the fields only in its message
  return [...error.message.matchAll(UNDECLARED)].map(([, path = '']) => path.replaceAll(LIST_INDEX, ''))
}

/** Removes the field from every item of the lists along its path. */
function omit(value: unknown, path: readonly string[]): unknown {
  if (Array.isArray(value)) return value.map((item) => omit(item, path))
  if (typeof value !== 'object' || value === null) return value
  const [name, ...rest] = path
  const kept = Object.entries(value).filter(([key]) => key !== name || rest.length > 0)
  return Object.fromEntries(kept.map(([key, child]) => [key, key === name ? omit(child, rest) : child]))
}
