// Input in which one row decides about others. Release 0.3.0 accepted it under a Rows guarantee, so it is read as it was
// then, with one of these warnings. They are fixed texts, because they leave the node in the pod's log. With a sampling
// rate, a node fails with these texts if it cannot read such input row by row.
const START = 'the Rows guarantee does not cover'

export const UNCOVERED = {
  everySeconds: `${START} inputs[].window.everySeconds, with which one row decides whether the next is used; create an EdgeModel without window`,
  skipLines: `${START} csv.skipLines below the first row, where one more row changes which line is skipped; delete those lines, or mark them with csv.comment`,
  fieldSpelling: `${START} JSON lines that spell a field differently, because one line can decide which spelling is read; use one spelling in each file`,
  fieldOrder: `${START} JSON lines that order their fields differently, because one line can decide the order of the features; name the columns in the EdgeModel's inputs`,
  columnOrder: `${START} a first file whose only row decides the order of the other files' columns; name the columns in the EdgeModel's inputs`,
  strayBytes: `${START} carriage returns or NUL bytes inside lines, because one line can decide whether they end a line; remove them`,
  shortTimes: `${START} hhmm times without leading zeros, because other rows decide whether 15 is 00:15 or 15:00; write them as in 0015 or 00:15`,
  compactTimes: `${START} times that are guessed to be yyyymmddhh, because one row can change the guess; set time.format`,
  timeOfDay: `${START} long form with dates and an undeclared time column, because one sample can decide whether that column is used; set time.timeOfDayColumn, or remove the column`,
  clockChange: `${START} long form with local times in a clock change, because other lines decide which sample a line belongs to; write times with their UTC offset`,
  groupSpelling: `${START} long form that spells a group's id differently, because one sample can decide whether the groups are merged; use one spelling for each group`,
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
