// Limits the bytes sent to each address with a token bucket. The source of a UDP request can be forged, so the limit
// bounds the traffic that anyone can direct at a third party.
import { LruMap } from '#util/lru-map.ts'

export const BURST_BYTES = 1024 * 1024
export const BYTES_PER_SECOND = 256 * 1024
const MAX_ADDRESSES = 10_000

export class SendBudget {
  readonly #buckets = new LruMap<{ bytes: number; atMs: number }>(MAX_ADDRESSES)

  /** Returns false, and takes nothing, if the address has too few bytes left. */
  take(address: string, bytes: number, nowMs: number): boolean {
    const last = this.#buckets.peek(address) ?? { bytes: BURST_BYTES, atMs: nowMs }
    const available = Math.min(BURST_BYTES, last.bytes + ((nowMs - last.atMs) * BYTES_PER_SECOND) / 1000)
    const isAllowed = available >= bytes
    this.#buckets.set(address, { bytes: isAllowed ? available - bytes : available, atMs: nowMs })
    return isAllowed
  }
}
