// Reads the container trainer from a campaign's plan.
import { readTrainerSettings, type TrainerSettings } from '#federation/trainer/settings.ts'
import { memoize } from '#util/memoize.ts'

interface Local {
  readonly trainer?: string | undefined
}
export interface TrainerPlan {
  readonly training: { readonly local: Local }
}

const parseSettings = memoize(({ trainer }: Local) => ({ settings: readTrainerSettings(trainer) }))

/** Undefined if the built-in engine trains. */
export function getTrainer({ training }: TrainerPlan): TrainerSettings | undefined {
  return parseSettings(training.local).settings
}
