// Computes a large sum in a thread of its own, so that seconds of mask generation do not slow the hub's connections.
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { retryOnFullDisk } from '#util/files/reclaim-space.ts'
import { writeSum, type GroupSum, type SumJob } from './sum.ts'

/** The words of all masks. Less work than this takes about as long as starting a thread. */
export const MIN_THREAD_WORDS = 2 ** 25

export async function runSum(
  job: SumJob,
  entry: URL | undefined,
  signal: AbortSignal,
): Promise<GroupSum | string> {
  const isLarge = job.length * job.masks.length >= MIN_THREAD_WORDS
  return retryOnFullDisk(async () =>
    entry && isLarge ? sumInThread(job, entry, signal) : writeSum(job, signal),
  )
}

async function sumInThread(job: SumJob, entry: URL, signal: AbortSignal): Promise<GroupSum | string> {
  const worker = new Worker(entry, { workerData: { role: 'unmasker', job } })
  const exited = new AbortController()
  worker.once('exit', () => exited.abort(new Error('the thread exited without a sum')))
  try {
    const [sum] = (await once(worker, 'message', { signal: AbortSignal.any([signal, exited.signal]) })) as [
      GroupSum | string,
    ]
    return sum
  } finally {
    // An error that arrives after an abort must not end the process.
    await worker.on('error', () => undefined).terminate()
  }
}
