/*
 * A barrier between threads. Waiting threads sleep with their event loops running, so the parent still sees a worker
 * crash and can break the barrier. No wait needs a timeout, because every other thread either arrives or breaks it.
 */

/** Stays negative however many threads still arrive. */
const BROKEN = -(2 ** 30)

/** The number of arrivals since the last reset. */
export type BarrierState = Int32Array<SharedArrayBuffer>

export function newBarrier(): BarrierState {
  return new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
}

/** Call it only while no thread uses the barrier. */
export function resetBarrier(state: BarrierState): void {
  Atomics.store(state, 0, 0)
}

/** Releases all current and future waiters until the next reset. */
export function breakBarrier(state: BarrierState): void {
  Atomics.store(state, 0, BROKEN)
  Atomics.notify(state, 0)
}

/** Counts one arrival and waits until there have been `total`. Resolves to false if the barrier is broken. */
export async function arriveAndWait(state: BarrierState, total: number): Promise<boolean> {
  let count = Atomics.add(state, 0, 1) + 1
  if (count === total) Atomics.notify(state, 0)
  while (count >= 0 && count < total) {
    await Atomics.waitAsync(state, 0, count).value
    count = Atomics.load(state, 0)
  }
  return count >= 0
}
