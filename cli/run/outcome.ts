// Waits until every campaign has finished and every agent serves the result, or until a permanent failure occurs.
import { findCondition } from '#crds/common/find-condition.ts'
import { isConditionTrue } from '#operator/runtime/conditions.ts'
import type { Caches } from '#operator/runtime/caches.ts'
import type { EdgeModelResource, FederatedRoundResource } from '#operator/runtime/custom-resources.ts'

export type Outcome = 'completed' | { readonly failed: FederatedRoundResource | EdgeModelResource }

/** All local devices exist from the start. A campaign that lacks nodes after this time will never get them. */
const NODE_WAIT_TIMEOUT_MS = 60_000
const POLL_INTERVAL_MS = 1000
const LOAD_FAILURES = ['ModelUnusable', 'ModelSetAside']

/** Whether a campaign cannot succeed, although its status does not say so yet. */
type IsDoomed = (campaign: FederatedRoundResource) => boolean

interface WaitOptions {
  readonly signal: AbortSignal
  readonly now: () => number
  readonly onPoll: () => void
  readonly isDoomed?: IsDoomed
  /** When a node was last seen stopped. It may come back, so the wait for nodes counts from then. */
  readonly getLastOutageMs?: () => number
}

/** Rejects with the signal's reason if aborted. Calls `onPoll` every second and once at the end. */
export async function waitForOutcome(
  { campaigns, models }: Pick<Caches, 'campaigns' | 'models'>,
  { signal, now, onPoll, isDoomed, getLastOutageMs = () => -Infinity }: WaitOptions,
): Promise<Outcome> {
  return await new Promise((resolve, reject) => {
    const poll = (): void => {
      // At time 0, no wait has timed out.
      const time = now() - getLastOutageMs() > NODE_WAIT_TIMEOUT_MS ? now() : 0
      const outcome = getOutcome(campaigns.list(), models.list(), time, isDoomed)
      if (outcome === undefined) return
      onPoll()
      cleanUp()
      resolve(outcome)
    }
    const onAbort = (): void => {
      cleanUp()
      reject(signal.reason as Error)
    }
    const subscriptions = [campaigns.subscribe(poll), models.subscribe(poll)]
    const timer = setInterval(() => {
      onPoll()
      poll()
    }, POLL_INTERVAL_MS)
    const cleanUp = (): void => {
      clearInterval(timer)
      signal.removeEventListener('abort', onAbort)
      for (const unsubscribe of subscriptions) unsubscribe()
    }
    signal.addEventListener('abort', onAbort, { once: true })
    if (signal.aborted) onAbort()
    else poll()
  })
}

/** Returns undefined while the run is still in progress. */
export function getOutcome(
  campaigns: readonly FederatedRoundResource[],
  models: readonly EdgeModelResource[],
  now: number,
  isDoomed: IsDoomed = () => false,
): Outcome | undefined {
  const isLost = (campaign: FederatedRoundResource): boolean => hasFailed(campaign, now) || isDoomed(campaign)
  const stalled = models.find(({ status }) => isConditionTrue(status?.conditions, 'Stalled'))
  if (stalled) return { failed: campaigns.find(isLost) ?? stalled }
  // One campaign's failure must not cut the others short.
  const others = campaigns.filter((campaign) => !isLost(campaign))
  if (others.some(({ status }) => status?.phase !== 'Completed')) return undefined
  const failed = campaigns.find(isLost)
  const awaited = failed
    ? models.filter((model) => listPublished(model, others).some((version) => version > 0))
    : models
  if (awaited.every((model) => isServing(model, others))) return failed ? { failed } : 'completed'
  const unusable = models.find(isUnusable)
  return unusable && { failed: failed ?? unusable }
}

function hasFailed(campaign: FederatedRoundResource, now: number): boolean {
  const { phase, conditions } = campaign.status ?? {}
  return (
    phase === 'Failed' ||
    isConditionTrue(conditions, 'Stalled') ||
    // Nobody can raise the limit of a local run.
    (conditions?.some(({ reason }) => reason === 'WaitingForBudget') ?? false) ||
    hasNodeWaitTimedOut(campaign, now)
  )
}

function hasNodeWaitTimedOut(campaign: FederatedRoundResource, now: number): boolean {
  if (findCondition(campaign, 'Progressing')?.reason !== 'WaitingForNodes') return false
  const waitingSince = campaign.status?.waitingSince ?? ''
  // waitingSince also covers the wait for the model, which the hub may take minutes to read.
  const modelReadySince = findCondition(campaign, 'ModelReady')?.lastTransitionTime ?? waitingSince
  return now - Math.max(Date.parse(waitingSince), Date.parse(modelReadySince)) > NODE_WAIT_TIMEOUT_MS
}

/** The status of such a campaign still says that it waits until its start deadline. */
export function describeTimeouts(campaigns: readonly FederatedRoundResource[], now: number): string[] {
  return campaigns
    .filter((campaign) => hasNodeWaitTimedOut(campaign, now))
    .map(
      ({ metadata }) =>
        `note: ${metadata.name} timed out after waiting ${NODE_WAIT_TIMEOUT_MS / 1000} s for nodes, because no more can join a local run; on a cluster, it would wait for startDeadlineSeconds`,
    )
}

/** Whether an agent failed to load the model and no staged rollout will roll it back. */
function isUnusable({ spec, status }: EdgeModelResource): boolean {
  const reasons = status?.agents?.map(({ reason }) => reason) ?? []
  return reasons.some((reason) => LOAD_FAILURES.includes(reason)) && spec.rollout === undefined
}

/** Lists the versions that the campaigns published, 0 for none. Rolled-back versions are omitted. */
export function listPublished(
  { metadata, status }: EdgeModelResource,
  campaigns: readonly FederatedRoundResource[],
): number[] {
  return campaigns
    .filter((campaign) => campaign.metadata.namespace === metadata.namespace)
    .filter(({ spec }) => spec.modelRef?.name === metadata.name)
    .map(({ status: campaignStatus }) => parseVersion(campaignStatus?.modelVersion))
    .filter((version) => !status?.rollout?.refusedVersions?.includes(version))
}

/** Whether all agents serve the newest version that a campaign published. */
function isServing(model: EdgeModelResource, campaigns: readonly FederatedRoundResource[]): boolean {
  const { conditions, latestVersion } = model.status ?? {}
  return (
    isConditionTrue(conditions, 'Ready') &&
    parseVersion(latestVersion) >= Math.max(0, ...listPublished(model, campaigns))
  )
}

export const parseVersion = (text = 'v0'): number => Number(text.slice(1))
