// Error messages for invalid cells. Messages leave the node, so they may quote manifest names but no cell.
import { truncate } from '#util/text/shorten.ts'
import { MISSING_MARKER } from './missing.ts'

/** In all messages, "the data set" is the data set entry of the DeviceProfile. */
const NUMBER = 'expected a finite decimal number within float32, such as 12.5 or -3e-4'
const MISSING = `to skip such rows, add { name: "*", whenMissing: Skip } to the data set's columns; to fill them, set missing for the column in the EdgeModel's inputs`
export const NO_NUMBERS: Diagnosis = {
  what: 'has no numbers',
  remedies: ["remove lines of units, totals and comments, or list them in the data set's csv.skipLines"],
}
export const UNIT = "declare a unit in the data set's columns, which all numbers must have"
const WORD = "list words that mean a missing value in the data set's missing"
export const DECLARED_MISSING: Diagnosis = {
  what: "holds a value listed in the data set's missing",
  remedies: [MISSING],
}
export const PAD_LISTS = "set padding for the column in the EdgeModel's inputs or outputs"
export const SHORT_LIST: Diagnosis = {
  what: 'has a shorter list than other rows, so the lengths differ',
  remedies: [`write lists of one length, or ${PAD_LISTS}`],
}
/** Suggested only if the model does not name its inputs yet. */
export const NAME_COLUMNS = "name the model's columns in the EdgeModel's inputs, so that others are not read"
/** Suggested only if the columns are named, as a category needs a name. */
export const LIST_CATEGORIES = "if the column holds categories, list them in the column's categories"

export interface Diagnosis {
  readonly what: string
  readonly remedies: readonly string[]
  /** Problems of the same kind are counted together. Defaults to `what`. */
  readonly kind?: string
}

/** The first matching pattern applies. */
const KINDS: readonly (readonly [form: RegExp, diagnosis: Diagnosis])[] = [
  [/^$/, { what: 'is empty', remedies: [NUMBER, MISSING] }],
  [MISSING_MARKER, { what: 'is a missing-value marker, not a number', remedies: [NUMBER, MISSING] }],
  [
    /^(?:\d{1,4}[-/.]\d{1,2}[-/.]\d{1,4}(?!\d)|\d{1,2}[:.]\d{2}[:.]\d{2}(?!\d)|\d{1,2}:\d{2}$)/,
    { what: 'is a date or time, not a number', remedies: [NUMBER, NAME_COLUMNS] },
  ],
  [/^[+-]?inf(?:inity)?$/i, { what: 'is infinite', remedies: [NUMBER, MISSING] }],
  [
    /^\D{0,3}\d[\d.,'\s]*\D{0,5}$/,
    { what: 'is not a plain number: it has a unit, spaces or other characters', remedies: [NUMBER, UNIT] },
  ],
]
const TEXT: Diagnosis = { what: 'is not a number', remedies: [NUMBER, WORD, LIST_CATEGORIES, NAME_COLUMNS] }

export function diagnoseCell(cell: string, fallback = TEXT): Diagnosis {
  const text = cell.trim()
  return KINDS.find(([form]) => form.test(text))?.[1] ?? fallback
}

/** A string in a numeric label column. */
export const TEXT_LABEL: Diagnosis = {
  what: 'is not a number',
  remedies: ["name its classes in the EdgeModel's outputs"],
}

export function diagnoseUnknownClass(classes: ReadonlyMap<string, number>): Diagnosis {
  return {
    what: `is not one of the ${countClasses(classes)} values that the EdgeModel declares for it`,
    remedies: ["add it to the EdgeModel's classes or categories, or to the data set's missing"],
  }
}

const counts = new WeakMap<ReadonlyMap<string, number>, number>()

/** Excludes ignored values. Cached, because every row may be invalid. */
function countClasses(classes: ReadonlyMap<string, number>): number {
  return counts.getOrInsertComputed(classes, () => [...classes.values()].filter((index) => index >= 0).length)
}

/** In a message that leaves the node, use this only for names from a manifest. */
export function quote(name: string): string {
  return JSON.stringify(truncate(name, 80, { keep: 80 }))
}
