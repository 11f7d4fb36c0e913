// Summarizes a node's training samples: count, mean and spread per column, and the count per class. The survey's
// minimum sample count and the rule in coarse.ts keep the summary from revealing an individual sample's values.
import { type Cells, getMagnitude, protectMoments } from './coarse.ts'
import { type HeldSamples, raiseFloor } from '../statistics/held-floor.ts'
import type { People } from '../statistics/people.ts'

export interface ColumnSummary {
  /** Number of non-missing values. */
  readonly count: number
  readonly mean: number
  /** Sum of squared deviations from the mean. */
  readonly squares: number
  readonly missing: number
  /** Set if `mean` and `squares` are rounded, because the exact ones would reveal a cell. */
  readonly coarse?: boolean | undefined
  /** Set if the column is withheld only because windows or delayed labels copy its values from too few rows. */
  readonly sparse?: SparseColumn | undefined
}

export interface SparseColumn {
  readonly count: number
  readonly missing: number
  readonly magnitude: number
}

export interface Summary {
  readonly samples: number
  /** In the order of the model's input. */
  readonly columns: ColumnSummary[]
  /** Number of samples per declared class. */
  readonly classes: number[]
  /** One entry for all label values. Present only if the survey asks for labels. */
  readonly labels?: { readonly columns: ColumnSummary[] } | undefined
}

type Values = Float32Array | Int32Array

/** Reads one sample's values at a time, so that all samples need not be in memory. */
interface RowReader {
  readonly width: number
  readonly read: (sample: number) => Values
  /** The rows that the samples are made of. Overlapping windows share them. */
  readonly source: Omit<Cells, 'places'> & Pick<SurveyOptions, 'columnOf'>
}

export interface SurveySamples extends HeldSamples {
  /** Row-major, samples × values. NaN marks a missing value. */
  readonly x: Float32Array | RowReader
  readonly y: Values
  /** For delayed labels: the row that each label comes from, or NaN if the label is the default. */
  readonly labelRows?: Float64Array | undefined
}

export interface SurveyOptions {
  /** A data set needs this many samples to be reported, and a column needs this many values. */
  readonly minimum: number
  readonly columns: number
  /** Maps a value's index within a sample to its column. */
  readonly columnOf: (value: number) => number
  /** Number of declared classes, or 0. */
  readonly classes: number
  /** Whether a column needs values in `minimum` samples, because a single array can hold `minimum` values. */
  readonly countsSamples?: boolean
  /** 1 to summarize the label values, which share one scale. */
  readonly labels?: number | undefined
  /** The number of consecutive rows in a sample's values. Only for the labels of a forecast, which overlap. */
  readonly steps?: number | undefined
}

const EMPTY_COLUMN: ColumnSummary = { count: 0, mean: 0, squares: 0, missing: 0 }

interface Sums {
  /** Number of values, including missing ones. */
  all: number
  count: number
  /** Number of samples with a value. One array or window can hold many values. */
  samples: number
  lastSample: number
  sum: number
  squares: number
}

export function summarize(samples: SurveySamples, options: SurveyOptions): Summary {
  const { x, y, labelRows, count } = samples
  const { minimum, classes, labels = 0, steps } = options
  if (count < raiseFloor(minimum, samples)) return { samples: 0, columns: [], classes: [] }
  const labelOptions = { minimum, columns: 1, columnOf: () => 0, countsSamples: true, steps }
  const readLabels = (): RowReader => {
    const reader = toRowReader(y, count, labelOptions.columnOf, labelRows)
    return { ...reader, source: { ...reader.source, origins: listLabelOrigins(samples) } }
  }
  return {
    samples: count,
    columns: summarizeColumns(x, samples, { ...options, steps: 1 }),
    classes: classes === 0 ? [] : countClasses(y, classes),
    ...(labels > 0 && { labels: { columns: summarizeColumns(readLabels(), samples, labelOptions) } }),
  }
}

/** The first column of `readingRows` describes the inputs. */
function listLabelOrigins({ y, count, readingRows }: SurveySamples): Uint32Array | undefined {
  if (!readingRows) return undefined
  const values = y.length / count
  const width = readingRows.length / count
  return new Uint32Array(y.length).map(
    (_, at) => readingRows[Math.floor(at / values) * width + 1 + (at % (width - 1))] as number,
  )
}

