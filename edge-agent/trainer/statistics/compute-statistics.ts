// Runs a Statistics task on the node's data set.
import { type Dataset, toDataReport } from '#data-readers/dataset.ts'
import { countColumns } from '#federation/statistics/count.ts'
import { StatisticsRequest } from '#federation/statistics/request.ts'
import { DEFAULT_MIN_CELL_COUNT } from '#federation/statistics/suppress.ts'
import type { Statistics } from '#federation/wire/generated/tributary.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'

export interface StatisticsResponse {
  readonly samples: number
  readonly statistics: Statistics
  readonly data: DataReport
}

/**
 * The floor comes from the pod's own configuration, so the hub's request cannot lower it.
 * @param request a StatisticsRequest as JSON
 */
export function computeStatistics(data: Dataset, request: string): StatisticsResponse {
  const source = {
    rows: data.rows,
    people: data.people,
    getColumn: (name: string) => extractColumn(data, name),
    getOrigins: (name: string) => extractOrigins(data, name),
  }
  const floor = data.minCellCount ?? DEFAULT_MIN_CELL_COUNT
  const statistics = countColumns(StatisticsRequest.parse(JSON.parse(request)), source, floor)
  return { samples: data.rows, statistics, data: toDataReport(data) }
}

function extractColumn({ path, rows, features, featureColumns }: Dataset, name: string): Float32Array {
  const column = featureColumns.indexOf(name)
  if (column < 0) {
    const problem = `${JSON.stringify(name)} is not a single column`
    throw new TrainingFailure('DatasetMismatch', `data set ${path}: ${problem}; name one element of an array`)
  }
  return new Float32Array(rows).map((_, row) => features[row * featureColumns.length + column] ?? NaN)
}

function extractOrigins(
  { rows, featureRows, featureColumns }: Dataset,
  name: string,
): Uint32Array | undefined {
  const column = featureColumns.indexOf(name)
  return (
    featureRows &&
    new Uint32Array(rows).map((_, row) => featureRows[row * featureColumns.length + column] ?? 0)
  )
}
