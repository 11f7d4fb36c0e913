// Parses cells according to their column's role and collects all problems for a single error message. Also decides
// which bad rows are skipped and counted, identically for every format.
import { type SkipReason, type Skipped, countSkipped } from '#federation/wire/reports/skipped.ts'

import { BadRows } from './bad-rows.ts'
import type { ParsedCell } from './parse-cell.ts'
import { type CellFormat, type ColumnRole, isNeighbor, readCell, lacksValue } from './columns.ts'
import { DecimalMarks } from './decimal-marks.ts'
import { DeclaredMissing } from './missing.ts'
import { LOST_IN_FLOAT32, PrecisionCheck } from './precision.ts'
import { type Problem, Problems, type Unit } from './problems.ts'
import type { TableSettings } from './settings.ts'
import { type Note, toNotesField } from './notes.ts'
import {
  LIST_CATEGORIES,
  NAME_COLUMNS,
  DECLARED_MISSING,
  TEXT_LABEL,
  type Diagnosis,
  diagnoseUnknownClass,
  diagnoseCell,
} from './diagnosis.ts'
import { isFilter } from './row-filter.ts'
import { NO_WEIGHT } from './weights.ts'

/**
 * How to read 1.234 in a file without decimal commas. `decimal` and `usual` read a decimal; if other numbers suggest
 * 1234, `decimal` warns and `usual` fails. `unknown` fails unless other numbers confirm the point.
 */
export type PointMeaning = 'decimal' | 'usual' | 'unknown'

/** These words usually mark a missing value, but they could also be class names. */
const CLASS_WORDS = /^\s*(?:bad|none|nil)\s*$/i
const MAYBE_CLASS: Diagnosis = {
  what: 'is a word that is treated as a missing label',
  remedies: ["if it is a class, add it to the EdgeModel's classes; if not, to the data set's missing"],
}

const NEIGHBOR =
  'has a long code that the EdgeModel does not declare, which is read as a declared code nearby; add it to the classes or categories'

/** An unknown category in a column whose missing values the model fills in. */
const REPLACED: ParsedCell = { value: NaN, use: 0 }

interface CheckResult {
  readonly notes?: readonly Note[]
  readonly skipped?: Skipped
  readonly skippedAt?: readonly string[]
  readonly badRows?: BadRows
}

export class CellReader {
  readonly form: CellFormat
  readonly marks = new DecimalMarks()
  readonly precision = new PrecisionCheck()
  /** Only with `keepsBadRows`. */
  readonly badRows: BadRows | undefined
  readonly #problems: Problems
  readonly #unit: Unit
  readonly #areFeaturesNamed: boolean
  readonly #timeColumns: readonly (string | undefined)[]
  readonly #skipped: Skipped = {}
  /** Number of rows that are filtered, or whose label is declared as missing. They do not count toward the bad-row limit. */
  #exempt = 0
  #classNote: Note | undefined
  #neighborNote: Note | undefined
  /** Set if a unit is protected: no cell may then make the file invalid. */
  readonly #neverFails: boolean
  readonly #keepsInvalid: boolean
  #replaced = 0

  constructor(
    { csv, missing, featureColumns, time, keepsBadRows, protectedUnit, keepsInvalidCells }: TableSettings,
    unit: Unit,
  ) {
    this.badRows = keepsBadRows ? new BadRows() : undefined
    this.#timeColumns = [time?.column, time?.timeOfDayColumn]
    this.form = { decimal: csv?.decimal, missing: new DeclaredMissing(missing) }
    this.#problems = new Problems(unit, !protectedUnit)
    this.#neverFails = protectedUnit !== undefined
    this.#keepsInvalid = keepsInvalidCells === true
    this.#unit = unit
    this.#areFeaturesNamed = featureColumns !== undefined
  }

