// Infers a file's decimal mark. Most numbers are unambiguous (1.25, 1,25, 1.234,5), but 1.234 may also mean 1234. The
// file's other numbers then decide. If they cannot, the reader warns or rejects the file.

/** Bit flags for how a number uses its decimal mark. The flags of all numbers in a row are combined. */
export const CERTAIN = 1
export const AMBIGUOUS = 2

/** `mantissa` is all digits as an integer; `fraction` is the number of digits after the mark. */
export function classifyMarkUse(mantissa: number, fraction: number): number {
  if (fraction === 0) return 0
  return fraction === 3 && mantissa >= 1000 && mantissa < 1_000_000 ? AMBIGUOUS : CERTAIN
}

export type DecimalMark = '.' | ','

/** A column with thousands separators should show a value below 1000 within this many rows. */
const MAX_SAMPLE_ROWS = 1000

export interface Ambiguity {
  readonly line: number
  readonly what: string
}

export class DecimalMarks {
  /** For each mark and usage flag, the line where it first occurred. */
  readonly #first = new Map<string, number>()
  /** #grouped lists the columns with numbers like 1.234. #short lists the columns with numbers like 987. */
  readonly #grouped = new Set<number>()
  readonly #short = new Set<number>()
  #rows = 0

  record(mark: DecimalMark, uses: number, line: number, column: number): void {
    for (const use of [CERTAIN, AMBIGUOUS]) {
      const key = `${mark}${use}`
      if ((uses & use) !== 0 && !this.#first.has(key)) this.#first.set(key, line)
    }
    if ((uses & AMBIGUOUS) !== 0) this.#grouped.add(column)
  }

  /** Records a number without a mark. */
  recordInteger(value: number, column: number): void {
    if (value !== 0 && Math.abs(value) < 1000) this.#short.add(column)
  }

  endRow(): void {
    this.#rows += 1
  }

  /** Whether the mark is still ambiguous and further rows could resolve it. */
  get isUndecided(): boolean {
    return (
      this.#grouped.size > 0 && this.#rows < MAX_SAMPLE_ROWS && !this.#isDecimal('.') && !this.#isDecimal(',')
    )
  }

  get hasCommas(): boolean {
    return this.uses(',') !== 0
  }

  /** Returns the flags for how this mark has been used so far. */
  uses(mark: DecimalMark): number {
    return [CERTAIN, AMBIGUOUS]
      .filter((use) => this.#first.has(`${mark}${use}`))
      .reduce((all, use) => all | use, 0)
  }

  /** Returns the first number that is still ambiguous. With `isPointUsual`, a point defaults to a decimal mark. */
  findAmbiguity(isPointUsual: boolean): Ambiguity | undefined {
    const point = this.#first.get(`.${AMBIGUOUS}`)
    const comma = this.#first.get(`,${AMBIGUOUS}`)
    const { '.': points, ',': commas } = { '.': this.#isDecimal('.'), ',': this.#isDecimal(',') }
    const isMixed = !this.#grouped.isDisjointFrom(this.#short)
    const isPoint = points || (isPointUsual && !isMixed)
    if (point !== undefined && (commas || !isPoint)) return toAmbiguity(point, '1.234', commas)
    if (comma !== undefined && (points || !commas)) return toAmbiguity(comma, '1,234', points)
    return undefined
  }

  #isDecimal(mark: DecimalMark): boolean {
    return this.#first.has(`${mark}${CERTAIN}`)
  }
}

function toAmbiguity(line: number, example: string, isOtherUsed: boolean): Ambiguity {
  const other = example.includes('.') ? 'comma' : 'point'
  const because = isOtherUsed ? `, because other numbers have a decimal ${other}` : ''
  return { line, what: `has a number like ${example}, which may mean 1234 or 1.234${because}` }
}
