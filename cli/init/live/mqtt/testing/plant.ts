// Proposes a sensor for invented messages.
import { toPayloadBytes } from '#edge-agent/collector/testing/sensors.ts'
import { formatRemarks } from '../../../decisions.ts'
import type { InitFlags } from '../../../flags.ts'
import { parseSettings } from '../../../settings.ts'
import type { ProposedSensor } from '../../sensor.ts'
import { proposeForMessages } from '../propose.ts'

export const NOW = Date.UTC(2026, 5, 1)
export type Published = readonly [topic: string, payload: unknown, delayMs?: number]
export type Plant = (tick: number, timeMs: number) => readonly Published[]

export interface Outcome extends ProposedSensor {
  readonly notes: string[]
  readonly warnings: string[]
  /** The stored values, keyed by device and property, such as `press heat`. */
  readonly cells: Record<string, (number | null)[]>
}

/** The plant publishes twelve times, every five seconds. */
export function listenTo(topic: string, plant: Plant, flags: Partial<InitFlags> = {}): Outcome {
  const messages = [...Array(12).keys()].flatMap((tick) =>
    plant(tick, NOW + tick * 5000).map(([name, content, delayMs = 0]) => ({
      topic: name,
      payload: toPayloadBytes(content),
      arrivedMs: NOW + tick * 5000 + 20 + delayMs,
    })),
  )
  const request = { data: [], ...flags, given: parseSettings(flags.set ?? []) }
  const proposed = proposeForMessages('mqtt://broker', topic, { messages, problems: [] }, request)
  const cells: Outcome['cells'] = {}
  for (const { device, values } of [...proposed.rows.values()].flat())
    for (const [at, { property }] of proposed.fields.entries())
      (cells[`${device} ${property.name}`] ??= []).push(values[at] ?? null)
  const { remarks } = proposed
  return {
    ...proposed,
    cells,
    notes: formatRemarks(remarks, 'note'),
    warnings: formatRemarks(remarks, 'warning'),
  }
}
