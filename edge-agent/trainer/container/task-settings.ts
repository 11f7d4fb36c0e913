// Derives a task's fields and timeouts from a job.
import { readTrainerSettings, type TrainerSettings } from '#federation/trainer/settings.ts'
import { requireField } from '#federation/wire/training-failures.ts'

import type { EvaluateJob, ModelFiles, TrainJob } from '../jobs.ts'

export type Job = TrainJob<ModelFiles> | EvaluateJob<ModelFiles>

/** The trainer's failure must reach the hub before the deadline, or the status could not show it. */
const MAX_SHARE_OF_DEADLINE = 0.8
/** A task that is a little late still counts in the second attempt, and a hung pod is replaced before the third. */
const DEADLINES = 1.5
const DEADLINES_WITH_LATE_UPDATES = 10
const MAX_TIMER_MS = 2 ** 31 - 1
/** Most libraries take a seed only below this value. */
const SEED_RANGE = 2 ** 31

export function getSettings({ container }: Job): TrainerSettings {
  return requireField(readTrainerSettings(container?.settings), 'training.trainer')
}

export function describeJob(job: Job): { rounds: number } & Record<string, unknown> {
  const { round, rounds, epochs, seed } = requireField(job.container, 'training.trainer')
  const { config, training, defaulted } = getSettings(job)
  const settings = training && {
    learningRate: job.learningRate,
    epochs,
    ...training,
    ...(defaulted && { defaulted }),
  }
  const role = job.kind === 'evaluate' && job.isEvaluator && { evaluator: true }
  return { kind: job.kind, ...role, round, rounds, seed: seed % SEED_RANGE, config, ...settings }
}

export function getTimeouts(job: Job): { startTimeoutMs: number; taskTimeoutMs: number } {
  const deadline = job.container?.deadlineSeconds ?? Infinity
  const { startTimeoutSeconds, taskTimeoutSeconds, countsLateUpdates } = getSettings(job)
  const byDefault = deadline * (countsLateUpdates ? DEADLINES_WITH_LATE_UPDATES : DEADLINES)
  return {
    startTimeoutMs: 1000 * Math.min(startTimeoutSeconds, MAX_SHARE_OF_DEADLINE * deadline),
    taskTimeoutMs: Math.min(1000 * (taskTimeoutSeconds ?? byDefault), MAX_TIMER_MS),
  }
}
