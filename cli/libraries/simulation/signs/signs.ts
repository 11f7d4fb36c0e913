// General signs that the samples are not what the user meant. `init`, `check` and `data inspect` show them as advice.
// They look at what the nodes' readers return, and may quote a cell, so only local commands may use them.
import { listIndices } from '#data-readers/windows/select.ts'
import { describeDistant, DistantNodes } from '#federation/coordinator/summary/distant-nodes.ts'
import { measure } from '#federation/coordinator/summary/moments.ts'
import { formatList } from '#util/text/shorten.ts'
import { Random } from '#training/random.ts'
import { listCountSigns } from './counts.ts'
import { findLeaks } from './leaks.ts'
import { type Column, listColumns, type NodeTable } from './node-table.ts'
import { listTimeSigns } from './times.ts'
import { describeSums, findMarkers, findSums } from './values.ts'

export interface Sign {
  readonly message: string
  /** Whether the number of samples is in doubt. */
  readonly doubtsCount: boolean
}

/** The columns of a node are judged by this many rows, and leaks by this many of all nodes. */
const MAX_ROWS = 2000
const MIN_ROWS = 20
/** Limits rows times columns, to bound time and memory. With over 25 columns, fewer than MAX_ROWS rows are examined. */
const MAX_CELLS = 50_000
/** Even a wide table gets this many rows, so that a placeholder such as -999 in 1 % of them is still found. */
const MIN_WIDE_ROWS = 500

/** Keeps only a few rows of each node, so that one table at a time is in memory. */
export class Signs {
  readonly #nodes: number
  /** The nodes that have each sign. */
  readonly #found = new Map<string, { nodes: string[]; doubtsCount: boolean }>()
  readonly #distant = new DistantNodes<string>()
  readonly #examples = { labels: [] as number[], inputs: new Map<string, number[]>() }
  #columns: readonly Omit<Column, 'get'>[] = []
  #limitNote: string | undefined

  constructor(nodes: number) {
    this.#nodes = nodes
  }

  add(table: NodeTable): void {
    const { node, rows, dataset } = table
    // A forecast's label may also be an input.
    const all = listColumns(table)
    const columns = [...new Map(all.map((column) => [column.title, column])).values()]
    const order = new Random(0).permute(rows.rows)
    const limit = Math.min(MAX_ROWS, Math.max(MIN_WIDE_ROWS, Math.floor(MAX_CELLS / columns.length)))
    const share = Math.ceil(limit / this.#nodes)
    const seeksLeaks = !dataset.window && dataset.ahead === undefined
    if (limit < MAX_ROWS && rows.rows > (seeksLeaks ? share : limit))
      this.#limitNote = `the table has ${columns.length} columns, so the search for signs of wrong data was limited to ${limit} random rows of each node${seeksLeaks ? `, and to ${share} for columns that give the label away` : ''}`
    const numbers = columns.filter(({ hasClasses }) => !hasClasses)
    const sums = new Map(numbers.map(({ title, get }) => [title, findSums(rows.rows, get)]))
    // A few huge rows would make any column seem to predict the label.
    const totals = new Set([...sums.values()].flat())
    this.#note(node, [...listCountSigns(table), ...listTimeSigns(table)], true)
    this.#note(
      node,
      [...describeSums(sums), ...this.#judgeColumns(node, columns, order.subarray(0, limit))],
      false,
    )
    if (seeksLeaks)
      this.#keepExamples(
        all,
        order.filter((row) => !totals.has(row)),
        share,
      )
  }

  /** Returns a note if fewer rows were examined because the table is wide. This is not a problem with the data. */
  listNotes(): string[] {
    return this.#limitNote === undefined ? [] : [this.#limitNote]
  }

  list(): Sign[] {
    const distant = [...this.#distant.list()].map(([node, titles]) => `${node}: ${describeDistant(titles)}`)
    return [
      ...[...this.#found].map(([text, { nodes, doubtsCount }]) => ({
        message: `${formatList(nodes, 3)}: ${text}`,
        doubtsCount,
      })),
      ...[...distant, ...this.#describeLeaks()].map((message) => ({ message, doubtsCount: false })),
    ]
  }

