// Reasons for skipping part of a data set. The names are API: they appear in the FederatedRound's status.

/**
 * - `line`: was never a row, so nothing is lost.
 * - `row`: data that the model does not see. Rows read plus rows skipped equal the rows in the files.
 * - `sample`: could not be made from the rows that were read, or from its image or recording.
 * - `file`: was not read.
 */
type Unit = 'line' | 'row' | 'sample' | 'file'

export const SKIP_REASONS = {
  comment: { unit: 'line', meaning: 'a comment, a note or a separator line' },
  preamble: { unit: 'line', meaning: 'above the header' },
  listedLine: { unit: 'line', meaning: 'listed in `csv.skipLines`' },
  units: { unit: 'line', meaning: 'units below the header' },
  repeatedHeader: { unit: 'line', meaning: 'repeats the header' },
  totals: { unit: 'line', meaning: 'totals of other rows' },
  otherMessage: { unit: 'line', meaning: 'a JSON line with none of the columns' },
  unusedTag: { unit: 'line', meaning: 'a tag that the model does not use' },
  repeatedFile: { unit: 'line', meaning: 'repeats a file and its label in a label table' },
  unknownFile: { unit: 'line', meaning: 'a row of a label table that names no file, or several' },
  brokenLine: { unit: 'row', meaning: 'cut off or malformed' },
  zeroBytes: { unit: 'row', meaning: 'damaged by zero bytes, as after a power cut' },
  unterminatedLine: { unit: 'row', meaning: 'the last line of a growing file, without a line end' },
  invalidTime: { unit: 'row', meaning: 'the time is missing or invalid' },
  ambiguousTime: { unit: 'row', meaning: 'in the hour that repeats when clocks go back' },
  duplicateTime: { unit: 'row', meaning: 'has the time of another row of its group' },
  missingGroup: { unit: 'row', meaning: 'a `groupBy` column is empty' },
  missingLabel: { unit: 'row', meaning: 'the label is missing' },
  filtered: { unit: 'row', meaning: 'has a value that `where` does not list' },
  gap: { unit: 'sample', meaning: 'the window would span a gap' },
  missingValue: { unit: 'sample', meaning: 'an input is missing' },
  absurdValue: {
    unit: 'sample',
    meaning: 'an input or label is far outside its usual range, like an error code',
  },
  noLabel: { unit: 'sample', meaning: 'has no label, or none yet' },
  ignoredLabel: { unit: 'sample', meaning: 'all its labels are listed in `ignore`' },
  zeroWeight: { unit: 'sample', meaning: 'its `weightColumn` is 0' },
  betweenBlocks: { unit: 'sample', meaning: 'fits neither a training nor a held-out block of a retraining' },
  unknownLabel: { unit: 'sample', meaning: 'the label is not a class of the model' },
  undeclaredClass: { unit: 'sample', meaning: 'in a directory that is not a class of the model' },
  conflictingLabel: { unit: 'sample', meaning: 'the label table gives the file different labels' },
  noMask: { unit: 'sample', meaning: 'the image has no mask' },
  invalidMask: { unit: 'sample', meaning: 'the mask is broken, or has another size or unknown classes' },
  brokenFile: { unit: 'sample', meaning: 'an image or recording that is truncated or corrupt' },
  unsupportedFile: { unit: 'sample', meaning: 'an unsupported format or bit depth, or several frames' },
  oversizedFile: { unit: 'sample', meaning: 'too many bytes or pixels' },
  unreadableFile: { unit: 'sample', meaning: 'permission is denied, or the disk fails' },
  deletedFile: { unit: 'sample', meaning: 'deleted or damaged after it was listed' },
  brokenLink: { unit: 'sample', meaning: 'a symlink that dangles or points outside the directory' },
  strayFile: { unit: 'file', meaning: 'neither an image nor a recording' },
  emptyFile: { unit: 'file', meaning: 'the file is empty' },
  auxiliaryFile: {
    unit: 'file',
    meaning: 'hidden, a folder, a second link, or metadata such as `_metadata`',
  },
} as const satisfies Record<string, { unit: Unit; meaning: string }>

export type SkipReason = keyof typeof SKIP_REASONS
export type Skipped = Partial<Record<SkipReason, number>>

/** Adds to a reason's count. Adding 0 creates no entry. */
export function countSkipped(counts: Skipped, reason: SkipReason, count = 1): void {
  if (count > 0) counts[reason] = (counts[reason] ?? 0) + count
}

export function sumSkipped(all: readonly (Skipped | undefined)[]): Skipped {
  const sum: Skipped = {}
  for (const counts of all)
    for (const [reason, count] of Object.entries(counts ?? {})) countSkipped(sum, reason as SkipReason, count)
  return sum
}

/** The manifests ask to leave these out, so no data is lost by them. */
export const WANTED_SKIPS: readonly string[] = [
  'filtered',
  'ignoredLabel',
  'zeroWeight',
  'betweenBlocks',
] satisfies SkipReason[]
