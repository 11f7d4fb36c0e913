// Formats objects as `kubectl get` prints them.
import { sanitize } from '#insights/sanitize.ts'
import { padColumns } from '#util/text/columns.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { getCells, splitMetricName } from './columns.ts'

const GAP = 3

export function formatTable(objects: readonly KubeObject[], now: number): string {
  const rows = objects.map((object) => splitMetricName(getCells(object, now)))
  const header = rows[0]?.cells.map(({ column }) => column.toUpperCase()) ?? []
  const table = alignColumns([header, ...rows.map(({ cells }) => cells.map(({ text }) => text))])
  return [table, ...rows.flatMap(({ legend }) => legend ?? [])].join('\n')
}

/** Cells may hold any text from the cluster. */
export function alignColumns(rows: readonly (readonly string[])[]): string {
  const lines = rows.map((cells) => cells.map(sanitize))
  return padColumns(lines, GAP).join('\n')
}
