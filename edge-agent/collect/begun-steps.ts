// Reads the file in which collectors up to 0.2.0 saved their open steps on shutdown.
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { deserialize } from 'node:v8'

import type { Totals } from './aggregates.ts'

export interface BegunStep {
  readonly device: string
  readonly beginMs: number
  /** Keyed by property name. */
  readonly totals: Readonly<Record<string, Totals>>
}

const FILE = 'begun-steps'

/** Returns the steps keyed by sensor name. */
export function readBegunSteps(folder: string): Readonly<Record<string, readonly BegunStep[]>> {
  try {
    return deserialize(readFileSync(join(folder, FILE))) as Record<string, BegunStep[]>
  } catch {
    return {}
  }
}

/** Call once the steps are committed to the databases. */
export function removeBegunSteps(folder: string): void {
  rmSync(join(folder, FILE), { force: true })
}
