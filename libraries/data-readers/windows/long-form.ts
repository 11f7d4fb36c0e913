// Reads a long-form file, which has one tag and one value per row. Cells are interpreted after reading, because a value
// may precede its tag and unused tags may have any text. Messages quote only tags that a manifest names.
import type { Note } from '../table/notes.ts'
import { parseNumber } from '../table/parse-cell.ts'
import { Classes } from '../table/classes.ts'
import { type CellFormat, type ColumnRole, readCell, toPlainReading, withRules } from '../table/columns.ts'
import { DecimalMarks } from '../table/decimal-marks.ts'
import { DeclaredMissing, isMissingNumber } from '../table/missing.ts'
import { matchColumns, renameColumns, toLooseName } from '../table/match-columns.ts'
import { LOST_IN_FLOAT32, PrecisionCheck } from '../table/precision.ts'
import type { Rows } from '../table/table.ts'
import type { ColumnRules, TableSettings } from '../table/settings.ts'
import { UnreadableError } from '../table/errors.ts'
import { diagnoseUnknownClass, quote, diagnoseCell, UNIT } from '../table/diagnosis.ts'
import { KeyColumn } from '../table/key-column.ts'
import { createMatcher } from '../table/row-filter.ts'
import { withReport } from '../table/report.ts'
import { BAD_READING, createRuleFinder, findReplacement } from '../table/column-rules.ts'

export interface LongForm {
  readonly tagColumn: string
  /** Without it, each row is an event with the value 1. */
  readonly valueColumn?: string | undefined
  /** Values within this interval form one row. By default, only values with identical timestamps form a row. */
  readonly stepSeconds?: number | undefined
}

// Columns of a long-form row: the tag's index in `listTags` (or UNUSED), the input value and the label value.
export const TAG = 0
export const INPUT = 1
export const LABEL = 2
export const LONG_WIDTH = 3
export const UNUSED = -1

const MAX_TAGS = 1_000_000
/** Beyond float32 range. Strings are encoded as multiples of this value. */
const TEXT = 2 ** 200
const NOT_A_NUMBER = Infinity

export function listTags({ featureColumns = [], labelColumns }: TableSettings): string[] {
  return [...new Set([...featureColumns, ...labelColumns])]
}

export function getTag({ features }: Rows, row: number): number {
  return features[row * LONG_WIDTH + TAG] as number
}