  get hasSkipped(): boolean {
    return Object.keys(this.#skipped).length > 0
  }

  read(cell: string, role: ColumnRole): ParsedCell | undefined {
    const parsed = readCell(cell, role, this.form)
    if (isNeighbor(cell, role) && parsed?.value === role.classes?.get(cell.trim()))
      this.#neighborNote ??= `${role.title} ${NEIGHBOR}`
    if (parsed || !this.#neverFails || !role.isOptional || role.isLabel) return parsed
    return role.classes || this.#keepsInvalid ? REPLACED : undefined
  }

  /** Call it once for each cell that is stored. */
  record(parsed: ParsedCell | undefined, place: number, { column }: ColumnRole): void {
    if (parsed === REPLACED) this.#replaced += 1
    if (parsed?.mark) this.marks.record(parsed.mark, parsed.use, place, column)
    else this.marks.recordInteger(parsed?.value ?? NaN, column)
  }

  /** Records a fatal problem with a cell. `place` is the line or row number. */
  addCellError(cell: string, role: ColumnRole, place: number): void {
    this.addError(this.#diagnose(cell, role), place, role)
  }

  /** Lists the row of a cell that `read` rejected in `badRows`. */
  keepBadCell(cell: string, role: ColumnRole, row: number): void {
    const what = role.classes ? 'is not one of its categories' : this.#diagnose(cell, role).what
    this.badRows?.addCell(row, role, cell, what)
  }

  /** Records a fatal problem. Call endLine after a line's last problem. */
  addError(diagnosis: Diagnosis, place: number, role?: ColumnRole): void {
    this.#problems.add(this.#describe(diagnosis, place, role))
  }

  /** For a cell that `read` rejected: returns the reason to skip its row, or undefined if the problem is fatal. */
  skipReason(cell: string, { key, classes, isLabel, isWeight }: ColumnRole): SkipReason | undefined {
    if (isWeight) return undefined
    if (isFilter({ key })) return 'filtered'
    if (key) return this.#timeColumns.includes(key.name) ? 'invalidTime' : 'missingGroup'
    return isLabel && (lacksValue(cell, { classes }) || this.form.missing.has(cell))
      ? 'missingLabel'
      : undefined
  }

  /** Skips the row if this invalid cell justifies that. After a true result, report nothing else for the row. */
  skipRow(cell: string, role: ColumnRole, place: number, diagnosis?: Diagnosis): boolean {
    const reason = this.skipReason(cell, role) ?? this.#findLastReason(role)
    if (!reason) return false
    countSkipped(this.#skipped, reason)
    if (reason === 'filtered' || (reason === 'missingLabel' && this.form.missing.has(cell))) this.#exempt += 1
    else {
      if (role.classes && CLASS_WORDS.test(cell))
        this.#classNote ??= this.#formatWarning(MAYBE_CLASS, place, role)
      this.#tolerate(diagnosis ?? this.#diagnose(cell, role), place, role)
    }
    return true
  }

  skipBrokenLine(diagnosis: Diagnosis, place: number): void {
    countSkipped(this.#skipped, 'brokenLine')
    this.#tolerate(diagnosis, place)
  }

  endLine(place: number): void {
    this.#problems.endLine(place)
  }

  /**
   * Throws on a fatal problem or too many skipped rows. Otherwise returns skip counts and notes, which never quote a
   * cell. `remedy` is the advice for ambiguous numbers; `rows` excludes skipped rows.
   */
  check(point: PointMeaning, remedy: string, rows = 0): CheckResult {
    const notes = this.precision
      .findLosses()
      .map(({ role, place }) => this.#formatWarning(LOST_IN_FLOAT32, place, role))
    if (this.#classNote) notes.push(this.#classNote)
    if (this.#neighborNote) notes.push(this.#neighborNote)
    if (this.#replaced > 0)
      notes.push(`${this.#replaced} unknown categories or invalid values are read as missing`)
    notes.push(...this.#checkMarks(point, remedy))
    notes.unshift(...this.#problems.check(rows, this.#exempt, this.#skipped))
    return {
      ...toNotesField(notes),
      ...(this.badRows && { badRows: this.badRows }),
      ...(this.hasSkipped && { skipped: this.#skipped, skippedAt: this.#problems.describe() }),
    }
  }

  #findLastReason({ isLabel, isWeight }: ColumnRole): SkipReason | undefined {
    if (!this.#neverFails) return undefined
    return isLabel && !isWeight ? 'unknownLabel' : 'missingValue'
  }

  #checkMarks(point: PointMeaning, remedy: string): Note[] {
    const ambiguous = this.form.decimal ? undefined : this.marks.findAmbiguity(point !== 'unknown')
    if (!ambiguous) return []
    const isPoint = point === 'decimal' && !this.marks.hasCommas
    if (isPoint || this.#neverFails) {
      const what = `${ambiguous.what}, and is read ${isPoint ? 'with a decimal point' : 'as 1.234'}`
      return [this.#formatWarning({ what, remedies: [remedy] }, ambiguous.line)]
    }
    this.addError({ what: ambiguous.what, remedies: [remedy] }, ambiguous.line)
    return []
  }

  #tolerate(diagnosis: Diagnosis, place: number, role?: ColumnRole): void {
    this.#problems.tolerate(this.#describe(diagnosis, place, role))
    this.#problems.endLine(place)
  }

  #describe({ what, remedies, kind = what }: Diagnosis, place: number, role?: ColumnRole): Problem {
    const useless = this.#areFeaturesNamed ? NAME_COLUMNS : LIST_CATEGORIES
    return {
      // The elements of an array share a title, and so count as one problem.
      kind: `${role?.title} ${kind}`,
      text: `${this.#formatLocation(place, role)} ${what}`,
      place: { line: this.#unit === 'line' ? place : undefined, column: role?.number },
      remedies: remedies.filter((remedy) => remedy !== useless),
    }
  }

  #formatWarning({ what, remedies }: Diagnosis, place: number, role?: ColumnRole): Note {
    const advice = [what, ...remedies].join('; ')
    return {
      text: `${this.#formatLocation(place, role)} ${advice}`,
      pattern: `${this.#unit} ${role?.title ?? ''} ${advice}`,
    }
  }

  #formatLocation(place: number, role?: ColumnRole): string {
    return role ? `${this.#unit} ${place}, ${role.title}` : `${this.#unit} ${place}`
  }

  #diagnose(cell: string, { classes, key, isLabel, isWeight }: ColumnRole): Diagnosis {
    if (isWeight) return NO_WEIGHT
    if (key) return key.diagnose(cell.trim())
    if (classes) return diagnoseUnknownClass(classes)
    if (this.form.missing.has(cell)) return DECLARED_MISSING
    return diagnoseCell(cell, isLabel ? TEXT_LABEL : undefined)
  }
}
