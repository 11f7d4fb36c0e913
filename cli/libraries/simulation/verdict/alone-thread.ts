// A worker thread that trains one node alone at a time. Importing this file has no effect unless the thread has the
// `alone` role.
import { parentPort, workerData } from 'node:worker_threads'
import { getErrorMessage } from '#util/errors.ts'
import { markScratch } from '#util/files/scratch.ts'
import { serveRequests } from '#util/worker-requests.ts'
import type { AloneSettings } from './alone-engine.ts'
import { type AloneJob, type AloneReply, AloneTrainer } from './alone-trainer.ts'
import type { ImportanceJob } from './importance.ts'

const settings = workerData as (AloneSettings & { readonly role?: string }) | null
if (parentPort && settings?.role === 'alone') {
  markScratch(settings.caches.dir)
  const trainer = new AloneTrainer(settings)
  serveRequests<AloneJob | ImportanceJob, AloneReply>(parentPort, {
    handle: (job, signal) =>
      job.kind === 'alone' ? trainer.run(job, signal) : trainer.measureImportance(job, signal),
    toFailure: (error) => ({ message: getErrorMessage(error) }),
  })
}
