// Steps that have begun when a collector ends, for the one that starts next: each change of the profile starts it anew, and a step may last a
// day.
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { deserialize, serialize } from 'node:v8'

import type { BegunStep } from './devices.ts'

/** By the name of the sensor. */
export type BegunSteps = Readonly<Record<string, readonly BegunStep[]>>

const FILE = 'begun-steps'

export function keepSteps(folder: string, steps: BegunSteps): void {
  writeFileSync(join(folder, FILE), serialize(steps))
}

/** They are there once: after a collector that was killed there are none. */
export function takeSteps(folder: string): BegunSteps {
  const file = join(folder, FILE)
  try {
    return deserialize(readFileSync(file)) as BegunSteps
  } catch {
    return {}
  } finally {
    rmSync(file, { force: true })
  }
}
