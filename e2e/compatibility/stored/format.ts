// The description of a stored format, and values that the samples of several formats share.
import { importFrom } from '../release.ts'

/** Imports a module of a release, or of the current sources. */
export type Load = (<Module>(path: string) => Promise<Module>) & { readonly sources: string }

export function createLoad(sources: string): Load {
  return Object.assign(async <Module>(path: string) => await importFrom<Module>(sources, path), { sources })
}

export interface Format {
  /** Writes a sample with the loaded writer. */
  readonly write: (load: Load, folder: string) => Promise<void>
  /** Returns all that the loaded reader finds in the sample, as JSON values. */
  readonly read: (load: Load, folder: string) => Promise<unknown>
  /** Returns what today's reader must find, if a documented change makes that differ from the recorded values. */
  readonly amend?: (found: unknown, folder: string) => Promise<unknown>
  /** The relative difference that is allowed in numbers. By default they must be equal. */
  readonly tolerance?: number
}

/** Keyed by the format's name in the recordings. */
export type Formats = Readonly<Record<string, Format>>

export const MODEL = { namespace: 'city', name: 'traffic' }
export const FILE = { digest: `sha256:${'a'.repeat(64)}`, size: 725 }
export const MANIFEST = { ...MODEL, version: 2, uid: 'u', created: '2026-01-01T00:00:00Z', model: FILE }
export const DAY_MS = 86_400_000

export const ignore = (): void => undefined

/** Many readers only log that they skip a file, so a warning fails the test. */
export const STRICT_LOG: never = {
  info: ignore,
  warn: fail,
  error: fail,
  child: () => STRICT_LOG,
} as never

function fail(fields: object, message: string): never {
  throw new Error(message, { cause: fields })
}