export class LongCells {
  readonly #settings: TableSettings
  readonly #form: CellFormat
  readonly #tag: KeyColumn
  readonly #value: KeyColumn
  /** Reads the value's cell again, for the index of its unit in `#units`. */
  readonly #unit: KeyColumn
  /** The longest is first, so that kW is not taken for W. */
  readonly #units: readonly string[]
  readonly #hasRules: boolean
  readonly #replacing: readonly ColumnRules[]
  /** 0 in the rows that `where` leaves out. They stay, because a bad reading ends a held value. */
  readonly #filters: readonly KeyColumn[]
  readonly #tags = new Map<string, number>()
  /** Values that match a class, a category or a replacement of some tag. */
  readonly #texts = new Map<string, number>()
  readonly #marks = new DecimalMarks()
  /** Indexed by tag. */
  readonly #roles: readonly {
    readonly input: ColumnRole | undefined
    readonly label: ColumnRole | undefined
  }[]
  readonly #classes: readonly ReadonlyMap<string, number>[]

  constructor(settings: TableSettings, { tagColumn, valueColumn = '' }: LongForm) {
    this.#settings = settings
    this.#form = { decimal: settings.csv?.decimal, missing: new DeclaredMissing(settings.missing) }
    this.#tag = new KeyColumn(tagColumn, (text) => this.#numberTag(text), diagnoseCell)
    this.#value = new KeyColumn(valueColumn, (text) => this.#encode(text), diagnoseCell)
    this.#filters = Object.entries(settings.where ?? {}).map(([name, values]) => {
      const isKept = createMatcher(values)
      return new KeyColumn(name, (text) => Number(isKept(text)), diagnoseCell)
    })
    this.#roles = assignTagRoles(settings)
    const rules = this.#roles.flatMap(({ input, label }) => (input ?? label)?.rules ?? [])
    this.#hasRules = rules.length > 0
    this.#replacing = rules.filter(({ values }) => values)
    this.#units = [...new Set(rules.flatMap(({ unit }) => unit ?? []))].sort((a, b) => b.length - a.length)
    this.#unit = new KeyColumn(valueColumn, (text) => this.#findUnit(text), diagnoseCell)
    this.#classes = [
      ...new Set(this.#roles.flatMap(({ input, label }) => [input?.classes, label?.classes])),
    ].filter((classes) => classes !== undefined)
  }

  get columns(): readonly KeyColumn[] {
    if (this.#value.name === '') return [this.#tag, ...this.#filters]
    return [this.#tag, ...this.#filters, this.#value, ...(this.#units.length > 0 ? [this.#unit] : [])]
  }

  /** @param file the rows that were read with `columns` as extra key columns */
  interpret(file: Rows): Rows {
    const { indices, notes } = this.#matchTags()
    const tags = this.#tag.values(file.rows)
    const codes = this.#readCodes(file.rows, indices)
    const texts = [...this.#texts.keys()]
    const features = new Float32Array(file.rows * LONG_WIDTH)
    const filters = this.#filters.map((key) => key.values(file.rows))
    const labelWidth = file.labels.length / file.rows
    let filtered = 0
    for (let row = 0; row < file.rows; row++) {
      const index = indices[tags[row] as number] ?? UNUSED
      const { input, label } = this.#roles[index] ?? {}
      const code = codes[row] as number
      const cell = code >= TEXT ? (texts[code / TEXT - 1] ?? code) : code
      features[row * LONG_WIDTH + TAG] = index
      if (index !== UNUSED && filters.some((kept) => kept[row] === 0)) {
        features.fill(BAD_READING, row * LONG_WIDTH + INPUT, (row + 1) * LONG_WIDTH)
        file.labels.fill(NaN, row * labelWidth, (row + 1) * labelWidth)
        filtered += 1
        continue
      }
      if (input) features[row * LONG_WIDTH + INPUT] = this.#decode(cell, input, row)
      if (label) features[row * LONG_WIDTH + LABEL] = this.#decode(cell, label, row)
    }
    const table = { ...file, features, featureColumns: ['tag', 'input', 'label'] }
    return withReport(table, {
      skipped: { filtered },
      notes: [...notes, ...this.#checkPrecision(table, codes), ...this.#checkDecimals(file)],
    })
  }

  #readCodes(rows: number, indices: Int32Array): Float64Array {
    const codes = this.#value.values(rows)
    if (this.#value.name === '') return codes.fill(1)
    if (this.#units.length === 0) return codes
    const tags = this.#tag.values(rows)
    const units = this.#unit.values(rows)
    return codes.map((code, row) => {
      const { input, label = input } = this.#roles[indices[tags[row] as number] as number] ?? {}
      const unit = this.#units[units[row] as number]
      return code < TEXT && unit !== undefined && unit !== label?.rules?.unit ? NOT_A_NUMBER : code
    })
  }

  #findUnit(text: string): number {
    return this.#units.findIndex((unit) => text.endsWith(unit))
  }

  #numberTag(text: string): number {
    const number = this.#tags.get(text) ?? this.#tags.size
    if (number >= MAX_TAGS)
      throw new UnreadableError(
        `column ${quote(this.#tag.name)} has more than ${MAX_TAGS} tags; check longForm.tagColumn`,
      )
    this.#tags.set(text, number)
    return number
  }

  /** Returns NaN if the value is missing. */
  #encode(text: string): number {
    if (this.#texts.has(text) || this.#isListed(text)) {
      if (!this.#texts.has(text)) this.#texts.set(text, this.#texts.size + 1)
      return (this.#texts.get(text) as number) * TEXT
    }
    if (!this.#hasRules) return this.#parse(text)
    return this.#parse(toPlainReading(text, { unit: this.#units[this.#findUnit(text)] }, this.#form.missing))
  }

  #isListed(text: string): boolean {
    return (
      this.#classes.some((classes) => classes.get(text) !== undefined) ||
      this.#replacing.some((rules) => findReplacement(text, rules) !== undefined)
    )
  }

  #parse(text: string): number {
    if (this.#form.missing.has(text)) return NaN
    const reading = parseNumber(text, this.#form.decimal)
    if (!reading) return isMissingNumber(text) ? NaN : NOT_A_NUMBER
    if (reading.mark) this.#marks.record(reading.mark, reading.use, 0, 0)
    else this.#marks.recordInteger(reading.value, 0)
    // Keep full precision for the float32 precision check.
    const exact = Number(text)
    return Math.fround(exact) === reading.value ? exact : reading.value
  }

  #decode(cell: string | number, role: ColumnRole, row: number): number {
    const value = typeof cell === 'string' ? readCell(cell, role, this.#form)?.value : checkNumber(cell, role)
    if (value !== undefined) return value
    if (this.#settings.protectedUnit) return BAD_READING
    const { what, remedies } =
      role.classes && !Number.isNaN(cell)
        ? diagnoseUnknownClass(role.classes)
        : diagnoseCell(Number.isNaN(cell) ? 'NaN' : 'text')
    throw new UnreadableError(
      [
        `row ${row + 1}, ${role.title} ${what}`,
        ...remedies.slice(0, 2),
        ...(cell === NOT_A_NUMBER && !role.classes ? [UNIT] : []),
      ].join('; '),
    )
  }

  /** Tags are matched like column names. */
  #matchTags(): { indices: Int32Array; notes: Note[] } {
    const names = listTags(this.#settings)
    const { written, positions } = this.#locateTags(names)
    const byText = new Map<string | undefined, number>()
    const notes: Note[] = []
    for (const [index, name] of names.entries()) {
      const text = written[positions.get(name) ?? -1]
      if (text === undefined || (text !== name && byText.has(text))) continue
      byText.set(text, index)
      if (text !== name)
        notes.push(`a tag is read as ${quote(name)}, although it differs in case, spaces, - or _`)
    }
    const unused = new Set(written.filter((text) => !byText.has(text)).map(toLooseName))
    for (const name of names.filter((one) => unused.has(toLooseName(one))))
      notes.push(
        `a tag that differs from ${quote(name)} only in case, spaces, - or _ is not used; if it is the same, add it to the data set's rename`,
      )
    return { indices: Int32Array.from(written, (text) => byText.get(text) ?? UNUSED), notes }
  }

  /** One group's spelling could displace that of the others, so under a protected unit only exact names match. */
  #locateTags(names: readonly string[]): {
    written: readonly string[]
    positions: ReadonlyMap<string, number>
  } {
    const { rename = {}, protectedUnit } = this.#settings
    const tags = [...this.#tags.keys()]
    if (!protectedUnit) {
      const written = renameColumns(tags, rename)
      return { written, positions: matchColumns(names, written).positions }
    }
    const renamed = new Map(Object.entries(rename))
    const written = tags.map((tag) => renamed.get(tag) ?? tag)
    return { written, positions: new Map(written.map((tag, place) => [tag, place])) }
  }

  #checkPrecision(table: Rows, codes: Float64Array): string[] {
    const precision = new PrecisionCheck()
    const counts = new Uint32Array(this.#roles.length)
    for (let row = 0; row < table.rows; row++) {
      const index = getTag(table, row)
      const code = codes[row] as number
      const role = this.#roles[index]?.input ?? this.#roles[index]?.label
      if (!role || code >= TEXT) continue
      counts[index] = (counts[index] as number) + 1
      precision.record(role, counts[index], code)
    }
    const { what, remedies } = LOST_IN_FLOAT32
    return precision.findLosses().map(({ role }) => [`${role.title} ${what}`, ...remedies].join('; '))
  }

  #checkDecimals({ detected }: Rows): string[] {
    // Semicolons suggest decimal commas.
    const hasSemicolons = detected?.[0]?.delimiter === ';'
    const ambiguous = this.#form.decimal ? undefined : this.#marks.findAmbiguity(!hasSemicolons)
    if (!ambiguous) return []
    const what = `column ${quote(this.#value.name)} ${ambiguous.what}`
    const remedy = "name the decimal mark in the data set's csv.decimal"
    if (this.#settings.protectedUnit) return [`${what}, and is read as 1.234; ${remedy}`]
    if (this.#marks.hasCommas || hasSemicolons) throw new UnreadableError(`${what}; ${remedy}`)
    return detected?.[0]?.format === 'CSV' ? [`${what}, and is read with a decimal point; ${remedy}`] : []
  }
}

function checkNumber(value: number, { classes, isOptional, other, rules }: ColumnRole): number | undefined {
  // The row exists only to report this tag, so even an empty cell is a bad reading.
  if (Number.isNaN(value) && rules) return BAD_READING
  if (Number.isNaN(value)) return isOptional ? NaN : undefined
  if (classes) return other
  return value === NOT_A_NUMBER ? undefined : value
}

function assignTagRoles(
  settings: TableSettings,
): { input: ColumnRole | undefined; label: ColumnRole | undefined }[] {
  const { featureColumns, labelColumns, optionalColumns, featureCategories = {}, labelClasses } = settings
  const inputs = new Set(featureColumns)
  const labels = new Set(labelColumns)
  const optional = new Set(optionalColumns)
  const classes = labelClasses && new Classes(labelClasses, settings.ignoredLabels)
  const categories = new Map(
    Object.entries(featureCategories).map(([name, texts]) => [name, new Classes(texts)]),
  )
  const findRules = createRuleFinder(settings)
  return listTags(settings).map((name, column) => {
    const tag = { column, title: `tag ${quote(name)}` }
    const other = settings.otherCategory ? featureCategories[name]?.length : undefined
    return {
      input: inputs.has(name)
        ? withRules(
            { ...tag, classes: categories.get(name), isOptional: optional.has(name), other },
            findRules(name),
          )
        : undefined,
      // Unlabeled samples are counted later.
      label: labels.has(name) ? withRules({ ...tag, classes, isOptional: true }, findRules(name)) : undefined,
    }
  })
}
