// Remembers the writes that the API server rejects. The status is written before the actions run, so only the next
// reconcile can show a rejection.
import { ApiError, isNamespaceTerminating } from '#operator/kube/errors.ts'
import type { Rejection } from './types.ts'

/** Keep a message at least this long. A new message causes a status write, which triggers an immediate retry. */
const MESSAGE_TTL_MS = 60_000

export const isFresh = (rejection: Rejection | undefined, now: number): boolean =>
  now - (rejection?.atMs ?? -Infinity) < MESSAGE_TTL_MS

export class Rejections {
  /** Rejections by campaign key and object name. */
  readonly #campaigns = new Map<string, Map<string, Rejection>>()

  get(campaign: string): ReadonlyMap<string, Rejection> | undefined {
    return this.#campaigns.get(campaign)
  }

  forget(campaign: string): void {
    this.#campaigns.delete(campaign)
  }

  /** Awaits a write and records its outcome. */
  async track(attempt: { campaign: string; name: string; now: number }, write: Promise<void>): Promise<void> {
    const { campaign, name, now } = attempt
    try {
      await write
      this.#campaigns.get(campaign)?.delete(name)
    } catch (error) {
      if (!isRejection(error)) throw error
      const byName = this.#campaigns.getOrInsertComputed(campaign, () => new Map<string, Rejection>())
      if (!isFresh(byName.get(name), now)) byName.set(name, { message: error.message, atMs: now })
      throw error
    }
  }
}

/** Admission returns 403 and validation 400 or 422. A webhook may return any code; one that is down causes 500. */
function isRejection(error: unknown): error is ApiError {
  // A namespace that is being deleted has its own reason, which follows as soon as the cache shows the deletion.
  if (!(error instanceof ApiError) || isNamespaceTerminating(error)) return false
  // eslint-disable-next-line tributary/no-message-parsing -- the API server gives this cause only in its message
  return [400, 403, 422].includes(error.status) || /admission webhook|calling webhook/.test(error.message)
}