function summarizeColumns(
  values: Values | RowReader,
  { count, people }: HeldSamples,
  { minimum, columns, columnOf, countsSamples, steps = 1 }: Omit<SurveyOptions, 'classes'>,
): ColumnSummary[] {
  if (columns === 0) return []
  const sums = Array.from({ length: columns }, (): Sums => ({
    all: 0,
    count: 0,
    samples: 0,
    lastSample: -1,
    sum: 0,
    squares: 0,
  }))
  const { width, read, source } = toRowReader(values, count, columnOf)
  const places = Array.from({ length: width }, (_, value) => sums[columnOf(value)])
  for (const column of places) if (column) column.all += count
  for (let sample = 0; sample < count; sample++) addValues(read(sample), places, sample)
  // Use two passes, because the one-pass variance formula loses precision for large values.
  for (let sample = 0; sample < count; sample++) addSquares(read(sample), places)
  const means = people && averageColumns(people, columns, read, columnOf)
  const positions = Map.groupBy(new Array<number>(source.width).keys(), (place) => source.columnOf(place))
  return sums.map((column, index) => {
    const ofPeople = means?.(index)
    if (
      (countsSamples ? column.samples : column.count) < minimum ||
      (ofPeople && ofPeople.rows.length < minimum)
    )
      return EMPTY_COLUMN
    const byStep = Map.groupBy(positions.get(index) ?? [], (place) =>
      Math.floor((place * steps) / source.width),
    )
    const parts = [...byStep.values()].map((own) => ({ ...source, places: own }))
    const exact = toColumnSummary(column)
    return protectMoments(exact, ofPeople ? [...parts, ofPeople] : parts, minimum) ?? toSparseSummary(exact)
  })
}

/** Averages each column per person, to detect one person whose many unusual rows dominate the column. */
function averageColumns(
  people: People,
  columns: number,
  read: RowReader['read'],
  columnOf: SurveyOptions['columnOf'],
): (column: number) => Cells {
  const numbers = new Map(Array.from(new Set(people), (id, number) => [id, number]))
  const totals = new Float64Array(numbers.size * columns)
  const counts = new Uint32Array(totals.length)
  for (const [sample, id] of people.entries())
    for (const [place, value] of read(sample).entries()) {
      if (Number.isNaN(value)) continue
      const at = (numbers.get(id) ?? 0) * columns + columnOf(place)
      totals[at] = (totals[at] as number) + value
      counts[at] = (counts[at] as number) + 1
    }
  const values = new Float32Array(totals.length).map(
    (_, at) => (totals[at] as number) / (counts[at] as number),
  )
  const all = Uint32Array.from(numbers.values())
  return (column) => ({
    values,
    width: columns,
    places: [column],
    rows: all.filter((person) => counts[person * columns + column] !== 0),
  })
}

function toSparseSummary(exact: ColumnSummary): ColumnSummary {
  const { count, missing } = exact
  return { ...EMPTY_COLUMN, sparse: { count, missing, magnitude: getMagnitude(exact) } }
}

function toColumnSummary({ all, count, sum, squares }: Sums): ColumnSummary {
  return { count, mean: sum / count, squares, missing: all - count }
}

function countClasses(labels: Values, classes: number): number[] {
  const counts = new Map<number, number>()
  for (const label of labels) counts.set(label, (counts.get(label) ?? 0) + 1)
  return Array.from({ length: classes }, (_, number) => counts.get(number) ?? 0)
}

function toRowReader(
  values: Values | RowReader,
  count: number,
  columnOf: SurveyOptions['columnOf'],
  origins?: Float64Array,
): RowReader {
  if ('read' in values) return values
  const width = values.length / count
  const source = { values, width, ...listDistinct(count, origins), columnOf }
  return { width, source, read: (sample) => values.subarray(sample * width, (sample + 1) * width) }
}

/** Of the samples that copy the same row, only the first is listed. */
function listDistinct(count: number, origins: Float64Array | undefined): Pick<Cells, 'rows' | 'copies'> {
  const all = new Uint32Array(count).map((_, sample) => sample)
  if (!origins) return { rows: all }
  const firsts = new Map<number, number>()
  const copies = new Uint32Array(count)
  for (const [sample, origin] of origins.entries()) {
    const first = firsts.get(origin) ?? sample
    if (!Number.isNaN(origin)) firsts.set(origin, first)
    copies[first] = (copies[first] as number) + 1
  }
  return { rows: all.filter((sample) => copies[sample] !== 0), copies }
}

function addValues(row: Values, places: readonly (Sums | undefined)[], sample: number): void {
  for (let place = 0; place < places.length; place++) {
    const column = places[place]
    const value = row[place] as number
    if (!column || Number.isNaN(value)) continue
    if (column.lastSample !== sample) column.samples += 1
    column.lastSample = sample
    column.count += 1
    column.sum += value
  }
}

function addSquares(row: Values, places: readonly (Sums | undefined)[]): void {
  for (let place = 0; place < places.length; place++) {
    const column = places[place]
    const value = row[place] as number
    if (column && !Number.isNaN(value)) column.squares += (value - column.sum / column.count) ** 2
  }
}
