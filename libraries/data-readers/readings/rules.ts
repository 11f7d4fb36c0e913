// How readings become rows. Collectors apply these rules to messages, and training pods apply them to files.
import * as z from 'zod'

export const AggregateKind = z.enum(['Mean', 'Minimum', 'Maximum', 'Sum', 'Last', 'Count'])
export type AggregateKind = z.infer<typeof AggregateKind>

/** The settings of a sensor's property, or of a file's column. */
export const ReadingRules = z.strictObject({
  name: z.string().min(1).max(256),
  aggregate: AggregateKind.optional(),
  carryForwardSeconds: z.int().min(1).optional(),
  validRange: z.strictObject({ minimum: z.number().optional(), maximum: z.number().optional() }).optional(),
  whenMissing: z.enum(['Skip', 'Hold']).optional(),
})
export type ReadingRules = z.infer<typeof ReadingRules>

/** Compares in float32, because a file's values have already been rounded to it. */
export function isOutOfRange(value: number, { validRange }: ReadingRules): boolean {
  if (!validRange) return false
  const { minimum = -Infinity, maximum = Infinity } = validRange
  return Math.fround(value) < Math.fround(minimum) || Math.fround(value) > Math.fround(maximum)
}

export const SWITCH_WORDS: ReadonlyMap<string, number> = new Map(
  Object.entries({ on: 1, off: 0, true: 1, false: 0, yes: 1, no: 0 }),
)
