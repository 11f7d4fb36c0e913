// Input in which one row decides about others. A node fails with these texts if it cannot read such input row by row.
// They are fixed texts, because they leave the node.
const START = 'the Rows guarantee does not cover'

export const UNCOVERED = {
  everySeconds: `${START} inputs[].window.everySeconds, with which one row decides whether the next is used; create an EdgeModel without window`,
  skipLines: `${START} csv.skipLines below the first row, where one more row changes which line is skipped; delete those lines, or mark them with csv.comment`,
  fieldSpelling: `${START} JSON lines that spell a field differently, because one line can decide which spelling is read; use one spelling in each file`,
  fieldOrder: `${START} JSON lines that order their fields differently, because one line can decide the order of the features; name the columns in the EdgeModel's inputs`,
  sharedMask: `${START} a mask that fits images in several directories, because one image makes the node skip the other; give each image its own mask`,
  fileOrder: `${START} files that order their columns differently, because the first file decides the order of the features; name the columns in the EdgeModel's inputs`,
  sharedName: `${START} a label table with a name that fits several files, or with a file in several groups, because one unit then makes the node skip another; list each file once, with its path`,
} as const

/** Lines before the header and right after it are skipped whatever the rows are. */
export function maySkipRows({
  skipLines = [],
  header,
}: { skipLines?: readonly number[] | undefined; header?: unknown } = {}): boolean {
  return Math.max(0, ...skipLines) - new Set(skipLines).size > (header ? 0 : 1)
}
