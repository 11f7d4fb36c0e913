// Applies the data set's `columns` and `stepSeconds` to a table with one column per quantity.
import { expandArrays, toArrayNames } from '../table/arrays.ts'
import { combinesRows } from '../table/column-rules.ts'
import { withReport } from '../table/report.ts'
import type { Rows } from '../table/table.ts'
import { planPlacement } from './placement.ts'
import { ReadingColumns, type StepSettings } from './reading-columns.ts'
import { combineRows, type Readings } from './steps.ts'

export function prepareWide(table: Rows, settings: StepSettings): Rows {
  const { features, labels, featureColumns } = table
  const labelColumns = expandArrays(settings.labelColumns, table.arrays)
  const inputs = featureColumns.length
  const outputs = labelColumns.length
  const columns = new ReadingColumns(
    toArrayNames(featureColumns, table.arrays),
    toArrayNames(labelColumns, table.arrays),
    settings,
  )
  if (!combinesRows(settings)) {
    for (const [at, value] of features.entries()) features[at] = columns.convert(at % inputs, value)
    for (const [at, value] of labels.entries()) labels[at] = columns.convert(inputs + (at % outputs), value)
    return withReport(table, { notes: columns.listNotes() })
  }
  const readings: Readings = (row, add) => {
    for (let at = 0; at < inputs; at++) add(at, features[row * inputs + at] as number)
    for (let at = 0; at < outputs; at++) add(inputs + at, labels[row * outputs + at] as number)
  }
  const placement = planPlacement(table, settings.stepSeconds, settings.stepSeconds !== undefined)
  return combineRows(table, { placement, columns, readings }, settings)
}
