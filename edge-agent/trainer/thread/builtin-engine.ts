// Sets up the built-in engine: ONNX Runtime in a worker thread, behind the crash journal.
import { join } from 'node:path'

import type { Logger } from 'pino'

import { loadKernels } from '#kernels/native-kernels.ts'
import type { CrashJournal } from '#util/process/crash-journal.ts'
import { memoryLimit } from '#util/process/memory.ts'

import { createDataLog } from '../data/data-log.ts'
import type { Trainer, ModelFiles } from '../jobs.ts'
import { chooseHeapLimits } from './heap-limits.ts'
import { JournaledTrainer } from './journaled-trainer.ts'
import { TrainerThread } from './trainer-thread.ts'

export interface BuiltinOptions {
  /** The pod's UID, if known. */
  readonly pod?: string | undefined
  /** JSON; see DatasetConfiguration. */
  readonly dataset: string
  readonly dataFolder: string
  readonly workFolder: string
  /** See ThreadSettings. */
  readonly historyDir?: string | undefined
  /** A module that imports worker.ts. */
  readonly threadEntry: URL
  /** A module that imports the training runtime's shard worker. Needed only in a bundle. */
  readonly shardEntry?: URL
  readonly softwareVersion: string
  readonly log: Logger
  /** Replaces `log` for what describes the data set. */
  readonly dataLog?: Logger | undefined
}

export function createBuiltinEngine(options: BuiltinOptions, journal: CrashJournal): Trainer<ModelFiles> {
  const { dataset, softwareVersion, pod, log } = options
  logKernels(log)
  const fingerprint = { dataset, softwareVersion, pod, memoryBytes: memoryLimit() }
  return new JournaledTrainer(createThread(options), journal, fingerprint)
}

function createThread(options: BuiltinOptions): TrainerThread {
  const { dataset, dataFolder, historyDir, dataLog: log = options.log } = options
  const shardEntry = options.shardEntry?.href
  const samplesFile = join(options.workFolder, 'samples.json')
  const settings = { role: 'trainer', dataset, dataFolder, samplesFile, historyDir, shardEntry } as const
  return new TrainerThread(options.threadEntry, settings, {
    limits: chooseHeapLimits(dataset),
    onRead: createDataLog(log),
    onDecode: (progress) => {
      log.info(progress, "decoding the data set's files")
    },
  })
}

/** Logs on behalf of the training thread, which loads the same kernels but has no logger. */
function logKernels(log: Logger): void {
  const { native, description } = loadKernels()
  if (native) log.info({ kernels: description }, 'loaded native optimizer kernels')
  else log.warn({ kernels: description }, 'failed to load native kernels; training will be slower')
}
