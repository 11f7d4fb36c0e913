// The parts of a plan that belong to a container trainer.
import { z } from 'zod'
import { readTrainerSettings, TrainerSettings } from '#federation/trainer/settings.ts'
import { memoize } from '#lib/memoize.ts'
import { configuration } from './fields.ts'

/** Fits the largest `config` that the CRD allows, even if every character is escaped. */
const MAX_SETTINGS_LENGTH = 2 * 1024 * 1024

export const trainerSettings = configuration(TrainerSettings, MAX_SETTINGS_LENGTH)

/** The compiler's training configuration. An older hub or edge controller rejects the empty one. */
export const emptyTraining = configuration(z.strictObject({}, 'must be {} with a container trainer'))

const WithTrainer = z.object({ local: z.object({ trainer: z.string() }) })

/** Selects the schema of a plan's `training`. Unlike a union, it reports only the issues of that schema. */
export function byEngine<T>(builtin: z.ZodType<T>, container: z.ZodType<T>): z.ZodType<T> {
  return z.transform((training: unknown, context) => {
    const result = (WithTrainer.safeParse(training).success ? container : builtin).safeParse(training)
    for (const { path, message } of result.error?.issues ?? [])
      context.issues.push({ code: 'custom', path, message, input: training })
    return result.data ?? z.NEVER
  })
}

interface Local {
  readonly trainer?: string | undefined
}
export interface TrainerPlan {
  readonly training: { readonly local: Local }
}

export function usesTrainer({ training }: TrainerPlan): boolean {
  return training.local.trainer !== undefined
}

const parseSettings = memoize(({ trainer }: Local) => ({ settings: readTrainerSettings(trainer) }))

/** Undefined if the built-in engine trains. */
export function getTrainer({ training }: TrainerPlan): TrainerSettings | undefined {
  return parseSettings(training.local).settings
}

/** The update of a container trainer that reports no training loss has the loss 0. */
export function isMeasuredLoss(plan: TrainerPlan, loss: number): boolean {
  return loss !== 0 || !usesTrainer(plan)
}
