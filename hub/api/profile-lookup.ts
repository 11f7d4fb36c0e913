// Tells a collector whether its DeviceProfile still exists. Accepts a token that has expired or whose pod is deleted,
// because such collectors are the ones that need to ask. The token's signature still proves the namespace.
import { RequestError } from '#federation/coordinator/errors.ts'
import { ConcurrencyLimiter, type Limits } from '#federation/coordinator/server/concurrency-limiter.ts'
import { unary } from '#federation/coordinator/server/grpc.ts'
import { Authenticator } from '#federation/coordinator/server/identity.ts'
import { createOriginReviewer } from '#federation/coordinator/server/token-keys.ts'
import type { CollectionServer } from '#federation/wire/generated/tributary.ts'
import type { ProfileKey } from '../fleet/collectors.ts'
import type { HubOptions } from '../options.ts'

export type ProfileLookupContext = Pick<HubOptions, 'tokenKeys' | 'listProfiles' | 'clock' | 'logger'>

/** Limits the lookups, because each one queries the API server. A collector that is turned away asks again later. */
const LIMITS: Limits = { running: 2, waiting: 100, waitMs: 10_000 }

/** How long the list of a namespace's profiles is cached. */
const LIST_MS = 60_000

/** Whether a profile that existed at `sinceMs` has been deleted. Rejects if the API server does not answer. */
export type DeletionCheck = (profile: ProfileKey, sinceMs: number) => Promise<boolean>

/** Notices within minutes that a collector's profile is deleted. Token reviews alone could take half an hour. */
export function createDeletionCheck({
  listProfiles,
  clock,
}: Pick<HubOptions, 'listProfiles' | 'clock'>): DeletionCheck {
  const lists = new Map<string, { atMs: number; uids: Promise<readonly string[]> }>()
  return async ({ namespace, uid }, sinceMs) => {
    const nowMs = clock.now()
    // Skip the check at first. The cached list may predate a new profile, which would then look deleted.
    if (!listProfiles || nowMs - sinceMs < LIST_MS) return false
    for (const [name, { atMs }] of lists) {
      if (nowMs - atMs < LIST_MS) break
      lists.delete(name)
    }
    const list = lists.getOrInsertComputed(namespace, () => ({ atMs: nowMs, uids: listProfiles(namespace) }))
    return !(await list.uids).includes(uid)
  }
}

export function createProfileLookup(context: ProfileLookupContext): CollectionServer['findProfile'] {
  const { tokenKeys, listProfiles, clock, logger } = context
  const identities = new Authenticator(createOriginReviewer(tokenKeys, clock), clock, LIMITS)
  const limiter = new ConcurrencyLimiter(LIMITS)
  return unary({ identities, logger }, async ({ profile }, { namespace, podName, nodeName }) => {
    if (!listProfiles) throw new RequestError('unavailable', 'NoApiServer', 'this hub cannot read profiles')
    const isGone = !(await limiter.run(async () => listProfiles(namespace))).includes(profile)
    // The cluster no longer lists the collector's pod, so only this warning shows that the collector still runs.
    if (isGone)
      logger.warn({ namespace, pod: podName, node: nodeName }, 'a collector has outlived its DeviceProfile')
    return { isGone }
  })
}
