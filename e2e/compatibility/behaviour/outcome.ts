// The outcome of a corpus case, and the comparison of two outcomes. Message texts are never compared.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

import { isFields } from '#crds/validation/schema.ts'

import { LAST_RELEASE, RECORDED } from '../release.ts'

/** `why` only appears in test failure reports. It is neither recorded nor compared. */
export type Outcome =
  | { readonly accepted: true; readonly result: unknown }
  | { readonly accepted: false; readonly why?: string }

/** Keyed by case name. */
export type Outcomes = Record<string, Outcome>

export const KINDS = ['models', 'training', 'requests', 'data', 'commands'] as const
export type Kind = (typeof KINDS)[number]

/** Model outputs differ in the last bits between CPUs. Data files must be read exactly. */
const TOLERANCE: Record<Kind, number> = { models: 1e-5, training: 1e-3, requests: 1e-5, data: 0, commands: 0 }

export const accepted = (result: unknown): Outcome => ({ accepted: true, result })
export const rejected = (why: string): Outcome => ({ accepted: false, why })

export const recordingPath = (kind: Kind): string => join(RECORDED, LAST_RELEASE, 'behaviour', `${kind}.json`)

export async function readOutcomes(kind: Kind): Promise<Outcomes> {
  return JSON.parse(await readFile(recordingPath(kind), 'utf8')) as Outcomes
}

/** Returns no regressions for a case that the release rejected. A result may gain fields. */
export function findRegressions(kind: Kind, released: Outcome, present: Outcome): string[] {
  if (!released.accepted) return []
  if (!present.accepted) return [`was accepted and is rejected: ${present.why ?? ''}`]
  return compare(released.result, present.result, 'result', TOLERANCE[kind])
}

/** Describes each value of `before` that `now` lacks. */
export function compare(before: unknown, now: unknown, path: string, tolerance: number): string[] {
  if (Array.isArray(before) && Array.isArray(now) && before.length === now.length) {
    return before.flatMap((item, index) => compare(item, now[index], `${path}[${index}]`, tolerance))
  }
  if (isFields(before) && isFields(now)) {
    return Object.keys(before).flatMap((name) =>
      compare(before[name], now[name], `${path}.${name}`, tolerance),
    )
  }
  if (before === now || isClose(before, now, tolerance)) return []
  return [`${path} was ${JSON.stringify(before)} and is ${JSON.stringify(now)}`]
}

function isClose(before: unknown, now: unknown, tolerance: number): boolean {
  if (typeof before !== 'number' || typeof now !== 'number') return false
  return Math.abs(before - now) <= tolerance * Math.max(1, Math.abs(before))
}
