// Schemas of plan fields. UIDs and node names become file names, so they must follow Kubernetes naming rules.
import * as z from 'zod'
import { EvaluationSettings } from '#federation/metrics/settings.ts'

const MAX_NAME_LENGTH = 200

export const uid = z
  .string()
  .regex(/^[0-9a-zA-Z][0-9a-zA-Z-]{0,63}$/, 'is not a UID (letters, digits and dashes, at most 64)')
export const name = z
  .string()
  .max(MAX_NAME_LENGTH)
  .regex(
    /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/,
    `is not a Kubernetes name of at most ${MAX_NAME_LENGTH} characters`,
  )
export const positiveInt = z.int().min(1)
export const seconds = z
  .int()
  .min(1)
  .max(31 * 24 * 3600)

export const MAX_JSON_LENGTH = 64 * 1024

/** Schema for a JSON configuration string. Fills in defaults, so that equivalent plans compare equal. */
export function configuration(schema: z.ZodType, maxLength = MAX_JSON_LENGTH): z.ZodType<string, string> {
  return z
    .string()
    .max(maxLength)
    .transform((text, context): unknown => {
      try {
        return JSON.parse(text)
      } catch {
        context.addIssue({ code: 'custom', message: 'is not JSON' })
        return z.NEVER
      }
    })
    .pipe(schema)
    .transform((value) => JSON.stringify(value))
}

/** Keeps unknown keys, so that an edge controller relays the settings of a newer hub. */
export const evaluationSettings = configuration(EvaluationSettings.loose()).optional()
