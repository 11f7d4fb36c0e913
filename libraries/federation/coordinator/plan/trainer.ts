// Schemas of the parts of a plan that belong to a container trainer.
import * as z from 'zod'
import { type TaskName, type TrainerName, findType, recognizeEngine } from '#federation/campaign-types.ts'
import { TrainerSettings } from '#federation/trainer/settings.ts'
import { configuration } from './fields.ts'

/** Fits the largest `config` that the CRD allows, even if every character is escaped. */
export const MAX_SETTINGS_LENGTH = 2 * 1024 * 1024

export const trainerSettings = configuration(TrainerSettings, MAX_SETTINGS_LENGTH)

/** A container trainer has no training configuration for the compiler. */
export const emptyTraining = configuration(z.strictObject({}, 'must be {} with a container trainer'))

const WithLocal = z.object({ local: z.looseObject({}) })

/** Selects the schema of a plan's `training`. Unlike a union, it reports only the issues of that schema. */
export function byEngine<Name extends TaskName, T>(
  task: Name,
  schemas: Record<TrainerName<Name>, z.ZodType<T>>,
): z.ZodType<T> {
  return z.transform((training: unknown, context) => {
    const { trainer } = findType(task, recognizeEngine(WithLocal.safeParse(training).data?.local))
    const result = schemas[trainer as TrainerName<Name>].safeParse(training)
    for (const { path, message } of result.error?.issues ?? [])
      context.issues.push({ code: 'custom', path, message, input: training })
    return result.data ?? z.NEVER
  })
}
