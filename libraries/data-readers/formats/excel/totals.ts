// Recognizes a row of totals by what the workbook says about it, whatever words it has. Only the row itself decides.
import { posix } from 'node:path'

import { UnreadableError } from '../../table/errors.ts'
import { decodeXml, type XmlParts } from './xml-parts.ts'

/** The columns of each table that shows totals, by the number of that row. */
export type TotalsRanges = ReadonlyMap<number, readonly [first: number, last: number]>

interface CellSource {
  readonly formula: string | undefined
  /** The id of a shared formula. */
  readonly shared: string | undefined
  readonly isNumber: boolean
}

/** What the cells of a row are. */
export class RowSources {
  #typed = 0
  #texts = 0
  #formulas = 0
  #aggregates = 0
  /** The ids of this row's shared formulas that aggregate. */
  #shared: Set<string> | undefined
  #columns = [Infinity, -Infinity] as [number, number]

  /** A shared formula has its text only in the first cell. */
  add(column: number, row: number, { formula, shared, isNumber }: CellSource): void {
    this.#columns = [Math.min(this.#columns[0], column), Math.max(this.#columns[1], column)]
    if (formula === undefined) {
      if (isNumber) this.#typed += 1
      else this.#texts += 1
      return
    }
    const isAggregate =
      formula === '' ? this.#shared?.has(shared ?? '') : aggregatesColumn(formula, column, row)
    if (isAggregate && shared !== undefined) (this.#shared ??= new Set()).add(shared)
    this.#formulas += 1
    this.#aggregates += Number(isAggregate === true)
  }

  /** A row of data may have a sum beside it, or fill a gap with an average, but most of its cells are its own. */
  isTotal([first, last]: readonly [number, number] = [Infinity, -Infinity]): boolean {
    const [lowest, highest] = this.#columns
    if (first <= lowest && lowest <= highest && highest <= last) return true
    return this.#aggregates > this.#typed && this.#texts <= this.#formulas + 1
  }
}

const CALL =
  /(?:_xlfn\.)?(?:SUM|AVERAGE|MEDIAN|MIN|MAX|COUNTA?|(?:STDEV|VAR)[.PS]{0,2}|(?:SUBTOTAL|AGGREGATE)(?=\(\d))\((?:\d+,){0,2}([$A-Z\d:,]+)\)/g
/** What may surround the calls, each of which is written as #. */
const FRAME = /^\+?(?:ROUND|IFERROR|"[^"]*"|[#(),*/.\d])+$/
const ADDITION = /^\+?([$A-Z]+\d+(?:\+[$A-Z]+\d+)+)$/
const RANGE = /^\$?([A-Z]{1,3})(\$?)(\d+)(?::\$?[A-Z]{1,3}(\$?)(\d+))?$/
/** Excel allows formulas of this length. */
const MAX_FORMULA = 8192

/** Whether the formula does nothing but combine other rows of its own column, as AutoSum and subtotals do. */
function aggregatesColumn(formula: string, column: number, row: number): boolean {
  const plain = formula.length > MAX_FORMULA ? '' : formula.replaceAll(' ', '')
  const lists = FRAME.test(plain.replaceAll(CALL, '#')) ? [...plain.matchAll(CALL)] : [ADDITION.exec(plain)]
  const references = lists.flatMap((match) => match?.[1]?.split(/[,+]/) ?? [])
  const findSide = (reference: string): number => {
    const [, letters = '', isFixed, first, isEndFixed = isFixed, last = first] = RANGE.exec(reference) ?? []
    // A range with a fixed start grows as it is filled down, as in a running count. Sums often fix it too.
    const fits = toColumn(letters) === column && (isFixed === isEndFixed || plain.includes('SU'))
    return fits ? Number(row < Number(first)) - Number(row > Number(last)) : 0
  }
  // An average of the rows above and below fills a gap in the data.
  const sides = new Set(references.map(findSide))
  return (references.length > 1 || plain.includes(':')) && sides.size === 1 && !sides.has(0)
}

/** Returns undefined if the description of the tables is damaged, because the sheet's cells do not depend on it. */
export async function readTotalsRanges(parts: XmlParts, sheet: string): Promise<TotalsRanges | undefined> {
  return await readTables(parts, sheet).catch((error: unknown) => {
    if (!(error instanceof UnreadableError)) throw error
    return undefined
  })
}

async function readTables(parts: XmlParts, sheet: string): Promise<TotalsRanges> {
  const dir = posix.dirname(sheet)
  const tables = new Set<string>()
  const ranges = new Map<number, readonly [number, number]>()
  await parts.read(`${dir}/_rels/${posix.basename(sheet)}.rels`, {
    open(_, getAttributes) {
      const { Type = '', Target } = getAttributes()
      if (Type.endsWith('/table')) tables.add(posix.resolve('/', dir, decodeXml(Target)).slice(1))
    },
  })
  for (const path of tables)
    await parts.read(path, {
      open(tag, getAttributes) {
        const { ref = '', totalsRowCount = '0' } = getAttributes()
        const [first = '', last = ''] = ref.split(':')
        if (tag === 'table' && totalsRowCount !== '0')
          ranges.set(Number(last.replace(/^\D+/, '')), [toColumn(first), toColumn(last)])
      },
    })
  return ranges
}

export function toColumn(reference: string): number {
  let column = 0
  // The five low bits of a letter are its place in the alphabet, in either case.
  for (let at = 0; reference.charCodeAt(at) > 64; at++) column = column * 26 + (reference.charCodeAt(at) & 31)
  return column - 1
}
