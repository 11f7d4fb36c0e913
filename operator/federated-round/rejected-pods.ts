// Pods of a campaign that the API server rejects. The status is written before pods are created, so a rejection is kept in memory for the
// next pass. The condition then holds until no pod is missing: neither a retry nor a restart of the operator interrupts it.
import { ApiError } from '#operator/kube/errors.ts'
import type { Action, Observation, Rejection } from './decision.ts'

/** A message that differs at each attempt would change the status, which starts the next attempt at once. */
const MESSAGE_KEPT_MS = 60_000

export class RejectedPods {
  /** By the key of the campaign, and the name of the pod. */
  readonly #campaigns = new Map<string, Map<string, Rejection>>()

  get(campaign: string): ReadonlyMap<string, Rejection> | undefined {
    return this.#campaigns.get(campaign)
  }

  forget(campaign: string): void {
    this.#campaigns.delete(campaign)
  }

  /** Runs the creation of a pod and remembers its outcome. */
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
      const isFresh = now - (pods.get(pod)?.atMs ?? -Infinity) < MESSAGE_KEPT_MS
      if (!isFresh) pods.set(pod, { message: error.message, atMs: now })
      throw error
    }
  }
}

/** Admission answers 403, and validation 400 or 422. A webhook chooses its own code; one that is down causes a 500. */
function isRejection(error: unknown): error is ApiError {
  if (!(error instanceof ApiError)) return false
  return [400, 403, 422].includes(error.status) || /admission webhook|calling webhook/.test(error.message)
}

/** The name of the pod that the action creates. */
export function createdPod(action: Action): string | undefined {
  if (action.kind === 'createPod') return action.pod.name
  return action.kind === 'createEdgeController' ? action.edgeController.name : undefined
}

/** The message of the condition; undefined if no missing pod was rejected. */
export function describeRejection(seen: Observation, actions: readonly Action[]): string | undefined {
  const missing = actions.flatMap((action) => createdPod(action) ?? [])
  if (missing.length === 0) return undefined
  const rejection = missing.map((pod) => seen.rejectedPods?.get(pod)).find((found) => found !== undefined)
  return rejection
    ? `the API server rejects pods of the campaign: ${rejection.message}`
    : shownRejection(seen)
}

/** The message that the status has. */
export function shownRejection({ campaign }: Observation): string | undefined {
  return campaign.status?.conditions?.find(({ reason }) => reason === 'PodsRejected')?.message
}
