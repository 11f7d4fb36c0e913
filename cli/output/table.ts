// Formats objects as `kubectl get` prints them.
import { sanitize } from '#insights/sanitize.ts'
import { padColumns } from '#lib/text/columns.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { getCells } from './columns.ts'

const GAP = 3

export function formatTable(objects: readonly KubeObject[], now: number): string {
  const rows = objects.map((object) => getCells(object, now))
  const header = rows[0]?.map(({ column }) => column.toUpperCase()) ?? []
  return alignColumns([header, ...rows.map((row) => row.map(({ text }) => text))])
}

/** Cells may hold any text from the cluster. */
export function alignColumns(rows: readonly (readonly string[])[]): string {
  const lines = rows.map((cells) => cells.map(sanitize))
  return padColumns(lines, GAP).join('\n')
}
