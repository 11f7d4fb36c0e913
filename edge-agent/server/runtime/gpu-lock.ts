// Serializes GPU access: all model threads share the process's WebGPU device, which is not thread-safe.
import { locks } from 'node:worker_threads'

/** The lock is released if its thread exits. Rejects if the signal aborts before the lock is acquired. */
export async function withGpuLock<Outcome>(
  work: () => Promise<Outcome>,
  signal?: AbortSignal,
): Promise<Outcome> {
  return await locks.request('gpu', signal ? { signal } : {}, work)
}
