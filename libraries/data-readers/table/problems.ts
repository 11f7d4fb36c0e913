// Combines a file's row problems into one message. For each kind of problem, it gives the first line and a count. The
// message leaves the node, so columns are identified by number unless a manifest names them.
import type { Skipped } from '#federation/wire/reports/skipped.ts'

import { NoRowsError, type Place, UnreadableError } from './errors.ts'

/** If the file is certain to be rejected, stop reading after this many lines with problems. */
const MAX_PROBLEM_LINES = 100_000
const MAX_SHOWN = 10
/** The bad-row limit; the row count is rounded up. More bad rows suggest a systematic cause the user must see. */
const TOLERATED_PERCENT = 10
/** Exceeds the bad-row limit of the largest data set, which has 50 million usable rows. */
const MAX_TOLERATED = 5_600_000

export interface Problem {
  /** Problems of the same kind are counted together. */
  readonly kind: string
  readonly text: string
  readonly place: Place
  readonly remedies: readonly string[]
}

/** The first problem of a kind. */
interface CountedProblem extends Problem {
  lines: number
  /** The latest occurrence. Several elements of an array may report the same one. */
  last: string
}

export type Unit = 'line' | 'row'

/** Returns how many of `all` rows may be bad. Returns 0 if no row is usable. */
export function getBadRowLimit(all: number, usable: number): number {
  return usable === 0 ? 0 : Math.ceil((all * TOLERATED_PERCENT) / 100)
}

export class Problems {
  readonly #found = new Map<string, CountedProblem>()
  readonly #unit: Unit
  #lines = 0
  #tolerated = 0
  #isFatal = false
  readonly #hasLimit: boolean

  /** @param hasLimit whether too many skipped rows make the file invalid */
  constructor(unit: Unit, hasLimit = true) {
    this.#hasLimit = hasLimit
    this.#unit = unit
  }

  /** Records a problem that makes the file invalid. */
  add(problem: Problem): void {
    this.#isFatal = true
    this.#record(problem)
  }

  /** Records why a row was skipped. Call it once per skipped row. The file is rejected if too many are skipped. */
  tolerate(problem: Problem): void {
    this.#tolerated += 1
    this.#record(problem)
  }

  /** Call it after each line with problems. Throws early once the file is certain to be rejected. */
  endLine(line: number): void {
    this.#lines += 1
    if (this.#isFatal ? this.#lines >= MAX_PROBLEM_LINES : this.#hasLimit && this.#tolerated > MAX_TOLERATED)
      throw new UnreadableError(`${this.#formatMessage()} (read up to ${this.#unit} ${line})`, [
        ...this.#listPlaces(),
        this.#unit === 'line' ? { line } : {},
      ])
  }

  /** `rows` is the number of rows read; `exempt` is the number of skipped rows exempt from the limit. Returns notes. */
  check(rows: number, exempt: number, skipped: Skipped): string[] {
    if (this.#isFatal) throw new UnreadableError(this.#formatMessage(), this.#listPlaces())
    const all = rows + exempt + this.#tolerated
    if (this.#tolerated <= getBadRowLimit(all, rows)) return []
    if (!this.#hasLimit) return [`${this.#tolerated} of ${all} rows are skipped: ${this.#formatMessage()}`]
    const share = `${this.#tolerated} of ${all} rows cannot be used, and at most ${TOLERATED_PERCENT} % may be skipped`
    const message = `${this.#formatMessage()}; ${rows === 0 ? 'no usable row is left' : share}`
    const places = this.#listPlaces()
    throw all === 1 ? new NoRowsError(message, skipped, places) : new UnreadableError(message, places)
  }

  /** Describes each kind of problem with its first line, without remedies. */
  describe(): string[] {
    const all = [...this.#found.values()]
    const shown = all.slice(0, MAX_SHOWN).map(({ text, lines }) => {
      if (lines === 1) return text
      return `${text} (and ${lines - 1} more ${this.#unit}${lines === 2 ? '' : 's'} like it)`
    })
    return all.length > MAX_SHOWN ? [...shown, `${all.length - MAX_SHOWN} more problems`] : shown
  }

  #record(problem: Problem): void {
    const { kind, text } = problem
    const known = this.#found.get(kind)
    if (!known) this.#found.set(kind, { ...problem, lines: 1, last: text })
    else if (text !== known.last) {
      known.lines += 1
      known.last = text
    }
  }

  #listPlaces(): Place[] {
    return [...this.#found.values()].slice(0, MAX_SHOWN).map(({ place }) => place)
  }

  #formatMessage(): string {
    const remedies = new Set([...this.#found.values()].flatMap(({ remedies }) => remedies))
    return [...this.describe(), ...remedies].join('; ')
  }
}
