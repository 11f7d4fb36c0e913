// Computes the cells that `kubectl get` shows for Tributary's kinds, from the printer columns of their CRDs.
import { KINDS, type PrinterColumn } from '#crds/definition.ts'
import type { KubeObject } from '#operator/kube/types.ts'

export interface Cell {
  readonly column: string
  readonly text: string
}

/** Returns the name and the default columns (those shown without `-o wide`). */
export function cellsOf(object: KubeObject, now: number): Cell[] {
  const columns = KINDS.find(({ kind }) => kind === object.kind)?.columns ?? []
  return [
    { column: 'Name', text: object.metadata.name },
    ...columns
      .filter(({ priority = 0 }) => priority === 0)
      .map((column) => ({ column: column.name, text: textOf(column, object, now) })),
  ]
}

function textOf({ type, jsonPath }: PrinterColumn, object: KubeObject, now: number): string {
  const value = jsonPath
    .slice(1)
    .split('.')
    .reduce<unknown>((part, name) => (part as Record<string, unknown> | undefined)?.[name], object)
  if (value === undefined || value === null) return ''
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return type === 'date' ? humanDuration(now - Date.parse(text)) : text
}

const SECOND = 1000
const MINUTE = 60 * SECOND
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

/** Formats an age as kubectl does, adding a second unit where the first alone would be too coarse. */
export function humanDuration(durationMs: number): string {
  const whole = (unit: number): number => Math.floor(Math.max(0, durationMs) / unit)
  const both = (unit: number, sign: string, smaller: number, smallerSign: string): string => {
    const rest = whole(smaller) % (unit / smaller)
    return `${whole(unit)}${sign}${rest === 0 ? '' : `${rest}${smallerSign}`}`
  }
  if (whole(SECOND) < 120) return `${whole(SECOND)}s`
  if (whole(MINUTE) < 10) return both(MINUTE, 'm', SECOND, 's')
  if (whole(MINUTE) < 180) return `${whole(MINUTE)}m`
  if (whole(HOUR) < 8) return both(HOUR, 'h', MINUTE, 'm')
  if (whole(HOUR) < 48) return `${whole(HOUR)}h`
  if (whole(HOUR) < 192) return both(DAY, 'd', HOUR, 'h')
  return `${whole(DAY)}d`
}
