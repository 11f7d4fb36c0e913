// The training thread: runs one job at a time, replies to every job, and reports progress at most once per second.
// Importing this module has no effect except in a worker thread whose role is `trainer`.
import { dirname } from 'node:path'
import { type MessagePort, parentPort, workerData } from 'node:worker_threads'

import type { LocalReport } from '#data-readers/table/notes.ts'
import { serveRequests } from '#util/worker-requests.ts'

import { redactError } from '#util/redact-errors.ts'
import { toTrainingFailure } from '#federation/wire/training-failures.ts'
import { reclaimCachesOnFullDisk } from '../../state-dir/cache-dir.ts'
import type { DecodeNotice, Job, ReadNotice, ThreadReply, ThreadSettings, TrainerProgress } from '../jobs.ts'
import { OnnxTrainer } from '../onnx/onnx-trainer.ts'
import { createDataReader, locateCache } from './data-reader.ts'

const PROGRESS_INTERVAL_MS = 1000

export function serveJobs(port: MessagePort, trainer: OnnxTrainer, { reportsProgress = true } = {}): void {
  serveRequests<Job, ThreadReply, TrainerProgress>(port, {
    // A canceled job stops only at its next optimizer step, and the next job waits for that.
    async handle(job, signal, report) {
      if (job.kind === 'survey') return { kind: 'surveyed', result: await trainer.survey(job, signal) }
      if (job.kind === 'statistics')
        return { kind: 'evaluated', result: await trainer.computeStatistics(job) }
      if (job.kind === 'evaluate') return { kind: 'evaluated', result: await trainer.evaluate(job, signal) }
      const onProgress = reportsProgress ? throttle(report) : () => undefined
      return { kind: 'trained', result: await trainer.train(job, onProgress, signal) }
    },
    toFailure: (error) => toTrainingFailure(error, redactError),
  })
}

function throttle(send: (progress: TrainerProgress) => void): (progress: TrainerProgress) => void {
  let next = 0
  return (progress) => {
    const now = performance.now()
    if (now < next && progress.steps < progress.totalSteps) return
    next = now + PROGRESS_INTERVAL_MS
    send(progress)
  }
}

const settings = workerData as Partial<ThreadSettings> | null
if (parentPort && settings?.role === 'trainer') {
  const { samplesFile, historyDir, shardEntry } = settings as ThreadSettings
  const port = parentPort
  const readData = createDataReader(settings as ThreadSettings, (progress) => {
    port.postMessage({ kind: 'decoding', progress } satisfies DecodeNotice)
  })
  const featureCache = locateCache(settings as ThreadSettings, 'features')
  reclaimCachesOnFullDisk(dirname(samplesFile))
  const onRead = (data: LocalReport) => {
    port.postMessage({ kind: 'read', data } satisfies ReadNotice)
  }
  serveJobs(
    port,
    new OnnxTrainer({
      shardEntry,
      readData,
      onRead,
      samplesFile,
      historyDir,
      featureCache,
      holdsOneGraph: true,
      gpuFolder: dirname(samplesFile),
    }),
  )
}
