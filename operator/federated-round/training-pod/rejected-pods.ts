// Tracks pods that the API server rejects. The status is written before pods are created, so a rejection is stored in
// memory for the next reconcile. PodsRejected then stays in the status until no pod is missing.
import { ApiError } from '#operator/kube/errors.ts'
import type { Action, Observation, Rejection } from '../types.ts'

/** Keep a message at least this long. A new message causes a status write, which triggers an immediate retry. */
const MESSAGE_TTL_MS = 60_000

export class RejectedPods {
  /** Rejections by campaign key and pod name. */
  readonly #campaigns = new Map<string, Map<string, Rejection>>()

  get(campaign: string): ReadonlyMap<string, Rejection> | undefined {
    return this.#campaigns.get(campaign)
  }

  forget(campaign: string): void {
    this.#campaigns.delete(campaign)
  }

  /** Awaits a pod creation and records its outcome. */
  async track(
    attempt: { campaign: string; pod: string; now: number },
    creation: Promise<void>,
  ): Promise<void> {
    const { campaign, pod, now } = attempt
    try {
      await creation
      this.#campaigns.get(campaign)?.delete(pod)
    } catch (error) {
      if (!isRejection(error)) throw error
      const pods = this.#campaigns.get(campaign) ?? new Map<string, Rejection>()
      this.#campaigns.set(campaign, pods)
      const isFresh = now - (pods.get(pod)?.atMs ?? -Infinity) < MESSAGE_TTL_MS
      if (!isFresh) pods.set(pod, { message: error.message, atMs: now })
      throw error
    }
  }
}

/** Admission returns 403 and validation 400 or 422. A webhook may return any code; one that is down causes 500. */
function isRejection(error: unknown): error is ApiError {
  if (!(error instanceof ApiError)) return false
  return [400, 403, 422].includes(error.status) || /admission webhook|calling webhook/.test(error.message)
}

export function getCreatedPodName(action: Action): string | undefined {
  if (action.kind === 'createPod') return action.pod.name
  return action.kind === 'createEdgeController' ? action.edgeController.name : undefined
}

/** Returns the PodsRejected message, or undefined if no missing pod was rejected. */
export function describeRejection(observed: Observation, actions: readonly Action[]): string | undefined {
  const missing = actions.flatMap((action) => getCreatedPodName(action) ?? [])
  if (missing.length === 0) return undefined
  const rejection = missing.map((pod) => observed.rejectedPods?.get(pod)).find((found) => found !== undefined)
  return rejection
    ? `the API server rejected the campaign's pods: ${rejection.message}`
    : getReportedRejection(observed)
}

export function getReportedRejection({ campaign }: Observation): string | undefined {
  return campaign.status?.conditions?.find(({ reason }) => reason === 'PodsRejected')?.message
}
