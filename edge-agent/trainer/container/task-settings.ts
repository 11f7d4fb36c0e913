// Derives a task's fields and timeouts from a job.
import { readTrainerSettings, type TrainerSettings } from '#federation/trainer/settings.ts'
import { requireField } from '#federation/wire/training-failures.ts'

import type { EvaluateJob, ModelFiles, TrainJob } from '../jobs.ts'

export type Job = TrainJob<ModelFiles> | EvaluateJob<ModelFiles>

/** The trainer's failure must reach the hub before the deadline, or the status could not show it. */
const MAX_SHARE_OF_DEADLINE = 0.8
/** Most libraries take a seed only below this value. */
const SEED_RANGE = 2 ** 31

export function getSettings({ container }: Job): TrainerSettings {
  return requireField(readTrainerSettings(container?.settings), 'training.trainer')
}

export function describeJob(job: Job) {
  const { round, rounds, epochs, seed } = requireField(job.container, 'training.trainer')
  const { config, training } = getSettings(job)
  const settings = training && { learningRate: job.learningRate, epochs, ...training }
  return { kind: job.kind, round, rounds, seed: seed % SEED_RANGE, config, ...settings }
}

export function getStartTimeout(job: Job): number {
  const deadline = job.container?.deadlineSeconds ?? Infinity
  return 1000 * Math.min(getSettings(job).startTimeoutSeconds, MAX_SHARE_OF_DEADLINE * deadline)
}
