// Extracts an assignment's settings. Settings, parameters, samples and state fully determine a job's result.
import { getAssignedType } from '#federation/campaign-types.ts'
import { readEvaluationSettings } from '#federation/metrics/settings.ts'
import type { LocalTraining, TrainAssignment } from '#federation/wire/generated/tributary.ts'

import type { EvaluateJob, TrainJob } from '../jobs.ts'
import { roundSeed, roundingSeed } from './seed.ts'

export function getDataSettings(
  training: LocalTraining,
): Pick<EvaluateJob, 'type' | 'holdoutFraction' | 'holdoutSplit' | 'campaignSeed' | 'checks'> {
  const { holdoutFraction, holdoutSplit, seed: campaignSeed, checks } = training
  return {
    type: getAssignedType(training).name,
    holdoutFraction,
    holdoutSplit,
    campaignSeed,
    ...(checks && { checks }),
  }
}

export function getEvaluationSettings({
  evaluation,
  correctsScores,
  holdoutFraction,
}: LocalTraining): Pick<EvaluateJob, 'evaluation'> {
  const settings = readEvaluationSettings(evaluation)
  if (!settings) return {}
  // A node that holds out all samples only evaluates, so it must not influence the version.
  const correction = correctsScores && { correctsScores, measuresClassWeights: holdoutFraction < 1 }
  return { evaluation: { ...settings, ...correction } }
}

export function getContainerSettings(
  round: number,
  { trainer: settings, rounds = round, epochs, seed, deadlineSeconds }: LocalTraining,
  node: string,
): Pick<EvaluateJob, 'container'> {
  if (settings === undefined) return {}
  return {
    container: { settings, round, rounds, epochs, deadlineSeconds, seed: roundSeed(seed, round, node) },
  }
}

export function getTrainSettings(
  { round, transfer, measureInitialLoss, sumLength }: TrainAssignment,
  { epochs, learningRate, seed }: LocalTraining,
  node: string,
): Pick<
  TrainJob,
  'round' | 'epochs' | 'learningRate' | 'seed' | 'measureInitialLoss' | 'encoding' | 'sumLength'
> {
  return {
    round,
    epochs,
    learningRate,
    measureInitialLoss,
    seed: roundSeed(seed, round, node),
    encoding: { transfer, seed: roundingSeed(seed, round, node) },
    ...(sumLength !== undefined && { sumLength }),
  }
}
