// Waits until every campaign has finished and every agent serves the result, or until a permanent failure occurs.
import { isTrue } from '#operator/conditions.ts'
import type { Caches } from '#operator/caches.ts'
import type { EdgeModelResource, FederatedRoundResource } from '#operator/resources.ts'

export type Outcome = 'completed' | { readonly failed: FederatedRoundResource | EdgeModelResource }

/** All local devices exist from the start, so a campaign that waits this long for nodes will never get them. */
const PATIENCE_MS = 60_000
const LOOK_EVERY_MS = 1000
const LOAD_FAILURES = ['ModelUnusable', 'ModelSetAside']

/** Rejects with the signal's reason if aborted. @param onPoll called every second and once at the end */
export async function outcomeOf(
  { campaigns, models }: Pick<Caches, 'campaigns' | 'models'>,
  { signal, now, onPoll }: { signal: AbortSignal; now: () => number; onPoll: () => void },
): Promise<Outcome> {
  return await new Promise((resolve, reject) => {
    const look = (): void => {
      const outcome = assess(campaigns.list(), models.list(), now())
      if (outcome === undefined) return
      onPoll()
      end()
      resolve(outcome)
    }
    const aborted = (): void => {
      end()
      reject(signal.reason as Error)
    }
    const subscriptions = [campaigns.subscribe(look), models.subscribe(look)]
    const timer = setInterval(() => {
      onPoll()
      look()
    }, LOOK_EVERY_MS)
    const end = (): void => {
      clearInterval(timer)
      signal.removeEventListener('abort', aborted)
      for (const unsubscribe of subscriptions) unsubscribe()
    }
    signal.addEventListener('abort', aborted, { once: true })
    if (signal.aborted) aborted()
    else look()
  })
}

/** Returns undefined while the run is still in progress. */
export function assess(
  campaigns: readonly FederatedRoundResource[],
  models: readonly EdgeModelResource[],
  now: number,
): Outcome | undefined {
  const stuck = [...campaigns, ...models].find(({ status }) => isTrue(status?.conditions, 'Stalled'))
  if (stuck) return { failed: stuck }
  const failed = campaigns.find(({ status }) => {
    const since = Date.parse(status?.waitingSince ?? '')
    return status?.phase === 'Failed' || now - since > PATIENCE_MS
  })
  if (failed) return { failed }
  const isOver = campaigns.every(({ status }) => status?.phase === 'Completed')
  const isServed = models.every((model) => isServing(model, campaigns))
  if (!isOver) return undefined
  if (isServed) return 'completed'
  const unusable = models.find(isUnusable)
  return unusable && { failed: unusable }
}

/** Whether an agent failed to load the model and no staged rollout will roll it back. */
function isUnusable({ spec, status }: EdgeModelResource): boolean {
  const reasons = status?.agents?.map(({ reason }) => reason) ?? []
  return reasons.some((reason) => LOAD_FAILURES.includes(reason)) && spec.rollout === undefined
}

/** Whether all agents serve the newest version that a campaign published, ignoring versions that were rolled back. */
function isServing(
  { metadata, status }: EdgeModelResource,
  campaigns: readonly FederatedRoundResource[],
): boolean {
  const published = campaigns
    .filter((campaign) => campaign.metadata.namespace === metadata.namespace)
    .filter(({ spec }) => spec.modelRef.name === metadata.name)
    .map(({ status: told }) => versionOf(told?.modelVersion))
    .filter((version) => !status?.rollout?.refusedVersions?.includes(version))
  return isTrue(status?.conditions, 'Ready') && versionOf(status?.latestVersion) >= Math.max(0, ...published)
}

const versionOf = (text = 'v0'): number => Number(text.slice(1))
