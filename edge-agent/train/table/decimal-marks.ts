// Which mark the numbers of a file have before their decimals. Most numbers say it themselves (1.25, 1,25, 1.234,5). One like
// 1.234 may be 1234 as well; then the others of the file decide, or the reader warns or rejects the file.

/** How a number shows its decimal mark: bits, as those of a row are put together. */
export const CERTAIN = 1
export const AMBIGUOUS = 2

/** @param mantissa all digits  @param fraction how many of them are decimals */
export function useOf(mantissa: number, fraction: number): number {
  if (fraction === 0) return 0
  return fraction === 3 && mantissa >= 1000 && mantissa < 1_000_000 ? AMBIGUOUS : CERTAIN
}

export type Mark = '.' | ','

/** Where thousands have a mark, numbers below stand beside them soon. */
const ENOUGH_ROWS = 1000

/** A number that may mean two. */
export interface Ambiguity {
  readonly line: number
  readonly what: string
}

export class DecimalMarks {
  /** The line of the first number of each kind. */
  readonly #first = new Map<string, number>()
  /** Columns with numbers like 1.234, and with some like 987. */
  readonly #grouped = new Set<number>()
  readonly #short = new Set<number>()
  #rows = 0

  note(mark: Mark, uses: number, line: number, column: number): void {
    for (const use of [CERTAIN, AMBIGUOUS]) {
      const key = `${mark}${use}`
      if ((uses & use) !== 0 && !this.#first.has(key)) this.#first.set(key, line)
    }
    if ((uses & AMBIGUOUS) !== 0) this.#grouped.add(column)
  }

  /** A number without a mark. */
  noteWhole(value: number, column: number): void {
    if (value !== 0 && Math.abs(value) < 1000) this.#short.add(column)
  }

  endRow(): void {
    this.#rows += 1
  }

  /** Whether the next rows may tell thousands from decimals, if their numbers are noted. */
  get areOpen(): boolean {
    return (
      this.#grouped.size > 0 && this.#rows < ENOUGH_ROWS && !this.#isDecimal('.') && !this.#isDecimal(',')
    )
  }

  get hasCommas(): boolean {
    return this.uses(',') !== 0
  }

  /** How the numbers so far use this mark. */
  uses(mark: Mark): number {
    return [CERTAIN, AMBIGUOUS]
      .filter((use) => this.#first.has(`${mark}${use}`))
      .reduce((all, use) => all | use, 0)
  }

  /**
   * Why some numbers have no certain value, if so.
   * @param isPointUsual whether a lone point is a decimal mark where no number speaks against it
   */
  problem(isPointUsual: boolean): Ambiguity | undefined {
    const [point, comma] = [this.#first.get(`.${AMBIGUOUS}`), this.#first.get(`,${AMBIGUOUS}`)]
    const { '.': points, ',': commas } = { '.': this.#isDecimal('.'), ',': this.#isDecimal(',') }
    const isMixed = !this.#grouped.isDisjointFrom(this.#short)
    const isPoint = points || (isPointUsual && !isMixed)
    if (point !== undefined && (commas || !isPoint)) return ambiguous(point, '1.234', commas)
    if (comma !== undefined && (points || !commas)) return ambiguous(comma, '1,234', points)
    return undefined
  }

  #isDecimal(mark: Mark): boolean {
    return this.#first.has(`${mark}${CERTAIN}`)
  }
}

function ambiguous(line: number, example: string, isOtherUsed: boolean): Ambiguity {
  const other = example.includes('.') ? 'comma' : 'point'
  const because = isOtherUsed ? `, as others have a decimal ${other}` : ''
  return { line, what: `has a number like ${example}, which may mean 1234 or 1.234${because}` }
}
