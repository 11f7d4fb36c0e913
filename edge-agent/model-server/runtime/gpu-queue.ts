// Lets one model thread at a time use the process's WebGPU device, which is not thread-safe. The main thread starts all
// model threads, so its queue orders them all. Web Locks (`locks` of node:worker_threads) cannot replace the queue:
// Node.js 24 sometimes grants an exclusive lock to two threads at once.
import { SerialQueue } from '#util/serial-queue.ts'
import type { Failure, RequestWorker } from '#util/worker-requests.ts'

import type { ModelReply, ModelRequest } from './messages.ts'

export type ModelWorker = RequestWorker<ModelRequest, ModelReply>

const queue = new SerialQueue()

/** Sends the request in its turn. The turn lasts until the thread has replied or exited, even after a timeout. */
export async function requestOnGpu(
  worker: ModelWorker,
  request: ModelRequest,
  transfer: readonly ArrayBuffer[],
): Promise<ModelReply | Failure> {
  return await queue.run(async () => {
    const reply = await worker.request(request, { transfer })
    // A failed load may leave a GPU session behind, which garbage collection would free during another thread's turn.
    if (request.kind === 'load' && reply.kind === 'failed') await worker.terminate()
    return reply
  })
}

/**
 * Stopping a thread frees its GPU resources, so it takes a turn too. If another thread hangs, this function returns
 * after the timeout, and the thread is stopped later.
 */
export async function stopOnGpu(worker: ModelWorker, timeoutMs: number): Promise<void> {
  if (worker.exitError) return
  const timedOut = Promise.withResolvers<undefined>()
  const timer = setTimeout(() => {
    worker.unref()
    timedOut.resolve(undefined)
  }, timeoutMs)
  await Promise.race([queue.run(async () => await worker.terminate()), timedOut.promise])
  clearTimeout(timer)
}
