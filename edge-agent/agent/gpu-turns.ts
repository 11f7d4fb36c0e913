// Each model has a thread, and all share the process's one WebGPU device, which has no locks. So they take turns.
import { locks } from 'node:worker_threads'

/** A thread that ends gives its turn back. Rejects if the signal comes before the turn. */
export async function inGpuTurn<Outcome>(
  work: () => Promise<Outcome>,
  signal?: AbortSignal,
): Promise<Outcome> {
  return await locks.request('gpu', signal ? { signal } : {}, work)
}
