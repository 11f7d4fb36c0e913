// Reads the file in which collectors up to 0.2.0 saved their open steps on shutdown.
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { deserialize } from 'node:v8'

import type { Totals } from '#data-readers/readings/aggregate.ts'

export interface LegacyStep {
  readonly device: string
  readonly beginMs: number
  /** Keyed by property name. */
  readonly totals: Readonly<Record<string, Totals>>
}

const FILE = 'begun-steps'

/** Returns the steps keyed by sensor name. */
export function readLegacySteps(dir: string): Readonly<Record<string, readonly LegacyStep[]>> {
  try {
    return deserialize(readFileSync(join(dir, FILE))) as Record<string, LegacyStep[]>
  } catch {
    return {}
  }
}

/** Call once the steps are committed to the databases. */
export function removeLegacySteps(dir: string): void {
  rmSync(join(dir, FILE), { force: true })
}
