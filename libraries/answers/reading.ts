// What a version stores about how raw values become its input. The operator merges it from the campaign's data sets.
// It is an entry of the data description, because older agents and sites ignore unknown entries there.
import * as z from 'zod'

import type { DataDescription } from '#training/data/data-description.ts'
import { ModelError } from '#training/errors.ts'
import { computeDigest } from '#util/digest.ts'
import { toSortedJson } from '#util/sorted-json.ts'

const FORMAT_VERSION = 1
/** A smaller number, such as 0 or -1, may be a code in one place and a real value in another. */
export const MIN_CLEAR_CODE = 99

const Cell = z.union([z.string(), z.number()])

const ColumnRules = z.looseObject({
  name: z.string(),
  values: z.array(z.object({ text: z.string(), value: Cell })).optional(),
  scale: z.number().optional(),
  offset: z.number().optional(),
  validRange: z.object({ minimum: z.number().optional(), maximum: z.number().optional() }).optional(),
  whenUnknown: z.enum(['Refuse', 'Missing']).optional(),
})
export type StoredRules = z.infer<typeof ColumnRules>

export const Reading = z.object({
  formatVersion: z.literal(FORMAT_VERSION),
  /** Fields of a data set. The readers validate those that are not listed here. */
  dataset: z.looseObject({ missing: z.array(Cell).optional(), columns: z.array(ColumnRules).optional() }),
  /** The name of the campaign's data set, if a column is converted. Another data set may be in other units. */
  datasetName: z.string().optional(),
  /** The EdgeModel's longest gap within a window. */
  maximumGapSeconds: z.number().optional(),
  /** Set if no settings fit all of the campaign's nodes. Only converted values can then be scored. */
  conflict: z.string().optional(),
  /** The columns whose conversion is not stored because of that. */
  converted: z.array(z.string()).optional(),
})
export type Reading = z.infer<typeof Reading>

/** Returns undefined for a version that stores no settings. Throws a ModelError if they cannot be applied. */
export function getReading({ reading }: DataDescription = {}): Reading | undefined {
  if (reading === undefined) return undefined
  const { data, error } = Reading.safeParse(reading)
  if (data) return data
  throw new ModelError(
    `the model's settings for raw values are damaged, or from a newer release of Tributary: ${z.prettifyError(error)}`,
  )
}

export const isConverted = ({ values, scale, offset }: StoredRules): boolean =>
  (values ?? scale ?? offset) !== undefined

/**
 * Identifies how a data set converts the named columns, so that an agent can tell whether its node's raw values mean the same
 * as those that a version was trained on. Undefined if none of them is converted.
 */
export function digestConversions(
  {
    name: dataset,
    columns: rules = [],
  }: { readonly name?: string | undefined; readonly columns?: readonly StoredRules[] | undefined },
  names?: readonly string[],
): string | undefined {
  const converted = rules.filter((each) => isConverted(each) && (names?.includes(each.name) ?? true))
  if (converted.length === 0) return undefined
  const entries = converted.map(({ name, values = [], scale = 1, offset = 0 }) => [
    name,
    { values: Object.fromEntries(values.map(({ text, value }) => [text, String(value)])), scale, offset },
  ])
  return computeDigest(Buffer.from(toSortedJson([dataset ?? '', Object.fromEntries(entries)]))).slice(-16)
}
