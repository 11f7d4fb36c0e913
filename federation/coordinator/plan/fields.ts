// Schemas of plan fields. UIDs and node names become file names, so they must follow Kubernetes naming rules.
import { z } from 'zod'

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
export const seconds = z
  .int()
  .min(1)
  .max(31 * 24 * 3600)
