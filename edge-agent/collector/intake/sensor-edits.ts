// Detects sensor configuration changes that make new rows incomparable with stored rows.
import type { Sensor } from '../configuration.ts'
import type { SensorState } from '../store/state.ts'

const KEY = 'definitions'

export interface Edits {
  /** Properties that are read or scaled differently. */
  readonly properties: readonly string[]
  /** Whether stepSeconds or an aggregate has changed. */
  readonly steps: boolean
}

interface Saved {
  readonly stepSeconds: number
  readonly properties: readonly { name: string; source: string; aggregate: string }[]
}

/** Compares the sensor with its previously saved definition, then saves the current definition. */
export function findEdits({ stepSeconds = 0, properties }: Sensor, state: SensorState): Edits {
  const current: Saved = {
    stepSeconds,
    properties: properties.map(({ name, field = name, index, scale, offset, values, aggregate }) => ({
      name,
      aggregate,
      source: JSON.stringify([field, index, scale, offset, values]),
    })),
  }
  const [[, saved] = [KEY, current]] = state.restore<Saved>(KEY)
  state.set(KEY, () => current)
  const before = new Map(saved.properties.map((property) => [property.name, property]))
  const changed = (key: 'source' | 'aggregate') =>
    current.properties
      .filter((now) => (before.get(now.name) ?? now)[key] !== now[key])
      .map(({ name }) => name)
  return {
    properties: changed('source'),
    steps: saved.stepSeconds !== stepSeconds || changed('aggregate').length > 0,
  }
}
