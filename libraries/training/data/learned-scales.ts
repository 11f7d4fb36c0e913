// The first campaign computes scales and imputation values from a node survey. Later campaigns reuse them.
import { listInputs, mergeInputs } from './inputs.ts'
import type { LearnedFields, PlannedInputs } from './planned-inputs.ts'

export interface ColumnStatistics {
  /** Number of non-missing values. */
  readonly count: number
  readonly mean: number
  /** Standard deviation of all values. */
  readonly deviation: number
  readonly missing: number
  /** Nodes that sent a rounded mean and deviation, because the exact ones would reveal a cell. */
  readonly coarseNodes?: number | undefined
}

interface Scaled {
  readonly center?: number
  readonly width?: number
  readonly substitute?: number
  readonly learnt?: LearnedFields
}

/** Returns `data` if it still has placeholders that need a survey. `data` is a plan's data JSON, or ''. */
export function getDataNeedingSurvey(data: string): string | undefined {
  return listSurveyedColumns(data).length > 0 || needsLabelSurvey(data) ? data : undefined
}

/** Whether the labels' scale is learned from the survey. */
export function needsLabelSurvey(data: string): boolean {
  return (
    data !== '' && (JSON.parse(data) as { labelScale?: { learnt?: boolean } }).labelScale?.learnt === true
  )
}

/** Returns the columns that need a survey, with their indices among all distinct columns, which nodes survey. */
export function listSurveyedColumns(data: string): { readonly name: string; readonly place: number }[] {
  if (data === '') return []
  const inputs = listInputs(JSON.parse(data) as PlannedInputs)
  const learnt = new Set(
    inputs.flatMap(({ columns = [] }) => columns.flatMap((column) => (column.learnt ? column.name : []))),
  )
  const { columns = [] } = mergeInputs(inputs)
  return columns.flatMap(({ name }, place) => (learnt.has(name) ? [{ name, place }] : []))
}

/** Returns the columns that hold numbers instead of categories, with their indices in a survey. */
export function listNumberColumns(data: string): ReturnType<typeof listSurveyedColumns> {
  const { columns = [] } = data === '' ? {} : mergeInputs(listInputs(JSON.parse(data) as PlannedInputs))
  return columns.flatMap(({ name, categories }, place) => (categories ? [] : [{ name, place }]))
}

/** Whether the model takes a table's columns in the order of the file, because the EdgeModel names none. */
export function readsFileOrder(data: string): boolean {
  const { columns, image, audio } =
    data === '' ? {} : mergeInputs(listInputs(JSON.parse(data) as PlannedInputs))
  return !(columns ?? image ?? audio)
}

/** Fills in a column's placeholders. A constant column gets width 1 to avoid dividing by zero. */
export function withStatistics<Column extends Scaled>(
  column: Column,
  { mean, deviation }: ColumnStatistics,
): Column {
  const { learnt } = column
  return {
    ...column,
    ...(learnt?.scale && { center: mean, width: deviation > 0 ? deviation : 1 }),
    ...(learnt?.substitute && { substitute: mean }),
  }
}