  #note(node: string, texts: readonly string[], doubtsCount: boolean): void {
    for (const text of texts)
      this.#found.set(text, { nodes: [...(this.#found.get(text)?.nodes ?? []), node], doubtsCount })
  }

  #judgeColumns(node: string, columns: readonly Column[], rows: Uint32Array): string[] {
    const sparse: string[] = []
    const markers = new Map<number, string[]>()
    for (const { title, isLabel, hasClasses, get } of columns) {
      const values = sortValues(rows, get)
      if (!isLabel && values.length < rows.length / 2) sparse.push(title)
      if (hasClasses || values.length < MIN_ROWS) continue
      for (const marker of findMarkers(values)) markers.getOrInsert(marker, []).push(title)
      this.#distant.add(node, title, measure(values))
    }
    const lacking = `most rows have no value in ${formatList(sparse, 5)}; if a value also applies to the rows below it, as with merged cells or repeated visits, fill it in, or set carryForwardSeconds if the rows have times; otherwise leave the column out`
    return [
      ...(sparse.length > 0 ? [lacking] : []),
      ...[...markers].map(
        ([marker, titles]) =>
          // The data set's missing applies to every column, and 0 is usually a value in some.
          `${Number(marker.toPrecision(7))} recurs in ${formatList(titles, 5)}, and lies outside the other values; if it stands for a missing value, ${marker === 0 ? '' : "list it in the data set's missing, or "}give the column a validRange`,
      ),
    ]
  }

  /** Each class gets the same room, so that a rare one keeps its rows. */
  #keepExamples(columns: readonly Column[], order: Uint32Array, share: number): void {
    const [label, other] = columns.filter(({ isLabel }) => isLabel)
    if (!label || other) return
    const inputs = columns.filter(({ isLabel }) => !isLabel)
    const labeled = listIndices(order.length, (at) => !Number.isNaN(label.get(order[at] as number)))
    const classes = [
      ...Map.groupBy(
        labeled.map((at) => order[at] as number),
        (row) => label.hasClasses && label.get(row),
      ).values(),
    ]
    const kept = classes.flatMap((own) => own.slice(0, Math.ceil(share / classes.length)))
    const { labels, inputs: byTitle } = this.#examples
    for (const { title, get } of inputs) {
      const values = byTitle.get(title) ?? []
      // Write at the label's index instead of pushing: `values` is too short if an earlier node lacked this column.
      for (const [at, row] of kept.entries()) values[labels.length + at] = get(row)
      byTitle.set(title, values)
    }
    labels.push(...kept.map(label.get))
    this.#columns = columns.map(({ get: _get, ...column }) => column)
  }

  #describeLeaks(): string[] {
    // Shuffling keeps rows that are sorted by their label from making every column with ties look like a leak.
    const order = new Random(0).toShuffled([...this.#examples.labels.keys()])
    const shuffle = (values: readonly number[] = []): number[] => order.map((at) => values[at] ?? NaN)
    const leaks = findLeaks({
      hasClasses: this.#columns.some(({ isLabel, hasClasses }) => isLabel && hasClasses),
      labels: shuffle(this.#examples.labels),
      inputs: this.#columns
        .filter(({ isLabel }) => !isLabel)
        .map((column) => ({
          ...column,
          values: shuffle(this.#examples.inputs.get(column.title)),
        })),
    })
    return leaks.map((inputs) => {
      const [verb, pronoun] =
        inputs.length === 1 ? ['alone predicts', 'it is'] : ['together predict', 'they are']
      return `${inputs.map(({ title }) => title).join(', ')} ${verb} the label almost perfectly; unless ${pronoun} known before the label is, the scores will be too good, so start again with init --ignore`
    })
  }
}

/** Returns the sorted values, except NaN. Uses a loop, as a typed array's `from` and `filter` are much slower. */
function sortValues(rows: Uint32Array, get: Column['get']): Float32Array {
  const values = new Float32Array(rows.length)
  let count = 0
  for (const row of rows) {
    const value = get(row)
    if (!Number.isNaN(value)) values[count++] = value
  }
  return values.subarray(0, count).sort()
}
