// Turns the name-value records of SenML and Sparkplug B into entries. Values with the same time form one entry.
import type { Sensor } from '../configuration.ts'
import type { Entry, Origin } from './decoder.ts'

export interface NamedValue {
  readonly name: string
  readonly value: unknown
  readonly timeMs: number | undefined
  readonly isRelative?: boolean
  readonly origin: Origin
  /** The device, if one message can cover several devices. */
  readonly group?: string | undefined
}

export function getSelectedNames({ properties }: Sensor): Set<string> {
  return new Set(properties.map(({ name, field = name }) => field))
}

/** A name that repeats at one timestamp starts a new entry. The group is stored in the field `groupField`. */
export function groupByTime(values: readonly NamedValue[], groupField: string): Entry[] {
  const entries: Entry[] = []
  const open = new Map<string, { content: Record<string, unknown>; origins: Map<string, Origin> }>()
  for (const { name, value, timeMs, isRelative, origin, group } of values) {
    const key = `${timeMs} ${group}`
    let entry = open.get(key)
    if (!entry || entry.origins.has(name)) {
      const content = Object.assign(Object.create(null) as Record<string, unknown>, { [groupField]: group })
      const origins = new Map<string, Origin>()
      entry = { content, origins }
      open.set(key, entry)
      entries.push({ content, timeMs, isRelative, getOrigin: (field) => origins.get(field) })
    }
    entry.content[name] = value
    entry.origins.set(name, origin)
  }
  return entries
}
