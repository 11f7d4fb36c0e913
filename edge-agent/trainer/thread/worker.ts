// The training thread: runs one job at a time, replies to every job, and reports progress at most once per second.
// Importing this module has no effect except in a worker thread whose role is `trainer`.
import { dirname } from 'node:path'
import { type MessagePort, parentPort, workerData } from 'node:worker_threads'

import { serveRequests } from '#util/worker-requests.ts'

import { redactError } from '#util/redact-errors.ts'
import { toTrainingFailure, TrainingFailure } from '#federation/wire/training-failures.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { reclaimCachesOnFullDisk } from '../../state-dir/cache-dir.ts'
import { openRunners } from '../campaign-types/index.ts'
import type { RunnerSettings, JobRunner } from '../campaign-types/node-type.ts'
import type { DecodeNotice, Job, ReadNotice, ThreadReply, ThreadSettings, TrainerProgress } from '../jobs.ts'
import { createDataReader, locateCache } from './data-reader.ts'

const PROGRESS_INTERVAL_MS = 1000

export function serveJobs(port: MessagePort, context: RunnerSettings, { reportsProgress = true } = {}): void {
  const findRunner = openRunners(context)
  serveRequests<Job, ThreadReply, TrainerProgress>(port, {
    // A canceled job stops only at its next optimizer step, and the next job waits for that.
    async handle(job, signal, report) {
      const onProgress = reportsProgress ? throttle(report) : () => undefined
      const reply = await runJob(findRunner(job.type), job, onProgress, signal)
      if (reply) return reply
      throw new TrainingFailure(
        'InternalError',
        `this pod cannot ${job.kind} for a campaign of type ${job.type}`,
      )
    },
    toFailure: (error) => toTrainingFailure(error, redactError),
  })
}

async function runJob(
  runner: JobRunner,
  job: Job,
  onProgress: (progress: TrainerProgress) => void,
  signal: AbortSignal,
): Promise<ThreadReply | undefined> {
  switch (job.kind) {
    case 'survey':
      return runner.survey && { kind: 'surveyed', result: await runner.survey(job, signal) }
    case 'statistics':
      return (
        runner.computeStatistics && { kind: 'evaluated', result: await runner.computeStatistics(job, signal) }
      )
    case 'evaluate':
      return runner.evaluate && { kind: 'evaluated', result: await runner.evaluate(job, signal) }
    case 'train':
      return runner.train && { kind: 'trained', result: await runner.train(job, onProgress, signal) }
  }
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
  const onRead = (data: DataReport) => {
    port.postMessage({ kind: 'read', data } satisfies ReadNotice)
  }
  serveJobs(port, {
    shardEntry,
    readData,
    onRead,
    samplesFile,
    historyDir,
    featureCache,
    holdsOneGraph: true,
    gpuFolder: dirname(samplesFile),
  })
}
