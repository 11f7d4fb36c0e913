// Finds columns that give the label away, such as a cancellation fee in a table of customers who may cancel.
import { normalizeClass } from '#datasets/table/classes.ts'
import { sumBy } from '#lib/sum.ts'
import { type Profile, toNumber } from './profile.ts'
import { shuffle } from './table.ts'

const [MIN_ROWS, MAX_ROWS] = [50, 2000]
/** The share of the label's variation that a leaking column may leave unexplained. */
const MAX_ERROR = 0.01

/** Sorts rows by each column. If neighbors then nearly always have the same label, that column alone predicts it. */
export function findLeaks(columns: readonly Profile[], label: Profile, hasClasses: boolean): Profile[] {
  const labels = label.cells.flat()
  // Shuffling keeps a file that is sorted by its label from making every column with ties look like a leak.
  const rows = shuffle([...labels.keys()])
    .slice(0, MAX_ROWS)
    .filter((row) => !label.missing.has(labels[row] ?? ''))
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
    return borders < chance / 4 && measure(order) - borders <= chance * MAX_ERROR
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
