// Computes the cells that `kubectl get` shows for Tributary's kinds, from the printer columns of their CRDs.
import { KINDS, type PrinterColumn } from '#crds/definition.ts'
import type { KubeObject } from '#operator/kube/types.ts'

export interface Cell {
  readonly column: string
  readonly text: string
}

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

function formatCell({ type, jsonPath }: PrinterColumn, object: KubeObject, now: number): string {
  const value = jsonPath
    .slice(1)
    .split('.')
    .reduce<unknown>((part, name) => (part as Record<string, unknown> | undefined)?.[name], object)
  if (value === undefined || value === null) return ''
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return type === 'date' ? formatAge(now - Date.parse(text)) : text
}

const SECOND = 1000
const MINUTE = 60 * SECOND
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

/** Formats an age as kubectl does, adding a second unit where the first alone would be too coarse. */
export function formatAge(durationMs: number): string {
  const countUnits = (unit: number): number => Math.floor(Math.max(0, durationMs) / unit)
  const formatTwoUnits = (unit: number, sign: string, smaller: number, smallerSign: string): string => {
    const rest = countUnits(smaller) % (unit / smaller)
    return `${countUnits(unit)}${sign}${rest === 0 ? '' : `${rest}${smallerSign}`}`
  }
  if (countUnits(SECOND) < 120) return `${countUnits(SECOND)}s`
  if (countUnits(MINUTE) < 10) return formatTwoUnits(MINUTE, 'm', SECOND, 's')
  if (countUnits(MINUTE) < 180) return `${countUnits(MINUTE)}m`
  if (countUnits(HOUR) < 8) return formatTwoUnits(HOUR, 'h', MINUTE, 'm')
  if (countUnits(HOUR) < 48) return `${countUnits(HOUR)}h`
  if (countUnits(HOUR) < 192) return formatTwoUnits(DAY, 'd', HOUR, 'h')
  return `${countUnits(DAY)}d`
}
