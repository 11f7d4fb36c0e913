// The training thread: runs one job at a time, replies to every job, and reports progress at most once per second.
// Importing this module has no effect except in a worker thread whose role is `trainer`.
import { dirname } from 'node:path'
import { type MessagePort, parentPort, workerData } from 'node:worker_threads'

import { SerialQueue } from '#lib/serial-queue.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'

import { redactError } from '#lib/redact-errors.ts'
import { readDataset } from '#datasets/dataset.ts'
import { readDatasetConfiguration } from '#datasets/configuration.ts'
import { toTrainingFailure } from '#federation/wire/training-failures.ts'
import type { Job, ThreadReply, ThreadRequest, ThreadSettings, TrainerProgress } from '../jobs.ts'
import type { Extent } from '../data/sample-record.ts'
import { OnnxTrainer } from '../onnx/onnx-trainer.ts'

const PROGRESS_INTERVAL_MS = 1000

export function serveJobs(port: MessagePort, trainer: OnnxTrainer): void {
  const running = new Map<number, AbortController>()
  const queue = new SerialQueue()
  port.on('message', (request: ThreadRequest) => {
    if (request.kind === 'cancel') {
      running.get(request.id)?.abort()
      return
    }
    const controller = new AbortController()
    running.set(request.id, controller)
    // A canceled job stops only at its next optimizer step, so the previous job may still be running.
    queue.add(async () => {
      await handleJob(request.id, request.job, controller.signal)
      running.delete(request.id)
    })
  })
  async function handleJob(id: number, job: Job, signal: AbortSignal): Promise<void> {
    try {
      signal.throwIfAborted()
      port.postMessage(await runJob(id, job, signal))
    } catch (error) {
      port.postMessage(signal.aborted ? { id, kind: 'cancelled' } : toFailureReply(id, error))
    }
  }

  async function runJob(id: number, job: Job, signal: AbortSignal): Promise<ThreadReply> {
    if (job.kind === 'survey') return { id, kind: 'surveyed', answer: await trainer.survey(job) }
    if (job.kind === 'evaluate') {
      return { id, kind: 'evaluated', answer: await trainer.evaluate(job, signal) }
    }
    const report = throttle((progress) => {
      port.postMessage({ id, kind: 'progress', progress } satisfies ThreadReply)
    })
    return { id, kind: 'trained', answer: await trainer.train(job, report, signal) }
  }
}

function toFailureReply(id: number, error: unknown): ThreadReply {
  const { reason, message } = toTrainingFailure(error, redactError)
  return { id, kind: 'failed', reason, message }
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
  const { dataset, dataFolder, samplesFile, shardEntry } = settings as ThreadSettings
  const port = parentPort
  const readData = async (_device: string | undefined, extent?: Extent) =>
    await readDataset(readDatasetConfiguration(dataset, dataFolder), extent)
  const onRead = (data: DataReport) => {
    port.postMessage({ kind: 'read', data } satisfies ThreadReply)
  }
  serveJobs(
    port,
    new OnnxTrainer({ shardEntry, readData, onRead, samplesFile, gpuFolder: dirname(samplesFile) }),
  )
}
