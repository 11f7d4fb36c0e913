// The file that `tributary site describe` prints and `tributary init` reads. It comes from a stranger, so every object
// is strict and every list has a limit.
import * as z from 'zod'
import { describeNewerFormat } from '#util/files/format-version.ts'
import { SITE_NAME } from '../state.ts'

export const DESCRIPTION_KIND = 'SiteDescription'
/** The percentiles that a column may have. */
export const PERCENTS = [1, 5, 25, 50, 75, 95, 99]
export const MAX_LISTED = 100
export const MAX_TEXT_LENGTH = 256
/** A fixed scale cannot be larger. */
export const MAX_NUMBER = 1e14

const Name = z.string().min(1).max(MAX_TEXT_LENGTH)
const Count = z.int().min(1).max(1e9)
const Share = z.number().gt(0).max(1)

const ColumnDescription = z.strictObject({
  name: Name,
  type: z.enum(['Number', 'Category', 'Identifier', 'Time', 'Text', 'Array']),
  /** Follows each number. */
  unit: z.string().min(1).max(32).optional(),
  /** The common values, each with its share of the rows that have a value. */
  values: z
    .record(Name, Share)
    .refine((all) => Object.keys(all).length <= MAX_LISTED, `expected at most ${MAX_LISTED} values`)
    .optional(),
  /** The share of all other values. It is absent if they are too few, or if there are none. */
  others: Share.optional(),
  /** Those of the numbers that `values` does not list. p50 is their median. */
  quantiles: z
    .partialRecord(
      z.enum(PERCENTS.map((percent) => `p${percent}`)),
      z.number().min(-MAX_NUMBER).max(MAX_NUMBER),
    )
    .optional(),
})
export type ColumnDescription = z.infer<typeof ColumnDescription>

const DatasetDescription = z
  .strictObject({
    name: Name,
    floor: Count,
    rows: Count,
    groupBy: z.array(Name).min(1).max(8).optional(),
    groups: Count.optional(),
    columns: z
      .array(ColumnDescription)
      .min(1)
      .max(4096)
      .refine((all) => new Set(all.map(({ name }) => name)).size === all.length, 'a name is repeated'),
  })
  .refine(({ groupBy, groups }) => !groupBy || groups !== undefined, 'groupBy requires groups')
export type DatasetDescription = z.infer<typeof DatasetDescription>

export const SiteDescription = z.strictObject({
  kind: z.literal(DESCRIPTION_KIND),
  formatVersion: z
    .int()
    .min(1)
    .max(1, { error: ({ input }) => describeNewerFormat(Number(input)) }),
  site: z.string().regex(SITE_NAME, 'expected at most 63 lower-case letters, digits, - and .'),
  datasets: z.array(DatasetDescription).min(1).max(64),
})
export type SiteDescription = z.infer<typeof SiteDescription>
