// What each release added to the schemas. `make generate-additions` derives the table from the recorded surfaces.
import table from '../generated/additions.json' with { type: 'json' }

/** One thing that the CRD of every earlier release lacks. With only a path, it is the field itself. */
export interface Addition {
  readonly since: string
  /** Such as `spec.outputs[].holds`. Empty for a whole kind. */
  readonly path: string
  /** A new value of an enum. */
  readonly value?: string
  /** The field was required before. */
  readonly optional?: boolean
  /** The list had at most this many items before. */
  readonly maxItems?: number
}

/** The versions of all releases, oldest first, without the working version. */
export const RELEASED_VERSIONS: readonly string[] = table.releases

export const listAdditions = (kind: string): readonly Addition[] =>
  (table.kinds as Record<string, Addition[]>)[kind] ?? []

export const isNewField = ({ value, optional, maxItems }: Addition): boolean =>
  (value ?? optional ?? maxItems) === undefined
