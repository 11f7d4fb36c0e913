// Extracts an assignment's settings. Settings, parameters, samples and state fully determine a job's result.
import type { LocalTraining, TrainAssignment } from '#federation/wire/generated/tributary.ts'

import type { EvaluateJob, TrainJob } from '../jobs.ts'
import { roundSeed, roundingSeed } from './seed.ts'

export function getSplitSettings(
  training: LocalTraining,
): Pick<EvaluateJob, 'holdoutFraction' | 'holdoutSplit' | 'campaignSeed'> {
  const { holdoutFraction, holdoutSplit, seed: campaignSeed } = training
  return { holdoutFraction, holdoutSplit, campaignSeed }
}

export function getTrainSettings(
  { round, transfer, measureInitialLoss }: TrainAssignment,
  { epochs, learningRate, seed }: LocalTraining,
  node: string,
): Pick<TrainJob, 'round' | 'epochs' | 'learningRate' | 'seed' | 'measureInitialLoss' | 'encoding'> {
  return {
    round,
    epochs,
    learningRate,
    measureInitialLoss,
    seed: roundSeed(seed, round, node),
    encoding: { transfer, seed: roundingSeed(seed, round, node) },
  }
}
