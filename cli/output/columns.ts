// Computes the cells that `kubectl get` shows for Tributary's kinds, from the printer columns of their CRDs.
import { appendCoverage } from '#crds/common/coverage.ts'
import {
  ATTENTION_COLUMN,
  COVERAGE_COLUMN,
  KINDS,
  METRIC_NAME_COLUMN,
  type PrinterColumn,
} from '#crds/kinds.ts'
import { sanitize } from '#insights/sanitize.ts'
import { formatAge } from '#util/text/duration.ts'
import type { KubeObject } from '#operator/kube/types.ts'

export interface Cell {
  readonly column: string
  readonly text: string
}

const ADDED_COLUMNS = [METRIC_NAME_COLUMN, COVERAGE_COLUMN, ATTENTION_COLUMN]

/** Returns the name and the default columns (those shown without `-o wide`). */
export function getCells(object: KubeObject, now: number): Cell[] {
  const columns = KINDS.find(({ kind }) => kind === object.kind)?.columns ?? []
  return [
    { column: 'Name', text: object.metadata.name },
    ...columns
      .filter(({ priority = 0 }) => priority === 0)
      .map((column) => ({ column: column.name, text: formatCell(column, object, now) })),
  ]
}

/**
 * Removes the columns METRIC-NAME, COVERAGE and ATTENTION, because extra columns would break scripts that parse the
 * CLI's tables. The first two become a legend line. ATTENTION is not needed, as the CLI describes problems in full.
 */
export function splitMetricName(all: readonly Cell[]): { cells: Cell[]; legend: string | undefined } {
  const name = all.find(({ column }) => column === METRIC_NAME_COLUMN)?.text
  const coverage = all.find(({ column }) => column === COVERAGE_COLUMN)?.text
  return {
    cells: all.filter(({ column }) => !ADDED_COLUMNS.includes(column)),
    legend: name ? sanitize(`METRIC of ${all[0]?.text} is ${appendCoverage(name, coverage)}`) : undefined,
  }
}

function formatCell({ type, jsonPath }: PrinterColumn, object: KubeObject, now: number): string {
  const value = jsonPath
    .slice(1)
    .split('.')
    .reduce<unknown>((part, name) => (part as Record<string, unknown> | undefined)?.[name], object)
  if (value === undefined || value === null) return ''
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return type === 'date' ? formatAge(now - Date.parse(text)) : text
}
