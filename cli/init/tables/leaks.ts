// Finds what makes a score too good: repeated rows, and columns that give the label away, such as a cancellation fee.
import { normalizeClass } from '#datasets/table/classes.ts'
import { product, sum, sumBy } from '#lib/sum.ts'
import { type Profile, toNumber } from './profile.ts'
import { shuffle } from './table.ts'

const [MIN_ROWS, MAX_ROWS] = [50, 2000]
/** The share of the label's variation that a leak may leave unexplained. With two even classes, 0.04 is 1 % of the rows. */
const MAX_ERROR = { numbers: 0.01, classes: 0.04 }
/** The share of rows that may be copies, beyond those that are equal by chance. */
const MAX_COPIES = 0.1

/** Sorts rows by each column. If neighbors then nearly always have the same label, that column alone predicts it. */
export function findLeaks(columns: readonly Profile[], label: Profile, hasClasses: boolean): Profile[] {
  const labels = label.cells.flat()
  // Shuffling keeps a file that is sorted by its label from making every column with ties look like a leak.
  const labeled = shuffle([...labels.keys()]).filter((row) => !label.missing.has(labels[row] ?? ''))
  // Each class gets the same room, so that a rare one keeps its rows.
  const classes = [...Map.groupBy(labeled, (row) => hasClasses && labels[row]).values()]
  const rows = shuffle(classes.flatMap((own) => own.slice(0, Math.ceil(MAX_ROWS / classes.length))))
  const truth = encode(label, rows, !hasClasses)
  const measure = (order: readonly number[]): number =>
    sumBy(order.keys(), (at) => {
      const difference = (truth[order[at] ?? 0] ?? 0) - (truth[order[at - 1] ?? order[0] ?? 0] ?? 0)
      return hasClasses ? Number(difference !== 0) : difference ** 2
    })
  const chance = measure([...rows.keys()])
  if (rows.length < MIN_ROWS || (hasClasses && chance < MIN_ROWS / 2)) return []
  return columns.filter((column) => {
    const values = encode(column, rows, column.isNumeric)
    const order = [...rows.keys()].sort((one, other) => (values[one] ?? 0) - (values[other] ?? 0))
    // Even a perfect column has a change of label between two of its classes or categories.
    const borders = hasClasses ? (column.isNumeric ? label : column).values.size - 1 : 0
    return (
      borders < chance / 4 &&
      measure(order) - borders <= chance * MAX_ERROR[hasClasses ? 'classes' : 'numbers']
    )
  })
}

/** Missing numbers come last. */
function encode({ cells, missing }: Profile, rows: readonly number[], isNumber: boolean): number[] {
  const all = cells.flat()
  const texts = rows.map((row) => all[row] ?? '')
  if (isNumber) return texts.map((text) => (missing.has(text) ? Number.MAX_VALUE : toNumber(text)))
  const names = texts.map(normalizeClass)
  const codes = new Map(names.map((name, at) => [name, at]))
  return names.map((name) => codes.get(name) ?? 0)
}

/** @param isGrouped whether whole groups are held out, which keeps a row and its copies on one side */
export function warnOfCopies(columns: readonly Profile[], isGrouped: boolean): string[] {
  const join = (cells: readonly (readonly string[])[]): string[] =>
    cells[0]?.map((_, row) => cells.map((column) => column[row]).join('\0')) ?? []
  const rows = join(columns.map(({ cells }) => cells.flat()))
  const tests = join(columns.map(({ testCells = [] }) => testCells))
  const distinct = new Set(rows)
  // With few columns and few values, independent rows are often equal too.
  const chance = rows.length * product(columns.map(getChanceOfTie))
  const describe = (copies: number, { length }: string[], text: string): string[] =>
    copies / length > chance + MAX_COPIES
      ? [
          `${copies} of ${length} ${text}, so a model can score well by memorizing; remove the copies from the data`,
        ]
      : []
  return [
    ...describe(isGrouped ? 0 : rows.length - distinct.size, rows, 'rows repeat another row'),
    ...describe(
      tests.filter((row) => distinct.has(row)).length,
      tests,
      "rows of the test set repeat a node's row",
    ),
  ]
}

function getChanceOfTie({ values, missing }: Profile): number {
  const counts = [...values.values(), ...missing.values()]
  return sumBy(counts, (count) => count ** 2) / sum(counts) ** 2
}
